#include "outbox/table/sql.hpp"

#include "outbox/table/mysql.hpp"
#include "outbox/table/row_ids.hpp"
#include "sql/leases.hpp"

namespace drom::outbox {
namespace {

using sql::Dialect;

constexpr size_t kIdentifierMax = 50;  // PostgreSQL cuts names at 63; our indexes add to the name

std::string own_fingerprint(const Syntax& syntax) { return fingerprint_sql(syntax, {}, "t"); }

// Selects due rows whose time has come and that no earlier row blocks. Orders by id, which is
// assigned while the writer holds its locks. Never uses "id > last", because ids become visible out
// of order. The blocker's index holds only rows in backoff and parked ones.
std::string read_statement(const Syntax& syntax, const std::string& table, Reading reading,
                           Ordering ordering) {
  const sql::OneMoment& now = syntax.one_moment;
  const std::string text =
      R"({with}SELECT t.id, t.bucket, t.event_id, t.key, t.type, t.payload, t.payload_bytes, t.headers,
  t.attempts, t.created_at, {expires_in}, {fingerprint}
FROM {table} AS t
WHERE t.status = 'due'{buckets}
  AND (t.next_attempt_at IS NULL OR {next_past})
  AND (t.available_at IS NULL OR {available_past})
  AND NOT {busy_ids} AND coalesce(t.key, '') NOT IN {busy_keys}
  AND NOT EXISTS (SELECT 1 FROM {table} AS w
    WHERE w.next_attempt_at IS NOT NULL AND {waits} AND w.id < t.id AND NOT {blocker_past}{fence})
ORDER BY t.id LIMIT $3{bigint})";
  return syntax.fill(
      text,
      {{"with", now.with()},
       {"table", table},
       {"waits", waits_for(ordering, "w.key = t.key AND w.key <> ''")},
       {"expires_in", syntax.ms_until("t.expires_at")},
       {"buckets", reading != Reading::all ? " AND " + among_ids(syntax, "t.bucket", "$4") : ""},
       {"next_past", retry_past(reading, syntax, "t.next_attempt_at")},
       {"available_past", now.is_past("t.available_at")},
       {"blocker_past", retry_past(reading, syntax, "w.next_attempt_at")},
       {"fingerprint", own_fingerprint(syntax)},
       {"busy_ids", is_busy(syntax, ordering, "t.id", "t.key")},
       {"busy_keys", syntax.in_texts("$2")},
       {"fence", syntax.postgres() ? " OFFSET 0" : ""}});  // one index probe per row
}

// PostgreSQL only. No row looks for a blocker if the table has none.
std::string read_ahead_statement(const Syntax& syntax, const std::string& table,
                                 Ordering ordering) {
  const sql::OneMoment& now = syntax.one_moment;
  const std::string text =
      R"(SELECT id, bucket, event_id, key, type, payload, payload_bytes, headers, attempts, created_at,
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
  return syntax.fill(text, {{"table", table},
                            {"waits", waits_for(ordering, "w.key = t.key AND w.key <> ''")},
                            {"expires_in", syntax.ms_until("t.expires_at")},
                            {"buckets", among_ids(syntax, "t.bucket", "$4")},
                            {"fingerprint", own_fingerprint(syntax)},
                            {"busy_ids", among_ids(syntax, own_fingerprint(syntax), "$1")},
                            {"next_past", now.is_past("t.next_attempt_at")},
                            {"available_past", now.is_past("t.available_at")},
                            {"blocker_past", now.is_past("w.next_attempt_at")},
                            {"busy_keys", syntax.in_texts("$2")}});
}

std::string mark_failed_statement(const Syntax& syntax, const std::string& table) {
  const std::string text = R"(UPDATE {table} AS t
SET status = m.status, attempts = m.attempts, last_error = m.error,
  next_attempt_at = CASE m.status WHEN 'due' THEN {retry_at} WHEN 'parked' THEN {never} END
FROM {marks}
WHERE t.id = m.id AND {fingerprint} = m.fingerprint AND t.status = 'due' AND EXISTS (SELECT 1 FROM drom_lease AS l
  WHERE l.resource = $2{text} AND l.bucket = t.bucket AND l.owner = $3{text} AND l.token = m.token))";
  return syntax.fill(text, {{"table", table},
                            {"retry_at", syntax.after_ms("m.delay")},
                            {"never", syntax.never()},
                            {"fingerprint", own_fingerprint(syntax)},
                            {"marks", failed_marks_table(syntax)}});
}

constexpr std::string_view kSqliteDdl = R"(CREATE TABLE IF NOT EXISTS {table} (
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
CREATE INDEX IF NOT EXISTS {index}_due ON {table} (id) WHERE status = 'due';
CREATE INDEX IF NOT EXISTS {index}_wait ON {table} (key, id) WHERE next_attempt_at IS NOT NULL;
CREATE INDEX IF NOT EXISTS {index}_dead ON {table} (status) WHERE status = 'dead';
)";

constexpr std::string_view kPostgresDdl = R"(CREATE TABLE IF NOT EXISTS {table} (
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
CREATE INDEX IF NOT EXISTS {index}_due ON {table} (id) WHERE status = 'due';
CREATE INDEX IF NOT EXISTS {index}_wait ON {table} (key, id) WHERE next_attempt_at IS NOT NULL;
CREATE INDEX IF NOT EXISTS {index}_dead ON {table} (status) WHERE status = 'dead';
)";

}  // namespace

Result<std::string> checked_table(std::string_view table) {
  if (sql::is_table_name(table, {.part_max = kIdentifierMax})) return std::string(table);
  return Error(
      ErrorKind::config, "'" + std::string(table) + "' cannot be the name of an outbox table",
      "use letters, digits and underscores, at most 50, like outbox_orders or sales.outbox_orders");
}

Result<std::string> default_table(std::string_view name) {
  return checked_table("outbox_" + std::string(name));
}

std::string outbox_ddl(Dialect dialect, std::string_view table) {
  const Syntax& syntax = Syntax::of(dialect);
  if (syntax.mysql()) return mysql_outbox_ddl(table);
  return syntax.fill(std::string(syntax.postgres() ? kPostgresDdl : kSqliteDdl),
                     {{"table", std::string(table)},
                      {"index", sql::without_schema(table)},
                      {"uuid", syntax.uuid()},
                      {"now", syntax.now()}}) +
         lease_ddl(syntax);
}

std::string wake_channel(std::string_view table) { return "outbox:" + std::string(table); }

// PostgreSQL would parse the list anew for each row. Here it is hashed once: the inner SELECT hides
// its length from the planner, and IS TRUE prevents a join.
std::string among_ids(const Syntax& syntax, std::string_view column, std::string_view parameter) {
  if (!syntax.postgres()) return syntax.in_ids(column, parameter);
  return "((" + std::string(column) + " IN (SELECT unnest((SELECT " + std::string(parameter) +
         "::text::bigint[])))) IS TRUE)";
}

// With order per key, only rows without a key are busy by id. A row with a key has got such an id
// after a step back of the database, and leaving it out would let the next one pass it.
std::string is_busy(const Syntax& syntax, Ordering ordering, std::string_view id,
                    const std::string& key) {
  const std::string listed = among_ids(syntax, id, "$1");
  return ordering == Ordering::key ? "(coalesce(" + key + ", '') = '' AND " + listed + ")" : listed;
}

std::string waits_for(Ordering ordering, std::string_view keyed) {
  switch (ordering) {
    case Ordering::none: return "1 = 0";
    case Ordering::key: return std::string(keyed);
    case Ordering::total: return "1 = 1";
  }
  return std::string(keyed);
}

std::string_view status_of(FailedMark::To to) {
  switch (to) {
    case FailedMark::To::retry: return "due";
    case FailedMark::To::dead: return "dead";
    case FailedMark::To::parked: return "parked";
  }
  return "due";
}

std::string failed_marks_table(const Syntax& syntax, bool by_name) {
  if (syntax.postgres())
    return "jsonb_to_recordset($1::text::jsonb) AS m(id " +
           std::string(by_name ? "text" : "bigint") +
           ", fingerprint bigint, token bigint, status text, "
           "attempts integer, delay float8, error text)";
  return "(SELECT json_extract(value, '$.id') AS id, json_extract(value, '$.token') AS token, "
         "json_extract(value, '$.fingerprint') AS fingerprint, "
         "json_extract(value, '$.status') AS status, "
         "json_extract(value, '$.attempts') AS attempts, "
         "json_extract(value, '$.delay') AS delay, json_extract(value, '$.error') AS error "
         "FROM json_each($1)) AS m";
}

std::string above_floor(const Syntax& syntax, std::string read) {
  return read.insert(read.rfind("ORDER BY"), "AND t.id > " + syntax.cast("$5", "bigint") + " ");
}

std::string retry_past(Reading reading, const Syntax& syntax, std::string_view column) {
  return reading == Reading::untried ? "(1 = 0)" : syntax.one_moment.is_past(column);
}

Statements make_statements(Dialect dialect, const std::string& table, SentPolicy sent,
                           Ordering ordering) {
  const Syntax& syntax = Syntax::of(dialect);
  if (syntax.mysql()) return make_mysql_statements(own_shape(table), sent);
  Statements out;
  out.insert = syntax.fill(
      R"(INSERT INTO {table} (event_id, key, type, payload, payload_bytes, headers, available_at,
  expires_at)
VALUES (coalesce($1{text}, {uuid}), $2{text}, $3{text}, $4{text}, $5{bytea}, $6{text}, {available},
  {expires}))",
      {{"table", table},
       {"uuid", syntax.uuid()},
       {"available", syntax.after_ms("$7")},
       {"expires", syntax.after_ms("$8")}});
  if (syntax.postgres()) out.before_read = kFollowIndexes;
  out.read_all = read_statement(syntax, table, Reading::all, ordering);
  out.read_some = read_statement(syntax, table, Reading::some, ordering);
  out.read_untried = read_statement(syntax, table, Reading::untried, ordering);
  if (syntax.postgres()) out.read_ahead = read_ahead_statement(syntax, table, ordering);
  out.mark_sent = syntax.fill(
      R"({verb} WHERE {ids} AND status = 'due' AND {leased} AND {read})",
      {{"verb", sent == SentPolicy::remove
                    ? "DELETE FROM " + table
                    : "UPDATE " + table + " SET status = 'sent', sent_at = " + syntax.now() +
                          ", next_attempt_at = NULL"},
       {"ids", syntax.in_ids("id", "$1")},
       {"read", was_read(syntax, {}, "")},
       {"leased", is_leased(syntax, "bucket")}});
  out.mark_failed = mark_failed_statement(syntax, table);
  return out;
}

}  // namespace drom::outbox
