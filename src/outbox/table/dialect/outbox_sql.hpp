// The SQL of an outbox that differs by more than a piece of Syntax, as one constant table in the
// folder of each dialect. Pure; any thread.
#pragma once

#include "outbox/table/row_ids.hpp"
#include "outbox/table/sql.hpp"

namespace drom::outbox {

using sql::Flag;
using sql::Piece;

struct TenantSql {
  Piece<0> schemas;    // their names, but for the server's and those of the session
  Piece<0> databases;  // the same, if they need connections of their own
  Piece<0> wanted;     // those that a statement is about to drop, rename or copy
  // One of these two keeps a statement from waiting long for a lock.
  Piece<0> settings;  // for the rest of a transaction
  Piece<0> select;    // in place of that word
};

struct OutboxSql {
  static const OutboxSql& of(const Syntax& syntax);

  // The table {0} and its indexes, whose names begin with {1}. Each column has a line of its own.
  Piece<2> table;
  Piece<0> trouble_table;
  Piece<3> archive_column;  // {0} of the type {1}, whose COLLATE clause is {2}
  Piece<0> archive_end;     // drom_archived_at, and what follows it
  Piece<2> archive_like;    // creates the archive {0} without knowing the columns of {1}
  Piece<0> add_column;      // in ALTER TABLE
  Flag adds_computed;       // ALTER TABLE can add a primary key, or a default that is computed
  Piece<0> status_type;     // these three are advice for a foreign table
  Piece<2> add_counter;     // to the table {0}, as the column {1}
  Piece<1> due_index;       // its name and a space, for the table {0}
  // Refuses a table of ours whose columns this database would misread; null if there is no check.
  sql::Required<async<Result<void>> (*)(sql::Database&, std::string table)> check_table;
  Piece<1> unless_namesake;  // AND no schema has a table {0} any more

  Statements (&statements)(const TableShape& shape, SentPolicy sent);
  // What follows FROM to read the rows `t` that mark_sent changes next, in the order of their ids.
  std::string (&rows_to_mark)(const Syntax& syntax, const TableShape& shape);
  Piece<0> before_copy;     // in the same statement, with its parameters
  Flag marks_in_pairs;      // see fingerprint_list()
  Piece<0> follow_indexes;  // for the rest of a transaction
  Piece<0> waiting_key;     // the column with the key in the index of rows that block others
  Piece<2> among_ids;       // as Syntax::in_ids, for a condition that is checked on every row
  Piece<2> bucket;          // of a row with the key {0} and the id {1}
  Piece<1> keyless_bucket;
  Piece<1> size_of;  // the bytes of a value that is of any type but bytes, or nearly so
  Piece<1> size_of_bytes;
  Piece<0> else_no_text;  // ends a CASE that gives a text or null

  // Conditions on a Boolean column, in the spellings that its usual indexes serve.
  Piece<1> is_false_or_null;
  Piece<1> is_false;
  Piece<0> refuses_null;  // returns a row if the column $2 of the table $1 does
  Piece<0> has_default;   // the same for a default other than null
  // With partial indexes: the plan of a SELECT, and what that says where it uses an index.
  Piece<1> plan_of;
  Piece<0> index_in_plan;

  // The rows of a foreign table; see row_ids.hpp.
  // Sets id_of_name and hash_of_id. A hash has 53 bits, so that it survives as a double in JSON.
  void (&name_rows_by)(const sql::CatalogColumn& column, TableShape& shape);
  Piece<2> row_name;    // from the id column {0}, which is {1} as a text
  Piece<2> event_id;    // the same
  Piece<1> bytes_text;  // a column of bytes as a text
  Piece<1> time_text;   // that sorts like the time, if Syntax::as_text does not
  // Adds a column to an unfinished fingerprint.
  std::string (&add_value)(ColumnKind kind, const std::string& column, const std::string& before);
  Piece<1> fingerprint;  // finishes it
  Piece<2> among_names;  // whether {0} is {1} for a name drom_ids.value in the list $1
  // Null unless a statement must join a list to find its rows by an index. The forms are then
  // `DELETE table FROM join` and `UPDATE join SET`, and the list is drom_ids(drom_id).
  sql::Required<std::string (*)(const std::string& table, const Listed& listed)> join_list;
  Piece<1> lock_joined;  // ends a SELECT from such a join, and locks the rows of these aliases
  Piece<0> place;        // the column with a row's place in storage, unless the key says it
  Piece<2> has_place;  // fails for the table {0}, bare {1}, if it has none; rowids: returns no row
  Flag null_fixes_order;  // after `a IS NULL`, an index on (a, b) serves ORDER BY b
  Piece<1> time_order;    // sorts times of all formats
  Piece<2> sort_key;      // joins two texts with a space, to be compared byte by byte

  Piece<0> no_time;       // NULL as a time
  Piece<0> no_text;       // and as a text
  Piece<1> from_utc;      // the moment of a local time
  Piece<1> copied_time;   // as the archive takes it
  Piece<1> time_literal;  // of a local time
  Piece<3> compare_time;  // {0} by the operator {1} with the parameter {2}, in ISO 8601
  Piece<0> utc_suffix;    // of that parameter
  Piece<0> clients_zone;  // selects the zone in which other programs write now()
  Piece<0> unknown_zone;  // advice
  // Of the parameter {1} to the column {0}. It holds bytes for these, and with dynamic types.
  Piece<2> assign_bytes;
  Piece<3> assign_text;  // the column has the type {2}

  // One of these two can tell of open writers of a table.
  Piece<0> writers;     // of the table $1, each with a lasting name or ""
  Piece<2> lock_range;  // fails if a row of {0}, bare {1}, with an id in ($1, $2] is locked
  // Returns a session's id, the age of its transaction in ms, its state and last statement.
  Piece<0> lock_holder;   // of a lock for which a statement with the text $1 waits
  Piece<0> table_locked;  // returns a row if such a statement waits for an unknown session
  Piece<0> session;       // the word for one
  Piece<1> end_session;
  sql::Required<const TenantSql*> tenants;  // null: a relay reads one table
};

extern const OutboxSql kSqliteOutbox, kPostgresOutbox, kMysqlOutbox, kSqlserverOutbox;

}  // namespace drom::outbox
