// The stored signals that a saga leaves behind when it ends. Pure.
#pragma once

#include "drom/sql/database.hpp"
#include "saga/store/record.hpp"

namespace drom::saga {

// True if it has ended, and can have accepted a signal that no wait has taken.
bool counts_signals(const Record& record);
// `stored` has each event with its number of signals. Outside of loops, that includes those that were taken.
void note_untaken(const sql::Rows& stored, Record& record);

}  // namespace drom::saga
