// SQL for native and foreign outbox tables on SQL Server. As on MySQL, a relay that freezes must not
// hold locks, so a mark is one batch, guarded by lease and token. No hint decides a result.
#include "outbox/table/dialect/statements.hpp"

#include "sql/lease/rows.hpp"

namespace drom::outbox {
namespace {

using sql::fill;
using sql::kSqlserver;

constexpr const char* kMsOwnRead =
    R"({with}SELECT TOP ($3) t.id, t.bucket, t.event_id, {key}, t.type, {contents},
  t.attempts, t.created_at, {expires_in}, {fingerprint}, {size}
FROM {table} AS t
WHERE t.status = 'due'{buckets}
  AND (t.next_attempt_at IS NULL OR {next_past})
  AND (t.available_at IS NULL OR {available_past})
  AND NOT {busy_ids} AND (coalesce({key}, '') + N'|') NOT IN {busy_keys}
  AND NOT EXISTS (SELECT 1 FROM {table} AS w
    WHERE w.next_attempt_at IS NOT NULL AND {waits} AND w.id < t.id AND NOT {blocker_past})
ORDER BY t.id)";

constexpr const char* kMsForeignRead =
    R"({with}SELECT TOP ($3) {id}, {bucket}, {event_id}, {key}, {type}, {contents},
  coalesce(x.attempts, 0), {created}, NULL{extras}
FROM {table} AS t LEFT JOIN drom_trouble AS x ON x.resource = '{resource}' AND x.row_id = {id}
WHERE {unsent}{buckets}
  AND (x.row_id IS NULL OR (x.status = 'due' AND (x.next_attempt_at IS NULL OR {next_past}))){available}
  AND NOT {busy_ids} AND (coalesce({key}, '') + N'|') NOT IN {busy_keys}
  AND NOT EXISTS (SELECT 1 FROM drom_trouble AS w
    WHERE w.resource = '{resource}' AND w.next_attempt_at IS NOT NULL AND {waits}
      AND {before} AND NOT {blocker_past})
{order})";

constexpr const char* kMsSentMarks =
    "openjson($5) WITH (id {entry} '$[0]', fingerprint bigint '$[1]') AS m";
constexpr const char* kMsFailedMarks =
    "openjson($1) WITH (id {entry} '$.id', token bigint '$.token', fingerprint bigint '$.fingerprint', "
    "status nvarchar(8) '$.status', attempts int '$.attempts', delay bigint '$.delay', error nvarchar(max) "
    "'$.error') AS m";

constexpr const char* kMsOwnFailed = R"(UPDATE t
SET status = m.status, attempts = m.attempts, last_error = m.error, next_attempt_at = {next}
FROM {rows} WHERE {held};
SET @done = @@ROWCOUNT;)";

constexpr const char* kMsForeignFailed = R"(UPDATE x
SET "key" = {key}, status = m.status, attempts = m.attempts, last_error = m.error, next_attempt_at = {next}
FROM {rows} INNER JOIN drom_trouble AS x ON x.resource = '{resource}' AND x.row_id = {id}
WHERE x.status = 'due' AND {held};
SET @done = @@ROWCOUNT;
INSERT INTO drom_trouble (resource, row_id, "key", status, attempts, next_attempt_at, last_error)
SELECT '{resource}', {id}, {key}, m.status, m.attempts, {next}, m.error FROM {rows}
WHERE {held} AND NOT EXISTS (SELECT 1 FROM drom_trouble AS x WHERE x.resource = '{resource}' AND x.row_id = {id});
SET @done += @@ROWCOUNT;)";

// A scan would wait for every open transaction that has inserted a row.
std::string marked_rows(const TableShape& shape, const char* marks) {
  return fill(marks, {{"entry", shape.by_name() ? "nvarchar(4000)" : "bigint"}}) +
         " INNER LOOP JOIN " + shape.sql_table + " AS t ON " + lookup_sql(kSqlserver, shape, "t") +
         " = " + lookup_of(shape, "m.id");
}

std::string is_held(const TableShape& shape, const std::string& token) {
  return fill(
      "{unsent} AND {fingerprint} = m.fingerprint AND EXISTS (SELECT 1 FROM drom_lease AS l\n  WHERE "
      "l.resource = $2 AND l.bucket = {bucket} AND l.owner = $3 AND l.token = {token})",
      {{"unsent", still_unsent_sql(kSqlserver, shape, "t")},
       {"fingerprint", fingerprint_sql(kSqlserver, shape, "t")},
       {"bucket", bucket_sql(kSqlserver, shape, "t")},
       {"token", token}});
}

std::string ms_mark_sent(const TableShape& shape, SentPolicy sent) {
  const std::string rows =
      " FROM " + marked_rows(shape, kMsSentMarks) + " WHERE " + is_held(shape, "$4");
  if (sent == SentPolicy::remove) return "DELETE t" + rows;
  if (sent == SentPolicy::archive) {
    const auto [insert, values] = archive_insert(kSqlserver, shape, "deleted");
    return "DELETE t OUTPUT " + values + insert.substr(insert.find(" INTO ")) + rows;
  }
  return "UPDATE t SET " +
         (shape.foreign() ? sent_changes(kSqlserver, shape, "")
                          : "status = 'sent', sent_at = sysutcdatetime(), next_attempt_at = NULL") +
         rows;
}

std::string ms_mark_failed(const TableShape& shape) {
  return std::string("DECLARE @done int;\nBEGIN TRANSACTION;\n") + sql::lease_rows::kHoldBuckets +
         fill(shape.foreign() ? kMsForeignFailed : kMsOwnFailed,
              {{"resource", shape.trouble_name()},
               {"key", text_sql(kSqlserver, shape.key, "t")},
               {"next", "CASE m.status WHEN 'due' THEN " + kSqlserver.after_ms("m.delay") +
                            " WHEN 'parked' THEN " + kSqlserver.never() + " END"},
               {"rows", marked_rows(shape, kMsFailedMarks)},
               {"held", is_held(shape, "m.token")},
               {"id", id_sql(kSqlserver, shape, "t")}}) +
         "\nCOMMIT TRANSACTION;\nSELECT @done AS drom_affected";
}

Statements ms_statements(const TableShape& shape, SentPolicy sent) {
  Statements out;
  const std::string read = fill(
      shape.foreign() ? kMsForeignRead : kMsOwnRead,
      {{"waits",
        waits_for(shape.ordering, "{EXACT w.\"key\" = {key}} AND datalength(w.\"key\") > 0")}});
  add_reads(kSqlserver, shape, read, payload_sql(kSqlserver, shape),
            among_ids(kSqlserver, bucket_sql(kSqlserver, shape, "t"), "$4"), out);
  if (shape.foreign())
    out.end_trouble = end_trouble_statement(kSqlserver, shape);
  else
    out.insert =
        "INSERT INTO " + shape.sql_table +
        " (event_id, \"key\", type, payload, payload_bytes, headers, available_at, expires_at) "
        "VALUES (coalesce($1, " +
        kSqlserver.uuid() + "), $2, $3, $4, $5, $6, " + kSqlserver.after_ms("$7") + ", " +
        kSqlserver.after_ms("$8") + ")";
  out.mark_sent = ms_mark_sent(shape, sent);
  out.mark_failed = ms_mark_failed(shape);
  return out;
}

std::string ms_rows_to_mark(const Syntax& /*syntax*/, const TableShape& shape) {
  return marked_rows(shape, kMsSentMarks) + " WHERE " + is_held(shape, "$4") + " ORDER BY t.id";
}

// An index serves only a comparison in the type and collation of its column.
void ms_name_rows_by(const sql::CatalogColumn& column, TableShape& shape) {
  const bool bytes = column.kind == ColumnKind::bytes;
  shape.id_of_name =
      bytes ? "TRY_CONVERT(varbinary(900), {0}, 2)" : "TRY_CAST({0} AS " + column.type + ")";
  if (!column.collation.empty())
    shape.id_of_name =
        "CAST({0} COLLATE " + column.collation +
        (column.type.starts_with('n') ? " AS nvarchar(4000))" : " AS varchar(8000))");
  shape.hash_of_id = kSqlserverOutbox.fingerprint(bytes ? "{0}" : "CAST({0} AS nvarchar(4000))");
}

std::string ms_add_value(ColumnKind kind, const std::string& column, const std::string& before) {
  const bool time = kind == ColumnKind::instant || kind == ColumnKind::local_time;
  const std::string text = time ? kSqlserverOutbox.time_text(column)
                           : kind == ColumnKind::bytes
                               ? "checksum(hashbytes('SHA2_256', " + column + "))"
                               : kSqlserver.as_text(column);
  return "concat(" + before + ", N',', " + text + ")";
}

}  // namespace

constexpr OutboxSql kSqlserverOutbox = {
    // Other programs write the first three times, which therefore have an offset.
    .table = R"(IF object_id(N'{0}') IS NULL BEGIN
CREATE TABLE {0} (
  id bigint IDENTITY PRIMARY KEY,
  event_id nvarchar(255) COLLATE Latin1_General_100_BIN2 NOT NULL DEFAULT ({uuid}),
  "key" nvarchar(512) COLLATE Latin1_General_100_BIN2 NULL,
  type nvarchar(255) COLLATE Latin1_General_100_BIN2 NULL,
  payload nvarchar(max) NULL,
  payload_bytes varbinary(max) NULL,
  headers nvarchar(max) NULL,
  created_at datetimeoffset NOT NULL DEFAULT ({now}),
  available_at datetimeoffset NULL,
  expires_at datetimeoffset NULL,
  bucket AS CAST(substring(hashbytes('SHA2_256', CASE WHEN datalength("key") > 0 THEN "key" ELSE event_id END), 1, 1) AS int) & 63 PERSISTED,
  status nvarchar(8) NOT NULL DEFAULT 'due' CHECK (status IN ('due', 'sent', 'dead', 'parked')),
  attempts int NOT NULL DEFAULT 0,
  next_attempt_at datetime2 NULL,
  last_error nvarchar(max) NULL,
  sent_at datetime2 NULL
);
CREATE INDEX {1}_due ON {0} (status, id);
CREATE INDEX {1}_wait ON {0} ("key", id) INCLUDE (next_attempt_at) WHERE next_attempt_at IS NOT NULL;
END;
)",
    // Keys of foreign tables can have any length, so no index has them.
    .trouble_table = R"(IF object_id(N'drom_trouble') IS NULL CREATE TABLE drom_trouble (
  resource nvarchar(250) COLLATE Latin1_General_100_BIN2 NOT NULL,
  row_id bigint NOT NULL,
  "key" nvarchar(max) COLLATE Latin1_General_100_BIN2 NULL,
  status nvarchar(8) NOT NULL DEFAULT 'due' CHECK (status IN ('due', 'dead', 'parked')),
  attempts int NOT NULL DEFAULT 0,
  next_attempt_at datetime2 NULL,
  last_error nvarchar(max) NULL,
  PRIMARY KEY (resource, row_id)
);
)",
    .archive_column = "{0} {1}{2} NULL",
    .archive_end = "drom_archived_at datetime2 NOT NULL DEFAULT sysutcdatetime()\n)",
    .archive_like = "",
    .add_column = "ADD",
    .adds_computed = true,
    .status_type = "nvarchar(20)",
    .add_counter = "ALTER TABLE {0} ADD {1} bigint IDENTITY UNIQUE;",
    .due_index = "drom_due ",
    .check_table = nullptr,
    .unless_namesake = "",
    .statements = ms_statements,
    .rows_to_mark = ms_rows_to_mark,
    .before_copy = sql::lease_rows::kHoldBuckets,
    .marks_in_pairs = true,
    .follow_indexes = "",
    .waiting_key = "key",
    .among_ids = "({0} IN (SELECT j.x FROM openjson({1}) WITH (x bigint '$') AS j))",
    // By length: a key of spaces equals '' but is a key.
    .bucket =
        "(CAST(substring(hashbytes('SHA2_256', CASE WHEN datalength({0}) > 0 THEN {0} ELSE CAST({1} AS "
        "nvarchar(20)) END), 1, 1) AS int) & 63)",
    .keyless_bucket = "CAST({0} & 63 AS int)",
    .size_of = "CAST(datalength({0}) AS bigint)",
    .size_of_bytes = "CAST(datalength({0}) AS bigint)",
    // Without it Babelfish takes the result for a varchar, and sends "?" for most characters.
    .else_no_text = " ELSE CAST(NULL AS nvarchar(max))",
    .is_false_or_null = "({0} = 0 OR {0} IS NULL)",
    .is_false = "{0} = 0",
    .refuses_null = "SELECT 1 WHERE columnproperty(object_id($1), $2, 'AllowsNull') = 0",
    .has_default =
        "SELECT 1 FROM sys.columns WHERE object_id = object_id($1) AND name = $2 AND default_object_id <> 0 AND upper(object_definition(default_object_id)) NOT LIKE '%NULL%'",
    .plan_of = "",
    .index_in_plan = "",
    .name_rows_by = ms_name_rows_by,
    .row_name = "{1}",
    .event_id = "{1}",
    .bytes_text =
        "(lower(CONVERT(nvarchar(max), CAST({0} AS varbinary(max)), 2)) COLLATE Latin1_General_100_BIN2)",
    .time_text = "CONVERT(nvarchar(40), {0}, 121)",
    .add_value = ms_add_value,
    .fingerprint = "(CAST(substring(hashbytes('SHA2_256', {0}), 1, 7) AS bigint) / 8)",
    .among_names =
        "{0} IN (SELECT {1} FROM openjson($1) WITH (value nvarchar(4000) '$') AS drom_ids)",
    .join_list = nullptr,
    .lock_joined = "",
    .place = "",
    .has_place = "",
    .null_fixes_order = true,
    .time_order = "{0}",
    .sort_key = "concat({0}, ' ', {1})",
    .no_time = "CAST(NULL AS datetime2)",
    .no_text = "CAST(NULL AS nvarchar(9))",
    .from_utc = "{0}",
    .copied_time = "{0}",
    .time_literal = "'{0}'",
    .compare_time = "{0}{1}CAST({2} AS datetime2)",
    .utc_suffix = "",
    .clients_zone = "SELECT right(CONVERT(nvarchar(40), sysdatetimeoffset(), 121), 6)",
    .unknown_zone =
        "write a name of sys.time_zone_info, like W. Europe Standard Time, or an offset like +02:00",
    .assign_bytes = "{0} = {1}",
    .assign_text = "{0} = {1}",
    // Only a lock hint could tell of open writers, so no read jumps over blocked rows.
    .writers = "",
    .lock_range = "",
    // It needs VIEW SERVER STATE.
    .lock_holder =
        R"(SELECT TOP (1) r.blocking_session_id, r.wait_time, 'blocking', left(coalesce(b.text, ''), 200)
FROM sys.dm_exec_requests AS r CROSS APPLY sys.dm_exec_sql_text(r.sql_handle) AS a
  LEFT JOIN sys.dm_exec_connections AS c ON c.session_id = r.blocking_session_id
  OUTER APPLY sys.dm_exec_sql_text(c.most_recent_sql_handle) AS b
WHERE r.blocking_session_id > 0 AND charindex($1, a.text) > 0 ORDER BY r.wait_time DESC)",
    .table_locked = "",
    .session = "session",
    .end_session = "KILL {0}",
    .tenants = nullptr,
};

}  // namespace drom::outbox
