// The optional interfaces of endpoints, consumers and producers. A connector adds one as a second
// base, and interface_of() finds it behind any wrappers. A mere fact is a field in traits.hpp
// instead. Event loop thread only.
#pragma once

#include "rt/wait_list.hpp"
#include "spi/forwarding.hpp"
#include "spi/kept_form.hpp"

namespace drom {

// An Endpoint whose source can be read at any moment. `poll` and `pollEnrich` prefer it to the
// consumer of a route, which follows a schedule or prefetches.
class OnDemand {
 public:
  virtual ~OnDemand() = default;
  // Its poll() looks once and does not wait for messages. One poll() and one settle() can
  // overlap. Any number of exchanges can be unsettled.
  virtual Result<std::unique_ptr<Consumer>> make_poller() = 0;
  // One poll() of the result of make_poller(), for the exchange that takes the message.
  virtual async<Result<Batch>> look(Consumer& poller, const Exchange& /*taker*/) {
    return poller.poll(1);
  }
  // True if the outcome of a message changes nothing in the source, so nothing waits for it.
  virtual bool only_reads() const { return false; }
  // Rung when a message arrives. Null: the caller looks again after a pause.
  virtual WaitList* arrivals() { return nullptr; }
};

// An Endpoint whose source acts before and after the steps of its route.
class RouteFrame {
 public:
  using BuildSteps = std::function<std::unique_ptr<Pipeline>()>;

  virtual ~RouteFrame() = default;
  // Calls `build` once and returns the pipeline of the route.
  virtual std::unique_ptr<Pipeline> frame(const BuildSteps& build) = 0;
};

// A Consumer with ConsumerTraits::unsettled_max.
class HoldAware {
 public:
  virtual ~HoldAware() = default;
  // The exchange has passed its route and stays unsettled. Later messages must not wait for it.
  virtual void held(const Exchange&) {}
  // True if nothing more arrives until a held exchange is settled, even below unsettled_max.
  virtual bool stalled() const { return false; }
  // True if later messages can wait for a held one all the same. Only timed steps then hold.
  virtual bool needs_time_limit() const { return false; }
};

// A Consumer that delivers a message again after a crash, and has no exact count of crashes. The
// engine keeps one for it (engine/run/crash_counter.hpp).
class Redelivering {
 public:
  virtual ~Redelivering() = default;
  // The same for a message in each delivery and process, and short enough for a log line.
  // Empty: its crashes are not counted.
  virtual std::string name_of(const Exchange&) const { return {}; }
  // True if a message that fails for good leaves the source.
  virtual bool gives_up() const { return false; }
  // Too few processes have crashed for a broker's count of deliveries to say anything.
  virtual void restarts_were_clean() {}
};

struct DueWork;  // machines/due_work.hpp

// A Consumer whose messages can wait outside the route. Without it, the engine sees a stall only in
// messages that run or fail (observe/stalls.hpp).
class KnowsDueWork {
 public:
  virtual ~KnowsDueWork() = default;
  virtual DueWork due_work() const = 0;  // also while it is closed
  // Asks the server whether work is left, because silence does not show that. A retryable error means
  // that it is not known yet; another one names the work that cannot be done now. Only while open.
  virtual async<Result<void>> confirm_drained() { co_return Result<void>(); }
};

// A Producer whose target answers. The standard policy applies to these.
class RemoteCall {
 public:
  virtual ~RemoteCall() = default;
  // True if the call can be made twice, by its nature or because it has an idempotency key.
  virtual bool repeatable(const Exchange& exchange) const = 0;
  // The host and port. Endpoints of one service share the breaker of the standard policy.
  virtual std::string service() const = 0;
};

// One object serves all attempts of a call under a resilience policy.
struct Attempt {
  int number = 0;                              // from 1
  milliseconds timeout = milliseconds::max();  // max: none
  std::string key;  // the target keeps a computed idempotency key here, since it must not change

  // The target sets these when the attempt fails.
  bool sent = true;         // false: no byte has left
  bool repeatable = false;  // as in RemoteCall
  bool last = false;        // no retry, whatever the policy declares
  // For an error reply that the route wants as its message. It is called if the policy gives up.
  ProcessFunction accept;
};

// A Producer that keeps the deadline itself, so the policy needs no timer and no copy of the exchange.
class BoundedCall {
 public:
  virtual ~BoundedCall() = default;
  // Ends within the timeout. A failed exchange keeps its message, so that it can be sent again.
  virtual async<> attempt(Exchange& exchange, Scope& scope, Attempt& attempt) = 0;
};

// A Producer that sends more than the text or bytes that a table keeps of a body.
class KeptForm {
 public:
  virtual ~KeptForm() = default;
  // Rewrites the message so that the producer sends the same after it was stored.
  virtual void prepare_to_keep(Message& message) const { preserve_body(message); }
};

// A Producer behind interceptSendToEndpoint. In a transaction the interceptors run at once, and
// only the send to wrapped() waits for the commit.
class InterceptedProducer : public ForwardingProducer {
 public:
  using ForwardingProducer::ForwardingProducer;
  // Runs the interceptors, with `send` in place of the target.
  virtual async<> run_around(AsyncProcessor& send, Exchange& exchange, Scope& scope) = 0;
};

}  // namespace drom
