#include "outbox/table/log_sql.hpp"

#include "base/hex.hpp"
#include "drom/base/json.hpp"
#include "outbox/table/cdc_slot.hpp"
#include "outbox/table/dialect/outbox_sql.hpp"
#include "outbox/table/message.hpp"
#include "outbox/table/sql.hpp"
#include "sql/lease/rows.hpp"
#include "sql/storable_error.hpp"

namespace drom::outbox {
namespace {

using sql::fill;

// The default of `slot` reads the sequence without waiting and outside of any transaction, so that
// turning to the next table needs no lock on this one. `xid` is that of the whole transaction, also
// inside savepoints. Both indexes are small: the tables are. The index _held tells which keys have
// unsent rows in the claim table.
constexpr std::string_view kLogDdl =
    R"(CREATE SEQUENCE IF NOT EXISTS {table}_log_slot MINVALUE 0 MAXVALUE 2 START 0;
SELECT setval('{table}_log_slot', 0) WHERE NOT EXISTS (SELECT 1 FROM pg_class WHERE oid = to_regclass('{table}_log'));
CREATE TABLE IF NOT EXISTS {table}_log (
  id bigserial NOT NULL,
  slot smallint NOT NULL DEFAULT coalesce(pg_sequence_last_value('{table}_log_slot'::regclass), 0),
  xid xid8 NOT NULL DEFAULT pg_current_xact_id(),
  event_id text NOT NULL DEFAULT gen_random_uuid()::text,
  key text,
  type text,
  payload text,
  payload_bytes bytea,
  headers text,
  created_at timestamptz NOT NULL DEFAULT now(),
  available_at timestamptz,
  expires_at timestamptz
) PARTITION BY LIST (slot);
CREATE TABLE IF NOT EXISTS {table}_log_0 PARTITION OF {table}_log FOR VALUES IN (0);
CREATE TABLE IF NOT EXISTS {table}_log_1 PARTITION OF {table}_log FOR VALUES IN (1);
CREATE TABLE IF NOT EXISTS {table}_log_2 PARTITION OF {table}_log FOR VALUES IN (2);
CREATE INDEX IF NOT EXISTS {index}_log_by_id ON {table}_log (id);
CREATE INDEX IF NOT EXISTS {index}_log_by_xid ON {table}_log (xid);
)";

constexpr std::string_view kMarkDdl = R"(CREATE TABLE IF NOT EXISTS {marks} (
  serial bigint PRIMARY KEY,
  s1 text NOT NULL,
  s2 text,
  last_id bigint NOT NULL,
  system text,
  lsn pg_lsn,
  nth bigint NOT NULL DEFAULT 0,
  created_at timestamptz NOT NULL DEFAULT now()
);
CREATE INDEX IF NOT EXISTS {index}_held ON {table} (key) WHERE status IN ('due', 'parked');
)";

constexpr std::string_view kHeldAt =
    "CASE h.status WHEN 'parked' THEN 'infinity'::timestamptz WHEN 'due' THEN CASE WHEN h.delay > "
    "0 THEN now() + h.delay * interval '1 millisecond' END END";

// Rows that block later ones of their key. Delayed rows are not ordered.
constexpr std::string_view kUnsent = "w.status IN ('due', 'parked') AND w.available_at IS NULL";

// Expired rows count as `later`, so that the claim relay marks them dead.
std::string log_row() {
  return "id, 0 AS bucket, event_id, key, type, payload, payload_bytes, headers, 0::bigint AS "
         "attempts, created_at, " +
         sql::kPostgres.ms_until("expires_at") +
         " AS expires_in, coalesce(available_at > now(), false) OR coalesce(expires_at <= now(), "
         "false) AS later";
}

std::string log_row_size() {
  return "(coalesce(" + kPostgresOutbox.size_of("payload") + ", 0) + coalesce(" +
         kPostgresOutbox.size_of_bytes("payload_bytes") + ", 0) + coalesce(" +
         kPostgresOutbox.size_of("headers") + ", 0))";
}

void add_lease(const std::string& table, LogStatements& out) {
  // A dump that is restored into the running server makes the table anew.
  const std::string identity =
      "concat(" + std::string(kServerHistory) + ", '/', to_regclass('" + table + "')::oid)";
  out.same_history = "SELECT 1 / (" + identity + " = $1::text)::integer";
  out.lease_peek =
      "SELECT owner FROM drom_lease WHERE resource = $1::text AND bucket = 0 AND owner <> $2::text "
      "AND expires_at > now()";
  out.lease_before =
      "SELECT owner FROM drom_lease WHERE resource = $1::text AND bucket = 0 FOR UPDATE";
  out.lease = sql::lease_rows::take_log(identity);
  out.release = sql::lease_rows::release_log();
  out.guard = fill(
      "SELECT 1 / (SELECT count(*) FROM (SELECT 1 FROM drom_lease WHERE resource = $1::text AND "
      "bucket = 0 AND owner = $2::text AND token = $3::bigint AND {identity} = $4::text FOR SHARE) "
      "AS x)",
      {{"identity", identity}});
  out.read_committed = "SET TRANSACTION ISOLATION LEVEL READ COMMITTED";
  out.system = "SELECT system_identifier::text FROM pg_control_system()";
}

void add_keys(const std::string& table, LogStatements& out) {
  // The tables are filled and emptied faster than statistics are gathered. With those of a small
  // table, the server would sort the whole backlog for each page.
  out.planner =
      "SELECT set_config('enable_seqscan', 'off', true), set_config('enable_sort', 'off', true), "
      "set_config('jit', 'off', true)";
  // It steps from key to key, where DISTINCT would read all rows of each.
  out.held_keys = fill(
      R"(WITH RECURSIVE k(key) AS (
  (SELECT w.key FROM {table} AS w WHERE w.key > '' AND {unsent} ORDER BY w.key LIMIT 1)
  UNION ALL SELECT n.key FROM k,
    LATERAL (SELECT w.key FROM {table} AS w WHERE w.key > k.key AND {unsent} ORDER BY w.key LIMIT 1) AS n)
SELECT key FROM k LIMIT $1::bigint)",
      {{"table", table}, {"unsent", std::string(kUnsent)}});
  out.free_keys = fill(
      "SELECT k FROM jsonb_array_elements_text($1::text::jsonb) AS k WHERE NOT EXISTS (SELECT 1 "
      "FROM {table} AS w WHERE w.key = k AND {unsent} OFFSET 0)",
      {{"table", table}, {"unsent", std::string(kUnsent)}});
}

// A text becomes a JSON string in a json column, and is read back as that text.
std::string held_value(const std::string& column, bool json) {
  return "coalesce(" + (json ? "to_json(l." + column + ")" : "l." + column + "::text") + ", h." +
         column + ")";
}

void add_log(const std::string& table, JsonColumns held, LogStatements& out) {
  // Rows read from the log are copied by id. Others are passed whole, because the stream can
  // deliver a row before a statement can see it.
  out.hold = fill(
      R"(INSERT INTO {table} (event_id, key, type, payload, payload_bytes, headers, created_at,
  available_at, expires_at, status, attempts, next_attempt_at, last_error)
SELECT coalesce(l.event_id, h.event_id, gen_random_uuid()::text), coalesce(l.key, h.key),
  coalesce(l.type, h.type), {payload},
  coalesce(l.payload_bytes, decode(h.payload_bytes, 'hex')), {headers},
  coalesce(l.created_at, h.created_at, now()),
  CASE WHEN coalesce(l.available_at, h.available_at) > now()
    THEN coalesce(l.available_at, h.available_at) END, coalesce(l.expires_at, h.expires_at),
  h.status, h.attempts, {held_at}, h.error
FROM jsonb_to_recordset($1::text::jsonb) AS h(n bigint, id bigint, status text, attempts integer,
  delay float8, error text, event_id text, key text, type text, payload {payload_type}, payload_bytes text,
  headers {headers_type}, created_at timestamptz, available_at timestamptz, expires_at timestamptz)
LEFT JOIN LATERAL (SELECT * FROM {table}_log WHERE id = h.id OFFSET 0) AS l ON true
WHERE h.id = 0 OR l.id IS NOT NULL ORDER BY h.n)",
      {{"table", table},
       {"held_at", std::string(kHeldAt)},
       {"payload", held_value("payload", held.payload)},
       {"headers", held_value("headers", held.headers)},
       {"payload_type", held.payload ? "json" : "text"},
       {"headers_type", held.headers ? "json" : "text"}});
  const sql::Words words = {{"table", table},
                            {"row", log_row()},
                            {"size", log_row_size()},
                            {"bytes", std::to_string(kBytesPerRead)}};
  // A single statement, so the rows match pg_current_snapshot().
  out.read_batch = fill(
      R"(WITH b AS MATERIALIZED (SELECT {row} FROM {table}_log
  WHERE (xid >= $1::text::xid8 OR xid = ANY($2::text::xid8[]))
    AND NOT pg_visible_in_snapshot(xid, $3::text::pg_snapshot) LIMIT $4::bigint + 1),
n AS MATERIALIZED (SELECT CASE WHEN count(*) <= $4::bigint AND NOT EXISTS (SELECT 1 FROM (
    SELECT sum({size}::float8) OVER (ROWS UNBOUNDED PRECEDING) AS bytes FROM b) AS s WHERE bytes > {bytes})
  THEN count(*) ELSE $4::bigint + 1 END AS found FROM b)
SELECT * FROM (
  SELECT NULL::bigint AS id, 0 AS bucket, pg_current_snapshot()::text AS event_id, NULL AS key,
    NULL AS type, NULL AS payload, NULL::bytea AS payload_bytes, NULL AS headers,
    found AS attempts, now() AS created_at, NULL::bigint AS expires_in, false AS later FROM n
  UNION ALL
  SELECT * FROM b WHERE (SELECT found FROM n) <= $4::bigint) AS x
ORDER BY id NULLS FIRST)",
      words);
  // The name comes early for OutboxSql::lock_holder.
  out.read_small_page = fill(
      R"(SELECT /* {table}_log */ {row}, NOT fits FROM (
SELECT id, event_id, key, type, CASE WHEN fits THEN payload END AS payload,
  CASE WHEN fits THEN payload_bytes END AS payload_bytes, CASE WHEN fits THEN headers END AS headers,
  created_at, available_at, expires_at, fits FROM (
SELECT id, event_id, key, type, payload, payload_bytes, headers, created_at, available_at, expires_at,
  {size} * $4::bigint <= {bytes} AS fits FROM {table}_log WHERE id > $1::bigint
  AND NOT pg_visible_in_snapshot(xid, $2::text::pg_snapshot)
  AND pg_visible_in_snapshot(xid, $3::text::pg_snapshot)
ORDER BY id LIMIT $4::bigint) AS p) AS p ORDER BY id)",
      words);
  out.read_page = fill(
      R"(SELECT /* {table}_log */ {row}, drom_bytes >= {bytes} FROM (
SELECT *, sum(drom_size) OVER (ORDER BY id ROWS UNBOUNDED PRECEDING) AS drom_bytes FROM (
SELECT id, event_id, key, type, payload, payload_bytes, headers, created_at, available_at, expires_at,
  {size}::float8 AS drom_size FROM {table}_log WHERE id > $1::bigint
  AND NOT pg_visible_in_snapshot(xid, $2::text::pg_snapshot)
  AND pg_visible_in_snapshot(xid, $3::text::pg_snapshot)
ORDER BY id LIMIT $4::bigint) AS p) AS p
WHERE drom_bytes - drom_size < {bytes} ORDER BY id)",
      words);
  // A checkpoint is written after its snapshot. The row of a restored one has the xmin of the
  // restore, which shows a lower counter even after that has caught up. xmin has only 32 bits.
  out.regressed = fill(
      "SELECT (pg_snapshot_xmax($1::text::pg_snapshot) > pg_snapshot_xmax(pg_current_snapshot())) "
      "OR EXISTS (SELECT 1 FROM {table}_log WHERE xid >= pg_snapshot_xmax(pg_current_snapshot())) "
      "OR EXISTS (SELECT 1 FROM (SELECT xmin::text::bigint AS low FROM {table}_log_mark ORDER BY "
      "serial DESC LIMIT 1) AS m, (SELECT pg_snapshot_xmax(pg_current_snapshot())::text::bigint AS "
      "xid) AS n WHERE m.low > 2 AND n.xid - ((n.xid - m.low) & 4294967295) < "
      "pg_snapshot_xmax($1::text::pg_snapshot)::text::bigint)",
      {{"table", table}});
  out.restamp = fill(
      "UPDATE {table}_log SET xid = pg_current_xact_id() WHERE xid >= "
      "pg_snapshot_xmax(pg_current_snapshot())",
      {{"table", table}});
  // With OR in place of UNION, only a bitmap scan could use the index, and that cannot stop early.
  out.pending = fill(
      R"(SELECT count(*), max({age}) FROM (
  SELECT created_at FROM (
    SELECT id, xid, created_at, available_at FROM {table}_log WHERE xid = ANY($2::text::xid8[])
    UNION ALL SELECT id, xid, created_at, available_at FROM {table}_log WHERE xid >= $1::text::xid8) AS l
  WHERE NOT pg_visible_in_snapshot(xid, $3::text::pg_snapshot)
    AND (id > $4::bigint OR $5::text IS NULL
      OR NOT pg_visible_in_snapshot(xid, $5::text::pg_snapshot))
    AND (available_at IS NULL OR available_at <= now())
  LIMIT $6::bigint) AS x)",
      {{"table", table}, {"age", sql::kPostgres.age_ms("created_at")}});
}

void add_marks(const std::string& marks, LogStatements& out) {
  out.mark = "INSERT INTO " + marks +
             " (serial, s1, s2, last_id, system, lsn, nth) VALUES "
             "($1::bigint, $2::text, $3::text, $4::bigint, nullif($5::text, ''), $6::text::pg_lsn, "
             "$7::bigint)";
  out.last_mark = "SELECT serial, s1, s2, last_id, system, lsn, nth FROM " + marks +
                  " ORDER BY serial DESC LIMIT 1";
  out.marks_count = "SELECT count(*) FROM " + marks;
  out.marks_lock = "LOCK TABLE " + marks + " IN ACCESS EXCLUSIVE MODE NOWAIT";
  out.marks_reset = "TRUNCATE " + marks;
}

void add_rotation(const std::string& table, LogStatements& out) {
  out.sizes =
      fill("SELECT pg_sequence_last_value('{table}_log_slot'::regclass)", {{"table", table}});
  for (int i = 0; i < kLogSlots; ++i) {
    const std::string one = table + "_log_" + std::to_string(i);
    out.sizes += ", pg_relation_size('" + one + "')";
    out.lock[i] = "LOCK TABLE " + one + " IN ACCESS EXCLUSIVE MODE NOWAIT";
    out.truncate[i] = "TRUNCATE " + one;
    out.holds_pending[i] = "SELECT 1 FROM " + one +
                           " WHERE (xid >= $1::text::xid8 OR xid = ANY($2::text::xid8[])) AND NOT "
                           "pg_visible_in_snapshot(xid, $3::text::pg_snapshot) LIMIT 1";
  }
  out.set_slot = "SELECT setval('" + table + "_log_slot', $1::bigint)";
}

void append_columns(const List& columns, Object& entry) {
  entry.append("event_id", columns[kColEventId]);
  entry.append("key", columns[kColKey]);
  entry.append("type", columns[kColType]);
  entry.append("payload", columns[kColPayload]);
  if (!columns[kColPayloadBytes].is_null())
    entry.append("payload_bytes", to_hex(columns[kColPayloadBytes].raw()));
  entry.append("headers", columns[kColHeaders]);
  entry.append("created_at", columns[kColCreatedAt]);
  entry.append("available_at", columns[kColAvailableAt]);
  entry.append("expires_at", columns[kColExpiresAt]);
}

}  // namespace

std::string log_table(std::string_view table) { return std::string(table) + "_log"; }

std::string log_resource(std::string_view table) { return std::string(table) + ":log"; }

Snapshot::Snapshot(std::string snapshot) : text(std::move(snapshot)) {
  const size_t first = text.find(':');
  const size_t second = text.find(':', first + 1);
  xmax = text.substr(first + 1, second - first - 1);
  xips = "{" + text.substr(second + 1) + "}";
}

std::string log_ddl(std::string_view table) {
  return fill(std::string(kLogDdl),
              {{"table", std::string(table)}, {"index", sql::without_schema(table)}}) +
         mark_ddl(table, log_table(table) + "_mark");
}

std::string mark_ddl(std::string_view table, const std::string& marks) {
  return fill(
      std::string(kMarkDdl),
      {{"table", std::string(table)}, {"marks", marks}, {"index", sql::without_schema(table)}});
}

LogStatements make_stream_statements(const std::string& table, const std::string& marks) {
  LogStatements out;
  add_lease(marks, out);
  add_keys(table, out);
  add_marks(marks, out);
  out.hold = fill(
      R"(INSERT INTO {table} (event_id, key, type, payload, headers, created_at, status, attempts,
  next_attempt_at, last_error)
SELECT h.event_id, h.key, h.type, h.payload, h.headers, h.created_at, h.status, h.attempts, {held_at}, h.error
FROM jsonb_to_recordset($1::text::jsonb) AS h(n bigint, status text, attempts integer, delay float8,
  error text, event_id text, key text, type text, payload text, headers text, created_at timestamptz)
ORDER BY h.n)",
      {{"table", table}, {"held_at", std::string(kHeldAt)}});
  return out;
}

LogStatements make_log_statements(const std::string& table, JsonColumns held) {
  LogStatements out;
  add_lease(log_table(table), out);
  add_keys(table, out);
  add_marks(log_table(table) + "_mark", out);
  add_log(table, held, out);
  add_rotation(table, out);
  return out;
}

LogAsTable log_as_table(const std::string& table) {
  const auto last = [&](const std::string& column) {
    return "(SELECT " + column + " FROM " + log_table(table) +
           "_mark ORDER BY serial DESC LIMIT 1)";
  };
  const std::string s1 = "coalesce(" + last("s1::pg_snapshot") + ", '" + kNothing + "')";
  return {fill(R"((SELECT l.*, 0 AS bucket, 0 AS attempts, NULL::timestamptz AS next_attempt_at,
  NULL::text AS last_error, NULL::timestamptz AS sent_at,
  CASE WHEN pg_visible_in_snapshot(l.xid, {s1})
    OR (l.id <= {last_id} AND pg_visible_in_snapshot(l.xid, {s2})) THEN 'sent' ELSE 'due' END AS status
FROM {log} AS l))",
               {{"s1", s1},
                {"s2", last("s2::pg_snapshot")},
                {"last_id", last("last_id")},
                {"log", log_table(table)}}),
          "t.xid >= pg_snapshot_xmin(" + s1 + ") AND t.status = 'due'"};
}

std::string message_prefix(std::string_view table) { return "drom." + std::string(table); }

// Before PostgreSQL 18, no stream passes a time at which its publication was missing.
// The last condition finds a running relay whose slot has another name than the writer assumes.
std::string message_statement(std::string_view table) {
  return fill(
      R"(SELECT pg_logical_emit_message(true, '{prefix}', jsonb_strip_nulls(jsonb_build_object(
  'event_id', coalesce($1::text, gen_random_uuid()::text), 'key', $2::text, 'type', $3::text,
  'payload', $4::text, 'payload_bytes', encode($5::bytea, 'hex'), 'headers', $6::text,
  'created_at', now(), 'available_at', {available}, 'expires_at', {expires}))::text)
WHERE (EXISTS (SELECT FROM pg_publication WHERE pubname = $10::text)
  OR EXISTS (SELECT FROM pg_publication_rel WHERE prrelid = to_regclass('{log}'))
  OR current_setting('server_version_num')::integer >= 180000)
AND (EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = $9::text
  AND confirmed_flush_lsn IS NOT NULL AND restart_lsn IS NOT NULL AND wal_status <> 'lost'
  AND plugin = 'pgoutput' AND database = current_database())
OR EXISTS (SELECT FROM pg_replication_slots, pg_stat_get_activity(active_pid) AS a
  WHERE a.pid = active_pid AND database = current_database() AND starts_with(a.query, 'START_REPLICATION')
  AND strpos(a.query, 'messages ''true'', publication_names ''{publication}''') > 0)))",
      {{"prefix", message_prefix(table)},
       {"log", log_table(table)},
       {"publication", sql::kPostgres.quoted(publication_name(table))},
       {"available", sql::kPostgres.after_ms("$7")},
       {"expires", sql::kPostgres.after_ms("$8")}});
}

std::string holds_json(const std::vector<Hold>& holds) {
  List list;
  list.reserve(holds.size());
  for (const Hold& hold : holds) {
    Object entry;
    entry.append("n", static_cast<int64_t>(list.size()));
    entry.append("id", hold.id);
    entry.append("status", status_of(hold.to));
    entry.append("attempts", hold.attempts);
    entry.append("delay", int64_t{hold.delay.count()});
    entry.append("error", hold.error.empty() ? Value() : Value(sql::storable_error(hold.error)));
    if (hold.id == 0) append_columns(hold.columns, entry);
    list.emplace_back(std::move(entry));
  }
  return to_json(Value(std::move(list)));
}

}  // namespace drom::outbox
