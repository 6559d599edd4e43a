// An Exchange is one message in one route, with its properties, state and unit of work. It is
// move-only; copy() is explicit (multicast, split, redelivery). Owned by its batch and confined to
// one event loop thread.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "drom/base/callback.hpp"
#include "drom/base/error.hpp"
#include "drom/base/time.hpp"
#include "drom/base/value.hpp"
#include "drom/model/headers.hpp"

namespace drom {

// A body that is read once, in chunks; defined in rt/body_stream.hpp.
class BodyStream;

// Identifies a body without keeping it alive. HTTP fields that describe a body (ETag, Digest) are
// invalid once the body is replaced.
class BodyMark {
 public:
  BodyMark() = default;  // no body
  BodyMark(const Value& body, const std::shared_ptr<BodyStream>& stream);
  friend bool operator==(const BodyMark& a, const BodyMark& b);

 private:
  std::weak_ptr<const void> owner_;
  const void* begin_ = nullptr;
  size_t size_ = 0;
};

struct Message {
  Value body;
  Headers headers;
  std::shared_ptr<BodyStream> stream{};  // replaces `body` for streaming endpoints
  // True for a reply from another system. Bad data in a reply is not the fault of the original
  // sender.
  bool answer{};
  BodyMark described{};  // the body that came with the headers

  bool has_its_own_body() const { return BodyMark(body, stream) == described; }
};

// InOut: the sender waits for the route's final message as the reply.
enum class ExchangePattern : uint8_t { in_only, in_out };

// Only `running` exchanges are passed to the next step.
enum class Flow : uint8_t {
  running,
  stopped,  // ended early without failure: stop, handled error, duplicate skipped
  failed,   // has an unhandled error
};

// Defined in rt/unit_of_work.hpp.
class UnitOfWork;
// Actions that steps register for the end of an exchange. Internal to the engine.
class Completions;
// State that steps keep with an exchange. Internal to the engine.
struct Attachment;
// A body as a document, for the next expression that reads it. Internal to the engine.
class ParsedBody;

// Exchange properties and variables: names are case-sensitive, as in Camel.
using Properties = Object;

class Exchange {
 public:
  Exchange() = default;
  explicit Exchange(Message m, ExchangePattern p = ExchangePattern::in_only)
      : message(std::move(m)), pattern(p) {}
  Exchange(Exchange&&) = default;
  Exchange& operator=(Exchange&&) = default;

  // Copies the message, properties, variables, unit of work and ids, but not the error.
  Exchange copy() const;
  // Becomes like model.copy(), but keeps its own body, headers and properties.
  void reset_to(const Exchange& model);
  // A copy for another route that can outlive this exchange. It does not share this exchange's
  // transactions or ordering.
  Exchange detached() const;

  bool running() const { return flow == Flow::running; }
  bool failed() const { return flow == Flow::failed; }
  void fail(Error e) {
    error = std::make_unique<Error>(std::move(e));
    flow = Flow::failed;
    handled = false;
  }
  void stop() { flow = Flow::stopped; }
  // Stops if `other` (another route's exchange, or a part of this one) has stopped.
  void stop_like(const Exchange& other) {
    if (other.flow != Flow::stopped) return;
    flow = Flow::stopped;
    handled = other.handled;
  }
  // Stops the exchange after an error handler has handled its error.
  void stop_handled() {
    flow = Flow::stopped;
    handled = true;
  }
  // Resumes the exchange and makes its error available as ${exception.message}.
  void catch_error();

  // As Value::get(): what is missing or has another type raises an error, which fails the message.
  template <class T>
  T body() const {
    return message.body.get<T>("the body");
  }
  // For the sender: the body, unless the exchange has failed. Then it raises that error.
  template <class T>
  T reply() const {
    if (error) error->raise();
    return body<T>();
  }
  template <class T>
  T header(std::string_view name) const {
    return cpp_detail::read_named<T>(message.headers.find(name), "the header", name);
  }
  template <class T>
  T property(std::string_view name) const {
    return cpp_detail::read_named<T>(properties.find(name), "the property", name);
  }
  template <class T>
  T variable(std::string_view name) const {
    return cpp_detail::read_named<T>(variables.find(name), "the variable", name);
  }

  Message message;
  Properties properties;
  Properties variables;
  ExchangePattern pattern = ExchangePattern::in_only;
  Flow flow = Flow::running;
  // An error handler has given up on this error: outer handlers do not redeliver it again.
  bool error_exhausted = false;
  uint16_t depth = 0;             // nested direct calls, bounded by the engine
  uint64_t delivery = 0;          // the consumer's own handle for settling
  bool kept = false;              // the source retains the message, retries it and logs failures
  std::unique_ptr<Error> error;   // set while failed
  std::unique_ptr<Error> caught;  // the last error that was handled; ${exception}
  UnitOfWork* unit = nullptr;     // not owned; null outside `transacted`
  uint64_t serial = 0;            // ${exchangeId} is the instance name and this number
  std::string key;                // order is kept per key; empty = unordered
  // Ordering group, for sources that order by something other than `key` (Kafka: the partition).
  std::string sequence;
  const std::string& ordered_by() const {
    return sequence.empty() && !order_fixed_ ? key : sequence;
  }
  // From this call on, a step that changes `key` does not change ordered_by().
  void fix_order() {
    if (sequence.empty()) sequence = key;
    order_fixed_ = true;
  }
  uint64_t transaction = 0;  // source transaction that the same connector can join; 0: none
  WallTime created{};
  // The message as its first route received it; kept when an error handler asks for it.
  std::shared_ptr<const Message> original;
  bool handled = false;  // stopped: by a handler; failed: final, so doTry does not catch it
  // The endpoint of the latest send (${exchangeProperty.CamelToEndpoint}); owned by the plan. If
  // null, the stored property applies, if any.
  const std::string* sent_to = nullptr;
  std::shared_ptr<Completions> completions;
  std::shared_ptr<const Attachment> attachments;
  const std::string* from_route = nullptr;  // the id of the first route; owned by the plan
  // The source cannot rule out that another process, or an earlier one, has run this message.
  bool redelivered = false;
  // Its source has it until the work is done, and delivers it again after a failure or a crash.
  bool redeliverable = false;
  bool relayed = false;  // that source also waits out an outage, and keeps dead messages itself

 private:
  friend class ParsedBody;

  mutable std::shared_ptr<const ParsedBody> parsed_;
  bool order_fixed_ = false;
};

// Exchanges that pass through a step together.
using Batch = std::vector<Exchange>;

// True for several exchanges in one unit of work. They commit together and can share round trips.
bool shares_a_unit(const Batch& batch);

}  // namespace drom
