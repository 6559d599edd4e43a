// The circuit breakers of an engine by name, for operators. Event loop thread only.
#pragma once

#include <map>

#include "drom/spi/build_context.hpp"
#include "machines/breaker.hpp"

namespace drom {

// Returns the ticket also when the coroutine is cancelled.
struct BreakerLoan {
  Breaker& breaker;
  Clock& clock;
  Breaker::Ticket ticket;
  Breaker::End end = Breaker::End::ignored;
  ~BreakerLoan() { breaker.end(ticket, end, clock.steady()); }
};

// "closed", "open", "half open", "held open", "held closed".
const char* to_string(Breaker::State state);

class BreakerBoard : public std::enable_shared_from_this<BreakerBoard> {
 public:
  // Lists a breaker for its own lifetime. A name that is taken gets a number.
  class Entry {
   public:
    Entry(Lifetime& engine, const std::string& name, Breaker& breaker);
    Entry(const Entry&) = delete;
    Entry& operator=(const Entry&) = delete;
    ~Entry() { board_->breakers_.erase(name_); }

   private:
    std::shared_ptr<BreakerBoard> board_;
    std::string name_;
  };

  static BreakerBoard& of(Lifetime& engine);

  // An object for each breaker: name, state, calls, failed, slow, minimum, probeInMs, why.
  List list(SteadyTime now) const;
  // Errors: rejected, for an unknown name.
  Result<void> set(const std::string& name, Breaker::State state, SteadyTime now);

 private:
  std::map<std::string, Breaker*> breakers_;
};

}  // namespace drom
