#include "resilience/breaker_board.hpp"

#include "spi/placement.hpp"

namespace drom {
namespace {

using State = Breaker::State;

std::string why(const Breaker& breaker, SteadyTime now) {
  using std::to_string;
  const int64_t calls = breaker.tally_at(now).calls;
  const std::string seen = to_string(calls) + " of " + to_string(breaker.calls_to_judge());
  if (breaker.state() == State::closed)
    return calls < breaker.calls_to_judge() ? "too few calls to judge: " + seen
                                            : "within its limits";
  if (breaker.state() == State::half_open) return seen + " probes have ended";
  if (breaker.state() != State::open) return "by hand, until `drom breaker close`";
  const Breaker::Tally& cause = breaker.cause();
  const auto left = std::chrono::ceil<std::chrono::seconds>(breaker.time_left(now)).count();
  return to_string(cause.failed) + " of " + to_string(cause.calls) + " calls failed" +
         (cause.slow > 0 ? ", " + to_string(cause.slow) + " slow" : "") +
         (left > 0 ? "; next probe in " + to_string(left) + "s" : "; the next call is a probe");
}

}  // namespace

const char* to_string(State state) {
  switch (state) {
    case State::closed: return "closed";
    case State::open: return "open";
    case State::half_open: return "half open";
    case State::forced_open: return "held open";
    case State::forced_closed: break;
  }
  return "held closed";
}

SharedBreaker::SharedBreaker(const BreakerRules& rules, BreakerBoard* board,
                             const std::string& name)
    : board_(board ? board->shared_from_this() : nullptr), name_(name), breaker_(rules) {
  if (!board_) return;
  const std::lock_guard lock(board_->mutex_);
  for (int nth = 2; !board_->breakers_.emplace(name_, this).second; ++nth)
    name_ = name + std::to_string(nth);
}

SharedBreaker::~SharedBreaker() {
  if (!board_) return;
  const std::lock_guard lock(board_->mutex_);
  board_->breakers_.erase(name_);
}

std::optional<Breaker::Ticket> SharedBreaker::ask(SteadyTime now) {
  const std::lock_guard lock(mutex_);
  return breaker_.ask(latest(now));
}

void SharedBreaker::end(Breaker::Ticket ticket, Breaker::End how, SteadyTime now) {
  const std::lock_guard lock(mutex_);
  breaker_.end(ticket, how, latest(now));
}

void SharedBreaker::enter(State state, SteadyTime now) {
  const std::lock_guard lock(mutex_);
  breaker_.enter(state, latest(now));
}

std::optional<State> SharedBreaker::take_change() {
  const std::lock_guard lock(mutex_);
  if (std::exchange(told_, breaker_.state()) == breaker_.state()) return std::nullopt;
  return told_;
}

State SharedBreaker::state() const {
  const std::lock_guard lock(mutex_);
  return breaker_.state();
}

bool SharedBreaker::forced() const {
  const std::lock_guard lock(mutex_);
  return breaker_.forced();
}

milliseconds SharedBreaker::time_left(SteadyTime now) const {
  const std::lock_guard lock(mutex_);
  return breaker_.time_left(std::max(now_, now));
}

Breaker SharedBreaker::snapshot() const {
  const std::lock_guard lock(mutex_);
  return breaker_;
}

BreakerBoard& BreakerBoard::of(Lifetime& engine) {
  Crew& crew = *Placement::of(engine).seat().crew;
  return engine.shared<BreakerBoard>(
      [&] { return crew.common<BreakerBoard>("", std::make_shared<BreakerBoard>); });
}

List BreakerBoard::list(SteadyTime now) const {
  List out;
  const std::lock_guard lock(mutex_);
  for (const auto& [name, shared] : breakers_) {
    const Breaker breaker = shared->snapshot();
    const Breaker::Tally tally =
        breaker.state() == State::open ? breaker.cause() : breaker.tally_at(now);
    Object row;
    row.set("name", name);
    row.set("state", to_string(breaker.state()));
    row.set("calls", tally.calls);
    row.set("failed", tally.failed);
    row.set("slow", tally.slow);
    row.set("minimum", breaker.calls_to_judge());
    row.set("probeInMs", breaker.time_left(now).count());
    row.set("why", why(breaker, now));
    out.emplace_back(std::move(row));
  }
  return out;
}

Result<void> BreakerBoard::set(const std::string& name, State state, SteadyTime now) {
  const std::lock_guard lock(mutex_);
  if (const auto found = breakers_.find(name); found != breakers_.end()) {
    found->second->enter(state, now);
    return {};
  }
  return Error(ErrorKind::rejected, "there is no breaker '" + name + "'",
               "`drom breaker list` shows the names");
}

}  // namespace drom
