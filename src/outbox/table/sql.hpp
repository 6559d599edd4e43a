// The SQL of an outbox as its dialect writes it: the public table contract (DDL), and the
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
std::string own_table_ddl(sql::Dialect dialect, std::string_view table);  // without drom_lease

// The channel of wake-up hints between writers and relays of one table.
std::string wake_channel(std::string_view table);

struct Statements {
  // $1 event id or null, $2 key, $3 type, $4 payload text, $5 payload bytes, $6 headers JSON,
  // $7 delay in ms or null, $8 time to live in ms or null.
  std::string insert;

  std::string before_read;  // and before marks, in the same transaction; "" where not needed
  // $1 busy ids, $2 busy keys, $3 limit, [$4 buckets]. Columns: RowColumn below.
  std::string read_all;
  std::string read_some;
  // As read_some, without rows that have failed, and rows that wait for one that has.
  std::string read_untried;
  // As read_some, up to $5 bytes, with fingerprints in $1 and no sizes. "" where there is none.
  std::string read_ahead;
  std::string read_contents;  // $1 rows. Columns: id, kColPayload to kColHeaders, fingerprint
  std::string copy_sent;      // goes before mark_sent, same parameters; "" where not needed
  std::string mark_sent;  // $1 rows (row_ids.hpp), $2 resource, $3 owner, $4 token, $5 was_read()
  // These two take a RowRange (row_ids.hpp): its fingerprints in place of the list of fingerprints, and
  // its first id in $6 or in place of the rows. "" where there is none.
  std::string read_past_range, mark_range;
  std::string end_trouble;  // goes after mark_sent, $1 rows; "" where rows keep their own state
  std::string mark_failed;  // $1 a JSON list of marks, $2, $3
  size_t failed_max = SIZE_MAX;  // marks in that list
};

Statements make_statements(sql::Dialect dialect, const std::string& table, SentPolicy sent);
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
// table without a counter, by its fingerprint, and by its size (read_budget.hpp).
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

// As Syntax::in_ids, for a condition that is checked on every row of a read.
std::string among_ids(const Syntax& syntax, std::string_view column, std::string_view parameter);
// The status that a mark gives its row.
std::string_view status_of(FailedMark::To to);

}  // namespace drom::outbox
