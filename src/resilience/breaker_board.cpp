#include "resilience/breaker_board.hpp"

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

BreakerBoard::Entry::Entry(Lifetime& engine, const std::string& name, Breaker& breaker)
    : board_(of(engine).shared_from_this()), name_(name) {
  for (int nth = 2; !board_->breakers_.emplace(name_, &breaker).second; ++nth)
    name_ = name + std::to_string(nth);
}

BreakerBoard& BreakerBoard::of(Lifetime& engine) {
  return engine.shared<BreakerBoard>([] { return std::make_shared<BreakerBoard>(); });
}

List BreakerBoard::list(SteadyTime now) const {
  List out;
  for (const auto& [name, breaker] : breakers_) {
    const Breaker::Tally tally =
        breaker->state() == State::open ? breaker->cause() : breaker->tally_at(now);
    Object row;
    row.set("name", name);
    row.set("state", to_string(breaker->state()));
    row.set("calls", tally.calls);
    row.set("failed", tally.failed);
    row.set("slow", tally.slow);
    row.set("minimum", breaker->calls_to_judge());
    row.set("probeInMs", breaker->time_left(now).count());
    row.set("why", why(*breaker, now));
    out.emplace_back(std::move(row));
  }
  return out;
}

Result<void> BreakerBoard::set(const std::string& name, State state, SteadyTime now) {
  if (const auto found = breakers_.find(name); found != breakers_.end()) {
    found->second->enter(state, now);
    return {};
  }
  return Error(ErrorKind::rejected, "there is no breaker '" + name + "'",
               "`drom breaker list` shows the names");
}

}  // namespace drom
