// What happens when a step fails: redelivery of that step, then the closest onException clause,
// then the route's error handler (Camel's semantics, facts in docs/guide/errors). One policy per
// route; owns the pipelines of its clauses. Event loop thread only.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "drom/spi/build_context.hpp"
#include "drom/spi/processor.hpp"
#include "observe/counters.hpp"
#include "observe/stalls.hpp"
#include "rt/stop_source.hpp"
#include "spi/outage_rule.hpp"

namespace drom {

class DeadLetterNote;

// Camel's RedeliveryPolicy.
struct RedeliveryPolicy {
  int64_t maximum_redeliveries = 0;  // -1: unlimited
  milliseconds delay{1000};
  milliseconds delay_max{60'000};
  bool exponential = false;
  double multiplier = 2;
  bool collision_avoidance = false;
  double collision_factor = 0.15;
  std::vector<std::pair<int64_t, milliseconds>> pattern;  // from this redelivery on: this wait
  bool while_stopping = true;
  LogLevel exhausted_level = LogLevel::error;
  LogLevel retry_level = LogLevel::debug;
};

// The wait before redelivery `attempt` (from 1). Saturates; never above delay_max.
milliseconds redelivery_delay(const RedeliveryPolicy& policy, int64_t attempt, Rng& rng);

// Removes the redelivery headers, which must not be forwarded with the message.
void forget_redelivery(Exchange& exchange);

// Options given in `config` over `base`. Reports a wrong delayPattern.
RedeliveryPolicy redelivery_policy(const Config& config, RedeliveryPolicy base,
                                   Diagnostics& diagnostics);

class RoutePolicy final : public ErrorPolicy {
 public:
  struct Clause {
    std::vector<std::string> exceptions;
    ExpressionPtr on_when, handled, continued, retry_while;
    bool use_original_message = false;
    bool use_original_body = false;
    RedeliveryPolicy redelivery;
    std::unique_ptr<Pipeline> steps;
    HandlerEffect effect;
  };
  struct DeadLetter {
    Producer* producer = nullptr;  // owned by the engine
    std::string uri;
    std::string sent_to;  // as messages show it
    bool use_original_message = false;
    bool use_original_body = false;
    const RouteGraph* routes = nullptr;  // tells the source of a message
    bool limits_size = false;            // a broker, which can refuse a message for its headers
    HandlerEffect effect = {};
  };
  struct Tried {
    bool in_vain = false;  // the exchange has still failed, and waits for give_up()
    int64_t attempts = 0;
    const Clause* clause = nullptr;
  };

  // The arguments outlive the policy.
  RoutePolicy(StopSource& stop, RouteCounters& counters, Stalls& stalls)
      : stop_(stop), counters_(counters), stalls_(stalls) {}

  bool redelivers() const override;
  async<> handle(Exchange& exchange, const Exchange* before, Step& step, Scope& scope) override;
  // The two halves of handle(). `scope` has no policy.
  async<Tried> redeliver(Exchange& exchange, const Exchange* before, Step& step, Scope& scope);
  async<> give_up(Exchange& exchange, const Clause* clause, int64_t attempts, Scope& scope);
  // True if this policy would absorb the error, by `handled` or as a dead letter.
  bool deals_with(const Exchange& exchange, const Scope& scope) const;
  // True if it would keep a copy of a message that fails so, or drop it on purpose.
  bool stores(const Error& error) const;
  // True if a clause needs the message as the route received it.
  bool wants_original() const;
  // True if handling an error can take time.
  bool waits() const;

  // Filled by the builder; nearest first: the route's own clauses, its configurations', the
  // context's.
  std::vector<Clause> clauses;
  RedeliveryPolicy redelivery;
  std::optional<DeadLetter> dead_letter;

 private:
  const Clause* match(const Exchange& exchange, const Scope& scope) const;
  bool passes(const Exchange& exchange, const Clause* clause, const Scope& scope) const;
  async<> exhausted(Exchange& exchange, const Clause* clause, int64_t attempts, Scope& scope);
  async<> send_dead_letter(Exchange& exchange, const DeadLetterNote& note, Scope& scope);

  StopSource& stop_;
  RouteCounters& counters_;
  Stalls& stalls_;
};

}  // namespace drom
