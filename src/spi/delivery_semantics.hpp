// What a connector says of its server, so that `drom prove` can put a model in its place. The
// conformance suite checks it against the real one. An endpoint that says nothing and leaves the
// process counts as a source that delivers again, and as a target that drops no repeats.
#pragma once

#include "drom/spi/registry.hpp"
#include "spi/call_id.hpp"

namespace drom {

struct DeliverySemantics {
  enum class Source : uint8_t {
    redelivers,  // until the message is acknowledged
    caller,      // a client, which repeats its request until it has a final answer
    forgets,     // a message counts as delivered when its route begins
  };
  Source source = Source::redelivers;
  bool in_order = false;     // a failed message holds up the later ones of its key
  bool lists = false;        // the body is a list of messages
  bool keyed_calls = false;  // a caller's request can have an Idempotency-Key, which is honoured
  // A send that joins takes effect together with the acknowledgement of its message, if that is
  // from a source of the same connector that begins a transaction.
  bool begins_transaction = false;
  bool joins_transaction = false;
  SendEffect effect = SendEffect::each_time;

  // Sends reach the sources of the same channel; empty: none. If both have `subjects`, one of the
  // source's must be that of the send.
  std::string channel = {};
  std::vector<std::string> subjects = {};
  // Where a source shows the id and the key that the sender has given a message.
  std::string id_header = {};
  std::string key_header = {};
  // The options by which a send chooses them; null: the id of the call, the key of the exchange.
  ExpressionPtr id = {};
  ExpressionPtr key = {};
  // Further headers of a source's messages; those of message_id_headers are numbered otherwise.
  std::vector<std::pair<std::string, Value>> headers = {};

  // The HTTP status that a caller gets. Null: a success is 200, and it repeats after any error.
  int (*status_of)(const Exchange& ended) = nullptr;
  bool answers_with_status = false;  // a proxy before the target can answer 503 or 429
  bool keeps_sends = true;           // false: a message that nobody awaits is gone
  // The key of a send without the option `key`; null: that of the exchange.
  Value (*inherited_key)(const Exchange& exchange) = nullptr;
  // The beginnings of headers that a send obeys, although they are not sent.
  std::vector<std::string> obeyed_headers = {};
  bool answers_items = false;  // the reply is a list of items, and not the bytes of a document
};

}  // namespace drom
