// The facts that endpoints and producers state of themselves in traits(). A wrapper passes on those
// of what it wraps. Event loop thread only.
#pragma once

#include <optional>
#include <string>

#include "drom/spi/endpoint.hpp"
#include "spi/delivery_semantics.hpp"

namespace drom {

class Durations;  // observe/durations.hpp

struct EndpointTraits {
  // The source and its subscriber, without host, port, secret or tuning option. It is stored, so it
  // must never change. Empty: uri() names the source.
  std::string stable_name = {};
  bool has_subscriber = true;  // false: other services can have a source of the same stable name
  bool stored = false;         // it reads a table; sources with message_id_headers count too
  bool only_looks = false;     // the source leaves no mark, and reads the same again
  bool only_clock = false;     // the source reads nothing but the clock, so a test can run it
  std::optional<DeliverySemantics> semantics = {};
};

struct SendTraits {
  // Whether an InOut exchange is a request. Inside `transacted`, only a request whose reply is read
  // leaves before the commit.
  enum class Asks : uint8_t {
    no,
    yes,
    assumed,  // as yes, but no option tells of a reply, so it leaves with a warning
    unsure,  // no option tells of a reply, and such sends usually publish: it waits, with a warning
  };
  Asks asks = Asks::no;
  bool answers_caller = false;  // it sends the route's reply, which carries no trace
  bool stands_in = false;       // for another producer, so it need not wait for a commit
  bool delivery_aware = false;  // it asks delivery_of() (deliveries.hpp)
  bool leaves_body = false;     // it sends the body only in a delivery
  bool one_by_one = false;      // outside a transaction, it runs the exchanges of a batch in turn
  bool guarded = false;         // a resilience policy can repeat or replace the send
  bool only_rewrites = false;   // it changes or checks the message, and has no other effect
  bool only_shows = false;      // it writes the message for a person to read, and keeps nothing
  bool holds_source = false;    // it queues a copy in memory, for which the source must wait
  milliseconds written_timeout{0};  // of a bean that it uses; so long a send is no stall
  // It pipelines, and keeps the order even of exchanges of one key that overlap. Where it cannot, it
  // fails the earlier one or attaches RetriedSend.
  bool keeps_order = false;
  bool takes_message_ids = true;
  const Durations* durations = nullptr;  // of its sends, if they are measured
};

}  // namespace drom
