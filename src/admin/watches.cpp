#include "admin/watches.hpp"

#include <algorithm>
#include <mutex>

#include "base/to_number.hpp"
#include "observe/all_shards.hpp"
#include "spi/placement.hpp"

namespace drom::admin {
namespace {

constexpr std::chrono::seconds kTimedFor{60};
constexpr size_t kTapsKept = 8;

}  // namespace

// Its `ended` is called on all shards.
class Watches::Watch : public Observer {
 public:
  explicit Watch(Clock& clock) : alarm(clock.make_alarm()) {}
  bool traces() const override { return false; }
  void end_now() {
    ends = {};
    alarm->ring();
  }

  std::shared_ptr<Alarm> alarm;
  SteadyTime ends{};
  bool active = false;
  bool in_place = false;
};

class Watches::StepTimer final : public Watch {
 public:
  StepTimer(Clock& clock, std::string route) : Watch(clock), route_(std::move(route)) {}
  bool wants(const StepPlace& place) const override {
    return place.level == SpanLevel::step && place.route == route_;
  }
  void ended(const StepPlace& place, const Exchange&, const Span& span) override {
    const std::lock_guard lock(mutex_);
    StepFigures& step = figures_[place.index];
    ++step.count;
    step.errors += span.outcome == SpanEnd::failed || span.outcome == SpanEnd::rolled_back ? 1 : 0;
    step.seconds += static_cast<double>(span.took.count()) / 1e9 / static_cast<double>(span.batch);
  }
  std::map<size_t, StepFigures> figures() {
    const std::lock_guard lock(mutex_);
    return figures_;
  }

 private:
  std::string route_;
  std::mutex mutex_;
  std::map<size_t, StepFigures> figures_;
};

class Watches::Tap final : public Watch {
 public:
  Tap(BuildContext& home, size_t at, size_t limit)
      : Watch(home.clock()), place(at), limit_(limit), full_{Placement::of(home).seat(), alarm} {}
  bool wants(const StepPlace& other) const override { return other.index == place; }
  void ended(const StepPlace& at, const Exchange& exchange, const Span& span) override {
    const std::lock_guard lock(mutex_);
    if (at.index != place || moments_.size() == limit_) return;  // a route also gets its saga calls
    moments_.push_back(history::moment_of(at, exchange, span, true));
    if (moments_.size() == limit_) full_.ring();
  }
  std::vector<history::Moment> moments() {
    const std::lock_guard lock(mutex_);
    return moments_;
  }

  const size_t place;
  const std::string id = Rng(entropy_seed()).uuid();
  WallTime ends_at{};

 private:
  size_t limit_;
  Bell full_;
  std::mutex mutex_;
  std::vector<history::Moment> moments_;
};

namespace {

async<> change_board(BuildContext* shard, std::shared_ptr<Observer> observer, bool add) {
  ObserverBoard& board = ObserverBoard::of(*shard);
  add ? board.add(*observer) : board.remove(*observer);
  co_return;
}

}  // namespace

Watches::Watches(Engine& engine, const Presenter& show)
    : engine_(engine), show_(show), tasks_(engine.io(), engine.clock(), engine.log()) {}

async<> Watches::on_all_shards(std::shared_ptr<Watch> watch, bool add) {
  const Seat& seat = Placement::of(engine_.context()).seat();
  const std::vector<BuildContext*> shards = shard_contexts(engine_.context());
  // The other shards do not own it: its alarm must be destroyed on this one.
  const std::shared_ptr<Observer> lent(std::shared_ptr<void>(), watch.get());
  for (size_t i = 0; i < shards.size(); ++i) {
    const std::function<async<>()> change = std::bind_front(change_board, shards[i], lent, add);
    const bool is_away = i > 0 && seat.crew->running();
    async<> work = is_away ? seat.visit(i, engine_.clock(), change) : change();
    co_await std::move(work);
  }
}

// Until its end or its alarm.
async<> Watches::keep(std::shared_ptr<Watch> watch) {
  if (!watch->in_place) co_await on_all_shards(watch, true);
  for (bool rung = false; !rung && !stopping_ && engine_.clock().steady() < watch->ends;) {
    const auto left = std::chrono::ceil<milliseconds>(watch->ends - engine_.clock().steady());
    rung = co_await watch->alarm->wait(left);
  }
  co_await on_all_shards(watch, false);
  watch->active = false;
}

std::map<size_t, StepFigures> Watches::figures(const std::string& route) {
  std::shared_ptr<StepTimer>& timer = timers_[route];
  if (!timer) timer = std::make_shared<StepTimer>(engine_.clock(), route);
  timer->ends = engine_.clock().steady() + kTimedFor;
  if (!std::exchange(timer->active, true)) tasks_.spawn("step figures", keep(timer));
  return timer->figures();
}

async<Result<Value>> Watches::add_tap(Arguments given) {
  const Result<size_t> seconds = given.limit("seconds", 60, 300);
  if (!seconds) co_return seconds.error();
  const Result<size_t> limit = given.limit("limit", 50, 200);
  if (!limit) co_return limit.error();
  size_t place = 0;
  if (!to_number(given.text("place"), place) ||
      place >= ObserverBoard::of(engine_.context()).places().size())
    co_return problem(404, "not_found", "there is no place '" + given.text("place") + "'",
                      "take it from GET routes");
  if (taps_.size() == kTapsKept) {
    const auto ended = std::ranges::find(taps_, false, &Tap::active);
    if (ended == taps_.end())
      co_return problem(429, "busy", std::to_string(kTapsKept) + " taps are open", "stop one");
    taps_.erase(ended);
  }
  const auto tap = std::make_shared<Tap>(engine_.context(), place, *limit);
  tap->ends = engine_.clock().steady() + std::chrono::seconds(*seconds);
  tap->ends_at = engine_.clock().wall() + std::chrono::seconds(*seconds);
  tap->active = tap->in_place = true;
  taps_.push_back(tap);
  co_await on_all_shards(tap, true);
  tasks_.spawn("tap", keep(tap));
  co_return to_value(*tap);
}

Result<Value> Watches::read_tap(const Arguments& given, bool stop) {
  const auto tap = std::ranges::find(taps_, given.text("id"), &Tap::id);
  if (tap == taps_.end())
    return problem(404, "not_found", "there is no tap '" + given.text("id") + "'");
  if (stop) (*tap)->end_now();
  return to_value(**tap);
}

Value Watches::to_value(Tap& tap) const {
  List moments;
  for (const history::Moment& moment : tap.moments()) moments.push_back(show_.moment(moment));
  return json({{"id", tap.id},
               {"place", std::to_string(tap.place)},
               {"ends", json_time(tap.ends_at)},
               {"ended", !tap.active || tap.ends == SteadyTime()},
               {"moments", moments}});
}

async<> Watches::stop() {
  stopping_ = true;
  for (const auto& [route, timer] : timers_) timer->end_now();
  for (const auto& tap : taps_) tap->end_now();
  co_await tasks_.wait(milliseconds::max());
}

}  // namespace drom::admin
