// What a connector says of its server, so that `drom prove` can put a model in its place. The
// conformance suite checks it against the real one. An endpoint that says nothing and leaves the
// process counts as a source that delivers again, and as a target that drops no repeats.
#pragma once

#include "drom/spi/registry.hpp"

namespace drom {

// A component that needs no model: it reaches only the process, its data sources, and the folders
// of local_path(). One that stays_in_process() need not say so.
struct LocalComponent {};
inline void declare_local(Registry& registry, std::string scheme) {
  registry.bind(std::move(scheme), std::make_shared<LocalComponent>());
}

enum class SendEffect : uint8_t {
  none,        // it reads
  repeatable,  // twice is as good as once
  each_time,   // unless the receiver knows one of its ids
};

struct Conduct {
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
};

// An optional interface of an Endpoint.
class Modelled {
 public:
  virtual ~Modelled() = default;
  virtual Conduct conduct() const = 0;
};

// A send as its receiver sees it.
struct Foreseen {
  SendEffect effect = SendEffect::each_time;
  std::vector<std::string> ids = {};
  std::string operation = {};  // "POST /charges"
  std::string content_type = {};
};

// An optional interface of a Producer whose ids are not those of call_id().
class Foreseeing {
 public:
  virtual ~Foreseeing() = default;
  // Sends nothing. The error is the one that the send would have.
  virtual Result<Foreseen> foresee(const Exchange& exchange, Scope& scope) const = 0;
};

}  // namespace drom
