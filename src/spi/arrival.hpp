// A message as the route of its source has received it, for a dead letter that is to run through
// that route again. Only routes that can reach such a letter keep it.
// Parts, branches and called routes share it. Queued copies and groups have none. Event loop thread.
#pragma once

#include <set>

#include "drom/spi/build_context.hpp"
#include "model/attachment.hpp"

namespace drom {

struct Arrival {
  // At the start of `route`, before it begins the ids of its calls.
  static void note(Exchange& exchange, const std::string& route);
  // For a source that prepares the message in a step. Does nothing without an Arrival.
  static void renew(Exchange& exchange);

  std::string route;
  Exchange exchange;
  std::string letter = {};               // names its dead letter, once it has one
  std::set<std::string> stored_in = {};  // one letter stands for all parts that fail
};

// The endpoints that read an Arrival, by Endpoint::source(). Filled while the routes are built.
struct ArrivalUsers {
  static ArrivalUsers& of(Lifetime& engine) {
    return engine.shared<ArrivalUsers>(std::make_shared<ArrivalUsers>);
  }
  std::set<std::string> sources;
};

// Attached to a dead letter that runs through its route again.
struct LetterRetry {
  std::string store;
  std::unique_ptr<Error> failure = {};  // it was sent to that store again
};

// Tells a step that its message, or a part of it, has become a dead letter. A step that skips
// duplicates must then forget the message, or it would skip the retry.
struct LetterWatch {
  // Null if the exchange has no Arrival.
  static std::shared_ptr<const LetterWatch> begin(Exchange& exchange);
  // For all watches that the exchange has passed, but not those of other parts.
  static void tell(const Exchange& exchange);

  bool dead = false;
};

// A table cannot keep the place of a message among the calls of its event (call_id.hpp). This gives
// it ids of its own instead, so that no receiver takes its calls for those of another part.
void store_call_place(Exchange& exchange);

}  // namespace drom
