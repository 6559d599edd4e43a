// One direction of messages to or from one address. Connection::attach() makes it, and it keeps its
// connection alive. A link that has failed stays so: attach a new one. The caller keeps a link
// alive while it waits on it. Event loop thread only.
#pragma once

#include <functional>
#include <memory>

#include "drom/rt/clock.hpp"
#include "net/amqp/data.hpp"

namespace drom::amqp {

// An error as the peer states it.
struct Condition {
  std::string name;  // "amqp:not-found"; empty: none
  std::string text;
  Data info;  // a map with symbols as keys
};

// Error::type is the condition's name. An unknown name gets the kind `otherwise`.
Error to_error(const Condition& condition, const std::string& what, ErrorKind otherwise);

// The state of a delivery.
struct State {
  enum class Kind : uint8_t {
    unknown = 0,  // settled without an outcome
    accepted = 0x24,
    rejected = 0x25,
    released = 0x26,
    modified = 0x27,
    declared = 0x33,
  };
  Kind kind = Kind::accepted;
  bool failed = false;         // modified: counts as a delivery
  bool undeliverable = false;  // modified: not again on this link
  Condition condition{};       // rejected
  std::string transaction{};   // the state counts if this commits; declared: the new id
};

// Success for `accepted`, otherwise the error of a send to `address`.
Result<void> check_accepted(const State& state, const std::string& address);

enum class Role : uint8_t { sender, receiver, coordinator };
enum class SettleMode : uint8_t {
  first,       // the receiver settles
  second,      // the sender confirms the receiver's outcome
  presettled,  // at most once
};

// What becomes of a name that a working link of the same direction has.
enum class NameInUse : uint8_t { unchecked, replaced, refused };

struct LinkOptions {
  Role role = Role::sender;
  std::string address;        // of the peer's node
  std::string local_address;  // of our end
  std::string name;           // empty: a unique one
  NameInUse name_in_use = NameInUse::unchecked;
  bool dynamic = false;      // the peer makes a node that lives as long as the link
  bool durable = false;      // a subscription that outlives the link
  bool copy = false;         // distribution mode
  bool own_session = false;  // otherwise the links of a connection share one
  SettleMode settle_mode = SettleMode::first;
  std::vector<std::string> capabilities;        // of the peer's node: "queue"
  std::vector<std::string> outcomes;            // of the source: "amqp:accepted:list"
  Data filter;                                  // of the source: a map with symbols as keys
  Data properties;                              // a map with symbols as keys
  size_t message_bytes_max = size_t{64} << 20;  // of a received message
  milliseconds timeout{30'000};                 // of the attach
  bool long_poll = false;  // the answer can take that long, so virtual time does not wait for it
  bool rejects_when_full = false;  // of a sender: the peer rejects for no other reason
  bool releases_unrouted =
      false;  // of a sender: `released` means no subscriber, and counts as sent
  // Called when a message arrives or the link fails. It must not destroy a link.
  std::function<void()> on_change;
};

// The peer's answer to the attach.
struct Attached {
  std::string address;
  Data filter;
  Data properties;
  uint64_t message_bytes_max = 0;  // 0: no limit
};

struct Delivery {
  uint64_t id = 0;  // for settle(); counts from 1 on each link
  std::string tag;
  std::string bytes;      // for decode_message()
  bool oversize = false;  // above message_bytes_max: `bytes` is empty
  WallTime arrived{};
};

// A send or a settlement that the peer has yet to answer.
struct Pending {
  std::optional<State> state;  // the answer
  bool left = false;           // false: the peer has seen nothing of it
  bool withdrawn = false;      // the message is not sent unless it has left
  std::unique_ptr<Alarm> waiter;
};
using Ticket = std::shared_ptr<Pending>;

class Link {
 public:
  // Detaches. The peer takes back what is not settled.
  virtual ~Link() = default;
  virtual const Attached& remote() const = 0;
  // Why the link, its session or its connection has ended; null while it works.
  virtual const Error* failure() const = 0;

  // Queues an encoded message. Messages leave in order as the peer gives credit. One above the
  // peer's size limit is rejected here. A message whose ticket is dropped is still sent.
  virtual Ticket send(std::string bytes, const std::string& transaction = {}) = 0;
  // The same with a message format of the peer's vendor.
  virtual Ticket send_in_format(std::string bytes, uint32_t format) = 0;
  // Waits for the peer's answer. Errors: failure(); timeout, which withdraws the message, and
  // ends the connection if the peer has gone silent.
  virtual async<Result<State>> outcome(Ticket ticket, milliseconds timeout) = 0;

  // Lets the peer send `count` more messages.
  virtual void flow(size_t count) = 0;
  // The credit that was given and not yet consumed by take().
  virtual size_t credit() const = 0;
  // Asks the peer to use up or return its credit. True once nothing more can arrive.
  virtual bool drain() = 0;
  // The next message that has arrived. A failure drops those that the peer delivers again.
  virtual std::optional<Delivery> take() = 0;
  // Does nothing after a failure, or for a message that is settled.
  virtual void settle(uint64_t id, const State& state) = 0;
  // For SettleMode::second: states the outcome, and settles when the peer has confirmed it.
  virtual Ticket propose(uint64_t id, const State& state) = 0;
};

// Drains the link, which shows that the peer has nothing more for it. Afterwards it has no credit.
async<Result<void>> await_drain(std::shared_ptr<Link> link, Clock& clock);

}  // namespace drom::amqp
