// Streams a PostgreSQL database's transactions in commit order: logical replication with pgoutput,
// protocol version 1. A server slot stores the confirmed position; later changes are redelivered at
// the next start. Event loop thread only.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "drom/base/error.hpp"
#include "drom/base/time.hpp"
#include "drom/base/value.hpp"
#include "drom/rt/async.hpp"

namespace drom::sql {

// A place in the write-ahead log; in text two hexadecimal halves, "16/B374D848".
using Lsn = uint64_t;
std::string lsn_text(Lsn lsn);
std::optional<Lsn> parse_lsn(std::string_view text);

struct WalRelation {
  std::string schema;
  std::string name;
  std::vector<std::string> columns;
  std::vector<unsigned int> types;
};

struct WalEvent {
  enum class Kind : uint8_t {
    begin,      // lsn: of the commit; xid
    commit,     // lsn: where the transaction ends
    insert,     // relation, values
    message,    // lsn: its own; prefix, content: of pg_logical_emit_message
    keepalive,  // lsn: everything up to it has come
  };
  Kind kind = Kind::keepalive;
  Lsn lsn = 0;
  uint32_t xid = 0;  // the lower half of the transaction id
  WallTime sent{};   // by the server's clock
  std::shared_ptr<const WalRelation> relation;
  List values;
  bool transactional = false;
  std::string prefix;
  std::string content;
};

class ReplicationStream {
 public:
  virtual ~ReplicationStream() = default;
  // Starts at the slot's confirmed position. Includes messages of pg_logical_emit_message.
  virtual async<Result<void>> start(std::string slot, std::string publication) = 0;
  // Returns up to about `max` events, or none after `timeout` of real time or interrupt(). After an
  // error the stream is unusable.
  virtual async<Result<std::vector<WalEvent>>> read(size_t max, milliseconds timeout) = 0;
  virtual void interrupt() = 0;
  // Lets the slot discard everything before `lsn`. Sent with a later call.
  virtual void confirm(Lsn lsn) = 0;
  // Keeps the session alive while read() is not being called.
  virtual Result<void> keep_alive() = 0;
};

}  // namespace drom::sql
