// What waits in the replication slot of an outbox while no stream reads it. Statements on an
// ordinary session answer that, so they also work behind a pooler. Event loop thread.
#pragma once

#include <string>

#include "drom/sql/database.hpp"

namespace drom::outbox {

struct UnreadSlot {
  std::string table;
  std::string slot;
  std::string publication;
};

struct SlotPeek {
  bool usable = true;       // it is complete and valid, and of this database and plugin
  bool has_events = false;  // tableless ones
  bool more = false;        // the log goes on after the part that was decoded
};

// Decodes the next 64 MiB or more of the slot. Fails while another session holds it.
async<Result<SlotPeek>> peek_slot(sql::Database& database, UnreadSlot slot);
// The same, and moves the slot past that part unless it has events. The caller reads the rows of
// that part from the tables. A `short_part` has 1 MiB, for a role that limits time or temporary files.
async<Result<SlotPeek>> sweep_slot(sql::Database& database, UnreadSlot slot, bool short_part);

}  // namespace drom::outbox
