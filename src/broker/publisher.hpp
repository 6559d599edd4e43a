// A target for any broker that confirms messages. The kit gives each message its id and key, gathers
// the messages of overlapping exchanges into batches, and shares one attempt to connect among them.
// The engine has one message of a key under way at a time, so a batch can fail in part without harm
// to the order. Event loop thread only.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "drom/spi/endpoint.hpp"
#include "spi/capabilities.hpp"
#include "spi/envelope.hpp"

namespace drom {
class BuildContext;
}

namespace drom::broker {

// A message on its way. A connector derives from it, and adds the encoded content.
struct Outgoing {
  virtual ~Outgoing() = default;
  // Called after the broker has confirmed the message: sets the reply or result headers.
  virtual void finish(Exchange&) {}

  size_t bytes = 0;  // counted against BatchLimits::bytes
  std::optional<Error> failure;
};
using OutgoingPtr = std::shared_ptr<Outgoing>;

struct Identity {
  std::string id;        // the same in each attempt, also after a restart; never empty
  std::string_view key;  // of order; can be empty
  std::string replay{};  // ends the id by which the broker drops a repeat; empty unless it is one
};

// The kit keeps the object and the arguments alive during a call. Every call needs a timeout of its
// own, and continues when the exchange that began it is cancelled.
class Publisher {
 public:
  virtual ~Publisher() = default;
  // Encodes the message. A limit of the broker that it exceeds is an error of the kind data.
  virtual Result<OutgoingPtr> prepare(const Exchange& exchange, Scope& scope,
                                      const Identity& identity) = 0;
  // False makes the kit call connect() before the next batch.
  virtual bool connected() const = 0;
  // One call at a time. An error fails the messages that wait.
  virtual async<Result<void>> connect() = 0;
  // Returns when the broker has confirmed each message, or its `failure` is set. Up to
  // BatchLimits::in_flight calls overlap.
  virtual async<> publish(const std::vector<OutgoingPtr>& batch) = 0;
  // Ends the connection and every call. connect() can follow. Any time, also twice.
  virtual void close() = 0;
};

struct BatchLimits {
  size_t messages = 1;
  size_t bytes = SIZE_MAX;  // a larger message goes alone
  size_t in_flight = 1;     // batches
};

struct TargetParts {
  std::string uri;    // begins each error
  std::string scope;  // of message ids: sends with different scopes can get the same id
  BatchLimits limits;
  bool waits_for_commit = true;  // inside `transacted`; false for a request that wants its reply
  bool sends_items = false;      // each item of a list is a message
  SendTraits::Asks asks = SendTraits::Asks::no;
  std::string id_header = {};                  // see Receiver::Traits
  envelope::Parts holds = ~envelope::Parts();  // the loss of any other part is reported
  std::shared_ptr<Publisher> publisher;
};

Result<std::unique_ptr<Producer>> make_target(TargetParts parts, BuildContext& context);

}  // namespace drom::broker
