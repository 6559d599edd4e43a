#include "eip/holding_step.hpp"

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "drom/rt/unit_of_work.hpp"
#include "rt/completions.hpp"
#include "spi/attachments/caller.hpp"
#include "spi/batch_cut.hpp"
#include "spi/trace/places.hpp"

namespace drom {
namespace {

// Arrivals wait while the queued parcels contain this many messages.
constexpr size_t kQueuedMax = 1024;
// The children might be waiting for the arrival, through a cycle of routes. One message is
// therefore let in after each such pause, up to a hard limit of parcels.
constexpr milliseconds kRoomWait{1000};
constexpr size_t kParcelsMax = 2'000'000;
constexpr size_t kYieldEvery = 1024;  // parcels

}  // namespace

class HoldingStep::AfterCommit final : public DeferredAction {
 public:
  AfterCommit(HoldingStep& step, Value key, Exchange exchange, const Scope& scope)
      : step_(step), key_(std::move(key)), exchange_(std::move(exchange)), scope_(scope) {}
  async<Result<void>> run() override {
    co_await step_.wait_for_room(exchange_);
    co_return step_.enter(key_, exchange_, scope_);
  }

 private:
  HoldingStep& step_;
  Value key_;
  Exchange exchange_;
  Scope scope_;
};

HoldingStep::HoldingStep(HolderFacts facts, size_t workers_max, const StepSpec& spec,
                         BuildContext& context)
    : shard_(context.shard()),
      holders_(Holders::of(context)),
      route_(RouteGraph::current(context)),
      background_(BackgroundWork::of(context)),
      board_(SampleBoard::of(context)),
      facts_(std::move(facts)),
      workers_max_(workers_max),
      alarm_(shard_.clock.make_alarm()) {
  facts_.name = spec.name;
  facts_.where = spec.where;
  facts_.route = context.route_id();
  facts_.upstream = route_.upstream;
  holders_.steps.push_back(this);  // before its children, which are flushed after it
  const auto reader = [this](Samples& out, const Labels& labels, int nth) {
    read(out, labels, nth);
  };
  const std::string id(spec.text("id").empty() ? spec.name : spec.text("id"));
  board_.add(this, {.labels = {{"route", facts_.route}, {"step", id}}, .read = reader});
  const Places::Inside inside(context, {.name = "group", .apart = true});
  probe_ = &inside.probe();
  children_ = context.pipeline(spec.steps, BuildContext::Unit::none);
}

HoldingStep::~HoldingStep() {
  board_.remove(this);
  std::erase(holders_.steps, this);
}

async<> HoldingStep::run(Batch& batch, Scope& scope) {
  BatchCut cut;
  for (Exchange& exchange : batch) {
    if (!cut.admits(exchange)) continue;
    handles_errors_ = handles_errors_ || scope.errors || exchange.unit;
    keeps_original_ = keeps_original_ || exchange.original;
    Result<Value> key = key_of(exchange, scope);
    if (!key) cut.fail(exchange, std::move(key.error()));
    if (!key || key->is_null()) continue;
    if (exchange.unit) {
      exchange.unit->defer(std::make_unique<AfterCommit>(*this, *key, exchange.copy(), scope));
      continue;
    }
    if (must_wait(exchange)) co_await wait_for_room(exchange);
    Result<void> entered = enter(*key, exchange, scope);
    if (!entered) cut.fail(exchange, std::move(entered.error()));
  }
}

// An exchange from this step's own queue would wait for itself.
bool HoldingStep::must_wait(const Exchange& exchange) const {
  if (closed_) return false;
  return full() ||
         (queued_messages_ >= kQueuedMax && attached<HoldingStep>(exchange).get() != this);
}

async<> HoldingStep::wait_for_room(const Exchange& exchange) {
  while (must_wait(exchange)) {
    const bool progress = co_await room_.wait(shard_.clock, kRoomWait);
    if (!progress && !full()) break;
  }
}

// A cheap test that holds for the parts of one split.
bool HoldingStep::has_checked_hold(const Exchange& exchange) const {
  return checked_ && exchange.attachments && exchange.attachments->value == checked_;
}

void HoldingStep::add_to(const GroupClaim& claim, const Exchange& exchange) const {
  if (has_checked_hold(exchange) && !exchange.completions) return claim.hold->add(checked_);
  claim.add(exchange);
}

// A message that comes again must not enter: it would overtake the one whose failure returned it.
bool HoldingStep::must_return(const Exchange& exchange) {
  if (has_checked_hold(exchange)) return false;
  const std::shared_ptr<AckHold> hold = attached<AckHold>(exchange);
  // The parts of a split group share one check of its members, until something fails.
  if (!hold || hold == checked_) return false;
  if (hold->stale() && hold->returnable()) return true;
  checked_ = hold;
  return false;
}

Result<void> HoldingStep::enter(const Value& key, Exchange& exchange, const Scope& scope) {
  if (closed_) return Error(ErrorKind::cancelled, "the engine has stopped");
  if (queue_.size() >= kParcelsMax)
    return Error(ErrorKind::transient,
                 "too many complete groups wait for the steps of " + facts_.name,
                 "check the targets of these steps");
  if (must_return(exchange)) return *returned_error();
  Result<void> kept = keep(key, exchange, scope);
  if (next_tick() < alarm_at_) {
    alarm_at_ = next_tick();
    alarm_->ring();
  }
  return kept;
}

void HoldingStep::start() { holders_.timers.spawn(facts_.route, run_timer()); }

async<> HoldingStep::run_timer() {
  while (!closed_) {
    tick();
    alarm_at_ = next_tick();
    milliseconds wait = milliseconds::max();
    if (alarm_at_ != SteadyTime::max())
      wait = std::max(milliseconds(1), std::chrono::ceil<milliseconds>(alarm_at_ - now()));
    co_await alarm_->wait(wait);
  }
}

void HoldingStep::send(Parcel parcel) {
  parcel.claim.set_moving();
  queued_messages_ += parcel.messages;
  queue_.push_back(std::move(parcel));
  ++background_.exchanges;
  if (workers_ == workers_max_) return;
  ++workers_;
  background_.tasks.spawn(facts_.route, work());
}

void HoldingStep::discard(const GroupClaim& claim) {
  ++discarded_;
  claim.end(nullptr);
  holders_.changed.ring_all();
}

async<> HoldingStep::work() {
  Scope scope{shard_.clock, shard_.log, shard_.rng, shard_.env, facts_.route, {}, nullptr};
  Batch batch;
  for (size_t turn = 0;; ++turn) {
    if (turn % kYieldEvery == 0) co_await boost::asio::post(shard_.io, boost::asio::use_awaitable);
    if (queue_.empty()) break;
    Parcel parcel = std::move(queue_.front());
    queue_.pop_front();
    queued_messages_ -= parcel.messages;
    room_.ring_all();
    batch.clear();
    Exchange& exchange = batch.emplace_back(std::move(parcel.exchange));
    const std::vector<SpanContext> links = GroupLinks::take_from(exchange);
    OpenSpans spans(probe_, batch, scope.clock, {.links = links, .stays = true});
    leave_caller(exchange);
    attach(exchange,
           std::shared_ptr<HoldingStep>(std::shared_ptr<void>(), this));  // see must_wait()
    if (parcel.claim.hold->has_members()) attach(exchange, parcel.claim.hold);
    if (keeps_original_) exchange.original = std::make_shared<const Message>(exchange.message);
    scope.errors = handles_errors_ ? route_.errors : nullptr;
    running_.push_back(parcel.claim.hold);
    exchange.redeliverable = parcel.claim.hold->returnable();
    if (!exchange.failed()) {
      co_await children_->run(batch, scope);
    } else if (route_.errors) {
      exchange.error->where = facts_.route + "/" + facts_.name;
      Step none;  // without a copy from before, no step is repeated
      co_await route_.errors->handle(exchange, nullptr, none, scope);
    }
    if (batch.front().completions) co_await Completions::run(batch);
    spans.end();
    std::erase(running_, parcel.claim.hold);
    ended(parcel, batch.front());
  }
  --workers_;
}

void HoldingStep::ended(const Parcel& parcel, const Exchange& result) {
  --background_.exchanges;
  ++holders_.groups_ended;
  holders_.changed.ring_all();
  ++(result.failed() ? failed_ : completed_);
  const bool held = parcel.claim.hold->has_members();
  // A later step can still fail the parcel, so its outcome is not final here.
  if (held) parcel.claim.hold->on_failure([this, key = parcel.key] { comes_again(key); });
  if (!result.failed()) return parcel.claim.end(nullptr);
  const char* const loss = held ? " and is lost, except for the messages that a source keeps: "
                                : " and is lost, as no source keeps it: ";
  const bool returns = parcel.claim.hold->returnable();
  if (!returns) ++background_.failed_copies;
  log_about(result, shard_.log)
      ->write(returns ? LogLevel::warn : LogLevel::error, facts_.route,
              "a group of " + std::to_string(parcel.messages) + " failed at " +
                  result.error->where + (returns ? " and returns to its source: " : loss) +
                  result.error->message());
  parcel.claim.end(std::make_shared<const Error>(*result.error));
  if (held) holders_.return_stale();
}

bool HoldingStep::busy(const HoldSource* source) const {
  const auto matches = [source](const auto& hold) { return hold->from(source); };
  return std::ranges::any_of(running_, matches) ||
         std::ranges::any_of(queue_,
                             [&](const Parcel& parcel) { return matches(parcel.claim.hold); });
}

bool HoldingStep::return_stale() {
  checked_ = nullptr;
  const size_t returned = std::erase_if(queue_, [this](const Parcel& parcel) {
    if (!parcel.claim.must_return()) return false;
    queued_messages_ -= parcel.messages;
    comes_again(parcel.key);
    parcel.claim.end(returned_error());
    return true;
  });
  background_.exchanges -= returned;
  if (!return_waiting() && returned == 0) return false;
  room_.ring_all();
  alarm_->ring();
  return true;
}

void HoldingStep::close() {
  closed_ = true;
  alarm_->ring();
  room_.ring_all();
}

void HoldingStep::read(Samples& out, Labels labels, int nth) const {
  labels.emplace_back("nth", std::to_string(nth));
  const Pending open = pending();
  const SteadyTime time = now();
  const auto age = std::chrono::floor<milliseconds>(time - std::min(time, open.since));
  GroupFigures{open.groups, open.messages, age,       queue_.size() + running_.size(),
               completed_,  failed_,       discarded_}
      .add_to(out, labels);
}

void GroupFigures::add_to(Samples& out, const Labels& labels) const {
  out.add(
      labels,
      {{"drom_groups_pending", "Open groups.", open},
       {"drom_groups_pending_messages", "Messages in open groups.", messages},
       {"drom_groups_oldest_seconds", "Age of the oldest open group.", oldest},
       {"drom_groups_leaving", "Complete groups that have not passed their steps yet.", leaving},
       {"drom_groups_completed_total", "Groups that have passed their steps.", completed},
       {"drom_groups_failed_total", "Groups whose steps failed.", failed},
       {"drom_groups_discarded_total", "Groups that were dropped on purpose.", discarded}});
}

}  // namespace drom
