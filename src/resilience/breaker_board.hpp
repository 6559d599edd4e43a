// The circuit breakers of an engine, each one for all shards, and their list for operators. Any
// thread.
#pragma once

#include <map>
#include <mutex>

#include "drom/spi/build_context.hpp"
#include "machines/breaker.hpp"

namespace drom {

// "closed", "open", "half open", "held open", "held closed".
const char* to_string(Breaker::State state);

class SharedBreaker;

class BreakerBoard : public std::enable_shared_from_this<BreakerBoard> {
 public:
  static BreakerBoard& of(Lifetime& engine);

  // An object for each breaker: name, state, calls, failed, slow, minimum, probeInMs, why.
  List list(SteadyTime now) const;
  // Errors: rejected, for an unknown name.
  Result<void> set(const std::string& name, Breaker::State state, SteadyTime now);

 private:
  friend class SharedBreaker;
  mutable std::mutex mutex_;
  std::map<std::string, SharedBreaker*> breakers_;
};

// A Breaker behind a mutex.
class SharedBreaker {
 public:
  // Listed on `board`, if not null, for its own lifetime. A name that is taken gets a number.
  SharedBreaker(const BreakerRules& rules, BreakerBoard* board, const std::string& name);
  SharedBreaker(const SharedBreaker&) = delete;
  SharedBreaker& operator=(const SharedBreaker&) = delete;
  ~SharedBreaker();

  std::optional<Breaker::Ticket> ask(SteadyTime now);
  void end(Breaker::Ticket ticket, Breaker::End how, SteadyTime now);
  void enter(Breaker::State state, SteadyTime now);
  // Gives each new state to one caller, who logs it.
  std::optional<Breaker::State> take_change();

  Breaker::State state() const;
  bool forced() const;
  milliseconds time_left(SteadyTime now) const;
  Breaker snapshot() const;

 private:
  // Threads can arrive in another order than they read the clock.
  SteadyTime latest(SteadyTime now) { return now_ = std::max(now_, now); }

  std::shared_ptr<BreakerBoard> board_;
  std::string name_;
  mutable std::mutex mutex_;  // guards the following
  Breaker breaker_;
  Breaker::State told_ = Breaker::State::closed;
  SteadyTime now_ = SteadyTime::min();
};

// Returns the ticket also when the coroutine is cancelled.
struct BreakerLoan {
  SharedBreaker& breaker;
  Clock& clock;
  Breaker::Ticket ticket;
  Breaker::End end = Breaker::End::ignored;
  ~BreakerLoan() { breaker.end(ticket, end, clock.steady()); }
};

}  // namespace drom
