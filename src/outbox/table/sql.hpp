// The SQL of an outbox in all dialects, in one place: the public table contract (DDL), and the
// statements of producer, relay and admin. Table names are checked before they get into a text;
// values are always bound. Pure; any thread.
#pragma once

#include <string>
#include <string_view>

#include "drom/base/error.hpp"
#include "drom/sql/database.hpp"
#include "outbox/table/shape.hpp"

namespace drom::outbox {

// Accepts `name` or `schema.name` of ASCII letters, digits and underscores, which is safe in SQL.
Result<std::string> checked_table(std::string_view table);
// outbox_<name>; what `outbox:name` uses without the option `table`.
Result<std::string> default_table(std::string_view name);

// Creates the outbox table, its indexes and drom_lease where they do not exist. The public
// contract: any program inserts with `INSERT INTO outbox_orders (key, type, payload) VALUES (...)`;
// every other column has a default.
std::string outbox_ddl(sql::Dialect dialect, std::string_view table);

// The channel of wake-up hints between writers and relays of one table.
std::string wake_channel(std::string_view table);

// Without fresh statistics PostgreSQL would collect and sort the whole backlog for every read. This
// statement prevents it until the end of the transaction.
inline constexpr const char* kFollowIndexes =
    "SELECT set_config('enable_sort', 'off', true), set_config('enable_bitmapscan', 'off', "
    "true), set_config('enable_seqscan', 'off', true), set_config('jit', 'off', true)";

struct Statements {
  // $1 event id or null, $2 key, $3 type, $4 payload text, $5 payload bytes, $6 headers JSON,
  // $7 delay in ms or null, $8 time to live in ms or null.
  std::string insert;

  std::string before_read;  // in the same transaction; "" where not needed
  // $1 busy ids, $2 busy keys, $3 limit, [$4 buckets]. Columns: RowColumn below.
  std::string read_all;
  std::string read_some;
  // As read_some, without rows that have failed, and rows that wait for one that has.
  std::string read_untried;
  // As read_some, up to $5 bytes, and with fingerprints in $1. "" where there is none.
  std::string read_ahead;
  std::string copy_sent;    // goes before mark_sent, same parameters; "" where not needed
  std::string mark_sent;    // $1 rows (row_ids.hpp), $2 resource, $3 owner, $4 token, $5 was_read()
  std::string end_trouble;  // goes after mark_sent, $1 rows; "" where rows keep their own state
  std::string mark_failed;  // $1 JSON for failed_marks_table(), $2, $3
};

Statements make_statements(sql::Dialect dialect, const std::string& table, SentPolicy sent,
                           Ordering ordering = Ordering::key);
// `shape` must be resolved (check.hpp).
Statements make_statements(sql::Dialect dialect, const TableShape& shape, SentPolicy sent);

// read_some or read_untried of our own table, for the rows whose id is above $5.
std::string above_floor(const Syntax& syntax, std::string read);

// Statements::end_trouble of a foreign table.
std::string end_trouble_statement(const Syntax& syntax, const TableShape& shape);

// Creates drom_lease and drom_trouble, the companions of a foreign table.
std::string companion_ddl(sql::Dialect dialect);
// TABLE_archive, as written in statements.
std::string archive_table(std::string_view sql_table);

// The columns of read_all and read_some, followed by the shape's extras, by the row's name in a
// table without a counter, and by its fingerprint.
enum RowColumn : size_t {
  kColId,
  kColBucket,
  kColEventId,
  kColKey,
  kColType,
  kColPayload,
  kColPayloadBytes,
  kColHeaders,
  kColAttempts,
  kColCreatedAt,
  kColExpiresIn,  // ms, null: never
  kColExtras,     // the first of them
};

// Parts of the read of a foreign table `t`: the columns after RowColumn, the condition that the
// failed row `w` comes first, and what follows the conditions, up to LIMIT.
std::string foreign_extras(const Syntax& syntax, const TableShape& shape);
std::string foreign_is_before(const Syntax& syntax, const TableShape& shape);
std::string foreign_order(const Syntax& syntax, const TableShape& shape);
// As Syntax::in_ids, for a condition that is checked on every row of a read.
std::string among_ids(const Syntax& syntax, std::string_view column, std::string_view parameter);
// Whether a read leaves out the row with this id and key because of the busy ids in $1.
std::string is_busy(const Syntax& syntax, Ordering ordering, std::string_view id,
                    const std::string& key);
// Whether row `w` is one that row `t` has to wait for, given their keys; `keyed` compares these.
std::string waits_for(Ordering ordering, std::string_view keyed);
// The list of marks of mark_failed as a table `m`, and the status that a mark gives its row.
std::string failed_marks_table(const Syntax& syntax, bool by_name = false);
std::string_view status_of(FailedMark::To to);
// Which rows a read selects. retry_past() is its condition for a retry that is due.
enum class Reading : uint8_t { all, some, untried };
std::string retry_past(Reading reading, const Syntax& syntax, std::string_view column);

}  // namespace drom::outbox
