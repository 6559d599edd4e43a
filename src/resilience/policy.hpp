// A resilience policy: one limiter and one breaker for all its targets. From the outside in:
// fallback, limits, total timeout, retry, breaker, attempt timeout. Each shard has its own Policy;
// those of one name share the limits and the breaker.
#pragma once

#include "observe/samples.hpp"
#include "resilience/breaker_board.hpp"
#include "resilience/last_good.hpp"
#include "resilience/policy_options.hpp"
#include "resilience/timed_runs.hpp"
#include "rt/crew.hpp"
#include "rt/gate.hpp"
#include "spi/capabilities.hpp"
#include "spi/deliveries.hpp"

namespace drom {

class Policy;

// An exchange property: a fallback has answered the latest call that could have one.
inline constexpr std::string_view kFromFallback = "CamelCircuitBreakerResponseFromFallback";

// An attachment: the policies in whose attempt or fallback the exchange runs, innermost first.
struct InPolicy {
  enum class Part : uint8_t { attempt, retried_attempt, fallback };

  static void enter(Exchange& exchange, const Policy& policy, Part part) {
    attach(exchange,
           std::make_shared<InPolicy>(InPolicy{&policy, part, attached<InPolicy>(exchange)}));
  }
  template <class Predicate>
  static bool any(const Exchange& exchange, Predicate predicate) {
    for (const InPolicy* one = attached<InPolicy>(exchange).get(); one; one = one->outer.get())
      if (predicate(*one)) return true;
    return false;
  }

  const Policy* policy;
  Part part;
  std::shared_ptr<InPolicy> outer;
};

class Policy {
 public:
  struct Fallback {
    Producer* route = nullptr;  // null: none
    std::string source;
  };

  // A service and a bean can have the same name.
  enum class Of : uint8_t { bean, service };

  Policy(std::string name, Of of, PolicyOptions options, BuildContext& context);

  // `target_id` keeps the good replies of different targets apart. All arguments outlive the call.
  async<> call(BoundedCall& target, const std::string& target_id, Exchange& exchange, Scope& scope);

  const std::string& name() const { return name_; }
  std::string title() const { return "the policy '" + name_ + "'"; }
  const PolicyOptions& options() const { return options_; }
  const SharedBreaker& breaker() const { return breaker_; }
  TimedRuns& runs() { return runs_; }
  Fallback& fallback() { return fallback_; }
  void read(Samples& out);
  std::string why_not_ready() const;

 private:
  struct Common;

  async<> call_or_degrade(BoundedCall& target, const std::string& target_id, Exchange& exchange,
                          Scope& scope);
  async<bool> degrade(const std::string& key, Exchange& exchange, Scope& scope);
  // With `accept`, an error reply is left to the caller.
  async<> guard(BoundedCall& target, Exchange& exchange, Scope& scope, ProcessFunction* accept);
  async<bool> queue_at(Gate& gate, SteadyTime arrived, Exchange& exchange);
  std::optional<Breaker::Ticket> admit(Exchange& exchange, SteadyTime now);
  async<Breaker::End> judge_failure(Exchange& exchange, const Attempt& attempt, SteadyTime began);
  async<bool> wait_for_retry(Exchange& exchange, const Attempt& attempt, SteadyTime began,
                             Scope& scope);
  void refuse(Exchange& exchange, std::string_view type, milliseconds left);
  milliseconds time_left(SteadyTime began, SteadyTime now) const;
  size_t waiting() const { return running_.waiting() + rate_.waiting(); }
  void log_change();

  std::string name_;
  PolicyOptions options_;
  Clock& clock_;
  Log& log_;
  const RouteGraph& graph_;
  Fallback fallback_;
  LastGood last_good_;
  Seat seat_;
  std::shared_ptr<Common> common_;
  Gate& running_;
  Gate& rate_;
  SharedBreaker& breaker_;
  TimedRuns runs_;
  uint64_t calls_ = 0, retries_ = 0, failures_ = 0, timeouts_ = 0, openings_ = 0;
  uint64_t refused_ = 0, limited_ = 0, fallbacks_ = 0, old_replies_ = 0;
};

}  // namespace drom
