// The relay's statements for PostgreSQL and SQLite. A foreign table records only whether a row is due.
// Its failures are stored in drom_trouble, one row per failed row, which the read joins.
#include "outbox/table/dialect/statements.hpp"
#include "sql/lease/leases.hpp"

namespace drom::outbox {
namespace {

// Selects due rows whose time has come and that no earlier row blocks. Orders by id, which is
// assigned while the writer holds its locks. Never uses "id > last", because ids become visible out
// of order. The blocker's index holds only rows in backoff and parked ones.
constexpr const char* kOwnRead =
    R"({with}SELECT t.id, t.bucket, t.event_id, t.key, t.type, {contents},
  t.attempts, t.created_at, {expires_in}, {fingerprint}, {size}
FROM {table} AS t
WHERE t.status = 'due'{buckets}
  AND (t.next_attempt_at IS NULL OR {next_past})
  AND (t.available_at IS NULL OR {available_past})
  AND NOT {busy_ids} AND coalesce(t.key, '') NOT IN {busy_keys}
  AND NOT EXISTS (SELECT 1 FROM {table} AS w
    WHERE w.next_attempt_at IS NOT NULL AND {waits} AND w.id < t.id AND NOT {blocker_past}{fence})
ORDER BY t.id {LIMIT $3{bigint}})";

constexpr const char* kForeignRead =
    R"({with}SELECT {id}, {bucket}, {event_id}, {key}, {type}, {contents},
  coalesce(x.attempts, 0), {created}, NULL{extras}
FROM {table} AS t LEFT JOIN drom_trouble AS x
  ON x.resource = '{resource}' AND x.row_id = {id}
WHERE {unsent}{buckets}
  AND (x.row_id IS NULL OR (x.status = 'due' AND (x.next_attempt_at IS NULL OR {next_past}))){available}
  AND NOT {busy_ids} AND coalesce({key}, '') NOT IN {busy_keys}
  AND NOT EXISTS (SELECT 1 FROM drom_trouble AS w
    WHERE w.resource = '{resource}' AND w.next_attempt_at IS NOT NULL AND {waits}
      AND {before} AND NOT {blocker_past}{fence})
{order} {LIMIT $3{bigint}})";

// With {listed}, every kind of join finds the rows by their ids.
constexpr const char* kOwnFailed = R"(UPDATE {table} AS t
SET status = m.status, attempts = m.attempts, last_error = m.error,
  next_attempt_at = CASE m.status WHEN 'due' THEN {retry_at} WHEN 'parked' THEN {never} END
FROM {marks}
WHERE t.id = m.id{listed} AND {fingerprint} = m.fingerprint AND t.status = 'due' AND )";
constexpr const char* kOwnFence = R"(EXISTS (SELECT 1 FROM drom_lease AS l
  WHERE l.resource = $2{text} AND l.bucket = t.bucket AND l.owner = $3{text} AND l.token = m.token))";

// The fence of a table whose leases are in another database: $2 is the server that has renewed them.
std::string on_same_server(const Syntax& syntax) {
  return syntax.fill("$3{text} IS NOT NULL AND $2{text} = concat(" + syntax.stores.server_number() +
                     ", '')");
}

constexpr const char* kForeignFailed =
    R"(INSERT INTO drom_trouble AS x (resource, row_id, key, status, attempts, next_attempt_at, last_error)
SELECT '{resource}', {id}, {key}, m.status, m.attempts,
  CASE m.status WHEN 'due' THEN {retry_at} WHEN 'parked' THEN {never} END, m.error
FROM {marks}, {table} AS t
WHERE {lookup} = {marked}{listed} AND {fingerprint} = m.fingerprint AND {unsent} AND EXISTS (SELECT 1 FROM drom_lease AS l
  WHERE l.resource = $2{text} AND l.bucket = {bucket} AND l.owner = $3{text} AND l.token = m.token)
ON CONFLICT (resource, row_id) DO UPDATE SET key = excluded.key, status = excluded.status,
  attempts = excluded.attempts, next_attempt_at = excluded.next_attempt_at,
  last_error = excluded.last_error WHERE x.status = 'due')";

// Which rows a mark may change: not sent yet, in a bucket that this relay holds under this token.
std::string mark_condition(const Syntax& syntax, const TableShape& shape) {
  return is_listed(syntax, listed_rows(syntax, shape, "")) + " AND " +
         still_unsent_sql(syntax, shape, "") + " AND " +
         is_leased(syntax, bucket_sql(syntax, shape, "")) + " AND " + was_read(syntax, shape, "");
}

std::string archive_copy(const Syntax& syntax, const TableShape& shape) {
  const auto [insert, values] = archive_insert(syntax, shape, "");
  return insert + " SELECT " + values + " FROM ";
}

// An archive takes one statement where the dialect can, else a copy before this delete.
std::string mark_statement(const Syntax& syntax, const TableShape& shape, SentPolicy sent,
                           const std::string& condition) {
  const std::string& table = shape.sql_table;
  const std::string changes =
      shape.foreign() ? sent_changes(syntax, shape, "")
                      : "status = 'sent', sent_at = " + syntax.now() + ", next_attempt_at = NULL";
  std::string mark =
      (sent == SentPolicy::mark ? "UPDATE " + table + " SET " + changes : "DELETE FROM " + table) +
      " WHERE " + condition;
  if (sent != SentPolicy::archive || !syntax.writable_ctes) return mark;
  return "WITH moved AS (" + mark + syntax.returning("*") + ")\n" + archive_copy(syntax, shape) +
         "moved";
}

void add_standard_mark(const Syntax& syntax, const TableShape& shape, SentPolicy sent,
                       Statements& out) {
  const std::string condition = mark_condition(syntax, shape);
  out.mark_sent = shape.foreign() || sent == SentPolicy::archive
                      ? mark_statement(syntax, shape, sent, condition)
                      : own_mark_statement(syntax, shape, sent,
                                           {syntax.in_ids("id", "$1"), is_leased(syntax, "bucket"),
                                            was_read(syntax, shape, "")});
  if (sent == SentPolicy::archive && !syntax.writable_ctes)
    out.copy_sent = archive_copy(syntax, shape) + shape.sql_table + " WHERE " + condition;
}

}  // namespace

std::string own_mark_statement(const Syntax& syntax, const TableShape& shape, SentPolicy sent,
                               const MarkConditions& rows) {
  const std::string ours =
      shape.fenced ? rows.leased
                   : syntax.fill("$4{bigint} IS NOT NULL AND ") + on_same_server(syntax);
  return mark_statement(syntax, shape, sent,
                        rows.named + " AND status = 'due' AND " + ours + " AND " + rows.unchanged);
}

Statements standard_statements(const Syntax& syntax, const TableShape& shape, SentPolicy sent,
                               const StandardParts& parts) {
  Statements out;
  if (shape.foreign())
    out.end_trouble = end_trouble_statement(syntax, shape);
  else
    out.insert = syntax.fill(
        R"(INSERT INTO {table} (event_id, key, type, payload, payload_bytes, headers, available_at,
  expires_at)
VALUES (coalesce($1{text}, {uuid}), $2{text}, $3{text}, $4, $5{bytea}, $6, {available},
  {expires}))",
        {{"table", shape.sql_table},
         {"uuid", syntax.uuid()},
         {"available", syntax.after_ms("$7")},
         {"expires", syntax.after_ms("$8")}});
  const std::string bucket = bucket_sql(syntax, shape, "t");
  const std::string read =
      sql::fill(shape.foreign() ? kForeignRead : kOwnRead,
                {{"waits", waits_for(shape.ordering, "w.key = {key} AND w.key <> ''")},
                 {"fence", parts.fence}});
  add_reads(syntax, shape, read, shape.foreign() ? parts.payload : payload_sql(syntax, shape),
            among_ids(syntax, bucket, "$4"), out);
  add_standard_mark(syntax, shape, sent, out);
  out.mark_failed = syntax.fill(
      shape.foreign() ? kForeignFailed
                      : kOwnFailed + (shape.fenced ? kOwnFence : on_same_server(syntax)),
      {{"listed",
        syntax.arrays ? " AND {lookup} " + syntax.in_query("SELECT {marked} FROM {marks}") : ""},
       {"resource", shape.trouble_name()},
       {"key", text_sql(syntax, shape.key, "t")},
       {"retry_at", syntax.after_ms("m.delay")},
       {"never", syntax.never()},
       {"marks", parts.failed_marks},
       {"table", shape.sql_table},
       {"id", id_sql(syntax, shape, "t")},
       {"lookup", lookup_sql(syntax, shape, "t")},
       {"marked", lookup_of(shape, "m.id")},
       {"fingerprint", fingerprint_sql(syntax, shape, "t")},
       {"unsent", still_unsent_sql(syntax, shape, "t")},
       {"bucket", bucket}});
  return out;
}

std::string standard_rows_to_mark(const Syntax& syntax, const TableShape& shape) {
  return shape.sql_table + " AS t WHERE " + syntax.in_ids("t.id", "$1") +
         " AND t.status = 'due' AND " + is_leased(syntax, "t.bucket") + " AND " +
         was_read(syntax, shape, "t") + " ORDER BY t.id";
}

}  // namespace drom::outbox
