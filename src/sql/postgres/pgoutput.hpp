// Reads the messages of a logical replication stream: what the walsender wraps ('w' and 'k'), and
// in it what pgoutput writes ("Logical Replication Message Formats", protocol version 1). Pure;
// any thread.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "sql/replication.hpp"

namespace drom::sql {

class PgOutput {
 public:
  explicit PgOutput(WalContent content = WalContent::inserts) : content_(content) {}

  // Decodes one CopyData message. nullopt for ignored kinds (types, origins, other content).
  // Sets `reply_wanted` if the server requests a status update. Fails on a malformed message; the
  // stream is then unusable.
  Result<std::optional<WalEvent>> decode(std::string_view message, bool& reply_wanted);

 private:
  WalContent content_;
  std::map<uint32_t, std::shared_ptr<const WalRelation>> relations_;
};

// "Standby status update": everything before `received` has come, everything before `flushed` is
// safe.
std::string status_update(Lsn received, Lsn flushed, WallTime now);

}  // namespace drom::sql
