// operation=read: a file becomes the body, as a stream, and stays where it is. Its Content-Type has
// origin `answer`, so that it is not sent with another body.
#include <unistd.h>

#include <algorithm>

#include "base/not_found.hpp"
#include "base/utf8.hpp"
#include "connectors/file/local.hpp"
#include "files/file_headers.hpp"
#include "files/media_type.hpp"
#include "rt/files/file_source.hpp"
#include "spi/passed_headers.hpp"

namespace drom::file {
namespace {

constexpr size_t kTextHeadBytes = 16 * 1024;
constexpr size_t kCharacterBytesMax = 4;

struct Found {
  OpenFile file;
  std::string type;
  Headers headers;
};

bool is_shown(std::string_view name, bool hidden) {
  const bool has_hidden = name.starts_with('.') || name.find("/.") != std::string_view::npos;
  return (hidden || !has_hidden) && !is_our_own(base_of(name));
}

bool is_missing(const Error& error) {
  constexpr std::string_view kCodes[] = {"ENOENT", "ELOOP", "EISDIR", "ENXIO"};
  return std::ranges::find(kCodes, error.type) != std::end(kCodes);
}

// Browsers assume a legacy Western charset if the type names none.
bool begins_in_utf8(const OpenFile& file) {
  std::string head(kTextHeadBytes, '\0');
  const ssize_t got = ::pread(file.fd.get(), head.data(), head.size(), 0);
  head.resize(got > 0 ? static_cast<size_t>(got) : 0);
  const size_t invalid = find_invalid_utf8(head);
  const bool cut = head.size() == kTextHeadBytes;  // perhaps within a character
  return invalid == std::string::npos || (cut && invalid + kCharacterBytesMax > head.size());
}

std::string type_of(const OpenFile& file, const std::string& charset) {
  std::string out(media_type(file.info.name));
  if (!out.starts_with("text/")) return out;
  if (!charset.empty()) return out + "; charset=" + charset;
  return begins_in_utf8(file) ? out + "; charset=utf-8" : out;
}

// Opens the directory each time: it may be a link that leads elsewhere after a deployment.
Result<Found> find(const ReaderOptions& options, const std::string& name) {
  const Result<DirectoryPtr> directory = Directory::open(options.path, FolderRules{false});
  if (!directory) return directory.error();
  const Error missing = not_found("there is no file '" + name + "'");
  if (!is_shown(name, options.hidden)) return missing;
  Result<OpenFile> file = open_file(**directory, name);
  if (!file && is_missing(file.error())) return missing;
  if (!file) return std::move(file.error());
  Found out;
  out.type = type_of(*file, options.charset);
  out.headers = headers_of(file->info, (*directory)->path(), options.path);
  out.file = std::move(*file);
  return out;
}

class FileReader final : public Producer {
 public:
  FileReader(std::shared_ptr<const ReaderOptions> options, std::shared_ptr<Lane> lane)
      : options_(std::move(options)), lane_(std::move(lane)) {}

  bool takes_streams() const override { return !options_->file_name->reads_body(); }

  async<> run(Batch& batch, Scope& scope) override {
    for (Exchange& exchange : batch) {
      Result<void> read = co_await this->read(exchange, scope);
      if (!read) exchange.fail(std::move(read.error()));
    }
  }

 private:
  async<Result<void>> read(Exchange& exchange, Scope& scope) {
    const Result<Value> value = options_->file_name->evaluate(exchange, scope.eval());
    if (!value) co_return value.error();
    Result<std::string> name = name_below(value->to_text());
    if (!name) co_return std::move(name.error());
    auto work = [options = options_, name = std::move(*name)] { return find(*options, name); };
    Result<Found> found = co_await lane_->call(std::move(work));
    if (!found) co_return std::move(found.error());
    answer(exchange.message, std::move(*found));
    co_return Result<void>();
  }

  void answer(Message& message, Found found) const {
    for (const Headers::Entry& entry : found.headers)
      message.headers.set(entry.first, entry.second);
    message.headers.set("Content-Type", Value(std::move(found.type)), HeaderOrigin::answer);
    message.body = Value();
    message.stream = std::make_shared<FileSource>(lane_, std::move(found.file));
    message.described = BodyMark(message.body, message.stream);
    forget_failed_status(message.headers);
    message.answer = true;
  }

  std::shared_ptr<const ReaderOptions> options_;
  std::shared_ptr<Lane> lane_;
};

}  // namespace

std::unique_ptr<Producer> make_reader(const ReaderOptions& options, std::shared_ptr<Lane> lane) {
  return std::make_unique<FileReader>(std::make_shared<const ReaderOptions>(options),
                                      std::move(lane));
}

}  // namespace drom::file
