#include "outbox/table/mysql.hpp"

#include "outbox/table/row_ids.hpp"
#include "sql/leases.hpp"

namespace drom::outbox {
namespace {

using sql::fill;
using sql::kMysql;

// MySQL has no partial indexes. (status, id) gives the due rows in order, and `waiting_key` is
// null, and so free to skip, for rows that block no other. A generated column cannot refer to an
// AUTO_INCREMENT one, so rows without a key are bucketed by event id. created_at and available_at
// are TIMESTAMPs because other programs write them in their session's time zone.
constexpr std::string_view kDdl = R"(CREATE TABLE IF NOT EXISTS {table} (
  id bigint NOT NULL AUTO_INCREMENT PRIMARY KEY,
  event_id varchar(255) NOT NULL DEFAULT (uuid()),
  `key` varchar(512),
  type varchar(255),
  payload longtext,
  payload_bytes longblob,
  headers longtext,
  created_at timestamp(3) NOT NULL DEFAULT CURRENT_TIMESTAMP(3),
  available_at timestamp(3) NULL DEFAULT NULL,
  expires_at timestamp(3) NULL DEFAULT NULL,
  bucket int GENERATED ALWAYS AS (
    crc32(if(coalesce(length(`key`), 0) = 0, event_id, `key`)) & 63) VIRTUAL,
  status varchar(8) NOT NULL DEFAULT 'due' CHECK (status IN ('due', 'sent', 'dead', 'parked')),
  attempts int NOT NULL DEFAULT 0,
  next_attempt_at datetime(3),
  last_error text,
  sent_at datetime(3),
  waiting_key varchar(512) GENERATED ALWAYS AS (if(next_attempt_at IS NULL, NULL, `key`)) VIRTUAL,
  INDEX {index}_due (status, id),
  INDEX {index}_wait (waiting_key, id)
) ENGINE=InnoDB CHARACTER SET utf8mb4 COLLATE utf8mb4_bin;
)";

// Keys of foreign tables can have any length.
constexpr std::string_view kTrouble = R"(CREATE TABLE IF NOT EXISTS drom_trouble (
  resource varchar(250) NOT NULL,
  row_id bigint NOT NULL,
  `key` longtext,
  status varchar(8) NOT NULL DEFAULT 'due' CHECK (status IN ('due', 'dead', 'parked')),
  attempts int NOT NULL DEFAULT 0,
  next_attempt_at datetime(3),
  last_error text,
  PRIMARY KEY (resource, row_id),
  INDEX drom_trouble_wait (resource, `key`(250))
) ENGINE=InnoDB CHARACTER SET utf8mb4 COLLATE utf8mb4_bin;
)";

// IS TRUE keeps the optimizer from making this a join, so rows are read in id order.
std::string filter(std::string_view column, std::string_view parameter) {
  return "(" + kMysql.in_ids(column, parameter) + " IS TRUE)";
}

// A TIMESTAMP column holds times up to 2038.
std::string timestamp_after(std::string_view parameter) {
  return "least(" + kMysql.after_ms(parameter) + ", TIMESTAMP'2038-01-19 03:14:07')";
}

// Without a hint, MariaDB treats the many non-blocking rows as rows of one key, and scans the whole
// table for each due row.
std::string mysql_read(const TableShape& shape, Reading reading) {
  const bool total = shape.ordering == Ordering::total;
  return fill(
      R"(SELECT t.id, t.bucket, t.event_id, t.key, t.type, t.payload, t.payload_bytes,
  t.headers, t.attempts, t.created_at, {expires_in}, {fingerprint}
FROM {table} AS t
WHERE t.status = 'due'{buckets}
  AND (t.next_attempt_at IS NULL OR {next_past})
  AND (t.available_at IS NULL OR {available_past})
  AND NOT {busy_ids} AND coalesce(t.key, '') NOT IN {busy_keys}
  AND NOT EXISTS (SELECT 1 FROM {table} AS w FORCE INDEX ({blockers})
    WHERE w.next_attempt_at IS NOT NULL AND {waits} AND w.id < t.id AND NOT {blocker_past})
ORDER BY t.id LIMIT $3)",
      {{"table", shape.sql_table},
       {"blockers", sql::without_schema(shape.sql_table) + (total ? "_due" : "_wait")},
       {"waits",
        total ? "w.status IN ('due', 'parked')"
              : waits_for(shape.ordering, "w.waiting_key = t.key AND length(w.waiting_key) > 0")},
       {"expires_in", kMysql.ms_until("t.expires_at")},
       {"buckets", reading != Reading::all ? " AND " + filter("t.bucket", "$4") : ""},
       {"next_past", retry_past(reading, kMysql, "t.next_attempt_at")},
       {"available_past", kMysql.is_past("t.available_at")},
       {"blocker_past", retry_past(reading, kMysql, "w.next_attempt_at")},
       {"fingerprint", fingerprint_sql(kMysql, shape, "t")},
       {"busy_ids", is_busy(kMysql, shape.ordering, "t.id", "t.key")},
       {"busy_keys", kMysql.in_texts("$2")}});
}

std::string foreign_read_statement(const TableShape& shape, Reading reading) {
  const std::string id = id_sql(kMysql, shape, "t");
  return fill(
      R"(SELECT {id}, {bucket}, {event_id}, {key}, {type}, {payload}, NULL, {headers},
  coalesce(x.attempts, 0), {created}, NULL{extras}
FROM {table} AS t LEFT JOIN drom_trouble AS x ON x.resource = '{resource}' AND x.row_id = {id}
WHERE {unsent}{buckets}
  AND (x.row_id IS NULL OR (x.status = 'due' AND (x.next_attempt_at IS NULL OR {next_past}))){available}
  AND NOT {busy_ids} AND coalesce({key}, '') NOT IN {busy_keys}
  AND NOT EXISTS (SELECT 1 FROM drom_trouble AS w
    WHERE w.resource = '{resource}' AND w.next_attempt_at IS NOT NULL AND {waits}
      AND {before} AND NOT {blocker_past})
{order} LIMIT $3)",
      {{"waits", waits_for(shape.ordering, "w.key = {key} AND length(w.key) > 0")},
       {"bucket", bucket_sql(kMysql, shape, "t")},
       {"event_id", event_id_sql(kMysql, shape, "t")},
       {"type", text_sql(kMysql, shape.type, "t")},
       {"payload", shape.payload.kind == ColumnKind::bytes
                       ? column_sql(kMysql, shape.payload, "t")
                       : text_sql(kMysql, shape.payload, "t")},  // JSON as it is written
       {"headers", text_sql(kMysql, shape.headers, "t")},
       {"created", time_sql(kMysql, shape.created, "t")},
       {"extras", foreign_extras(kMysql, shape)},
       {"before", foreign_is_before(kMysql, shape)},
       {"order", foreign_order(kMysql, shape)},
       {"table", shape.sql_table},
       {"resource", shape.trouble_name()},
       {"unsent", unsent_sql(kMysql, shape, "t")},
       {"buckets", reading != Reading::all ? " AND " + filter(bucket_sql(kMysql, shape, "t"), "$4")
                                           : std::string()},
       {"next_past", retry_past(reading, kMysql, "x.next_attempt_at")},
       {"available", shape.available
                         ? "\n  AND (" + column_sql(kMysql, shape.available, "t") + " IS NULL OR " +
                               past_sql(kMysql, shape.available, "t") + ")"
                         : std::string()},
       {"blocker_past", retry_past(reading, kMysql, "w.next_attempt_at")},
       {"busy_ids", is_busy(kMysql, shape.ordering, id, "{key}")},
       {"busy_keys", kMysql.in_texts("$2")},
       {"key", text_sql(kMysql, shape.key, "t")},
       {"id", id}});
}

// Joins from the ids to the rows, then to their leases, which are read with a lock. A subquery of
// ids would cause a full scan, as would a small table without the hint. That scan would wait for
// every open transaction that has inserted a row.
std::string marks_with_leases(const TableShape& shape, std::string_view marks,
                              std::string_view token) {
  return fill(
      "{marks} STRAIGHT_JOIN {table} AS t{hint} ON {id} = {marked} STRAIGHT_JOIN drom_lease AS l "
      "ON l.resource = $2 AND l.bucket = {bucket} AND l.owner = $3 AND l.token = {token} AND "
      "{fingerprint} = m.fingerprint",
      {{"marks", std::string(marks)},
       {"entry", mysql_entry_type(shape.by_name())},
       {"marked", lookup_of(shape, "m.id")},
       {"table", shape.sql_table},
       {"hint", shape.foreign() ? "" : " FORCE INDEX (PRIMARY)"},
       {"id", lookup_sql(kMysql, shape, "t")},
       {"bucket", bucket_sql(kMysql, shape, "t")},
       {"fingerprint", fingerprint_sql(kMysql, shape, "t")},
       {"token", std::string(token)}});
}

constexpr std::string_view kSentMarks =
    "JSON_TABLE($5, '$[*]' COLUMNS (id {entry} PATH '$[0]', fingerprint bigint PATH '$[1]')) AS m";
constexpr std::string_view kFailedMarks =
    "JSON_TABLE($1, '$[*]' COLUMNS (id {entry} PATH '$.id', token bigint PATH '$.token', "
    "fingerprint bigint PATH '$.fingerprint', "
    "status varchar(8) CHARACTER SET utf8mb4 PATH '$.status', attempts int PATH '$.attempts', "
    "delay bigint PATH '$.delay', error text CHARACTER SET utf8mb4 PATH '$.error')) AS m";

void add_mark_sent(const TableShape& shape, SentPolicy sent, Statements& out) {
  const std::string rows = mysql_leased_rows(shape);
  const std::string due = " WHERE " + still_unsent_sql(kMysql, shape, "t");
  if (sent == SentPolicy::mark) {
    out.mark_sent = "UPDATE " + rows + " SET " +
                    (shape.foreign() ? sent_changes(kMysql, shape, "t")
                                     : "t.status = 'sent', t.sent_at = " + kMysql.now() +
                                           ", t.next_attempt_at = NULL") +
                    due;
    return;
  }
  out.mark_sent = "DELETE t FROM " + rows + due;
  if (sent == SentPolicy::remove) return;
  // Lock the rows until they are deleted, so that both statements affect the same ones.
  const auto [insert, values] = archive_insert(kMysql, shape, "t");
  out.copy_sent = insert + " SELECT " + values + " FROM " + rows + due + mysql_for_update("t, l");
}

std::string next_attempt() {
  return "CASE m.status WHEN 'due' THEN " + kMysql.after_ms("m.delay") + " WHEN 'parked' THEN " +
         kMysql.never() + " END";
}

std::string mysql_mark_failed(const TableShape& shape) {
  const std::string rows = marks_with_leases(shape, kFailedMarks, "m.token");
  if (!shape.foreign())
    return "UPDATE " + rows +
           " SET t.status = m.status, t.attempts = m.attempts, t.last_error = m.error, "
           "t.next_attempt_at = " +
           next_attempt() + " WHERE t.status = 'due'";
  // The assignments see those before them, so the status that decides comes last.
  return fill(
      R"(INSERT INTO drom_trouble (resource, row_id, `key`, status, attempts, next_attempt_at, last_error)
SELECT '{resource}', {id}, {key}, m.status, m.attempts, {next}, m.error
FROM {rows} WHERE {unsent} /*M! LOCK IN SHARE MODE */ /*!80001 FOR SHARE OF t, l */
ON DUPLICATE KEY UPDATE `key` = if(drom_trouble.status = 'due', VALUES(`key`), drom_trouble.`key`),
  attempts = if(drom_trouble.status = 'due', VALUES(attempts), drom_trouble.attempts),
  next_attempt_at = if(drom_trouble.status = 'due', VALUES(next_attempt_at), drom_trouble.next_attempt_at),
  last_error = if(drom_trouble.status = 'due', VALUES(last_error), drom_trouble.last_error),
  status = if(drom_trouble.status = 'due', VALUES(status), drom_trouble.status))",
      {{"resource", shape.trouble_name()},
       {"key", text_sql(kMysql, shape.key, "t")},
       {"next", next_attempt()},
       {"rows", rows},
       {"id", id_sql(kMysql, shape, "t")},
       {"unsent", still_unsent_sql(kMysql, shape, "t")}});
}

}  // namespace

std::string mysql_outbox_ddl(std::string_view table) {
  return fill(std::string(kDdl),
              {{"table", std::string(table)}, {"index", sql::without_schema(table)}}) +
         lease_ddl(kMysql);
}

std::string mysql_trouble_ddl() { return std::string(kTrouble); }

std::string mysql_bucket(const std::string& key, const std::string& id) {
  // By length: a key of spaces equals '' but is a key.
  return "(crc32(if(coalesce(length(" + key + "), 0) = 0, " + id + ", " + key + ")) & 63)";
}

std::string mysql_leased_rows(const TableShape& shape) {
  return marks_with_leases(shape, kSentMarks, "$4");
}

Statements make_mysql_statements(const TableShape& shape, SentPolicy sent) {
  Statements out;
  if (shape.foreign()) {
    out.read_all = foreign_read_statement(shape, Reading::all);
    out.read_some = foreign_read_statement(shape, Reading::some);
    out.read_untried = foreign_read_statement(shape, Reading::untried);
    out.end_trouble = end_trouble_statement(kMysql, shape);
  } else {
    out.insert = "INSERT INTO " + shape.sql_table +
                 " (event_id, `key`, type, payload, payload_bytes, headers, available_at, "
                 "expires_at) VALUES (coalesce($1, " +
                 kMysql.uuid() + "), $2, $3, $4, $5, $6, " + timestamp_after("$7") + ", " +
                 timestamp_after("$8") + ")";
    out.read_all = mysql_read(shape, Reading::all);
    out.read_some = mysql_read(shape, Reading::some);
    out.read_untried = mysql_read(shape, Reading::untried);
  }
  add_mark_sent(shape, sent, out);
  out.mark_failed = mysql_mark_failed(shape);
  return out;
}

}  // namespace drom::outbox
