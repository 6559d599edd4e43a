#include "engine/run/crash_counter.hpp"

#include "base/text.hpp"
#include "config/secrets.hpp"
#include "model/attachment.hpp"
#include "spi/attachments/crash_suspect.hpp"
#include "spi/test_doubles.hpp"
#include "spi/unreadable.hpp"

namespace drom {
namespace {

// After so many messages the process counts as sound, and notes nothing more.
constexpr size_t kNotesMax = 100'000;
// So many messages can come before those that ran at a crash.
constexpr size_t kOthersFirstMax = 16;
// A suspect can be gone, or with another process. Messages run alone for so long to find it.
constexpr milliseconds kSeekFor{10'000};
// An error handler can kill the process too. After these crashes it does not get the message.
constexpr int64_t kCrashesToSkipHandlers = kCrashesToSetAside + 2;

bool runs_alone(int64_t crashes) { return judge_crashes(crashes) == AfterCrashes::run_alone; }

}  // namespace

std::unique_ptr<Consumer> count_crashes(std::unique_ptr<Consumer> consumer,
                                        const std::string& route, const StepSpec& from,
                                        BuildContext& context) {
  if (!interface_of<Redelivering>(*consumer) || TestDoubles::of(context)) return consumer;
  // The endpoint's own URI can lack the server.
  std::string written(from.text("uri"));
  for (const OptionText& one : from.parameters) written += "&" + one.name + "=" + one.text;
  Diagnostics ignored;
  written = resolve_placeholders(written, context.properties(), {}, ignored).value_or(written);
  return std::make_unique<CrashCounter>(
      std::move(consumer),
      CrashCounter::Services{
          context.clock(), context.log(), context.shared<CrashGate>(std::make_shared<CrashGate>),
          Counters::of(context).route(route), route, route + " " + mask_secrets(written)});
}

CrashCounter::CrashCounter(std::unique_ptr<Consumer> consumer, Services services)
    : ForwardingConsumer(std::move(consumer)),
      s_(std::move(services)),
      source_(*interface_of<Redelivering>(*inner_)),
      aware_(interface_of<HoldAware>(*inner_)),
      changed_(s_.clock.make_alarm()) {}

async<Result<void>> CrashCounter::open() {
  stopped_ = false;
  if (notes_) return inner_->open();
  Result<file::CrashNotes> notes = file::CrashNotes::open(fnv1a(s_.source));
  if (!notes) {
    if (!std::exchange(warned_, true))
      s_.log.info(s_.route, "crashes are not counted: " + notes.error().what +
                                " (set DROM_STATE_DIR to a writable folder)");
    return inner_->open();
  }
  notes_ = std::move(*notes);
  found_ = notes_->take_counts();
  suspects_ = static_cast<size_t>(
      std::ranges::count_if(found_, [](const auto& one) { return runs_alone(one.second); }));
  const std::optional<int64_t> crashes = notes_->crashes();
  notes_left_ = crashes.value_or(0) > 0 || !found_.empty() ? kNotesMax : 0;
  if (crashes.value_or(0) > 0) repeats_left_ = inner_->traits().in_flight_max + kOthersFirstMax;
  if (crashes && *crashes < kCrashesToSetAside) source_.restarts_were_clean();
  return inner_->open();
}

bool CrashCounter::seeks() const {
  return suspects_ > 0 && (!seek_until_ || s_.clock.steady() < *seek_until_);
}

async<Result<Batch>> CrashCounter::poll(size_t max) {
  return notes_left_ > 0 || !aside_.empty() ? poll_noting(max) : inner_->poll(max);
}

async<Result<Batch>> CrashCounter::poll_noting(size_t max) {
  const auto has_turn = [](const auto& one) { return one.second.turn != nullptr; };
  while (!stopped_ && !running_.empty() && (seeks() || has_turn(*running_.begin())))
    co_await changed_->wait(milliseconds::max());
  const bool alone = seeks() && running_.empty();
  Result<Batch> batch = co_await inner_->poll(alone ? 1 : max);
  if (!batch || batch->empty()) co_return batch;
  if (!seek_until_) seek_until_ = s_.clock.steady() + kSeekFor;
  for (Exchange& exchange : *batch) {
    const std::string name = source_.name_of(exchange);
    if (name.empty()) continue;
    notes_left_ -= std::min<size_t>(notes_left_, 1);
    Running run{fnv1a(name)};
    int64_t& crashes = counts_[run.message];
    const auto found = found_.extract(run.message);
    if (found) crashes = found.mapped();
    exchange.redelivered |= found || repeats_left_ > 0;
    repeats_left_ -= std::min<size_t>(repeats_left_, 1);
    const bool suspect = found && runs_alone(crashes);
    if (suspect) --suspects_;
    run.aside = judge_crashes(crashes) == AfterCrashes::set_aside &&
                (found || aside_.contains(run.message));
    if (run.aside) {
      set_aside(exchange, name, crashes);
      if (found) ++crashes;
    } else if (!suspect) {
      crashes = found ? crashes + 1 : std::max<int64_t>(crashes, 1);
    } else if (alone && batch->size() == 1) {  // only then does a crash count against a suspect
      run.turn = co_await await_turn(crashes);
      if (run.turn) {
        run.crashes = counts_[run.message]++;
        attach(exchange, std::make_shared<CrashSuspect>(CrashSuspect{std::bind_front(
                             &CrashCounter::note_suspect, this, exchange.delivery)}));
      }
      seek_until_.reset();
    }
    running_[exchange.delivery] = std::move(run);
  }
  if (!running_.empty()) save();
  co_return batch;
}

async<> CrashCounter::note_suspect(uint64_t delivery, bool counts) {
  const auto run = running_.find(delivery);
  if (run == running_.end() || !run->second.turn) co_return;
  counts_[run->second.message] = run->second.crashes + (counts ? 1 : 0);
  save();
}

// Null after a stop.
async<CrashGate::Held> CrashCounter::await_turn(int64_t crashes) {
  while (!stopped_) {
    CrashGate::Admission admission = s_.gate.admit(crashes, s_.clock.steady());
    if (admission.turn) co_return std::move(admission.turn);
    co_await changed_->wait(admission.wait);
  }
  co_return nullptr;
}

void CrashCounter::set_aside(Exchange& exchange, const std::string& name, int64_t crashes) {
  const Error error(ErrorKind::data, crash_reason(kCrashesToSetAside));
  const bool first = aside_.emplace(fnv1a(name), name).second;
  if (crashes < kCrashesToSkipHandlers || !first)
    fail_unreadable(exchange, error);
  else
    exchange.fail(error);
  exchange.kept = true;  // so the log has one line for it, and not one for each poll
  if (first) s_.log.error(s_.route, name + " is " + error.what);
}

void CrashCounter::end(uint64_t delivery, Outcome outcome) {
  const auto ended = running_.extract(delivery);
  if (!ended) return;
  changed_->ring();
  const Running& run = ended.mapped();
  const bool stays = run.aside && outcome != Outcome::done &&
                     (outcome == Outcome::released || !source_.gives_up());
  if (!stays) {
    counts_.erase(run.message);
    if (const auto was = aside_.extract(run.message)) s_.counters.set_aside.erase(was.mapped());
    return;
  }
  counts_[run.message] = kCrashesToSetAside;
  if (outcome == Outcome::failed && s_.counters.set_aside.insert(aside_[run.message]).second)
    s_.log.error(s_.route, aside_[run.message] + " stays in its source, because the route has no " +
                               "place for failures; to run it again, stop the process and delete " +
                               notes_->path());
}

void CrashCounter::save() {
  if (seek_until_ && s_.clock.steady() >= *seek_until_) {
    std::erase_if(found_, [](const auto& one) { return one.second < kCrashesToSetAside; });
    suspects_ = 0;
  }
  if (found_.empty()) return notes_->write(counts_);
  file::CrashNotes::Counts all = counts_;
  all.insert(found_.begin(), found_.end());
  notes_->write(all);
}

// The notes go first: a crash during the acknowledgement is not the message's fault.
async<Result<void>> CrashCounter::settle(std::vector<Receipt> receipts) {
  if (running_.empty()) return inner_->settle(std::move(receipts));
  for (const Receipt& receipt : receipts) end(receipt.exchange.delivery, receipt.outcome);
  save();
  return inner_->settle(std::move(receipts));
}

void CrashCounter::held(const Exchange& exchange) {
  if (running_.contains(exchange.delivery)) {
    end(exchange.delivery, Outcome::done);
    save();
  }
  if (aware_) aware_->held(exchange);
}

void CrashCounter::stop() {
  stopped_ = true;
  changed_->ring();
  inner_->stop();
}

async<> CrashCounter::close() {
  if (stopped_) end_in_order();
  return inner_->close();
}

// Only a message that was set aside, and has come in this process, keeps its count.
void CrashCounter::end_in_order() {
  if (!notes_) return;
  counts_.clear();
  for (const auto& [message, name] : aside_) counts_[message] = kCrashesToSetAside;
  notes_->write(counts_, true);
  notes_.reset();
  counts_.clear();
  aside_.clear();
  running_.clear();
  seek_until_.reset();
  notes_left_ = 0;
}

}  // namespace drom
