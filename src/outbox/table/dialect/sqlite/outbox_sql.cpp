#include "outbox/table/dialect/statements.hpp"

namespace drom::outbox {
namespace {

Statements sqlite_statements(const TableShape& shape, SentPolicy sent) {
  return standard_statements(
      sql::kSqlite, shape, sent,
      {.failed_marks =
           "(SELECT json_extract(value, '$.id') AS id, json_extract(value, '$.token') AS token, "
           "json_extract(value, '$.fingerprint') AS fingerprint, "
           "json_extract(value, '$.status') AS status, "
           "json_extract(value, '$.attempts') AS attempts, "
           "json_extract(value, '$.delay') AS delay, json_extract(value, '$.error') AS error "
           "FROM json_each($1)) AS m",
       .payload = column_sql(sql::kSqlite, shape.payload, "t"),  // a text or a blob, by row
       .fence = ""});
}

void sqlite_name_rows_by(const sql::CatalogColumn& /*column*/, TableShape& shape) {
  shape.id_of_name = "drom_unquote({0})";
  shape.hash_of_id = "drom_hash({0})";
}

std::string sqlite_add_value(ColumnKind /*kind*/, const std::string& column,
                             const std::string& before) {
  return before + " || quote(" + column + ")";
}

}  // namespace

constexpr OutboxSql kSqliteOutbox = {
    .table = R"(CREATE TABLE IF NOT EXISTS {0} (
  id INTEGER PRIMARY KEY AUTOINCREMENT,
  event_id TEXT NOT NULL DEFAULT ({uuid}),
  key TEXT,
  type TEXT,
  payload TEXT,
  payload_bytes BLOB,
  headers TEXT,
  created_at TEXT NOT NULL DEFAULT ({now}),
  available_at TEXT,
  expires_at TEXT,
  bucket INTEGER GENERATED ALWAYS AS (
    CASE WHEN coalesce(key, '') = '' THEN id & 63
    ELSE coalesce(unicode(key) * 31 + unicode(substr(key, -1)) * 7 + unicode(substr(key, -2)) * 131
                  + length(key) * 17, 0) & 63 END) VIRTUAL,
  status TEXT NOT NULL DEFAULT 'due' CHECK (status IN ('due', 'sent', 'dead', 'parked')),
  attempts INTEGER NOT NULL DEFAULT 0,
  next_attempt_at TEXT,
  last_error TEXT,
  sent_at TEXT
);
CREATE INDEX IF NOT EXISTS {1}_due ON {0} (id) WHERE status = 'due';
CREATE INDEX IF NOT EXISTS {1}_wait ON {0} (key, id) WHERE next_attempt_at IS NOT NULL;
CREATE INDEX IF NOT EXISTS {1}_dead ON {0} (status) WHERE status = 'dead';
)",
    .trouble_table = R"(CREATE TABLE IF NOT EXISTS drom_trouble (
  resource TEXT NOT NULL,
  row_id INTEGER NOT NULL,
  key TEXT,
  status TEXT NOT NULL DEFAULT 'due' CHECK (status IN ('due', 'dead', 'parked')),
  attempts INTEGER NOT NULL DEFAULT 0,
  next_attempt_at TEXT,
  last_error TEXT,
  PRIMARY KEY (resource, row_id)
);
CREATE INDEX IF NOT EXISTS drom_trouble_wait ON drom_trouble (resource, key, row_id)
  WHERE next_attempt_at IS NOT NULL;
)",
    .archive_column = "{0} {1}",
    .archive_end =
        "drom_archived_at TEXT NOT NULL DEFAULT (strftime('%Y-%m-%dT%H:%M:%fZ', 'now'))\n)",
    .archive_like = "",
    .add_column = "ADD COLUMN",
    .adds_computed = false,
    .status_type = "TEXT",
    .add_counter = "create the table anew with {1} INTEGER PRIMARY KEY AUTOINCREMENT",
    .due_index = "{0}_due ",
    .check_table = nullptr,
    .unless_namesake = "",
    .statements = sqlite_statements,
    .rows_to_mark = standard_rows_to_mark,
    .before_copy = "",
    .marks_in_pairs = false,
    .follow_indexes = "",
    .waiting_key = "key",
    .among_ids = "({0} IN (SELECT value FROM json_each({1})))",
    .bucket =
        "(CASE WHEN coalesce({0}, '') = '' THEN {1} & 63 ELSE (unicode({0}) * 31 + "
        "unicode(substr({0}, -1)) * 7 + unicode(substr({0}, -2)) * 131 + length({0}) * 17) & 63 "
        "END)",
    .keyless_bucket = "({0} & 63)",
    .size_of = "length(CAST({0} AS BLOB))",
    .size_of_bytes = "length(CAST({0} AS BLOB))",
    .else_no_text = "",
    // Not `= 0`, because a row can hold a text such as 'f'.
    .is_false_or_null = "{0} IS NOT TRUE",
    .is_false = "{0} IS NOT TRUE AND NOT {0}",
    .refuses_null =
        "SELECT 1 FROM pragma_table_xinfo(trim($1, '\"')) WHERE name = $2 AND \"notnull\"",
    .has_default =
        "SELECT 1 FROM pragma_table_xinfo(trim($1, '\"')) WHERE name = $2 AND upper(dflt_value) <> 'NULL'",
    .plan_of = "EXPLAIN QUERY PLAN {0}",
    .index_in_plan = " INDEX ",
    .name_rows_by = sqlite_name_rows_by,
    // Each row can hold a value of another type, which a literal preserves.
    .row_name = "quote({0})",
    .event_id = "CASE typeof({0}) WHEN 'blob' THEN lower(hex({0})) ELSE {1} END",
    .bytes_text = "CAST({0} AS TEXT)",
    .time_text = "",
    .add_value = sqlite_add_value,
    .fingerprint = "drom_hash({0})",
    .among_names = "{0} IN (SELECT {1} FROM json_each($1) AS drom_ids)",
    .join_list = nullptr,
    .lock_joined = "",
    .place = "rowid",
    // Some versions give a view a rowid of null.
    .has_place = "SELECT 1 FROM pragma_table_list('{1}') WHERE type = 'table' AND NOT wr",
    .null_fixes_order = true,
    .time_order = "coalesce(drom_time({0}), {0})",
    .sort_key = "({0} || ' ' || {1})",
    .no_time = "NULL",
    .no_text = "NULL",
    .from_utc = "{0}",
    .copied_time = "{0}",
    .time_literal = "'{0}'",
    .compare_time = "drom_time({0}){1}drom_time({2})",
    .utc_suffix = "Z",
    .clients_zone = "",
    .unknown_zone = "write a name like Europe/Berlin, or an offset like +02:00",
    .assign_bytes =
        "{0} = CASE WHEN typeof({0}) = 'blob' OR {0} IS NULL THEN {1} ELSE CAST({1} AS TEXT) END",
    // Text that is held as a blob stays one.
    .assign_text =
        "{0} = CASE WHEN typeof({0}) = 'blob' OR false THEN {1} ELSE CAST({1} AS TEXT) END",
    .writers = "",
    .lock_range = "",
    .lock_holder = "",
    .table_locked = "",
    .session = "",
    .end_session = "",
    .tenants = nullptr,
};

}  // namespace drom::outbox
