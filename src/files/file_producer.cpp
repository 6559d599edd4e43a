#include <algorithm>
#include <cctype>

#include "base/moment.hpp"
#include "base/text.hpp"
#include "drom/rt/body_stream.hpp"
#include "expr/guess.hpp"
#include "files/file_endpoint.hpp"
#include "files/file_headers.hpp"
#include "files/file_text.hpp"
#include "files/own_file.hpp"
#include "files/writer.hpp"
#include "model/attachment.hpp"
#include "rt/files/temporary.hpp"
#include "spi/looked_up.hpp"
#include "spi/with_call_ids.hpp"

namespace drom::file {
namespace {

constexpr size_t kWriteBlockBytes = 256 * 1024;  // stream bytes per worker thread call

constexpr const char* kName = "CamelFileName";
constexpr const char* kOverruling = "CamelOverruleFileName";  // for one write

// The name set by a step or by a file consumer. Remote input cannot name files: connectors drop
// such headers, and request parameters have a different origin.
const Value* own_header(const Exchange& exchange, const char* name) {
  for (const Headers::Entry& entry : exchange.message.headers)
    if (iequals(entry.first, name) && entry.origin == HeaderOrigin::route &&
        !entry.second.is_null())
      return &entry.second;
  return nullptr;
}

// A number is always milliseconds here, because archives hold files of 1970.
Result<WallTime> time_of(const Value& value) {
  const std::optional<int64_t> ms = value.to_int();
  if (ms && *ms > INT64_MIN / 2000 && *ms < INT64_MAX / 2000) return WallTime(milliseconds(*ms));
  Result<WallTime> time = to_moment(value);
  if (!time) time.error().what.insert(0, "CamelFileLastModified: ");
  return time;
}

// An id can come from a sender, so it must not choose a folder, a hidden name or an existing file.
std::string file_name_of(std::string id) {
  constexpr size_t kIdBytesMax = 100;
  const std::string digest = std::to_string(fnv1a(id));
  const auto is_odd = [](char c) { return !is_letter_or_digit(c, "-"); };
  std::ranges::replace_if(id, is_odd, '_');
  return id.substr(0, kIdBytesMax) + "_" + digest;
}

// The first line of a CSV or TSV text with further lines, if none of its fields is a number.
std::string_view column_names_in(std::string_view name, std::string_view text) {
  const std::string_view extension = name.substr(name.rfind('.') + 1);
  if (!iequals(extension, "csv") && !iequals(extension, "tsv")) return {};
  const std::string_view line = take_field(text, '\n');
  for (size_t at = 0; (at = line.find_first_of("0123456789", at)) != kNone; ++at)
    if (at == 0 || std::string_view(",;|\t\"").find(line[at - 1]) != kNone) return {};
  return trim(text, "\r\n").empty() ? std::string_view() : line;
}

class FileProducer final : public Producer {
 public:
  FileProducer(std::shared_ptr<const ProducerOptions> options, std::shared_ptr<FileSystem> files)
      : options_(std::move(options)), files_(std::move(files)) {}

  bool defers_in_transaction() const override { return options_->transacted; }
  bool takes_streams() const override {
    return options_->exist != FileExist::append && options_->charset.empty() &&
           (!options_->temp_name || !options_->temp_name->reads_body()) &&
           (!options_->file_name || !options_->file_name->reads_body());
  }

  async<Result<void>> open() override {
    // A server that refuses the login must not keep the other routes from starting.
    if (!options_->server.empty()) co_return Result<void>();
    Result<void> opened = co_await open_directories();
    co_return opened;
  }
  async<> close() override {
    directory_.reset();
    outside_.reset();
    co_return;
  }

  async<> run(Batch& batch, Scope& scope) override {
    if (batch.size() == 1 && batch.front().message.stream) {
      Result<void> done = co_await write_stream(batch.front(), scope);
      batch.front().message.headers.erase(kOverruling);
      if (!done) batch.front().fail(std::move(done.error()));
      co_return;
    }
    if (has_streams(batch)) co_await read_in(batch);
    Result<void> ready = co_await write_batch(batch, scope);
    for (Exchange& exchange : batch) exchange.message.headers.erase(kOverruling);
    if (ready) co_return;
    for (Exchange& exchange : batch)
      if (exchange.running()) exchange.fail(ready.error());
  }

 private:
  struct Written {
    bool gone = false;
    std::vector<Result<std::string>> files;
  };

  async<> note_written(Exchange& exchange, std::string path) {
    exchange.message.headers.set("CamelFileNameProduced", path);
    const std::shared_ptr<OwnFile> own = attached<OwnFile>(exchange);
    if (!own || own->path != path) co_return;
    if (own->server != options_->server) {
      own->written_elsewhere = true;
      co_return;
    }
    auto work = [directory = directory_, path]() -> std::optional<FileInfo> {
      const std::string name = path.substr(joined(directory->path(), "").size());
      Result<std::optional<FileInfo>> info = directory->look(name);
      return info ? std::move(*info) : std::nullopt;
    };
    own->rewritten = co_await files_->lane().call(std::move(work));
  }

  async<Result<void>> open_directories() {
    const FolderRules rules{options_->auto_create};
    Result<FolderPtr> opened = co_await files_->open(options_->path, rules);
    if (!opened) co_return opened.error();
    directory_ = std::move(*opened);
    stale_ = false;
    if (!options_->move_existing || options_->move_existing->elsewhere().empty())
      co_return Result<void>();
    std::string path = options_->move_existing->elsewhere();
    if (!path.starts_with('/')) path = joined(directory_->path(), path);
    Result<FolderPtr> outside = co_await files_->open(std::move(path), FolderRules());
    stale_ = !outside;
    if (!outside) co_return outside.error();
    outside_ = std::move(*outside);
    co_return Result<void>();
  }

  // An error here concerns the whole batch; errors of single files are on their exchanges.
  async<Result<void>> write_batch(Batch& batch, Scope& scope) {
    for (int attempt = 1;; ++attempt) {
      Result<void> opened = co_await prepare(scope.clock);
      if (!opened) co_return opened;
      std::vector<WriteJob> jobs;
      std::vector<size_t> places;
      for (size_t i = 0; i < batch.size(); ++i) {
        if (!batch[i].running()) continue;
        Result<WriteJob> job = co_await make_job(batch[i], scope);
        if (!job) {
          batch[i].fail(job.error());
          continue;
        }
        jobs.push_back(std::move(*job));
        places.push_back(i);
      }
      if (jobs.empty()) co_return Result<void>();
      auto work = [directory = directory_, jobs = std::move(jobs)] {
        Written out;
        out.gone = directory->gone();
        if (out.gone) return out;
        for (const WriteJob& job : jobs) out.files.push_back(write_file(job));
        return out;
      };
      Written written = co_await files_->lane().call(std::move(work));
      if (written.gone) {
        stale_ = true;
        if (attempt == 1) continue;
        co_return gone();
      }
      for (size_t i = 0; i < places.size(); ++i) {
        Exchange& exchange = batch[places[i]];
        if (written.files[i]) {
          co_await note_written(exchange, *written.files[i]);
        } else {
          exchange.fail(written.files[i].error());
        }
      }
      co_return Result<void>();
    }
  }

  async<Result<void>> write_stream(Exchange& exchange, Scope& scope) {
    Result<std::unique_ptr<NewFile>> begun = co_await begin_file(exchange, scope);
    if (!begun) co_return std::move(begun.error());
    Result<std::string> path = co_await fill(**begun, exchange.message.stream);
    if (!path) {
      auto discard = [&file = *begun] { file.reset(); };
      co_await files_->lane().call(std::move(discard));
      co_return std::move(path.error());
    }
    co_await note_written(exchange, *path);
    co_return Result<void>();
  }

  async<Result<std::string>> fill(NewFile& file, std::shared_ptr<BodyStream> stream) {
    if (file.wanted() && !stream->rewind())
      co_return Error(ErrorKind::data, "the body is a stream that has been read already");
    while (file.wanted()) {
      Result<std::string> block = co_await next_block(*stream, kWriteBlockBytes);
      if (!block) co_return block;
      if (block->empty()) break;
      auto work = [&file, bytes = std::move(*block)] { return file.write(bytes); };
      Result<void> written = co_await files_->lane().call(std::move(work));
      if (!written) co_return std::move(written.error());
    }
    auto last = [&file] { return file.finish(); };
    co_return co_await files_->lane().call(std::move(last));
  }

  async<Result<std::unique_ptr<NewFile>>> begin_file(const Exchange& exchange, Scope& scope) {
    for (int attempt = 1;; ++attempt) {
      Result<void> opened = co_await prepare(scope.clock);
      if (!opened) co_return std::move(opened.error());
      Result<WriteJob> job = co_await make_job(exchange, scope);
      if (!job) co_return std::move(job.error());
      auto work = [directory = directory_,
                   job = std::move(*job)]() -> Result<std::unique_ptr<NewFile>> {
        if (directory->gone()) return std::unique_ptr<NewFile>();
        return NewFile::begin(job);
      };
      Result<std::unique_ptr<NewFile>> file = co_await files_->lane().call(std::move(work));
      if (!file || *file) co_return file;
      stale_ = true;
      if (attempt == 2) co_return gone();
    }
  }

  Error gone() const {
    return Error(ErrorKind::not_connected, "the directory '" + options_->path + "' is gone");
  }

  // An equal text is a further attempt.
  Result<void> check_appended(const WriteJob& job, const Scope& scope) {
    const std::string_view names = column_names_in(job.name, job.content.view());
    if (names.empty()) return {};
    const std::pair latest(fnv1a(job.name) ^ fnv1a(names), fnv1a(job.content.view()));
    if (latest.first == appended_.first && latest.second != appended_.second)
      return guessed(
          scope.eval(), Guess::literal_text,
          "each appended text begins with the same line, so the file has its header among its rows",
          "marshal with `skipHeaderRecord: true`, and write the header first with fileExist=Ignore");
    appended_ = latest;
    return {};
  }

  async<Result<WriteJob>> make_job(const Exchange& exchange, Scope& scope) {
    Result<std::string> name = name_of(exchange, scope);
    if (!name) co_return std::move(name.error());
    WriteJob job;
    job.options = options_;
    job.directory = directory_;
    job.taken = taken_;
    job.name = options_->flatten ? std::string(base_of(*name)) : std::move(*name);
    if (!exchange.message.stream) {
      const Value& body = exchange.message.body;
      if (body.is_null() && !options_->allow_null_body)
        co_return Error(ErrorKind::data, "the body is null", "set a body, or allowNullBody=true");
      // Texts of several files must not bring their own charsets and marks into one.
      const bool as_text = options_->exist == FileExist::append && body.is_readable();
      Result<Bytes> content = bytes_of(as_text ? Value(body.letters()) : body, options_->charset);
      if (!content) co_return std::move(content.error());
      job.content = std::move(*content);
      if (options_->exist == FileExist::append && !exchange.caught)
        if (Result<void> fine = check_appended(job, scope); !fine)
          co_return std::move(fine.error());
    }
    Result<std::string> temporary = temporary_of(job.name, exchange, scope);
    if (!temporary) co_return std::move(temporary.error());
    job.temporary_name = std::move(*temporary);
    const Value* const modified =
        options_->keep_modified ? own_header(exchange, "CamelFileLastModified") : nullptr;
    if (modified) {
      Result<WallTime> time = time_of(*modified);
      if (!time) co_return std::move(time.error());
      job.modified = *time;
    }
    if (!options_->move_existing) co_return job;
    Result<Spot> spot = co_await old_goes_to(job.name, exchange, scope);
    if (!spot) co_return std::move(spot.error());
    job.old_goes_to = std::move(*spot);
    co_return job;
  }

  Result<std::string> name_of(const Exchange& exchange, const Scope& scope) const {
    std::string name = std::string(scope.env.instance()) + "-" + std::to_string(exchange.serial);
    if (options_->file_name) {
      Result<Value> value = options_->file_name->evaluate(exchange, scope.eval());
      if (!value) return value.error();
      name = value->to_text();
    } else if (const Value* overruling = own_header(exchange, kOverruling)) {
      name = overruling->to_text();
    } else if (const Value* given = own_header(exchange, kName)) {
      name = given->to_text();
      // The name stays, because a step can have set the same one.
      if (options_->exist != FileExist::append && looked_up_name(exchange.message, kName, ""))
        if (Result<void> meant = guess_looked_up_name(scope.eval(), kName, "fileName"); !meant)
          return meant.error();
    } else if (std::string id = message_id(exchange.message.headers);
               options_->named_by_id && !id.empty()) {
      name = file_name_of(std::move(id));
    }
    return name_below(name);
  }

  Result<std::string> temporary_of(const std::string& name, const Exchange& exchange,
                                   Scope& scope) const {
    const std::string base(base_of(name));
    if (!options_->temp_name)
      return options_->temp_prefix.empty() ? temporary_name(scope.rng.uuid())
                                           : options_->temp_prefix + base;
    Exchange probe = exchange.copy();
    probe.message.headers.set(kName, base);
    probe.message.headers.set("CamelFileNameOnly", base);
    const Result<Value> value = options_->temp_name->evaluate(probe, scope.eval());
    if (!value) return value.error();
    Result<std::string> safe = safe_name(value->to_text());
    if (!safe || *safe != base) return safe;
    return Error(ErrorKind::rejected, "tempFileName gives the final name '" + base + "'",
                 options_->server.empty()
                     ? "write it like ${file:onlyname}.part"
                     : "write it like ${file:onlyname}.part, or set writeInPlace=true");
  }

  // In moveExisting ${file:name}, ${file:modified} and the like are those of the existing file.
  async<Result<Spot>> old_goes_to(const std::string& name, const Exchange& exchange,
                                  Scope& scope) const {
    auto work = [directory = directory_, name]() -> Result<std::optional<FileInfo>> {
      const bool reached = directory->reach(name, FolderRules{false}).ok();
      return reached ? directory->look(name) : std::optional<FileInfo>();
    };
    Result<std::optional<FileInfo>> old = co_await files_->lane().call(std::move(work));
    if (!old) co_return std::move(old.error());
    FileInfo info = old->value_or(FileInfo());
    info.name = name;
    Exchange probe = exchange.copy();
    const Headers own = headers_of(info, directory_->path(), options_->path);
    for (const Headers::Entry& entry : own) probe.message.headers.set(entry.first, entry.second);
    probe.message.headers.set(kName, base_of(name));
    const Spot file{directory_, name};
    co_return options_->move_existing->spot(file, outside_, probe, scope.eval(),
                                            Target::From::folder_of_file);
  }

  // Leftovers are deleted at the first write, because open() has no clock.
  async<Result<void>> prepare(Clock& clock) {
    if (!directory_ || stale_) {
      Result<void> opened = co_await open_directories();
      if (!opened) co_return opened;
    }
    if (std::exchange(cleaned_, true)) co_return Result<void>();
    auto work = [directory = directory_, now = clock.wall()] { directory->drop_leftovers(now); };
    co_await files_->lane().call(std::move(work));
    co_return Result<void>();
  }

  std::shared_ptr<const ProducerOptions> options_;
  std::shared_ptr<FileSystem> files_;
  FolderPtr directory_;
  FolderPtr outside_;                       // of moveExisting, when it leads elsewhere
  std::pair<uint64_t, uint64_t> appended_;  // hashes of name and header, and of the text
  std::shared_ptr<int> taken_ = std::make_shared<int>(0);  // see WriteJob
  bool stale_ = false;  // open them again; concurrent writes still use the old ones
  bool cleaned_ = false;
};

}  // namespace

std::unique_ptr<Producer> make_producer(const ProducerOptions& options,
                                        std::shared_ptr<FileSystem> files) {
  return std::make_unique<FileProducer>(std::make_shared<const ProducerOptions>(options),
                                        std::move(files));
}

}  // namespace drom::file
