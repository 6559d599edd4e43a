// The step `aggregate` with a durable repository. A message passes the step when it is stored in its
// group. Time limits and deliveries work on the store alone, so a restart is no special case.
#include "drom/rt/unit_of_work.hpp"
#include "durable/delivery.hpp"
#include "durable/stored_message.hpp"
#include "eip/steps/aggregate/group_delivery.hpp"
#include "observe/stalls.hpp"
#include "spi/batch_cut.hpp"

namespace drom::aggregate {
namespace {

using Request = Intake::Request;

constexpr size_t kDueMax = 128;
constexpr milliseconds kLookEvery{200};  // for the alarms that other processes set
constexpr milliseconds kStopGrace{2000};

Error cannot_join(const durable::AggregationRepository& repository) {
  return Error(ErrorKind::config,
               "aggregation repository '" + repository.name + "' cannot join a transaction",
               "use drom.sqlAggregationRepository, or move the step out of `transacted`");
}

class DurableAggregate final : public AsyncProcessor, public Holder {
 public:
  DurableAggregate(Options options, const durable::AggregationRepository& repository,
                   const StepSpec& spec, BuildContext& context)
      : o_(std::move(options)),
        repository_(repository),
        store_(*repository.store),
        facts_{.name = spec.name, .route = std::string(context.route_id()), .durable = true},
        scope_{context.clock(), context.log(), context.rng(), context.env(), facts_.route, {}},
        holders_(Holders::of(context)),
        board_(SampleBoard::of(context)),
        alarm_(scope_.clock.make_alarm()),
        timer_(repository_task({.round = [this] { return round(); },
                                .wait = [this](milliseconds pause) { return until_due(pause); }},
                               scope_)),
        tasks_(context.io(), scope_.clock, scope_.log),
        intake_(o_, store_, scope_, std::bind_front(&DurableAggregate::committed, this)) {
    holders_.steps.push_back(this);
    const size_t holders = holders_.steps.size();
    courier_ = std::make_unique<Courier>(o_, repository, scope_, spec, context, [this] {
      if (now() >= looked_at_ + kLookEvery) alarm_->ring();
    });
    for (size_t i = holders; i < holders_.steps.size(); ++i)
      feeds_memory_ = feeds_memory_ || !holders_.steps[i]->facts().durable;
    if (o_.controller)
      o_.controller->stored[this] = std::bind_front(&DurableAggregate::control, this);
    const std::string id(spec.text("id").empty() ? spec.name : spec.text("id"));
    board_.add(this, {.labels = {{"route", facts_.route}, {"step", id}},
                      .read = std::bind_front(&DurableAggregate::read, this),
                      .health_name = "groups:" + repository.name,
                      .why_not_ready = [this] {
                        const std::string& own = timer_.last_error();
                        return own.empty() ? courier_->trouble() : own;
                      }});
    watched_ = Stalls::of(context).watch(
        {.route = facts_.route, .waits = std::bind_front(&DurableAggregate::waits, this)});
    const std::string title = "aggregation repository " + repository.name;
    context.on_start(title, [self = self_] { return open(*self); });
    context.on_stop(title, [self = self_] { return shut(*self); });
  }
  ~DurableAggregate() override {
    *self_ = nullptr;
    if (o_.controller) o_.controller->stored.erase(this);
    board_.remove(this);
    std::erase(holders_.steps, this);
  }

  bool takes_batches() const override { return true; }

  async<> run(Batch& batch, Scope& scope) override {
    Arrivals arrivals;
    BatchCut failed;
    for (Exchange& exchange : batch) {
      if (!failed.admits(exchange)) continue;
      std::optional<FormerKey> former;
      const Result<Value> key = o_.key_of(exchange, scope, &former);
      if (key && key->is_null()) continue;
      Result<std::shared_ptr<Request>> request =
          key ? request_of(*key, exchange, scope) : key.error();
      if (!request) {
        failed.fail(exchange, std::move(request.error()));
        continue;
      }
      if (*request) (*request)->former = std::move(former);
      if (!arrivals.empty() && arrivals.back().first->unit != exchange.unit)
        co_await store(arrivals);
      if (*request && o_.rules.on_new_group &&
          (arrivals.empty() || arrivals.back().second->key != (*request)->key)) {
        co_await store(arrivals);
        co_await end_all(exchange, CompletedBy::force, (*request)->key);
      }
      if (*request && !exchange.failed()) arrivals.emplace_back(&exchange, std::move(*request));
      const bool last = o_.from_batch && ends_batch(exchange, batch_count_);
      if (!last && !key->is_list()) continue;
      co_await store(arrivals);
      const CompletedBy by = key->is_list() ? CompletedBy::force : CompletedBy::consumer;
      if (last || !exchange.failed()) co_await end_all(exchange, by, "");
    }
    co_await store(arrivals);
  }

  const HolderFacts& facts() const override { return facts_; }
  void start() override {
    for (const HolderFacts& step : holders_.behind(facts_.route, false))
      feeds_memory_ = feeds_memory_ || step.route != facts_.route;
    if (feeds_memory_)
      scope_.log.warn(
          facts_.route,
          "a stored group is deleted when it has passed its steps, so a crash loses what "
          "an aggregate or resequence among them holds in memory (give each aggregate a repository)");
    started_ = true;
    intake_.start();
    tasks_.spawn(facts_.route, courier_->run());
    tasks_.spawn(facts_.route, timer_.run());
  }
  bool flush(const HoldSource* source) override {
    if (source || !started_ || !(o_.forces_on_stop == true || o_.waits_on_stop)) return false;
    if (!std::exchange(unflushed_, false)) return false;
    ++flushes_;
    alarm_->ring();
    return true;
  }
  // Without a source, only a shutdown asks. A backlog stays stored and does not hold it up.
  bool busy(const HoldSource* source) const override {
    if (source || !started_) return false;
    if (o_.forces_on_stop != true && !o_.waits_on_stop) courier_->stop_at(now() + kStopGrace);
    const bool awaits = o_.waits_on_stop && o_.timed() && counts_.open > 0;
    return courier_->busy() || (timer_.last_error().empty() && (flushes_ > 0 || awaits));
  }
  bool return_stale() override { return false; }
  void close() override {
    closed_ = true;
    timer_.stop();
    alarm_->ring();
    courier_->close();
  }

 private:
  using Arrivals = std::vector<std::pair<Exchange*, std::shared_ptr<Request>>>;

  // `self` is null if the planner has dropped the step.
  static async<Result<void>> open(DurableAggregate* self) {
    if (!self) co_return Result<void>();
    co_return co_await self->store_.open();
  }
  static async<> shut(DurableAggregate* self) {
    if (!self) co_return;
    co_await self->tasks_.stop(kStopGrace, kStopGrace);
    co_await self->courier_->workers.wait(kStopGrace);
    co_await self->store_.close();
  }

  SteadyTime now() const { return scope_.clock.steady(); }

  // Null for a message that is only a signal.
  Result<std::shared_ptr<Request>> request_of(const Value& key, Exchange& exchange,
                                              const Scope& scope) const {
    if (exchange.unit && repository_.data_source.empty()) return cannot_join(repository_);
    const List* const signal = key.as_list();
    if (signal && signal->empty()) return std::shared_ptr<Request>();
    const std::string& text = *(signal ? signal->front() : key).as_text();
    if (text.size() > durable::kKeyBytesMax)
      return Error(ErrorKind::data, "the correlation key is longer than 1000 bytes",
                   "use a part or a hash");
    if (repository_.pads && text.ends_with('\0')) return durable::padded_key();
    const Result<int64_t> timeout = o_.timeout_of(exchange, scope);
    if (!timeout) return timeout.error();
    take_flag(exchange.properties, kCompleteCurrent);  // only a strategy gives this signal
    const std::optional<Exchange> part = with_part_id(exchange);
    Result<std::string> message = durable::store_message(part ? *part : exchange);
    if (!message) return message.error();
    return std::make_shared<Request>(
        Request{.key = text,
                .message = std::move(*message),
                .timeout = milliseconds(*timeout),
                .one_of_many = exchange.unit && exchange.unit->has_parts});
  }

  async<> store(Arrivals& arrivals) {
    if (arrivals.empty()) co_return;
    Intake::Requests requests;
    for (const auto& [exchange, request] : arrivals) requests.push_back(request);
    co_await intake_.submit(std::move(requests), arrivals.front().first->unit);
    unflushed_ = true;
    for (const auto& [exchange, request] : arrivals) {
      if (!request->result) exchange->fail(request->result.error());
      if (!request->result || !request->completes_all) continue;
      // The signal of a strategy spares a group that this message has opened.
      const std::string spared = request->had_group ? "" : request->key;
      co_await end_all(*exchange, CompletedBy::force, spared);
    }
    arrivals.clear();
  }

  async<> end_all(Exchange& exchange, CompletedBy by, std::string except) {
    const Result<size_t> ended = co_await intake_.end_all(by, exchange, std::move(except));
    if (!ended) exchange.fail(ended.error());
  }

  async<Result<size_t>> control(AggregateController::Action action, const std::string* key,
                                const Exchange& sender) {
    if (sender.unit && repository_.data_source.empty()) co_return cannot_join(repository_);
    std::optional<CompletedBy> by;
    if (action == AggregateController::Action::complete) by = CompletedBy::force;
    if (!key) co_return co_await intake_.end_all(by, sender, "");
    Intake::Requests requests;
    if (tenant_key(sender, *key).size() <= durable::kKeyBytesMax)
      requests.push_back(Intake::ending(*key, by, sender));
    co_return co_await intake_.count_groups(std::move(requests), sender.unit);
  }

  void committed(const Intake::Committed& change) {
    discarded_ += change.discarded;
    if (change.completed) courier_->expect();
    if (change.alarm == milliseconds::max() || now() + change.alarm >= alarm_at_) return;
    alarm_at_ = now() + change.alarm;
    alarm_->ring();
  }

  async<Result<milliseconds>> round() {
    alarm_at_ = SteadyTime::max();
    looked_at_ = now();
    Result<milliseconds> next = co_await look();
    holders_.changed.ring_all();
    co_return next;
  }

  // A ring can also mean that the alarm has moved.
  async<bool> until_due(milliseconds pause) {
    alarm_at_ = std::min(alarm_at_, now() + std::min(pause, kClosedFor));
    do {
      const auto left = std::chrono::ceil<milliseconds>(alarm_at_ - now());
      if (left.count() > 0) co_await alarm_->wait(left);
    } while (!closed_ && now() < alarm_at_ && now() < looked_at_ + kLookEvery && flushes_ == 0);
    co_return true;
  }

  // A key that a long transaction has locked must not keep the others from their timeouts.
  async<Result<size_t>> expire(std::vector<std::string> keys) {
    Result<size_t> ended =
        co_await intake_.submit(Request::Kind::expire, keys, std::nullopt, nullptr);
    if (ended || keys.size() == 1 || ended.error().kind == ErrorKind::not_connected)
      co_return ended;
    for (size_t i = keys.size(); i-- > 0 && !closed_;) {
      std::vector<std::string> one(1, keys[i]);
      [[maybe_unused]] const Result<size_t> alone =
          co_await intake_.submit(Request::Kind::expire, std::move(one), std::nullopt, nullptr);
    }
    co_return ended;
  }

  // Ends the groups that are due, and counts. Returns the time until the next alarm.
  async<Result<milliseconds>> look() {
    const size_t flushes = flushes_;
    Result<size_t> ended = size_t{0};
    const Exchange nobody;
    if (flushes > 0 && o_.forces_on_stop == true)
      ended = co_await intake_.end_all(CompletedBy::force, nobody, "");
    if (!ended) co_return ended.error();
    Result<durable::DueKeys> due = co_await store_.due(kDueMax);
    if (!due) co_return due.error();
    if (due->keys.size() >= kDueMax) due->next = milliseconds(0);
    ended = co_await expire(std::move(due->keys));
    if (!ended) co_return ended.error();
    if (const bool awaited = o_.waits_on_stop && !unflushed_; awaited || pace_.is_due(now())) {
      const Result<void> counted = co_await count();
      if (!counted && awaited) co_return counted.error();
    }
    flushes_ -= flushes;
    co_return due->next;
  }

  async<Result<void>> count() {
    const SteadyTime began = now();
    Result<durable::GroupCounts> counts = co_await store_.count();
    // maxGroups refuses messages, so it needs a fresh figure.
    while (counts && counts->open_paged && o_.rules.groups_max != SIZE_MAX && !closed_)
      counts = co_await store_.count();
    pace_.ended(counts, began, now(), scope_.log, scope_.route);
    if (!counts) co_return counts.error();
    counts_ = *counts;
    courier_->counted(counts_);
    intake_.open_groups = static_cast<size_t>(counts_.open);
    co_return Result<void>();
  }

  Stalls::Waits waits(SteadyTime time) const {
    const DueWork timeouts{kNotWaiting, timer_.unfinished_since(), timer_.last_error()};
    return Stalls::waits_of(closed_ ? DueWork() : courier_->due_work().with(timeouts), time);
  }

  void read(Samples& out, Labels labels, int nth) const {
    labels.emplace_back("nth", std::to_string(nth));
    GroupFigures{static_cast<size_t>(counts_.open),
                 static_cast<size_t>(counts_.messages),
                 counts_.oldest,
                 static_cast<size_t>(counts_.waiting),
                 courier_->completed,
                 courier_->failed,
                 discarded_}
        .add_to(out, labels);
    out.add(labels, {{"drom_groups_dead", "Stored groups that wait for an operator.", counts_.dead},
                     {"drom_groups_lag_seconds",
                      "For how long the oldest stored group has been due.", counts_.lag}});
  }

  Options o_;
  const durable::AggregationRepository& repository_;
  durable::GroupStore& store_;
  HolderFacts facts_;
  Scope scope_;
  Holders& holders_;
  SampleBoard& board_;
  std::unique_ptr<Alarm> alarm_;
  PeriodicTask timer_;
  TaskGroup tasks_;
  Intake intake_;
  std::unique_ptr<Courier> courier_;
  std::shared_ptr<DurableAggregate*> self_ = std::make_shared<DurableAggregate*>(this);
  durable::GroupCounts counts_;
  SteadyTime alarm_at_{}, looked_at_{};
  durable::CountPace pace_;
  std::shared_ptr<void> watched_;
  uint64_t discarded_ = 0;
  int64_t batch_count_ = 0;
  size_t flushes_ = 0;  // asked for and not done
  bool unflushed_ = true, feeds_memory_ = false, started_ = false, closed_ = false;
};

struct Users {
  std::map<std::pair<std::string, std::string>, Location> steps;  // by data source and name
};

}  // namespace

Step make_durable(Options options, const durable::AggregationRepository& repository,
                  const StepSpec& spec, const Config& config, BuildContext& context) {
  const Location where = config.where("aggregationRepository");
  const auto [first, is_new] =
      context.shared<Users>(std::make_shared<Users>)
          .steps.try_emplace({repository.data_source, repository.name}, where);
  if (!is_new)
    context.diagnostics().error(
        "E0505", where,
        "the groups of repository '" + repository.name + "' belong to the step at " +
            first->second.text(),
        "give each step a repository with its own name, or call one step through a route of its own");
  if (!repository.data_source.empty()) {
    context.joins(repository.data_source, where);
  } else if (context.in_unit()) {
    const Error error = cannot_join(repository);
    context.diagnostics().error("E0505", where, error.what, error.hint);
  }
  if (!config.given("maxGroups")) options.rules.groups_max = SIZE_MAX;
  return Step(std::make_unique<DurableAggregate>(std::move(options), repository, spec, context));
}

}  // namespace drom::aggregate
