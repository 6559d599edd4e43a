#include <deque>
#include <unordered_map>
#include <unordered_set>

#include "files/file_endpoint.hpp"
#include "files/file_headers.hpp"
#include "files/file_options.hpp"
#include "files/finder.hpp"
#include "files/in_flight.hpp"
#include "files/late_writes.hpp"
#include "files/retry_pauses.hpp"
#include "files/streamed_file.hpp"
#include "model/attachment.hpp"
#include "model/body_text.hpp"
#include "spi/capabilities.hpp"
#include "spi/key_renewal.hpp"
#include "spi/source_failures.hpp"

namespace drom::file {
namespace {

// Files claimed and read in one worker thread call. Their contents are in memory together.
constexpr size_t kPollMax = 16;
constexpr size_t kBatchMax = 500;                  // each of its files can hold a descriptor
constexpr int64_t kPollBytes = int64_t{8} << 20U;  // a poll ends with the file that reaches it
// Files that can wait in groups. Each keeps two descriptors open for its lock.
constexpr size_t kUnsettledMax = 128;
// Known files that are passed over before other routes get the thread.
constexpr size_t kSkipsPerTurn = 4096;
// A file that is missed in this many scans in a row was not just taken by another process.
constexpr int kMissesMax = 3;

// A handled file that could not be moved or deleted. It must not be handled again.
struct Unfinished {
  FinishJob job;
  Retry retry;
};

class FileConsumer final : public Consumer, public Redelivering, public KnowsDueWork {
 public:
  FileConsumer(std::shared_ptr<const ConsumerOptions> options, Services services)
      : options_(std::move(options)),
        o_(*options_),
        s_(std::move(services)),
        schedule_(o_.polling, s_.clock),
        failures_(s_.clock, s_.rng),
        retries_(o_, s_.clock),
        changes_(o_, s_.clock) {}

  DueWork due_work() const override {
    return failures_.due_work().with({.pending = schedule_.expects_more(std::cmp_greater_equal(
                                                     taken_, o_.max_messages_per_poll)) ||
                                                 changes_.has_unsettled()});
  }
  ConsumerTraits traits() const override {
    return {.poll_max = kPollMax,
            .unsettled_max = kUnsettledMax,
            .overtakes = o_.polling.scheduled,
            .block_max = kBatchMax};
  }
  std::string name_of(const Exchange& exchange) const override {
    const auto file = in_flight_.find(exchange.delivery);
    if (file == in_flight_.end()) return {};
    const Value* const modified = file->second.headers.find("CamelFileLastModified");
    return "the file '" + joined(directory_->path(), file->second.origin.name) + "' (modified at " +
           (modified ? modified->to_text() : "") + ")";
  }
  bool gives_up() const override { return o_.move_failed.has_value(); }
  async<Result<void>> open() override;
  async<Result<Batch>> poll(size_t max) override;
  bool wants(const Exchange&) const override { return !held(); }
  async<Result<void>> settle(std::vector<Receipt> receipts) override;
  void stop() override {
    schedule_.stop();
    finder_.end_wait();
  }
  async<> close() override {
    waiting_.clear();
    schedule_.reset();
    if (schedule_.stopped()) co_await late_.end();
  }

 private:
  async<Result<FolderPtr>> open_outside(const Target* target);
  async<Result<void>> repair(bool at_start);
  async<Result<Batch>> next_files(size_t max);
  async<Result<void>> look_around();
  async<> queue(std::vector<FileInfo> files);
  async<Result<bool>> claim_key(InFlight& file);
  async<> free_key(InFlight& file);
  Result<std::optional<Spot>> spot_of(const std::optional<Target>& target, const FolderPtr& outside,
                                      const Spot& file, const Exchange& exchange) const;
  async<Result<Batch>> take(std::vector<InFlight> files);
  void note_left(const std::string& name, const Claimed& claimed);
  Exchange deliver(InFlight file, Claimed claimed);
  FinishJob plan(const InFlight& file, Receipt& receipt, bool given_up) const;
  async<> settled(InFlight file, Outcome outcome, FinishJob job, Result<Finished> result);
  void ended(const FinishJob& job, const Finished& finished);
  async<> finish_leftovers();
  bool held() const { return o_.polling.scheduled && failures_.held(); }
  bool moves_to_failed(const InFlight& file, const Receipt& receipt);
  bool last_of_look() const {
    return waiting_.empty() && in_flight_.size() <= 1 && retries_.empty();
  }
  EvalScope scope() const { return EvalScope{s_.env, "", ""}; }
  void warn(const std::string& text) const { s_.log.warn("file", o_.uri + ": " + text); }

  std::shared_ptr<const ConsumerOptions> options_;  // shared with work on the lane
  const ConsumerOptions& o_;
  Services s_;
  PollSchedule schedule_;
  SourceFailures failures_;
  KeyRenewal renewal_{o_.repository, o_.uri, s_.clock, s_.log};
  FolderPtr directory_;
  FolderPtr move_outside_, failed_outside_, pre_outside_;
  std::deque<FileInfo> waiting_;  // found, not yet taken
  std::unordered_map<uint64_t, InFlight> in_flight_;
  std::unordered_set<std::string> busy_;  // names in flight or unfinished
  RetryPauses retries_;
  ChangeWatch changes_;
  SavedCopies saved_{o_, s_};
  LateWrites late_{o_, s_};
  Finder finder_{options_, s_, changes_, saved_};
  std::shared_ptr<Habits> habits_ = std::make_shared<Habits>();
  std::vector<Unfinished> unfinished_;
  SteadyTime next_repair_{};
  uint64_t deliveries_ = 0;
  ClaimRemarks remarks_{o_};
  int64_t found_ = 0;  // in the last scan
  int64_t taken_ = 0;  // of these
};

async<Result<FolderPtr>> FileConsumer::open_outside(const Target* target) {
  if (!target || target->elsewhere().empty()) co_return FolderPtr();
  std::string path = target->elsewhere();
  if (!path.starts_with('/')) path = joined(directory_->path(), path);
  Result<FolderPtr> opened = co_await s_.files->open(std::move(path), FolderRules());
  co_return opened;
}

async<Result<void>> FileConsumer::open() {
  schedule_.open();
  const FolderRules rules{o_.auto_create};
  Result<FolderPtr> opened = co_await s_.files->open(o_.path, rules);
  if (!opened) co_return opened.error();
  directory_ = std::move(*opened);
  Result<FolderPtr> move = co_await open_outside(&o_.move);
  if (!move) co_return move.error();
  move_outside_ = std::move(*move);
  Result<FolderPtr> failed = co_await open_outside(o_.move_failed ? &*o_.move_failed : nullptr);
  if (!failed) co_return failed.error();
  failed_outside_ = std::move(*failed);
  Result<FolderPtr> pre = co_await open_outside(o_.pre_move ? &*o_.pre_move : nullptr);
  if (!pre) co_return pre.error();
  pre_outside_ = std::move(*pre);
  // A file that waits to be put away would come back.
  if (o_.repair_interval > milliseconds(0) && !unfinished_.empty()) co_return Result<void>();
  co_return co_await repair(true);
}

async<Result<void>> FileConsumer::repair(bool at_start) {
  next_repair_ = s_.clock.steady() + repair_interval(o_);
  const Recovery recovery = plan_recovery(o_, at_start);
  auto work = [directory = directory_, recovery] { return recover(directory, recovery); };
  Result<Recovered> found = co_await s_.files->lane().call(std::move(work));
  if (!found) co_return found.error();
  if (o_.remove && o_.polling.scheduled) late_.adopt(std::move(found->to_delete));
  if (found->returned > 0)
    warn(std::to_string(found->returned) +
         " files that an earlier process had not finished come back");
  co_return Result<void>();
}

async<Result<Batch>> FileConsumer::poll(size_t max) {
  Result<Batch> files = co_await next_files(max);
  if (!files && files.error().kind == ErrorKind::not_connected) co_return files;
  if (!files) co_return schedule_.failed(std::move(files.error()));
  if (files->empty() && waiting_.empty()) co_return schedule_.nothing();
  if (!files->empty()) schedule_.found();
  co_return files;
}

async<Result<Batch>> FileConsumer::next_files(size_t max) {
  if (held()) waiting_.clear();
  if (waiting_.empty()) {
    const bool due = co_await schedule_.wait(failures_.paused_until());
    if (!due) co_return Batch();
    co_await finish_leftovers();
    co_await late_.check();
    Result<void> looked;
    if (repair_interval(o_) > milliseconds(0) && busy_.empty() && s_.clock.steady() >= next_repair_)
      looked = co_await repair(false);
    if (looked) looked = co_await look_around();
    if (!looked) co_return looked.error();
  }
  std::vector<InFlight> files;
  max = std::min(max, static_cast<size_t>(found_ - taken_));
  int64_t bytes = 0;
  for (size_t count = 1; !waiting_.empty() && files.size() < max && !schedule_.stopped(); ++count) {
    InFlight file;
    file.origin = Spot{directory_, waiting_.front().name};
    file.info = std::move(waiting_.front());
    waiting_.pop_front();
    file.habits = habits_;
    file.copy = saved_.find(file.info.name);
    Result<bool> claimed = co_await claim_key(file);
    if (!claimed && files.empty()) co_return claimed.error();
    if (!claimed) break;  // process the claimed files; a later scan finds this one
    if (*claimed) bytes += files.emplace_back(std::move(file)).info.size;
    if (bytes >= kPollBytes) break;
    if (count % kSkipsPerTurn == 0) co_await s_.clock.sleep(milliseconds(0));
  }
  if (files.empty()) co_return Batch();
  Result<Batch> taken = co_await take(std::move(files));
  co_return taken;
}

async<Result<void>> FileConsumer::look_around() {
  Result<std::vector<FileInfo>> files = co_await finder_.find(directory_, schedule_);
  if (!files) co_return files.error();
  co_await queue(std::move(*files));
  co_return Result<void>();
}

async<> FileConsumer::queue(std::vector<FileInfo> files) {
  const SteadyTime now = s_.clock.steady();
  const WallTime wall = s_.clock.wall();
  const auto id_of = [](const FileInfo& file) { return message_number(file.name); };
  failures_.listed(files, id_of);
  failures_.end_listing();
  SteadyTime ready = now;
  for (FileInfo& file : files) {
    const bool still =
        !o_.awaits_standstill() || saved_.find(file.name) || changes_.stands_still(file);
    const bool young = still && waits_for_young(o_) && is_young(file, wall);
    const SteadyTime from = young ? changes_.unchanged_since(file) + kTimeStep : now;
    if (!still || busy_.contains(file.name) || !retries_.is_due(file.name, now)) continue;
    ready = std::max(ready, from);
    waiting_.push_back(std::move(file));
  }
  if (const std::string held_back = changes_.end_scan(); !held_back.empty()) warn(held_back);
  failures_.arrange(waiting_, id_of);
  // Files that the idempotent repository knows must not use up the limit.
  found_ = static_cast<int64_t>(std::min(waiting_.size(), o_.max_messages_per_poll));
  taken_ = 0;
  if (ready > now) co_await s_.clock.sleep(std::chrono::ceil<milliseconds>(ready - now));
}

// True when the file is new to the repository; then its key belongs to `file`.
async<Result<bool>> FileConsumer::claim_key(InFlight& file) {
  if (!o_.repository) co_return true;
  const std::string path = joined(directory_->path(), file.origin.name);
  file.key = path;
  if (o_.keyed_by_version)
    file.key += "-" + std::to_string(file.info.size) + "-" + std::to_string(file.info.modified_ms);
  if (o_.idempotent_key) {
    Exchange probe;
    probe.message.headers = headers_of(file.info, directory_->path(), o_.path);
    Result<Value> key = o_.idempotent_key->evaluate(probe, scope());
    if (!key) co_return key.error();
    file.key = key->to_text();
  }
  file.identity.serial = ++deliveries_;
  Result<bool> added = co_await o_.repository->add(o_.uri, file.key, file.identity);
  if (added) co_await renewal_.note(*added ? "" : file.key, waiting_.empty());
  if (!added || !*added || !o_.keyed_by_version || o_.idempotent_key) co_return added;
  // Releases before 0.6.0 have stored the path alone, which stands for the present version.
  const Result<bool> known = co_await o_.repository->contains(o_.uri, path);
  if (known && !*known) co_return true;
  Result<void> adopted = known ? Result<void>() : known.error();
  if (adopted) adopted = co_await o_.repository->confirm(o_.uri, file.key, file.identity);
  if (adopted) adopted = co_await o_.repository->remove(o_.uri, path, file.identity);
  if (adopted) co_return false;
  co_await free_key(file);
  co_return adopted.error();
}

async<> FileConsumer::free_key(InFlight& file) {
  if (!o_.repository) co_return;
  Result<void> freed = co_await o_.repository->remove(o_.uri, file.key, file.identity);
  if (!freed) warn("idempotent repository: " + freed.error().message());
}

Result<std::optional<Spot>> FileConsumer::spot_of(const std::optional<Target>& target,
                                                  const FolderPtr& outside, const Spot& file,
                                                  const Exchange& exchange) const {
  if (!target) return std::optional<Spot>();
  Result<Spot> spot = target->spot(file, outside, exchange, scope());
  if (!spot) return spot.error();
  return std::optional<Spot>(std::move(*spot));
}

async<Result<Batch>> FileConsumer::take(std::vector<InFlight> files) {
  std::vector<ClaimJob> jobs;
  std::vector<InFlight> wanted;
  std::optional<Error> problem;
  for (InFlight& file : files) {
    Exchange probe;
    if (o_.pre_move) probe.message.headers = headers_of(file.info, directory_->path(), o_.path);
    Result<std::optional<Spot>> first = spot_of(o_.pre_move, pre_outside_, file.origin, probe);
    if (!first) {
      problem = first.error();
      co_await free_key(file);
      continue;
    }
    jobs.push_back(plan_claim(o_, file, std::move(*first), s_.clock.wall()));
    wanted.push_back(std::move(file));
  }
  auto work = [jobs = std::move(jobs)] {
    std::vector<Claimed> out;
    out.reserve(jobs.size());
    for (const ClaimJob& job : jobs) out.push_back(claim(job));
    return out;
  };
  std::vector<Claimed> claimed = co_await s_.files->lane().call(std::move(work));

  Batch batch;
  for (size_t i = 0; i < wanted.size(); ++i) {
    const bool taken =
        claimed[i].state == Claimed::State::ready || claimed[i].state == Claimed::State::unreadable;
    if (taken) {
      batch.push_back(deliver(std::move(wanted[i]), std::move(claimed[i])));
      continue;
    }
    note_left(wanted[i].origin.name, claimed[i]);
    co_await free_key(wanted[i]);
    if (claimed[i].state != Claimed::State::failed) continue;
    problem = std::move(claimed[i].error);
  }
  // Only delivered files use up the limit, or a locked one would hide those behind it.
  if (taken_ >= found_) waiting_.clear();
  if (!batch.empty() && waiting_.empty())
    batch.back().properties.set("CamelBatchComplete", Value(true));
  // Claimed files take priority over an error; the rest are retried later.
  if (batch.empty() && problem && problem->kind == ErrorKind::not_connected) co_return *problem;
  co_return batch;
}

void FileConsumer::note_left(const std::string& name, const Claimed& claimed) {
  const bool missed = claimed.state == Claimed::State::missed;
  const bool failed = claimed.state == Claimed::State::failed;
  if (missed) saved_.forget(name);  // somebody has taken the copy away
  const int misses = missed ? changes_.missed(name) : 0;
  if (failed) retries_.failed(name);
  if (failed || misses == kMissesMax) warn(claimed.error->message());
  if (!claimed.error || (missed && misses < kMissesMax))
    return failures_.unstuck(message_number(name));
  failures_.stuck(message_number(name), s_.clock.steady(), *claimed.error);
}

Exchange FileConsumer::deliver(InFlight file, Claimed claimed) {
  failures_.unstuck(message_number(file.origin.name));
  file.opened = claimed.opened;
  file.copy = std::move(claimed.copy);
  file.at = std::move(claimed.at);
  file.version = std::move(claimed.version);
  file.done_file = std::move(claimed.done_file);
  file.marker = std::move(claimed.marker);
  file.writer = claimed.writer;
  file.headers = headers_of(claimed.info, directory_->path(), o_.path);
  if (!o_.host.empty()) file.headers.set("CamelFileHost", o_.host);
  Exchange exchange;
  file.own = std::make_shared<OwnFile>(
      OwnFile{o_.server, joined(file.at.directory->path(), file.at.name)});
  attach(exchange, file.own);
  exchange.message.headers = file.headers;
  if (o_.flatten)
    exchange.message.headers.set("CamelFileName", text_or_undecoded(base_of(file.origin.name)));
  exchange.delivery = ++deliveries_;
  exchange.message.body = std::move(claimed.content.body);
  if (claimed.opened)
    exchange.message.stream =
        stream_file(std::move(claimed.opened), s_.files, {file.own->path, o_.charset, o_.body_max});
  exchange.properties.set("CamelBatchIndex", Value(taken_++));
  exchange.properties.set("CamelBatchSize", Value(found_));
  exchange.properties.set("CamelBatchComplete", Value(false));
  if (!o_.charset.empty()) exchange.properties.set("CamelCharsetName", Value(o_.charset));
  if (claimed.error) exchange.fail(std::move(*claimed.error));
  if (exchange.failed()) warn(exchange.error->message());
  for (const std::string& remark : remarks_.on(file.origin.name, claimed)) warn(remark);
  busy_.insert(file.origin.name);
  in_flight_.emplace(exchange.delivery, std::move(file));
  return exchange;
}

// Records the outcome. True if the file belongs in moveFailed, where an outage puts none.
bool FileConsumer::moves_to_failed(const InFlight& file, const Receipt& receipt) {
  const int64_t id = message_number(file.origin.name);
  if (receipt.outcome == Outcome::done) failures_.succeeded(id);
  if (receipt.outcome != Outcome::failed) return false;
  if (!failures_.failed(id, receipt.exchange.error.get()) || !o_.move_failed) return false;
  failures_.forget(id);
  return true;
}

// Where the file goes now that its route has ended.
FinishJob FileConsumer::plan(const InFlight& file, Receipt& receipt, bool given_up) const {
  Ending ending{.target = nullptr, .outside = nullptr, .ends_look = last_of_look()};
  if (receipt.outcome == Outcome::done && !o_.remove && !o_.noop) ending.target = &o_.move;
  if (given_up) ending.target = &*o_.move_failed;
  ending.outside = given_up ? failed_outside_ : move_outside_;
  std::string problem;
  FinishJob job = plan_finish(o_, file, receipt, ending, scope(), problem);
  if (!problem.empty()) warn(problem);
  return job;
}

async<Result<void>> FileConsumer::settle(std::vector<Receipt> receipts) {
  std::vector<InFlight> files;
  std::vector<Outcome> outcomes;
  std::vector<FinishJob> jobs;
  for (Receipt& receipt : receipts) {
    if (receipt.exchange.delivery == 0) continue;  // made by the schedule
    const auto it = in_flight_.find(receipt.exchange.delivery);
    DROM_ASSERT(it != in_flight_.end());
    jobs.push_back(plan(it->second, receipt, moves_to_failed(it->second, receipt)));
    outcomes.push_back(receipt.outcome);
    files.push_back(std::move(it->second));
    in_flight_.erase(it);
  }
  auto work = [jobs] {
    std::vector<Result<Finished>> out;
    for (const FinishJob& job : jobs) out.push_back(finish(job));
    return out;
  };
  std::vector<Result<Finished>> results = co_await s_.files->lane().call(std::move(work));
  for (size_t i = 0; i < files.size(); ++i)
    co_await settled(std::move(files[i]), outcomes[i], std::move(jobs[i]), std::move(results[i]));
  co_return Result<void>();
}

async<> FileConsumer::settled(InFlight file, Outcome outcome, FinishJob job,
                              Result<Finished> result) {
  const std::string& name = file.origin.name;
  const bool done = outcome == Outcome::done;
  // Without times, the next file of this name and size would have the key of one that is gone.
  const bool same_key = o_.keyed_by_version && !o_.idempotent_key && file.info.modified_ms == 0;
  const bool changed = result && (result->changed || (result->gone && same_key));
  if (!done || changed) co_await free_key(file);
  if (done && !changed && o_.repository) {
    Result<void> kept = co_await o_.repository->confirm(o_.uri, file.key, file.identity);
    if (!kept) warn("idempotent repository: " + kept.error().message());
  }
  if (result) {
    // Not in finish_leftovers(), where the first attempt can have put it away.
    if (result->taken) report_taken(o_, scope());
    ended(job, *result);
    if (outcome == Outcome::failed) retries_.failed(name);
    if (done) retries_.succeeded(name);
    co_return;
  }
  warn((done ? "a handled file could not be put away, trying again: "
             : "a file could not be given back, trying again: ") +
       result.error().message());
  failures_.stuck(message_number(name), s_.clock.steady(), result.error());
  unfinished_.push_back(Unfinished{std::move(job), retries_.next(Retry())});
}

void FileConsumer::ended(const FinishJob& job, const Finished& finished) {
  const std::string& name = job.origin.name;
  if (const std::string remark = remark_on(o_, job, finished); !remark.empty()) warn(remark);
  saved_.forget(name);
  if (!finished.saved.empty() && job.action == FinishJob::Action::keep) saved_.keep(name, job.copy);
  if (finished.handled) late_.watch(*finished.handled);
  failures_.unstuck(message_number(name));
  busy_.erase(name);
}

async<> FileConsumer::finish_leftovers() {
  const SteadyTime now = s_.clock.steady();
  for (size_t i = 0; i < unfinished_.size();) {
    if (now < unfinished_[i].retry.due) {
      ++i;
      continue;
    }
    auto work = [job = unfinished_[i].job] { return finish(job); };
    Result<Finished> finished = co_await s_.files->lane().call(std::move(work));
    // If the file has been removed, nothing is left to do.
    if (finished || finished.error().type == "ENOENT") {
      ended(unfinished_[i].job, finished ? *finished : Finished());
      unfinished_.erase(unfinished_.begin() + static_cast<std::ptrdiff_t>(i));
      continue;
    }
    unfinished_[i].retry = retries_.next(unfinished_[i].retry);
    ++i;
  }
}

}  // namespace

std::unique_ptr<Consumer> make_consumer(const ConsumerOptions& options, const Services& services) {
  return std::make_unique<FileConsumer>(std::make_shared<const ConsumerOptions>(options), services);
}

}  // namespace drom::file
