// The part of a source that a broker's connector writes: the protocol of one connection. The kit
// (source.hpp) decides which message runs when, and what becomes of a failure. Event loop thread only.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "drom/spi/endpoint.hpp"
#include "machines/verdict.hpp"

namespace drom::broker {

// A source fetches no more while its messages have this size.
inline constexpr size_t kBufferBytesMax = size_t{32} << 20U;

// A message from its fetch to its settlement. A connector derives from it, and adds the content and
// what it needs to settle the message.
struct Delivery {
  virtual ~Delivery() = default;
  // Equal in each delivery of a message, and in each process.
  virtual std::string_view identity() const { return id; }
  // For the log.
  virtual std::string name() const { return "the message " + id; }

  std::string id;   // the broker's name of the message; can be empty
  std::string key;  // of order; empty: none
  size_t bytes = 0;
  int64_t deliveries = 1;  // by the broker's count; the kit adds the failures that counted
  // See judge_crashes(). A crash while the message was merely fetched counts only up to
  // kCrashesToRunAlone. Without Features::stores_crashes the kit derives it from `deliveries`.
  int64_t crashes = 0;
  int64_t failures = 0;  // all in this delivery, counted by the kit
  // Set by acknowledge() if the message is not done after all. It runs again, and the error is
  // judged as its failure unless the kind is cancelled.
  std::optional<Error> refusal;

  // For a connector that gives failed messages back to its broker.
  int64_t earlier_attempts = 0;
  bool redelivered = false;
  int64_t fingerprint = 0;  // the same in each delivery; different messages can share it
};
using DeliveryPtr = std::shared_ptr<Delivery>;
using Deliveries = std::vector<DeliveryPtr>;

struct DeadLetter {
  DeliveryPtr delivery;
  Error why;
  bool crashed = false;            // it is set aside because it kills the process
  std::optional<Error> failure{};  // set by the connector if the message is still in the source
};

// What the kit holds and wants, for a connector with Features::own_flow.
struct Demand {
  size_t asked = 0;  // by a poll that waits
  bool open = true;  // false: the target is down, and no message can start
  bool probing = false;
  size_t unsettled = 0;
  size_t bytes = 0;
  size_t fresh = 0;            // of the unsettled ones: never polled
  size_t repeats = 0;          // of the unsettled ones: wait to run again
  size_t beside_prefetch = 0;  // wait for their destination, so others should pass them
};

// One object serves one period from open() to close(). Any error that a function returns ends that
// period: the engine opens a new subscription after a pause. fetch() overlaps with the settling
// functions, and those do not overlap with each other. Every call needs a timeout of its own. The
// kit keeps the object and the arguments alive during a call.
class Subscription {
 public:
  virtual ~Subscription() = default;
  // The engine repeats a failure unless its kind is config.
  virtual async<Result<void>> open() = 0;
  // Returns at most `max` messages, in the order in which those of a key must run. It can wait, and
  // return none if the broker has said so: that ends a failure of the source. A wait for messages
  // counts as Outside::news, not as an answer.
  virtual async<Result<Deliveries>> fetch(size_t max) = 0;
  // Sets body and headers, once for each attempt. For bad content: fail_unreadable().
  virtual void fill(Exchange& exchange, const DeliveryPtr& delivery) const = 0;

  virtual async<Result<void>> acknowledge(const Deliveries& done) = 0;
  // Takes the messages out of the source for good: it copies and then acknowledges them, or lets
  // the broker do that.
  virtual async<> dead_letter(std::vector<DeadLetter>&) { co_return; }
  // Called every SourceState::renew_period, also with no messages: keeps the broker from giving
  // these to others. It is the place to measure SourceState::lag.
  virtual async<Result<void>> renew(const Deliveries&) { co_return Result<void>(); }
  // Asks the broker now, and sets SourceState::lag if the broker counts. Called only while no message
  // is held. An error means that it is not known whether messages are left, and ends nothing.
  virtual async<Result<void>> measure() { co_return co_await renew(unsettled()); }
  // The last settling call: offers the unfinished messages to other consumers at once.
  virtual async<Result<void>> release(const Deliveries&) { co_return Result<void>(); }
  // Stores Delivery::crashes for the consumer that fetches the message next.
  virtual async<Result<void>> store_crashes(const Deliveries&) { co_return Result<void>(); }

  // The following serve replies, transactions, expiry and the broker's own redelivery.
  // Asked when the message is polled. False: the connector has settled it, so it does not run.
  virtual bool admit(Delivery&) { return true; }
  // Asked just before it starts; `can` is the kit's answer. False: it is polled again.
  virtual bool wants(Delivery&, bool can) { return can; }
  // It has left the route. The connector can change the receipt; null: a group holds the message.
  virtual void left(Delivery&, Receipt*) {}
  // True if the connector has settled the failed message. Otherwise the kit follows the verdict.
  virtual bool settles(Delivery&, const Error&, const Verdict&) { return false; }
  // With Features::own_flow: demand() has changed.
  virtual void pace() {}
  // An orderly end before close(), also after a failed open().
  virtual async<> disconnect() { co_return; }

  // Makes a waiting fetch() return soon, with ErrorKind::cancelled or with what it has got. No
  // fetch() follows. The kit releases messages that arrive within its time to close.
  virtual void interrupt() = 0;
  // Ends the connection and every call at once. Both can be called at any time, also twice.
  virtual void close() = 0;

  // Set by the kit before open(): the messages that were fetched and are not settled yet.
  std::function<Deliveries()> unsettled;
  std::function<Demand()> demand;
};

}  // namespace drom::broker
