#include "eip/steps/saga/memory_saga_service.hpp"

#include <map>
#include <set>
#include <unordered_map>

#include "drom/rt/unit_of_work.hpp"
#include "machines/saga_site.hpp"
#include "observe/samples.hpp"
#include "rt/completions.hpp"
#include "rt/wait_list.hpp"
#include "spi/attachments/held_permits.hpp"
#include "spi/attachments/required_call.hpp"
#include "spi/attachments/tenant.hpp"
#include "spi/background_work.hpp"
#include "spi/call_id.hpp"
#include "spi/step_support.hpp"
#include "spi/trace_context.hpp"

namespace drom {
namespace {

using enum SagaOutcome;

constexpr milliseconds kCallerWaitMax{30'000};
constexpr milliseconds kOutageReportPeriod{60'000};
constexpr milliseconds kStopGrace{1'000};
constexpr size_t kLostNamedMax = 20;

class MemorySaga;

// The state of one service.
struct Sagas {
  Shard shard;
  BackgroundWork& background;
  int64_t attempts_max;
  milliseconds retry_delay;
  size_t open_max;
  size_t steps_max;
  std::unique_ptr<Alarm> deadlines_changed;
  std::unordered_map<std::string, std::shared_ptr<MemorySaga>> open = {};
  std::set<std::pair<SteadyTime, std::string>> deadlines = {};
  std::map<const AsyncProcessor*, saga::Site> sites = {};  // by target
  SteadyTime next_outage_report = SteadyTime::min();
  bool stopped = false;
  uint64_t completed = 0, compensated = 0, failed = 0, timed_out = 0, retries = 0;
};

class MemorySaga final : public Saga, public std::enable_shared_from_this<MemorySaga> {
 public:
  MemorySaga(Sagas& all, std::string route)
      : all_(all),
        id_(all.shard.rng.uuid()),
        route_(std::move(route)),
        progress_(all.attempts_max) {}

  const std::string& id() const override { return id_; }
  const std::string& route() const override { return route_; }
  bool decided() const override { return progress_.outcome().has_value(); }

  async<Result<void>> enlist(const SagaStep& step, Object options, const Exchange& by) override {
    if (entries_.size() >= all_.steps_max)
      co_return saga_error("the saga has " + std::to_string(entries_.size()) + " steps",
                           "raise maxSteps of the saga service");
    if (!progress_.enlist()) co_return too_late("begin");
    entries_.push_back(
        {&step, std::move(options), by.serial, by.depth, trace_of(by), tenant_of(by)});
    if (step.timeout) set_deadline(std::min(deadline_, all_.shard.clock.steady() + *step.timeout));
    co_return Result<void>();
  }

  async<Result<void>> enlist_with(const SagaStep& step, std::shared_ptr<SagaInput> input,
                                  const Exchange& by) override {
    const size_t number = entries_.size();
    Result<void> enlisted = co_await enlist(step, Object(), by);
    if (!enlisted) co_return enlisted;
    input->key = id_ + "/" + std::to_string(number);
    entries_[number].input = std::move(input);
    co_return enlisted;
  }

  async<Result<void>> end(SagaOutcome outcome, const Exchange& by) override {
    if (decided() && progress_.outcome() != outcome)
      co_return too_late(outcome == complete ? "complete" : "compensate");
    if (by.unit && outcome == complete) {
      complete_with(*by.unit);
      co_return Result<void>();
    }
    permits_ = attached<HeldPermits>(by);
    decide(outcome);
    // The calls can need the locks of the caller's transaction, so that caller must not wait.
    if (!by.unit && !finished_) co_await finish_.wait(all_.shard.clock, kCallerWaitMax);
    co_return Result<void>();
  }

  void time_out() {
    ++all_.timed_out;
    timed_out_ = true;
    all_.shard.log.warn(route_, "saga " + id_ + " has timed out and is compensated");
    decide(compensate);
  }

 private:
  struct Entry {
    const SagaStep* step;
    Object options;
    uint64_t serial;
    uint16_t depth;  // a compensation that begins the same saga again ends at the limit of calls
    TracePtr trace;
    OwnTenantPtr tenant;
    std::shared_ptr<SagaInput> input = nullptr;
    std::optional<Result<void>> answer = std::nullopt;  // of call_each_once(), until it is judged
  };
  // Lives as long as a transaction. The first decision stands, so a commit wins.
  struct UnlessCommitted {
    std::shared_ptr<MemorySaga> saga;
    ~UnlessCommitted() { saga->decide(compensate); }
  };

  void complete_with(UnitOfWork& unit) {
    set_deadline(SteadyTime::max());
    auto guard = std::make_shared<UnlessCommitted>();
    guard->saga = shared_from_this();
    unit.on_commit([guard] { guard->saga->decide(complete); });
  }

  Error too_late(const std::string& verb) const {
    const std::string status = progress_.outcome() == complete ? "COMPLET" : "COMPENSAT";
    return saga_error(
        "Cannot " + verb + ": status is " + status + (finished_ ? "ED" : "ING"),
        timed_out_ ? "the timeout of the saga has passed" : "another step has ended the saga");
  }

  void set_deadline(SteadyTime deadline) {
    if (deadline == deadline_) return;
    all_.deadlines.erase({deadline_, id_});
    deadline_ = deadline;
    if (deadline == SteadyTime::max()) return;
    const auto at = all_.deadlines.emplace(deadline, id_).first;
    if (at == all_.deadlines.begin()) all_.deadlines_changed->ring();
  }

  void decide(SagaOutcome outcome) {
    if (all_.stopped || !progress_.decide(outcome)) return;
    set_deadline(SteadyTime::max());
    ++all_.background.exchanges;
    all_.background.tasks.spawn(route_, finish(shared_from_this()));
  }

  async<> finish([[maybe_unused]] std::shared_ptr<MemorySaga> keep_alive) {
    if (!entries_.empty() && entries_.front().input) co_await call_each_once();
    while (const std::optional<size_t> due = progress_.due()) {
      Entry& entry = entries_[*due];
      if (!entry.answer) entry.answer = co_await call(entry);
      const Result<void> called = *std::exchange(entry.answer, std::nullopt);
      if (called) {
        all_.sites[target_of(*entry.step)].succeeded(all_.shard.clock.steady());
        progress_.answered(SagaProgress::Answer::done);
      } else {
        co_await pause_or_give_up(entry, called.error());
      }
      if (progress_.due() != due) attempts_ = 0;
    }
    uint64_t& ended_well = progress_.outcome() == complete ? all_.completed : all_.compensated;
    ++(progress_.given_up() > 0 ? all_.failed : ended_well);
    --all_.background.exchanges;
    all_.open.erase(id_);
    entries_.clear();
    finished_ = true;
    finish_.ring_all();
  }

  // In a list of sagaSteps, a call that fails holds up neither the other calls nor the message.
  async<> call_each_once() {
    bool failed = false;
    for (size_t i = entries_.size(); i > 0; --i) {
      Entry& entry = entries_[i - 1];
      entry.answer = co_await call(entry);
      if (entry.answer->ok()) continue;
      failed = true;
      log_about(entry.trace, all_.shard.log)
          ->warn(route_,
                 subject_of(*entry.step) + " has failed: " + entry.answer->error().message());
    }
    if (failed) finish_.ring_all();
  }

  std::string subject_of(const SagaStep& step) const {
    return "saga " + id_ + ": the " +
           (progress_.outcome() == complete ? "completion" : "compensation") + " of " + step.route +
           "/" + step.id;
  }

  AsyncProcessor* target_of(const SagaStep& step) const {
    return progress_.outcome() == complete ? step.completion : step.compensation;
  }

  async<Result<void>> call(const Entry& entry) {
    const SagaStep& step = *entry.step;
    AsyncProcessor* const target = target_of(step);
    if (!target || (entry.input && entry.input->without_effect)) co_return Result<void>();
    const Shard& shard = all_.shard;
    Exchange exchange = entry.input ? entry.input->exchange.copy() : Exchange();
    set_trace(exchange, entry.trace);
    set_tenant(exchange, entry.tenant);
    exchange.serial = entry.serial;
    exchange.depth = entry.depth;
    exchange.created = shard.clock.wall();
    exchange.kept = true;
    exchange.message.headers.set(kSagaHeader, id_);
    for (const auto& [name, value] : entry.options) exchange.message.headers.set(name, value);
    std::string key = id_ + "/" + std::to_string(&entry - entries_.data()) +
                      (progress_.outcome() == complete ? "/complete" : "/undo");
    if (entry.input) {
      begin_saga_calls(exchange, std::move(key), std::nullopt);
    } else {
      begin_calls_as(exchange, std::move(key));
    }
    if (!permits_.expired()) attach(exchange, permits_.lock());
    attach(exchange, std::make_shared<RequiredCall>());
    Scope scope{shard.clock, shard.log, shard.rng, shard.env, step.route, step.id, nullptr};
    co_await run_one(*target, exchange, scope);
    fail_if_cut_short(exchange);
    co_await Completions::run(exchange);
    if (exchange.failed()) co_return std::move(*exchange.error);
    co_return Result<void>();
  }

  async<> pause_or_give_up(const Entry& entry, const Error& error) {
    const SagaStep& step = *entry.step;
    using enum SagaProgress::Answer;
    const std::string subject = subject_of(step);
    const milliseconds delay = std::max(all_.retry_delay, milliseconds(1));
    const saga::Policy policy{.attempts_max = all_.attempts_max, .backoff = {delay, 1, delay, 0}};
    const SteadyTime now = all_.shard.clock.steady();
    saga::Failure failure;
    all_.sites[target_of(step)].judge(error, {message_number(id_), attempts_}, policy, now,
                                      all_.shard.rng.next(), failure);
    if (failure.counts) ++attempts_;
    const bool spared = failure.spared && attempts_ >= all_.attempts_max;
    if (!progress_.answered(failure.counts && !spared ? failed : refused)) {
      log_about(entry.trace, all_.shard.log)
          ->error(route_, subject + " is given up: " + error.message());
      co_return;
    }
    ++all_.retries;
    const bool reports_outage = !failure.counts && now >= all_.next_outage_report;
    if (reports_outage) all_.next_outage_report = now + kOutageReportPeriod;
    if (failure.counts || reports_outage)
      log_about(entry.trace, all_.shard.log)
          ->warn(route_,
                 subject + " is repeated in " + to_string(*failure.delay) + ": " + error.message());
    co_await all_.shard.clock.sleep(*failure.delay);
  }

  Sagas& all_;
  std::string id_;
  std::string route_;
  SagaProgress progress_;
  std::vector<Entry> entries_;
  int64_t attempts_ = 0;  // failed ones, of the call that is due
  SteadyTime deadline_ = SteadyTime::max();
  std::weak_ptr<HeldPermits> permits_;  // of the exchange that waits for the calls
  WaitList finish_;
  bool finished_ = false;
  bool timed_out_ = false;
};

class MemorySagaService final : public SagasInMemory {
 public:
  MemorySagaService(const Config& config, BuildContext& context)
      : all_{.shard = context.shard(),
             .background = BackgroundWork::of(context),
             .attempts_max = config.integer("maxRetryAttempts"),
             .retry_delay = config.duration("retryDelayInMilliseconds"),
             .open_max = static_cast<size_t>(config.integer("maxSagas")),
             .steps_max = static_cast<size_t>(config.integer("maxSteps")),
             .deadlines_changed = context.clock().make_alarm()},
        timer_(context.io(), context.clock(), context.log()) {}

  async<Result<SagaPtr>> begin(const SagaStep& step, const Exchange&) override {
    if (all_.open.size() >= all_.open_max)
      co_return Error(ErrorKind::transient, std::to_string(all_.open_max) + " sagas are open",
                      "give manual sagas a timeout, or raise maxSagas of the saga service");
    if (timer_.empty()) timer_.spawn("saga", watch_deadlines());
    auto saga = std::make_shared<MemorySaga>(all_, step.route);
    all_.open.emplace(saga->id(), saga);
    co_return SagaPtr(std::move(saga));
  }

  async<Result<SagaPtr>> find(std::string id) override {
    const auto found = all_.open.find(id);
    co_return found == all_.open.end() ? SagaPtr() : SagaPtr(found->second);
  }

  async<> stop() {
    all_.stopped = true;
    all_.deadlines_changed->ring();
    co_await timer_.wait(kStopGrace);
    if (all_.open.empty()) co_return;
    std::string text = std::to_string(all_.open.size()) +
                       " open sagas are lost, neither completed nor compensated:";
    size_t named = 0;
    for (const auto& [id, saga] : all_.open)
      if (named++ < kLostNamedMax) text += " " + saga->route() + "/" + id;
    all_.shard.log.error("saga", text);
    // A timeout can have started calls while the producers were closing.
    all_.background.tasks.cancel();
    co_await all_.background.tasks.wait(kStopGrace);
  }

  void read(Samples& out, const Labels& labels) const {
    out.add(labels,
            {{"drom_saga_open", "Sagas that have not finished.", all_.open.size()},
             {"drom_saga_completed_total", "Sagas that were completed.", all_.completed},
             {"drom_saga_compensated_total", "Sagas that were compensated.", all_.compensated},
             {"drom_saga_failed_total", "Sagas with a call that was given up.", all_.failed},
             {"drom_saga_timeouts_total", "Sagas whose timeout passed.", all_.timed_out},
             {"drom_saga_retries_total", "Repeated completions and compensations.", all_.retries}});
  }

 private:
  async<> watch_deadlines() {
    while (!all_.stopped) {
      milliseconds left = milliseconds::max();
      if (!all_.deadlines.empty())
        left = std::chrono::ceil<milliseconds>(all_.deadlines.begin()->first -
                                               all_.shard.clock.steady());
      if (left.count() > 0) {
        co_await all_.deadlines_changed->wait(left);
      } else {
        all_.open.at(all_.deadlines.begin()->second)->time_out();
      }
    }
  }

  Sagas all_;
  TaskGroup timer_;  // not background work: a shutdown does not wait for deadlines
};

ConfigSpec service_spec() {
  using enum OptionType;
  ConfigSpec spec;
  spec.name = "drom.memorySagaService";
  spec.title = "In-memory saga service";
  spec.doc =
      "Keeps sagas in memory. Those that are open when the process ends are lost. Declare the bean "
      "only to change these defaults.";
  spec.options = {
      {.name = "maxRetryAttempts",
       .type = integer,
       .doc = "Attempts of each compensation or completion, the first one included.",
       .fallback = "5",
       .minimum = 0},
      {.name = "retryDelayInMilliseconds",
       .type = duration,
       .doc = "The pause between attempts.",
       .fallback = "5s",
       .minimum = 0,
       .maximum = INT32_MAX},
      {.name = "maxSagas",
       .type = integer,
       .doc = "How many sagas can be open; a further one fails before its first action.",
       .fallback = "100000",
       .minimum = 1},
      {.name = "maxSteps",
       .type = integer,
       .doc = "How many steps can join one saga.",
       .fallback = "10000",
       .minimum = 1}};
  spec.example =
      "- beans:\n    - name: sagas\n      type: drom.memorySagaService\n"
      "      properties: {maxRetryAttempts: 20}\n";
  return spec;
}

void add_service(const std::string& name, const Config& config, bool for_blocks,
                 BuildContext& context) {
  const auto service = std::make_shared<MemorySagaService>(config, context);
  if (for_blocks) context.registry().bind<SagaService>(name, service);
  context.registry().bind<SagasInMemory>(name, service);
  context.on_stop(name, [service] { return service->stop(); });
  SampleBoard::of(context).add(
      service.get(),
      {.labels = {{"service", name}},
       .read = [service](Samples& out, const Labels& labels, int) { service->read(out, labels); }});
}

Result<void> make_service(const std::string& name, const Config& config, BuildContext& context) {
  add_service(name, config, true, context);
  return {};
}

}  // namespace

void add_default_memory_sagas(const Location& where, BuildContext& context) {
  add_service("memory", node_config(service_spec(), {}, where, context),
              context.registry().names<SagaService>().empty(), context);
}

BeanInfo memory_saga_service_bean() {
  return {.type = "drom.memorySagaService",
          .spec = service_spec,
          .make = make_service,
          .aliases = {"org.apache.camel.saga.InMemorySagaService",
                      "org.apache.camel.impl.saga.InMemorySagaService"}};
}

}  // namespace drom
