// The replication slot and publication of an outbox in CDC mode. A slot makes the server retain its
// write-ahead log until the relay confirms it. A slot can still be lost, and is then recreated.
// Event loop thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "drom/rt/clock.hpp"
#include "drom/rt/log.hpp"
#include "drom/sql/database.hpp"
#include "outbox/machine/slot_reader.hpp"
#include "sql/replication.hpp"

namespace drom::outbox {

// The server decodes a backlog row by row. A pause between reads collects batches, which cost the
// server, the relay and the target far less.
inline constexpr milliseconds kGather{8};
inline constexpr milliseconds kBacklogAge{200};
inline constexpr size_t kBacklogRows = 4;  // in one read

// Reduces any text to a valid slot name.
std::string slot_text(std::string_view text);
// drom_TABLE for a publication, drom_DATABASE_TABLE for a slot, whose names the whole server
// shares.
std::string publication_name(std::string_view table);
// Validates a slot name: at most 63 lower-case letters, digits and underscores.
Result<std::string> checked_slot(std::string_view name);

// DDL for the database owner to run in addition to log_ddl().
std::string cdc_ddl(std::string_view table, std::string_view publication);

// Checks that the server and the user allow logical replication, fills in an empty slot name, and
// creates the publication. Errors of kind config include the fix.
async<Result<void>> prepare_cdc(sql::Database& database, std::string table, std::string publication,
                                std::string* slot, bool create);

// A condition: the publication $1 has told of all inserts into the table $2 since the snapshot $3.
// Otherwise the stream omits rows without an error: on every version if the publication lacks the
// table, and from PostgreSQL 18 on also if there is no publication.
std::string publication_held_sql();

// The parts of prepare_cdc(). `facts` are wal_level, database, whether it is a standby, whether the
// user can replicate, the user, the version as a number, and synchronous_standby_names.
async<Result<List>> read_cdc_server(sql::Database& database);
std::vector<Error> cdc_server_problems(const List& facts, const std::string& reader);
std::optional<Error> cdc_server_warning(const List& facts);
std::string default_slot(const List& facts, const std::string& table);
async<Result<void>> prepare_publication(sql::Database& database, std::string table,
                                        std::string publication, bool create);

async<Result<sql::Lsn>> read_log_end(sql::Database& database);
// Nothing when there is no such slot.
async<Result<std::optional<SlotState>>> slot_state(sql::Database& database, std::string slot);
// Says what the session that holds the slot does with it.
Error slot_in_use(const std::string& name, const SlotState& slot);
// Waits for the transactions that are open now, up to `limit` or else statementTimeout. `fails_over` needs PostgreSQL 17.
async<Result<void>> create_slot(sql::Database& database, std::string slot, bool fails_over = false,
                                std::optional<milliseconds> limit = {});
// Creates it when it does not exist. After a success the slot streams all later commits. If another
// session is creating it, this waits some seconds, and then fails as transient.
async<Result<void>> require_slot(sql::Database& database, std::string slot,
                                 std::optional<milliseconds> limit = {});

// `guard` fails the transaction unless this process has the lease.
async<Result<void>> run_guarded(sql::Database& database, sql::Command guard,
                                std::vector<sql::Command> commands);
async<Result<void>> end_reader(sql::Database& database, Log& log, std::string uri,
                               sql::Command guard, int64_t pid);
async<Result<void>> drop_slot(sql::Database& database, sql::Command guard, std::string slot);

// Starts the stream that `reader` has planned, sets `out`, and tells `reader`.
async<Result<void>> open_stream(sql::Database& database, Clock& clock, SlotReader& reader,
                                std::string slot, std::string publication, sql::WalContent content,
                                std::unique_ptr<sql::ReplicationStream>& out);

}  // namespace drom::outbox
