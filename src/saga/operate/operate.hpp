// What `drom saga` reads and changes. It needs no routes: running processes make the calls.
// Stored messages are never shown. Event loop thread only.
#pragma once

#include "saga/store/store.hpp"

namespace drom::saga {

// Counts by name, definition and status.
async<Result<sql::Rows>> count(Store& store, std::string service);
async<Result<Value>> show(Store& store, std::string id);

// The three parts of a repair, for several sagas in one unit. `verb` is retry, compensate, abandon,
// edit, which retries, or discard, which abandons. It goes into the history with `note`.
async<Result<Record>> lock_for_repair(Store& store, UnitOfWork& unit, std::string id,
                                      std::string verb);
// Fails with `rejected` if the status does not allow the verb.
Result<void> decide_repair(Record& record, const std::string& verb, const std::string& note);
async<Result<void>> save_repair(Store& store, UnitOfWork& unit, Record& record, std::string verb,
                                std::string note);
// For a saga that is locked in `unit`. Fails with `rejected` if the signal is of no use to it.
async<Result<void>> send_signal(Store& store, UnitOfWork& unit, const Record& record,
                                std::string event, Value body, std::string note);

}  // namespace drom::saga
