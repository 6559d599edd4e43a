#include "outbox/table/dialect/statements.hpp"
#include "sql/lease/leases.hpp"

namespace drom::outbox {
namespace {

// The conditions on the row `alias` for a RowRange.
struct RangeSql {
  RangeSql(const TableShape& shape, std::string_view alias, const std::string& first,
           const std::string& fingerprints) {
    const std::string id = id_sql(sql::kPostgres, shape, alias);
    within = "(" + id + " BETWEEN " + first + "::bigint AND " + first +
             "::bigint + (octet_length(" + fingerprints + "::bytea) / 8 - 1))";
    // Only a CASE keeps the server from computing a position outside the range.
    listed = "CASE WHEN " + within + " THEN substr(" + fingerprints + "::bytea, (" + id + " - " +
             first + "::bigint)::integer * 8 + 1, 8) = int8send(" +
             fingerprint_sql(sql::kPostgres, shape, alias) + ") ELSE false END";
  }
  std::string within, listed;
};

std::string mark_range_statement(const TableShape& shape, SentPolicy sent) {
  const RangeSql range(shape, "", "$1", "$5");
  // A test of one bit, where each row would be compared with up to 64 buckets.
  const std::string leased =
      "((SELECT bit_or(1::bigint << b) FROM generate_series(0, 63) AS b WHERE " +
      sql::is_leased(sql::kPostgres, "b") + ") >> bucket::integer & 1 <> 0)";
  return own_mark_statement(sql::kPostgres, shape, sent, {range.within, leased, range.listed});
}

// No row looks for a blocker if the table has none.
std::string read_ahead_statement(const Syntax& syntax, const TableShape& shape, bool by_range) {
  const std::string fingerprint = fingerprint_sql(syntax, shape, "t");
  const sql::OneMoment& now = syntax.one_moment;
  const std::string text = "SELECT id, bucket, event_id, key, type, " + own_payload(shape) +
                           R"(, payload_bytes, headers::text, attempts, created_at,
  {expires_in}, {fingerprint}
FROM (SELECT t.*, sum(coalesce(octet_length(t.payload::text), 0)
    + coalesce(octet_length(t.payload_bytes), 0) + coalesce(octet_length(t.headers::text), 0))
    OVER (ORDER BY t.id ROWS UNBOUNDED PRECEDING) AS drom_bytes
  FROM {table} AS t
  WHERE t.status = 'due' AND NOT {busy_ids}
    AND {buckets} AND coalesce(t.key, '') NOT IN {busy_keys}
    AND (t.next_attempt_at IS NULL OR {next_past})
    AND (t.available_at IS NULL OR {available_past})
    AND (NOT EXISTS (SELECT 1 FROM {table} AS w WHERE w.next_attempt_at IS NOT NULL)
      OR NOT EXISTS (SELECT 1 FROM {table} AS w WHERE w.next_attempt_at IS NOT NULL AND {waits}
        AND w.id < t.id AND NOT {blocker_past} OFFSET 0))
  ORDER BY t.id LIMIT $3{bigint}) AS t
WHERE drom_bytes <= $5{bigint} ORDER BY id)";
  return syntax.fill(
      text,
      {{"table", shape.sql_table},
       {"waits", waits_for(shape.ordering, "w.key = t.key AND w.key <> ''")},
       {"expires_in", syntax.ms_until("t.expires_at")},
       {"buckets",
        "((SELECT bit_or(1::bigint << b) FROM unnest($4::text::integer[]) AS b) >> t.bucket::integer & 1 <> 0)"},
       {"fingerprint", fingerprint},
       {"busy_ids",
        by_range ? RangeSql(shape, "t", "$6", "$1").listed : among_ids(syntax, fingerprint, "$1")},
       {"next_past", now.is_past("t.next_attempt_at")},
       {"available_past", now.is_past("t.available_at")},
       {"blocker_past", now.is_past("w.next_attempt_at")},
       {"busy_keys", syntax.in_texts("$2")}});
}

Statements postgres_statements(const TableShape& shape, SentPolicy sent) {
  const std::string payload = column_sql(sql::kPostgres, shape.payload, "t");
  // Fails once the column has become bytea, whose text would be sent as \x33.
  const std::string text = "CASE WHEN 1 / (pg_typeof(" + payload +
                           ") <> 'bytea'::regtype)::integer = 1 THEN " + payload + "::text END";
  Statements out = standard_statements(
      sql::kPostgres, shape, sent,
      {.failed_marks =
           "jsonb_to_recordset($1::text::jsonb) AS m(id " +
           std::string(shape.by_name() ? "text" : "bigint") +
           ", fingerprint bigint, token bigint, status text, attempts integer, delay float8, error text)",
       .payload = shape.payload.kind == ColumnKind::bytes ? payload : text,
       .fence = " OFFSET 0"});
  out.failed_max = 64;  // a nested loop goes through the whole list for each mark
  out.before_read = kPostgresOutbox.follow_indexes();
  if (shape.foreign()) return out;
  out.read_ahead = read_ahead_statement(sql::kPostgres, shape, false);
  out.read_past_range = read_ahead_statement(sql::kPostgres, shape, true);
  out.mark_range = mark_range_statement(shape, sent);
  return out;
}

void postgres_name_rows_by(const sql::CatalogColumn& column, TableShape& shape) {
  shape.id_of_name = "CAST({0} AS " + column.type + ")";
  shape.hash_of_id =
      column.type == "uuid" ? "(uuid_hash_extended({0}" : "(hashtextextended({0}::text";
  shape.hash_of_id += ", 0) & 9007199254740991)";
}

// The meaning of a `timestamp` column depends on the time zone of the session, so it works only in
// UTC.
async<Result<void>> check_zone(sql::Database& database, std::string table) {
  List params{table};
  Result<sql::Rows> rows = co_await database.execute(
      "SELECT quote_ident(attname), current_setting('TimeZone') FROM pg_attribute WHERE attrelid = "
      "to_regclass($1::text) AND atttypid = 'timestamp'::regtype AND NOT attisdropped AND "
      "current_setting('TimeZone') NOT IN ('UTC', 'Etc/UTC', 'GMT', 'Etc/GMT') ORDER BY attnum",
      std::move(params));
  if (!rows) co_return std::move(rows.error());
  if (rows->rows.empty()) co_return Result<void>();
  std::string names, changes;
  for (const List& row : rows->rows) {
    const std::string name = row[0].to_text();
    names += (names.empty() ? "" : ", ") + name;
    changes += (changes.empty() ? " ALTER COLUMN " : ", ALTER COLUMN ") + name +
               " TYPE timestamptz USING " + name + " AT TIME ZONE 'UTC'";
  }
  co_return Error(ErrorKind::config,
                  "table " + table + " has times without a zone (" + names +
                      "), which mean other moments in this database's zone " +
                      rows->rows[0][1].to_text(),
                  "ALTER TABLE " + table + changes);
}

std::string pg_add_value(ColumnKind kind, const std::string& column, const std::string& before) {
  // The text of a time depends on the session's zone.
  if (kind == ColumnKind::instant)
    return "hashfloat8extended(coalesce(date_part('epoch', " + column + "), 1), " + before + ")";
  return "hashtextextended(coalesce(" + column + "::text, ''), " + before + ")";
}

}  // namespace

constexpr TenantSql kPostgresTenants = {
    .schemas =
        "SELECT nspname::text FROM pg_namespace WHERE nspname !~ '^pg_|^information_schema$' AND "
        "nspname <> ALL (current_schemas(false))",
    .databases =
        "SELECT datname::text FROM pg_database WHERE NOT datistemplate AND datname NOT IN "
        "('postgres', current_database())",
    // Such a statement holds this lock while it waits 5 s for the other sessions to end.
    .wanted =
        "SELECT d.datname::text FROM pg_locks AS l JOIN pg_database AS d ON d.oid = l.objid WHERE "
        "l.classid = 'pg_database'::regclass AND l.mode IN ('ShareLock', 'AccessExclusiveLock')",
    .settings =
        "SELECT set_config('lock_timeout', '100', true), set_config('enable_seqscan', 'off', true), "
        "set_config('enable_bitmapscan', 'off', true), set_config('jit', 'off', true)",
    .select = "SELECT",
};

constexpr OutboxSql kPostgresOutbox = {
    .table = R"(CREATE TABLE IF NOT EXISTS {0} (
  id bigserial PRIMARY KEY,
  event_id text NOT NULL DEFAULT {uuid},
  key text,
  type text,
  payload text,
  payload_bytes bytea,
  headers text,
  created_at timestamptz NOT NULL DEFAULT now(),
  available_at timestamptz,
  expires_at timestamptz,
  bucket integer GENERATED ALWAYS AS (
    CASE WHEN coalesce(key, '') = '' THEN (id & 63)::integer ELSE hashtext(key) & 63 END) STORED,
  status text NOT NULL DEFAULT 'due' CHECK (status IN ('due', 'sent', 'dead', 'parked')),
  attempts integer NOT NULL DEFAULT 0,
  next_attempt_at timestamptz,
  last_error text,
  sent_at timestamptz
);
CREATE INDEX IF NOT EXISTS {1}_due ON {0} (id) WHERE status = 'due';
CREATE INDEX IF NOT EXISTS {1}_wait ON {0} (key, id) WHERE next_attempt_at IS NOT NULL;
CREATE INDEX IF NOT EXISTS {1}_dead ON {0} (status) WHERE status = 'dead';
)",
    .trouble_table = R"(CREATE TABLE IF NOT EXISTS drom_trouble (
  resource text NOT NULL,
  row_id bigint NOT NULL,
  key text,
  status text NOT NULL DEFAULT 'due' CHECK (status IN ('due', 'dead', 'parked')),
  attempts integer NOT NULL DEFAULT 0,
  next_attempt_at timestamptz,
  last_error text,
  PRIMARY KEY (resource, row_id)
);
CREATE INDEX IF NOT EXISTS drom_trouble_wait ON drom_trouble (resource, key, row_id)
  WHERE next_attempt_at IS NOT NULL;
)",
    .archive_column = "{0} {1}",
    .archive_end = "drom_archived_at timestamptz NOT NULL DEFAULT now()\n)",
    .archive_like =
        "CREATE TABLE IF NOT EXISTS {0} AS SELECT *, now() AS drom_archived_at FROM {1} WITH NO DATA;\nALTER TABLE {0} ALTER drom_archived_at SET DEFAULT now();\n",
    .add_column = "ADD COLUMN",
    .adds_computed = true,
    .status_type = "text",
    .add_counter = "ALTER TABLE {0} ADD COLUMN {1} bigserial; CREATE INDEX ON {0} ({1});",
    .due_index = "",
    .check_table = check_zone,
    .unless_namesake = " AND NOT EXISTS (SELECT 1 FROM pg_class WHERE relname = lower('{0}'))",
    .statements = postgres_statements,
    .rows_to_mark = standard_rows_to_mark,
    .before_copy = "",
    .marks_in_pairs = false,
    // Without fresh statistics, every read would collect and sort the whole backlog.
    .follow_indexes =
        "SELECT set_config('enable_sort', 'off', true), set_config('enable_bitmapscan', 'off', "
        "true), set_config('enable_seqscan', 'off', true), set_config('jit', 'off', true)",
    .waiting_key = "key",
    // PostgreSQL would parse the list anew for each row. Here it is hashed once: the inner SELECT
    // hides its length from the planner, and IS TRUE prevents a join.
    .among_ids = "(({0} IN (SELECT unnest((SELECT {1}::text::bigint[])))) IS TRUE)",
    .bucket =
        "(CASE WHEN coalesce({0}, '') = '' THEN ({1}::bigint & 63)::integer ELSE hashtext({0}) & "
        "63 END)",
    .keyless_bucket = "({0}::bigint & 63)::integer",
    // A small jsonb is not worth printing. The stored size of a large value can be compressed.
    .size_of =
        "CASE WHEN pg_column_size({0}) < 512 THEN pg_column_size({0}) ELSE octet_length({0}::text) END::bigint",
    .size_of_bytes = "octet_length({0})::bigint",
    .else_no_text = "",
    .is_false_or_null = "{0} IS NOT TRUE",
    .is_false = "{0} IS NOT TRUE AND NOT {0}",
    .refuses_null =
        "SELECT 1 FROM pg_attribute WHERE attrelid = to_regclass($1::text) AND attname = $2::text AND attnotnull "
        "AND NOT EXISTS (SELECT 1 FROM pg_constraint WHERE conrelid = attrelid AND contype = 'n' AND NOT convalidated)",
    .has_default =
        "SELECT 1 FROM pg_attribute WHERE attrelid = to_regclass($1::text) AND attname = $2::text AND atthasdef",
    .plan_of = "EXPLAIN {0}",
    .index_in_plan = "Index ",
    .name_rows_by = postgres_name_rows_by,
    .row_name = "{1}",
    .event_id = "{1}",
    .bytes_text = "{0}::text",
    .time_text = "",
    .add_value = pg_add_value,
    .fingerprint = "{0}",
    .among_names =
        "{0} = ANY(ARRAY(SELECT {1} FROM jsonb_array_elements_text($1::text::jsonb) AS "
        "drom_ids(value)))",
    .join_list = nullptr,
    .lock_joined = "",
    .place = "ctid",
    .has_place = "SELECT t.ctid FROM {0} AS t LIMIT 0",
    .null_fixes_order = false,
    .time_order = "{0}",
    .sort_key = "({0} || ' ' || {1}) COLLATE \"C\"",
    .no_time = "NULL::timestamptz",
    .no_text = "NULL",
    .from_utc = "({0} AT TIME ZONE 'UTC')",
    .copied_time = "{0}",
    .time_literal = "TIMESTAMP '{0}'",
    .compare_time = "{0}{1}{2}::text::timestamptz",
    .utc_suffix = "Z",
    .clients_zone = "SELECT current_setting('TimeZone')",
    .unknown_zone = "write a name like Europe/Berlin, or an offset like +02:00",
    .assign_bytes = "{0} = {1}::bytea",
    .assign_text = "{0} = CAST({1}::text AS {2})",
    // An INSERT takes this lock before it draws an id. A prepared transaction has no process, and
    // no longer the name by which it was known.
    .writers =
        "SELECT CASE WHEN pid IS NULL THEN '' ELSE virtualtransaction END FROM pg_locks WHERE relation "
        "= to_regclass($1::text) AND mode = 'RowExclusiveLock' AND database = (SELECT oid FROM "
        "pg_database WHERE datname = current_database())",
    .lock_range = "",
    .lock_holder =
        R"(SELECT b.pid, (extract(epoch FROM now() - b.xact_start) * 1000)::bigint, b.state, left(b.query, 200)
FROM pg_stat_activity AS a CROSS JOIN LATERAL unnest(pg_blocking_pids(a.pid)) AS p(pid)
  JOIN pg_stat_activity AS b ON b.pid = p.pid
WHERE a.datname = current_database() AND a.wait_event_type = 'Lock'
  AND position($1::text IN a.query) > 0 AND b.wait_event_type IS DISTINCT FROM 'Lock'
ORDER BY b.xact_start LIMIT 1)",
    .table_locked = "",
    .session = "process",
    .end_session = "SELECT pg_terminate_backend({0})",
    .tenants = &kPostgresTenants,
};

}  // namespace drom::outbox
