// The connector interfaces. A Component makes Endpoints from URIs; an Endpoint makes Consumers
// (sources of a route) and Producers (targets of `to`). The engine owns reconnecting, backoff,
// concurrency, metrics and stopping. All calls come from the event loop thread.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "drom/base/error.hpp"
#include "drom/model/exchange.hpp"
#include "drom/rt/async.hpp"
#include "drom/spi/processor.hpp"

namespace drom {

struct EndpointTraits;  // internal to the engine
struct SendTraits;      // internal to the engine

enum class Outcome : uint8_t {
  done,      // the route succeeded, or its error was handled
  failed,    // the route ended with exchange.error set
  released,  // never attempted, or abandoned at shutdown: redeliver
};

struct Receipt {
  Exchange exchange;  // as the route left it; the reply of an InOut exchange is its message
  Outcome outcome = Outcome::released;
};

// Concurrency limits of a consumer. With `keyed`, exchanges with equal Exchange::key keep their
// order: the engine never runs two of them at once, and when one fails it releases the later ones
// from the same poll.
struct ConsumerTraits {
  size_t in_flight_max = 1;
  bool keyed = false;
  size_t poll_max = 1;  // exchanges asked for in one poll
  // Replaces in_flight_max, if larger, when only the route's last step waits and that step
  // pipelines. Exchanges still start in poll order.
  size_t window = 1;
  // Fed by other routes of this process (seda): stopped after the others, and polled until it
  // returns an empty batch.
  bool internal = false;
  // Replaces `window`, if larger, when all polled exchanges share one transaction and one commit,
  // regardless of their keys.
  size_t together_max = 1;
  // How many exchanges can stay unsettled while later ones, also of the same key, are polled. Steps
  // that hold messages back need it. 0: none.
  size_t unsettled_max = 0;
  // A failed exchange comes again, and those of other keys go on meanwhile. Where messages choose
  // their destination, the engine then fails those at once whose destination is down or slow.
  bool overtakes = false;
  // After a failure, poll() returns as soon as a read has worked, even an empty one. Otherwise a
  // poll that has not failed a second after open() counts as a read.
  bool reports_reads = false;
  // The options that set in_flight_max and window, for `drom status`. Null: there is none.
  const char* in_flight_option = nullptr;
  const char* window_option = nullptr;
  // Where a route waits only for statements, messages without a key run one after the other, unless
  // in_flight_option is written.
  bool orders_keyless = false;
  size_t block_max = 1;  // replaces `together_max`, if larger, for a block with `batch`
};

class Consumer {
 public:
  virtual ~Consumer() = default;
  virtual ConsumerTraits traits() const { return {}; }
  // Connects and creates the required resources. The engine retries a failure with backoff unless
  // its kind is config. Can be called again after close().
  virtual async<Result<void>> open() = 0;
  // Waits for messages and returns at most `max`. The batch can be empty, and always is after
  // stop(). ErrorKind::not_connected makes the engine close and reopen the consumer. After an error
  // the source is not ready until a poll() succeeds, or has waited for a second after open(). So a
  // periodic source must return after every check, with an empty batch if it found nothing.
  virtual async<Result<Batch>> poll(size_t max) = 0;
  // Called just before a polled exchange starts. False settles it as released: since the poll, the
  // message has become due for redelivery or was assigned to another consumer.
  virtual bool wants(const Exchange&) const { return true; }
  // Acknowledges, replies, or releases. Called once per polled exchange, in batches, any order.
  virtual async<Result<void>> settle(std::vector<Receipt> receipts) = 0;
  // No new intake; a waiting poll() returns soon. In-flight exchanges are settled afterwards.
  // Idempotent, any time after construction.
  virtual void stop() = 0;
  virtual async<> close() = 0;
};

// The body of a route as an inline call, for sources without a queue (direct).
class RouteEntry {
 public:
  virtual ~RouteEntry() = default;
  virtual std::string_view route_id() const = 0;
  // Runs the exchange through the route, error handling included.
  virtual async<> run(Exchange& exchange) = 0;
  // The same for the copies of `caller.attempt`. If one stays failed, all run again with run().
  virtual async<> run_attempt(Batch& batch, const Scope& caller);
};

// A consumer that is called instead of polled. The entry is valid from attach() until detach().
class InlineConsumer {
 public:
  virtual ~InlineConsumer() = default;
  virtual Result<void> attach(RouteEntry& entry) = 0;
  virtual void detach() = 0;
};

class Producer : public AsyncProcessor {
 public:
  // Called once before the route starts and after close(); a failure with a retryable kind does not
  // stop the start, the producer connects on use.
  virtual async<Result<void>> open() { co_return Result<void>(); }
  virtual async<> close() { co_return; }
  // The data source whose transaction this producer joins; empty if none.
  virtual std::string data_source() const { return {}; }
  // True when a send inside `transacted` must wait for the commit (an effect outside the database
  // that expects no reply).
  virtual bool defers_in_transaction() const { return false; }
  // True if a send waits for the commit only when the step has `pattern: InOnly`.
  virtual bool defers_when_in_only() const { return false; }
  // True for a look-up, which can be repeated without any effect.
  virtual bool only_reads() const { return false; }
  // Further facts, which the built-in connectors state.
  virtual SendTraits traits() const;
};

class Endpoint {
 public:
  virtual ~Endpoint() = default;
  // The canonical URI without secrets, for logs and metrics.
  virtual std::string uri() const = 0;
  // Identifies the source that a route consumes. Endpoints with different options can share it.
  virtual std::string source() const { return uri(); }
  // A source implements exactly one of these two. By default they return a config error and null.
  virtual Result<std::unique_ptr<Consumer>> make_consumer();
  virtual std::unique_ptr<InlineConsumer> make_inline_consumer() { return nullptr; }
  virtual Result<std::unique_ptr<Producer>> make_producer();
  // Called once after all routes are built and before any starts. A config error (such as a name
  // without a consumer) aborts startup.
  virtual Result<void> verify() const { return {}; }
  // Further facts, which the built-in connectors state.
  virtual EndpointTraits traits() const;
};

}  // namespace drom
