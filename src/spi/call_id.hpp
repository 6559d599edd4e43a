// The one place that names a call: Idempotency-Key, webhook-id, a broker's message id and the header
// eventId. Event loop thread only.
//
// An id is the id of its origin (an event, a call of a saga, a stored message, a keyed request) and
// a suffix. The origin's first call to a receiver has no suffix. Every other call has a digest of
// its place: the steps, parts and rounds that lead to it. Nothing is counted, so a repeated step,
// block or message gets the same ids again.
#pragma once

#include <array>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "drom/spi/processor.hpp"

namespace drom {

class BuildContext;
class CallSites;

inline constexpr std::string_view kEventId = "eventId";
inline constexpr std::string_view kIdempotencyKey = "Idempotency-Key";

enum class SendEffect : uint8_t {
  none,        // it reads
  repeatable,  // twice is as good as once
  each_time,   // unless the receiver knows one of its ids
};

// A send as its receiver sees it.
struct SendPreview {
  SendEffect effect = SendEffect::each_time;
  std::vector<std::string> ids = {};
  std::string operation = {};  // "POST /charges"
  std::string content_type = {};
};

// A second base of a Producer that sends ids. Routes that reach none keep no record of their calls.
class Receiver {
 public:
  struct Traits {
    std::string endpoint;      // the scope of message ids and of eventId: a URL, a topic
    std::string service = {};  // the scope of idempotency keys: host and port; empty: it takes none
    bool message_ids = true;   // false: it never asks for call_id()
    bool stores = false;       // a queue in a table, whose reader makes the calls
    bool third_party = false;  // it asks is_set_by_route()
    std::string id_header = {};  // the protocol's field for the message id, which a step can set
    bool names_parts = false;    // it asks is_later_part()
  };
  Receiver(BuildContext& context, Traits traits);
  virtual ~Receiver() = default;
  bool is_third_party() const { return traits_.third_party; }
  // Sends nothing; the error is the one that the send would have. nullopt: its ids are those of
  // call_id().
  virtual std::optional<Result<SendPreview>> preview(const Exchange&, Scope&) const {
    return std::nullopt;
  }

 private:
  friend class CallSites;
  friend class Calls;
  friend bool is_set_by_route(const Headers::Entry&, const Exchange&, const Receiver&);
  Traits traits_;
  CallSites& sites_;
  uint64_t endpoint_, service_;
};

// The next three give the same answer however often they are asked at one place.

// The message id of this call. Empty for an exchange that no route has begun and that has no event.
std::string call_id(const Exchange& exchange, const Scope& scope, const Receiver& to);
// The value to send as eventId. Empty: the message's header, if any, is right.
std::string event_id(const Exchange& exchange, const Scope& scope, const Receiver& to);
// The value to send as Idempotency-Key. Empty: the message's header, if any, is right.
std::string idempotency_key(const Exchange& exchange, const Scope& scope, const Receiver& to);
// True after the first part of a split or round of a loop.
bool is_later_part(const Exchange& exchange);
// What tells a part or a group from the other messages that have its header eventId. Empty for a message
// that has that id for itself.
std::string event_id_suffix(const Exchange& exchange);
std::string stored_id_suffix(const Exchange& exchange);  // for the id that an outbox has given
// The same for the parts of a message with any other id.
std::string part_suffix(const Exchange& exchange);
// The key of the saga's call and part, which its targets must honour; empty outside a durable saga.
std::string saga_key(const Exchange& exchange);

// Origins.

// The message of a source. `source_id` names it unless it is an event or a stored message; if that
// is empty, the exchange id does.
void begin_calls(Exchange& exchange, const EvalEnv& env, std::string source_id = {});
// A request that its client repeats under `key`.
void begin_keyed_calls(Exchange& exchange, const std::string& key);
// A message that is made of others, as a group is, or a call that has only this id.
void begin_calls_as(Exchange& exchange, std::string id);
// A call of a durable saga; sets the property SagaKey. An action keeps the ids of the message that
// began the saga, except towards the receivers of the `earlier` actions. nullopt: it is no action.
void begin_saga_calls(Exchange& exchange, std::string key,
                      std::optional<std::vector<const AsyncProcessor*>> earlier);
// For a copy that is a new message: the next route that it enters begins its ids.
void end_calls(Exchange& exchange);

// Places.

struct CallPlace;
using CallPlacePtr = std::shared_ptr<const CallPlace>;
// Null in a route that sends no ids; the functions below then do nothing.
CallPlacePtr call_place(const Exchange& exchange);
void return_to(Exchange& exchange, const CallPlacePtr& place);
// Part or round `index` of the exchange at `whole`.
void enter_part(Exchange& part, const CallPlacePtr& whole, int64_t index);

// While it lives, the exchange and new copies of it are inside the current step: in the route or at
// the recipient `name`.
class CallFrame {
 public:
  CallFrame(Exchange& exchange, const Scope& scope, std::string_view name);
  CallFrame(const CallFrame&) = delete;
  CallFrame& operator=(const CallFrame&) = delete;
  ~CallFrame() { return_to(exchange_, outer_); }

 private:
  Exchange& exchange_;
  CallPlacePtr outer_;
};
// The same for the rest of the exchange's life.
void enter_frame(Exchange& exchange, const Scope& scope, std::string_view name);

// Where the calls of a group's member go on when a split takes it out again. A member from a store
// has a place only if it is an event.
CallPlacePtr member_place(const Exchange& member);
// The copy to store of a member that is a later part of an event; nullopt: store it as it is.
std::optional<Exchange> with_part_id(const Exchange& member);

// Names a group in memory after its members: the same members give the same id.
class GroupId {
 public:
  void add(const Exchange& member);
  void name(Exchange& group) const;

 private:
  uint64_t high_ = 0, low_ = 0;
};

// Headers for a third party.

// From here on, the headers that the message has now count as received, not as set by a step.
void watch_headers(Exchange& exchange);
// The same after a step has brought in another message; only where they are watched.
void note_received_headers(Exchange& exchange);
// True if a step on the way to `to` has set the header, since the message was received or stored.
bool is_set_by_route(const Headers::Entry& header, const Exchange& exchange, const Receiver& to);

// Stores.

// Headers by which the reader of a stored copy goes on with its ids. An empty value means none.
using StoredIds = std::array<std::pair<std::string_view, std::string>, 3>;
StoredIds stored_ids(const Exchange& exchange, const Scope& scope, const Receiver& queue);
// Adds them to the first message of a saga with these actions.
void store_saga_ids(Exchange& first, const Scope& scope, CallSites& sites,
                    const std::vector<const AsyncProcessor*>& actions);
// Puts the ids of a send to `target` into its headers, for an outbox row. `to` may be null.
void capture_call_ids(Exchange& send, const Scope& scope, const Receiver* to,
                      const std::string& target);

// The header that a producer would send; null if there is none.
const Headers::Entry* sent_header(const Headers& headers, std::string_view name);

}  // namespace drom
