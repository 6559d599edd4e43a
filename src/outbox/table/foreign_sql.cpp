// Statements for foreign tables and the archive. A foreign table records only whether a row is due.
// Failures are stored in drom_trouble, one row per failed row, which the read joins.
#include <algorithm>

#include "outbox/table/mysql.hpp"
#include "outbox/table/row_ids.hpp"
#include "outbox/table/sql.hpp"
#include "sql/leases.hpp"

namespace drom::outbox {
namespace {

using sql::Dialect;

constexpr std::string_view kSqliteTrouble = R"(CREATE TABLE IF NOT EXISTS drom_trouble (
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
)";

constexpr std::string_view kPostgresTrouble = R"(CREATE TABLE IF NOT EXISTS drom_trouble (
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
)";

std::string resource_literal(const TableShape& shape) { return "'" + shape.trouble_name() + "'"; }

std::string payload_sql(const Syntax& syntax, const Column& column) {
  const std::string name = column_sql(syntax, column, "t");
  // In SQLite each row can hold either a text or a blob.
  if (column.kind == ColumnKind::bytes || !syntax.postgres()) return name;
  // Fails once the column has become bytea, whose text would be sent as \x33.
  return "CASE WHEN 1 / (pg_typeof(" + name + ") <> 'bytea'::regtype)::integer = 1 THEN " + name +
         "::text END";
}

std::string foreign_read(const Syntax& syntax, const TableShape& shape, Reading reading) {
  const sql::OneMoment& now = syntax.one_moment;
  const std::string text =
      R"({with}SELECT {id}, {bucket}, {event_id}, {key}, {type}, {payload}, NULL, {headers},
  coalesce(x.attempts, 0), {created}, NULL{extras}
FROM {table} AS t LEFT JOIN drom_trouble AS x
  ON x.resource = {resource} AND x.row_id = {id}
WHERE {unsent}{buckets}
  AND (x.row_id IS NULL OR (x.status = 'due' AND (x.next_attempt_at IS NULL OR {next_past}))){available}
  AND NOT {busy_ids} AND coalesce({key}, '') NOT IN {busy_keys}
  AND NOT EXISTS (SELECT 1 FROM drom_trouble AS w
    WHERE w.resource = {resource} AND w.next_attempt_at IS NOT NULL AND {waits}
      AND {before} AND NOT {blocker_past}{fence})
{order} LIMIT $3{bigint})";
  const std::string id = id_sql(syntax, shape, "t");
  return syntax.fill(
      text, {{"with", now.with()},
             {"waits", waits_for(shape.ordering, "w.key = {key} AND w.key <> ''")},
             {"bucket", bucket_sql(syntax, shape, "t")},
             {"event_id", event_id_sql(syntax, shape, "t")},
             {"type", text_sql(syntax, shape.type, "t")},
             {"payload", payload_sql(syntax, shape.payload)},
             {"headers", text_sql(syntax, shape.headers, "t")},
             {"created", time_sql(syntax, shape.created, "t")},
             {"extras", foreign_extras(syntax, shape)},
             {"before", foreign_is_before(syntax, shape)},
             {"order", foreign_order(syntax, shape)},
             {"table", shape.sql_table},
             {"resource", resource_literal(shape)},
             {"unsent", unsent_sql(syntax, shape, "t")},
             {"buckets", reading != Reading::all
                             ? " AND " + among_ids(syntax, bucket_sql(syntax, shape, "t"), "$4")
                             : std::string()},
             {"next_past", retry_past(reading, syntax, "x.next_attempt_at")},
             {"available", shape.available
                               ? "\n  AND (" + column_sql(syntax, shape.available, "t") +
                                     " IS NULL OR " + past_sql(syntax, shape.available, "t") + ")"
                               : std::string()},
             {"blocker_past", retry_past(reading, syntax, "w.next_attempt_at")},
             {"busy_ids", is_busy(syntax, shape.ordering, id, "{key}")},
             {"busy_keys", syntax.in_texts("$2")},
             {"fence", syntax.postgres() ? " OFFSET 0" : ""},  // one index probe per row
             {"key", text_sql(syntax, shape.key, "t")},
             {"id", id}});
}

// Which rows a mark may change: not sent yet, in a bucket that this relay holds under this token.
std::string mark_condition(const Syntax& syntax, const TableShape& shape) {
  return is_listed(syntax, listed_rows(syntax, shape, "")) + " AND " +
         still_unsent_sql(syntax, shape, "") + " AND " +
         is_leased(syntax, bucket_sql(syntax, shape, "")) + " AND " + was_read(syntax, shape, "");
}

std::string mark_statement(const Syntax& syntax, const TableShape& shape) {
  return "UPDATE " + shape.sql_table + " SET " + sent_changes(syntax, shape, "") + " WHERE " +
         mark_condition(syntax, shape);
}

// Moves rows to the archive: one statement where the dialect can, else a copy and a delete in the
// transaction of the mark.
void add_archive(const Syntax& syntax, const TableShape& shape, Statements& out) {
  const auto [insert, values] = archive_insert(syntax, shape, "");
  const std::string condition = mark_condition(syntax, shape);
  if (syntax.postgres()) {
    out.mark_sent = "WITH moved AS (DELETE FROM " + shape.sql_table + " WHERE " + condition +
                    " RETURNING *)\n" + insert + " SELECT " + values + " FROM moved";
    return;
  }
  out.copy_sent = insert + " SELECT " + values + " FROM " + shape.sql_table + " WHERE " + condition;
  out.mark_sent = "DELETE FROM " + shape.sql_table + " WHERE " + condition;
}

std::string foreign_mark_failed(const Syntax& syntax, const TableShape& shape) {
  return syntax.fill(
      R"(INSERT INTO drom_trouble AS x (resource, row_id, key, status, attempts, next_attempt_at, last_error)
SELECT {resource}, {id}, {key}, m.status, m.attempts,
  CASE m.status WHEN 'due' THEN {retry_at} WHEN 'parked' THEN {never} END, m.error
FROM {marks}, {table} AS t
WHERE {lookup} = {marked} AND {fingerprint} = m.fingerprint AND {unsent} AND EXISTS (SELECT 1 FROM drom_lease AS l
  WHERE l.resource = $2{text} AND l.bucket = {bucket} AND l.owner = $3{text} AND l.token = m.token)
ON CONFLICT (resource, row_id) DO UPDATE SET key = excluded.key, status = excluded.status,
  attempts = excluded.attempts, next_attempt_at = excluded.next_attempt_at,
  last_error = excluded.last_error WHERE x.status = 'due')",
      {{"resource", resource_literal(shape)},
       {"key", text_sql(syntax, shape.key, "t")},
       {"retry_at", syntax.after_ms("m.delay")},
       {"never", syntax.never()},
       {"marks", failed_marks_table(syntax, shape.by_name())},
       {"table", shape.sql_table},
       {"id", id_sql(syntax, shape, "t")},
       {"lookup", lookup_sql(syntax, shape, "t")},
       {"marked", lookup_of(shape, "m.id")},
       {"fingerprint", fingerprint_sql(syntax, shape, "t")},
       {"unsent", still_unsent_sql(syntax, shape, "t")},
       {"bucket", bucket_sql(syntax, shape, "t")}});
}

}  // namespace

std::string foreign_extras(const Syntax& syntax, const TableShape& shape) {
  std::string out;
  for (const Column& column : shape.extras) out += ", " + time_sql(syntax, column, "t");
  if (shape.by_name()) out += ", " + entry_sql(syntax, shape, "t");
  return out + ", " + fingerprint_sql(syntax, shape, "t");
}

// Hashes have no order, so a failed row holds back all other rows of its key.
std::string foreign_is_before(const Syntax& syntax, const TableShape& shape) {
  return shape.by_name() ? "true" : "w.row_id < " + id_sql(syntax, shape, "t");
}

std::string foreign_order(const Syntax& syntax, const TableShape& shape) {
  if (!shape.by_name()) return "ORDER BY " + lookup_sql(syntax, shape, "t");
  // A row without an id could never be marked.
  return "AND coalesce(" + column_sql(syntax, shape.event_id, "t") + " IS NOT NULL, false)" +
         (shape.order.empty() ? "" : " ORDER BY " + shape.order);
}

std::string end_trouble_statement(const Syntax& syntax, const TableShape& shape) {
  std::string row = id_sql(syntax, shape, "t") + " = drom_trouble.row_id";
  if (shape.by_name())
    row += " AND " + (syntax.mysql() ? lookup_sql(syntax, shape, "t") + " = " +
                                           lookup_of(shape, "drom_ids.drom_id")
                                     : is_listed(syntax, listed_rows(syntax, shape, "t")));
  // Usually no row has failed, and the list need not be read. MySQL forbids this subquery.
  const std::string any = shape.by_name() && !syntax.mysql()
                              ? " AND EXISTS (SELECT 1 FROM drom_trouble AS y WHERE y.resource = " +
                                    resource_literal(shape) + ")"
                              : "";
  return delete_listed(syntax, "drom_trouble", listed_ids(shape, "drom_trouble.row_id"),
                       "drom_trouble.resource = " + resource_literal(shape) + any +
                           " AND NOT EXISTS (SELECT 1 FROM " + shape.sql_table + " AS t WHERE " +
                           row + " AND " + still_unsent_sql(syntax, shape, "t") + ")");
}

std::string companion_ddl(Dialect dialect) {
  const Syntax& syntax = Syntax::of(dialect);
  if (syntax.mysql()) return lease_ddl(syntax) + mysql_trouble_ddl();
  return lease_ddl(syntax) + std::string(syntax.postgres() ? kPostgresTrouble : kSqliteTrouble);
}

std::string archive_table(std::string_view sql_table) {
  std::string out(sql_table);
  const char quote = out.ends_with('"') || out.ends_with('`') ? out.back() : '\0';
  if (quote) out.pop_back();
  out += "_archive";
  if (quote) out += quote;
  return out;
}

Statements make_statements(Dialect dialect, const TableShape& shape, SentPolicy sent) {
  const Syntax& syntax = Syntax::of(dialect);
  if (syntax.mysql()) return make_mysql_statements(shape, sent);
  // Start from the statements of our table; those that do not touch the table apply to all shapes.
  Statements out = make_statements(dialect, shape.table, sent, shape.ordering);
  if (shape.foreign()) {
    out.insert.clear();
    out.read_ahead.clear();
    out.read_all = foreign_read(syntax, shape, Reading::all);
    out.read_some = foreign_read(syntax, shape, Reading::some);
    out.read_untried = foreign_read(syntax, shape, Reading::untried);
    if (sent == SentPolicy::mark) out.mark_sent = mark_statement(syntax, shape);
    if (sent == SentPolicy::remove)
      out.mark_sent = "DELETE FROM " + shape.sql_table + " WHERE " + mark_condition(syntax, shape);
    out.end_trouble = end_trouble_statement(syntax, shape);
    out.mark_failed = foreign_mark_failed(syntax, shape);
  }
  if (sent == SentPolicy::archive) add_archive(syntax, shape, out);
  return out;
}

}  // namespace drom::outbox
