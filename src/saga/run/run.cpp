#include "saga/run/run.hpp"

#include "saga/run/decisions.hpp"
#include "spi/saga_service.hpp"

namespace drom::saga {
namespace {

constexpr milliseconds kCallerWaitMax{30'000};
// A compensation should not overtake its action, nor wait for one that hangs.
constexpr milliseconds kActionWaitMax{30'000};
// A signal does not wake a saga that has a runner.
constexpr milliseconds kSignalPoll{500};

}  // namespace

class Run::AfterCommit final : public DeferredAction {
 public:
  explicit AfterCommit(std::shared_ptr<Run> run) : run_(std::move(run)) {}
  async<Result<void>> run() override {
    co_await start_and_wait(run_);
    co_return Result<void>();
  }

 private:
  std::shared_ptr<Run> run_;
};

Run::Run(Node& node, Record given)
    : record(std::move(given)),
      node_(node),
      policy_(node.options.policy),
      hold_(std::in_place, node, record.id),
      gate_(std::make_shared<Gate>(node.shard.clock)) {
  remember();
}

Result<void> Run::begin(Value first_message, std::span<const EarlyDeadline> deadlines) {
  record.born = node_.shard.clock.steady();
  record.runner = node_.owner.id();
  machine().begin();
  Result<void> done = messages_.hand_on({.next = std::move(first_message)});
  if (done) done = check_deadlines(node_, record, messages_, deadlines);
  if (done && !time_out()) done = decide_pending(node_, record, messages_);
  unsaved_ = false;
  remember();
  return done;
}

void Run::remember() {
  committed.status = record.state.status;
  committed.step = record.step();
  committed.error = record.error;
  if (record.error.starts_with(kRejected))
    committed.rejection = record.error.substr(kRejected.size());
}

std::optional<Exchange> Run::take_result() {
  if (committed.status != Status::completed) return std::nullopt;
  if (!record.definition->straight) return messages_.last();
  if (last_action_) erase_saga_properties(*last_action_, last_action_->properties);
  return std::exchange(last_action_, std::nullopt);
}

async<> Run::follow(std::shared_ptr<Run> run, const Exchange& by) {
  run->depth_ = by.depth;
  run->caller_ = by.serial;
  if (by.unit) co_return by.unit->defer(std::make_unique<AfterCommit>(run));
  co_await start_and_wait(run);
}

async<> Run::start_and_wait(std::shared_ptr<Run> run) {
  if (run->record.definition) run->node_.committed(run->record);
  run->node_.background.tasks.spawn("saga", in_background(run));
  // The calls of the saga are watched under its own name.
  const Activity pause(run->node_.stalls, {Activity::Kind::pause, run->caller_}, SteadyTime());
  if (run->hold_) co_await run->ended_.wait(run->node_.shard.clock, kCallerWaitMax);
}

async<> Run::in_background(std::shared_ptr<Run> run) {
  const Result<void> driven = co_await run->drive(0);
  if (!driven)
    run->node_.shard.log.warn(
        "saga", "saga " + run->record.id + " goes on later: " + driven.error().message());
  run->ended_.ring_all();
}

async<> Run::call_beside(std::shared_ptr<Run> run, Due due, uint64_t ticket) {
  // Also if the call is cancelled or throws.
  struct End {
    Run& run;
    bool whole = false;
    ~End() {
      if (!whole && run.goes_on()) run.more_ = Error(ErrorKind::cancelled, "a call was cut short");
      --run.beside_;
      run.call_ended_.ring_all();
    }
  } end{*run};
  co_await run->call(due, ticket);
  end.whole = true;
}

async<Result<void>> Run::drive(int64_t orphaned) {
  if (!record.definition) more_ = co_await take(orphaned);
  while (goes_on()) {
    if (!gate_->try_enter()) co_await gate_->enter(milliseconds::max());
    Gate::Permit permit(gate_);
    if (goes_on() && needs_update()) more_ = co_await update();
    if (!goes_on()) break;
    const std::vector<Due> calls = calls_to_begin();
    if (calls_.empty()) break;
    permit.release();
    if (calls.size() == 1 && calls_.size() == 1 && record.state.open.size() == 1) {
      co_await call(calls.front(), ticket_);
      continue;
    }
    const size_t begun = beside_ += calls.size();
    const milliseconds pause = time_to_next_look();
    for (const Due due : calls)
      node_.background.tasks.spawn("saga", call_beside(shared_from_this(), due, ticket_));
    if (beside_ == begun) co_await call_ended_.wait(node_.shard.clock, pause);
  }
  if (goes_on() && beside_ == 0 && Resting::is_worth_it(record)) rest();
  hold_->finished = more_ && !outdated_;
  hold_.reset();
  const Result<bool> end = std::exchange(more_, false);
  co_return end ? Result<void>() : end.error();
}

void Run::tick() {
  record.now = std::chrono::floor<milliseconds>(node_.shard.clock.steady() - record.born);
}

std::vector<Due> Run::calls_to_begin() {
  std::erase_if(calls_, [this](const auto& one) { return !record.view().expects(one.first); });
  const auto acts = [](const auto& one) { return one.first.call == Call::action; };
  if (record.state.status == Status::compensating && std::ranges::any_of(calls_, acts)) {
    const SteadyTime now = node_.shard.clock.steady();
    if (!patience_) patience_ = now + kActionWaitMax;
    if (now < *patience_) return {};
    std::erase_if(calls_, acts);
  }
  patience_.reset();
  if (record.runner.empty()) return {};
  std::vector<Due> out = record.view().due();
  ++ticket_;
  std::erase_if(out, [this](Due due) { return !calls_.emplace(due, ticket_).second; });
  return out;
}

milliseconds Run::time_to_next_look() const {
  if (patience_) return std::chrono::ceil<milliseconds>(*patience_ - node_.shard.clock.steady());
  milliseconds out = record.view().awaited().empty() ? milliseconds::max() : kSignalPoll;
  for (const size_t step : record.state.open)
    if (const auto& alarm = record.state.entries[step].alarm; alarm > record.now)
      out = std::min(out, *alarm - record.now);
  return out;
}

void Run::rest() {
  Record bare;
  bare.id = record.id;
  node_.resting.put({std::exchange(record, std::move(bare)), messages_.replace_cache({}),
                     node_.shard.clock.steady()});
}

async<Result<void>> Run::load() {
  if (std::optional<Resting::Saga> kept = node_.resting.take(record.id)) {
    const Result<bool> current = co_await node_.store.refresh(kept->record);
    if (!current) co_return current.error();
    if (*current) {
      record = std::move(kept->record);
      messages_.replace_cache(std::move(kept->cache));
      co_return Result<void>();
    }
  }
  Result<Record> loaded = co_await node_.store.load(record.id, nullptr);
  if (!loaded) co_return loaded.error();
  record = std::move(*loaded);
  co_return Result<void>();
}

async<Result<bool>> Run::take(int64_t orphaned) {
  const Result<void> loaded = co_await load();
  if (!loaded) co_return loaded.error();
  if (place) place->weigh(record);
  if (ended(record.state.status) || (!record.runner.empty() && record.version != orphaned))
    co_return false;
  const Result<void> runnable = node_.can_run(record);
  if (!runnable) co_return runnable.error();
  if (time_out()) co_return true;
  unsaved_ = record.state.pause == milliseconds(0);
  co_return record.runner.empty() || (unsaved_ && recover());
}

// For a saga whose runner is gone. False if its calls have to wait for their turn.
bool Run::recover() {
  const std::vector<Due> calls = record.view().due();
  AfterCrashes verdict = AfterCrashes::run;
  if (record.runner == node_.owner.id() || record.runner == kStoppedRunner) {
    machine().interrupted();
  } else {
    verdict = machine().crashed();
  }
  record.runner.clear();
  int64_t crashes = 0;
  for (const Due due : calls) {
    const int64_t own = record.state.entries[due.step].crashes;
    crashes = std::max(crashes, own);
    if (verdict != AfterCrashes::set_aside || own > 0) continue;
    record.step_errors[due.step] = crash_reason(kCrashesToSetAside);
    record.error = record.name(due.step) + ": " + record.step_errors[due.step];
  }
  if (judge_crashes(crashes) == AfterCrashes::run_alone) {
    const SteadyTime now = node_.shard.clock.steady();
    if (!turn) turn = node_.suspects.admit(crashes, now).turn;
    if (!turn) {
      turn_from = now + node_.suspects.calm_left(crashes, now);
      return false;
    }
  }
  ++node_.counts.recovered;
  if (record.is_block() && machine().cancel()) record.error = "its block was interrupted";
  return true;
}

// A deadline does not wait for the calls that are under way.
bool Run::time_out() {
  if (!node_.time_out(record)) return false;
  calls_.clear();
  return unsaved_ = true;
}

bool Run::needs_update() {
  tick();
  time_out();
  const Machine now = record.view();
  return unsaved_ || now.pending() || now.expired() || !now.awaited().empty();
}

// A signal looks for its saga after its own commit, and a saga for signals after each of its own. So
// one of the two finds the other.
async<Result<bool>> Run::update() {
  do {
    UnitOfWork unit;
    unit.isolation = Isolation::read_committed;
    const Result<bool> locked = co_await end_waits(unit);
    if (!locked) co_return locked;
    if (!unsaved_ && !record.view().pending()) break;
    Result<bool> saved = co_await commit(*locked ? &unit : nullptr);
    if (!saved || !*saved) co_return saved;
  } while (needs_update());
  co_return true;
}

// False if the site of the next call is full. The saga then waits in its table.
bool Run::move_place() {
  if (!place || !calls_.empty() || record.state.pause != milliseconds(0)) return true;
  Site& site = node_.site_of(record);
  if (place->is_at(site)) return true;
  if (site.full(node_.options.recoveries_max)) return false;
  place = std::make_unique<Place>(node_, site);
  place->weigh(record);
  return true;
}

async<Result<bool>> Run::commit(UnitOfWork* unit) {
  unsaved_ = true;
  Result<void> decided = messages_.hand_on({});
  if (decided) decided = decide_pending(node_, record, messages_);
  if (!decided) co_return decided.error();
  std::erase_if(calls_,
                [this](const auto& one) { return !record.state.is_stored(one.first.step); });
  machine().settle();
  record.runner = move_place() ? node_.owner.id() : "";
  Result<bool> saved = true;
  const bool with_commit = unit && node_.store.save_with_commit(record, *unit);
  if (!with_commit) saved = co_await node_.store.save(record, unit);
  if (unit && saved && *saved) {
    const Result<void> done = co_await unit->commit();
    if (!unit->committed())
      saved = Store::is_conflict(done.error()) ? Result<bool>(false) : done.error();
    else if (!done)
      log_about(trace_, node_.shard.log)
          ->error(record.address.name,
                  "saga " + record.id +
                      ": work after the commit of a step is lost: " + done.error().message());
  }
  if (saved && !*saved) {
    ++node_.counts.conflicts;
    outdated_ = true;
  }
  if (!saved || !*saved) co_return saved;
  unsaved_ = false;
  remember();
  const TracedLog traced(trace_, node_.shard.log);
  node_.committed(record);
  co_return true;
}

// Takes back the changes of a commit that has failed, unless it has worked despite its error.
async<Result<bool>> Run::reload(int64_t version, int64_t stamp) {
  Result<Record> loaded = co_await node_.store.load(record.id, nullptr);
  if (!loaded) co_return loaded.error();
  if (loaded->version != version || loaded->stamp != stamp) {
    ++node_.counts.conflicts;
    outdated_ = true;
    co_return false;
  }
  loaded->born = record.born;
  record = std::move(*loaded);
  messages_.replace_cache({});
  unsaved_ = false;
  co_return true;
}

}  // namespace drom::saga
