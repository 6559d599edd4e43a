// The part of a source that a broker's connector writes: the protocol of one connection. The kit
// (source.hpp) decides which message runs when, and what becomes of a failure. Event loop thread only.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "drom/base/error.hpp"
#include "drom/model/exchange.hpp"
#include "drom/rt/async.hpp"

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
};
using DeliveryPtr = std::shared_ptr<Delivery>;
using Deliveries = std::vector<DeliveryPtr>;

struct DeadLetter {
  DeliveryPtr delivery;
  Error why;
  bool crashed = false;            // it is set aside because it kills the process
  std::optional<Error> failure{};  // set by the connector if the message is still in the source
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
  virtual async<> dead_letter(std::vector<DeadLetter>& letters) = 0;
  // Called every SourceState::renew_period, also with no messages: keeps the broker from giving
  // these to others. It is the place to measure SourceState::lag.
  virtual async<Result<void>> renew(const Deliveries& held) = 0;
  // The last settling call: offers the unfinished messages to other consumers at once.
  virtual async<Result<void>> release(const Deliveries& held) = 0;
  // Stores Delivery::crashes for the consumer that fetches the message next.
  virtual async<Result<void>> store_crashes(const Deliveries&) { co_return Result<void>(); }

  // Makes a waiting fetch() return soon, with ErrorKind::cancelled or with what it has got. No
  // fetch() follows. The kit releases messages that arrive within its time to close.
  virtual void interrupt() = 0;
  // Ends the connection and every call at once. Both can be called at any time, also twice.
  virtual void close() = 0;

  // Set by the kit before open(): the messages that were fetched and are not settled yet.
  std::function<Deliveries()> unsettled;
};

}  // namespace drom::broker
