// SQL for native and foreign outbox tables on MariaDB 10.6+ and MySQL 8.0.17+. Each statement is
// its own transaction, guarded by lease and token: each takes a round trip, and a relay that
// freezes between two must not hold locks. The copy to the archive shares a transaction with its
// delete.
#include "outbox/table/dialect/statements.hpp"

namespace drom::outbox {
namespace {

using sql::fill;
using sql::kMysql;

// A TIMESTAMP column holds times up to 2038.
std::string timestamp_after(std::string_view parameter) {
  return "least(" + kMysql.after_ms(parameter) + ", TIMESTAMP'2038-01-19 03:14:07')";
}

// Without a hint, MariaDB treats the many non-blocking rows as rows of one key, and scans the whole
// table for each due row.
std::string my_own_read(const TableShape& shape) {
  const bool total = shape.ordering == Ordering::total;
  return fill(
      R"(SELECT t.id, t.bucket, t.event_id, t.key, t.type, {contents},
  t.attempts, t.created_at, {expires_in}, {fingerprint}, {size}
FROM {table} AS t
WHERE t.status = 'due'{buckets}
  AND (t.next_attempt_at IS NULL OR {next_past})
  AND (t.available_at IS NULL OR {available_past})
  AND NOT {busy_ids} AND coalesce(t.key, '') NOT IN {busy_keys}
  AND NOT EXISTS (SELECT 1 FROM {table} AS w FORCE INDEX ({blockers})
    WHERE w.next_attempt_at IS NOT NULL AND {waits} AND w.id < t.id AND NOT {blocker_past})
ORDER BY t.id LIMIT $3)",
      {{"blockers", sql::without_schema(shape.sql_table) + (total ? "_due" : "_wait")},
       {"waits",
        total ? "w.status IN ('due', 'parked')"
              : waits_for(shape.ordering, "w.waiting_key = t.key AND length(w.waiting_key) > 0")}});
}

std::string my_foreign_read(const TableShape& shape) {
  return fill(R"(SELECT {id}, {bucket}, {event_id}, {key}, {type}, {contents},
  coalesce(x.attempts, 0), {created}, NULL{extras}
FROM {table} AS t LEFT JOIN drom_trouble AS x ON x.resource = '{resource}' AND x.row_id = {id}
WHERE {unsent}{buckets}
  AND (x.row_id IS NULL OR (x.status = 'due' AND (x.next_attempt_at IS NULL OR {next_past}))){available}
  AND NOT {busy_ids} AND coalesce({key}, '') NOT IN {busy_keys}
  AND NOT EXISTS (SELECT 1 FROM drom_trouble AS w
    WHERE w.resource = '{resource}' AND w.next_attempt_at IS NOT NULL AND {waits}
      AND {before} AND NOT {blocker_past})
{order} LIMIT $3)",
              {{"waits", waits_for(shape.ordering, "w.key = {key} AND length(w.key) > 0")}});
}

// InnoDB indexes at most 3072 bytes of a column.
std::string entry_type(bool by_name) {
  return by_name ? "varchar(6144) CHARACTER SET utf8mb4" : "bigint";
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
       {"entry", entry_type(shape.by_name())},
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
  const std::string rows = marks_with_leases(shape, kSentMarks, "$4");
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
  out.copy_sent =
      insert + " SELECT " + values + " FROM " + rows + due + kMysqlOutbox.lock_joined("t, l");
}

std::string next_attempt() {
  return "CASE m.status WHEN 'due' THEN " + kMysql.after_ms("m.delay") + " WHEN 'parked' THEN " +
         kMysql.never() + " END";
}

std::string my_mark_failed(const TableShape& shape) {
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

Statements my_statements(const TableShape& shape, SentPolicy sent) {
  Statements out;
  // IS TRUE keeps the optimizer from making this a join, so rows are read in id order.
  add_reads(kMysql, shape, shape.foreign() ? my_foreign_read(shape) : my_own_read(shape),
            payload_sql(kMysql, shape),
            "(" + kMysql.in_ids(bucket_sql(kMysql, shape, "t"), "$4") + " IS TRUE)", out);
  if (shape.foreign())
    out.end_trouble = end_trouble_statement(kMysql, shape);
  else
    out.insert = "INSERT INTO " + shape.sql_table +
                 " (event_id, `key`, type, payload, payload_bytes, headers, available_at, "
                 "expires_at) VALUES (coalesce($1, " +
                 kMysql.uuid() + "), $2, $3, $4, $5, $6, " + timestamp_after("$7") + ", " +
                 timestamp_after("$8") + ")";
  add_mark_sent(shape, sent, out);
  out.mark_failed = my_mark_failed(shape);
  return out;
}

// Locks the rows until they are marked, so that both statements affect the same ones.
std::string my_rows_to_mark(const Syntax& /*syntax*/, const TableShape& shape) {
  return marks_with_leases(shape, kSentMarks, "$4") + " WHERE t.status = 'due' ORDER BY t.id" +
         kMysqlOutbox.lock_joined("t, l");
}

// An index serves only a comparison in the type and collation of its column.
std::string id_of_name(const sql::CatalogColumn& column) {
  if (column.kind == ColumnKind::bytes) return "unhex({0})";
  if (column.type == "uuid") return "CAST({0} AS uuid)";
  if (column.collation.empty()) return "{0}";
  const std::string charset = column.collation.substr(0, column.collation.find('_'));
  return "CONVERT({0} USING " + charset + ") COLLATE " + column.collation;
}

// MySQL 9.6 has no md5().
void my_name_rows_by(const sql::CatalogColumn& column, TableShape& shape) {
  shape.id_of_name = id_of_name(column);
  shape.hash_of_id = "CAST((crc32(reverse({0})) & 2097151) << 32 | crc32({0}) AS SIGNED)";
}

std::string my_join_list(const std::string& table, const Listed& listed) {
  const bool by_name = !listed.of_name.empty();
  const std::string entry = "drom_ids.drom_id";
  return "JSON_TABLE($1, '$[*]' COLUMNS (drom_id " + entry_type(by_name) +
         " PATH '$')) AS drom_ids STRAIGHT_JOIN " + table + " ON " + listed.column + " = " +
         (by_name ? sql::fill_arguments(listed.of_name, {entry}) : entry);
}

std::string my_add_value(ColumnKind /*kind*/, const std::string& column,
                         const std::string& before) {
  return before + ", CAST(" + column + " AS BINARY)";
}

}  // namespace

constexpr TenantSql kMysqlTenants = {
    .schemas =
        "SELECT schema_name FROM information_schema.schemata WHERE schema_name NOT IN ('mysql', "
        "'sys', 'information_schema', 'performance_schema', coalesce(database(), ''))",
    .databases = "",
    .wanted = "",
    .settings = "",
    .select =
        "/*M! SET STATEMENT max_statement_time = 0.3 FOR */ SELECT /*+ MAX_EXECUTION_TIME(300) */",
};

constexpr OutboxSql kMysqlOutbox = {
    // MySQL has no partial indexes. (status, id) gives the due rows in order, and `waiting_key` is
    // null, and so free to skip, for rows that block no other. A generated column cannot refer to an
    // AUTO_INCREMENT one, so rows without a key are bucketed by event id. created_at and available_at
    // are TIMESTAMPs because other programs write them in their session's time zone.
    .table = R"(CREATE TABLE IF NOT EXISTS {0} (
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
  INDEX {1}_due (status, id),
  INDEX {1}_wait (waiting_key, id)
) ENGINE=InnoDB CHARACTER SET utf8mb4 COLLATE utf8mb4_bin;
)",
    // Keys of foreign tables can have any length.
    .trouble_table = R"(CREATE TABLE IF NOT EXISTS drom_trouble (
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
)",
    // Or MySQL fills the first timestamp by itself.
    .archive_column = "{0} {1} NULL",
    // Managed servers often require a primary key.
    .archive_end =
        "drom_archived_at timestamp(3) NOT NULL DEFAULT CURRENT_TIMESTAMP(3)\n  /*!80023 , "
        "drom_archive_id bigint NOT NULL AUTO_INCREMENT INVISIBLE PRIMARY KEY */\n  /*M!100303 , "
        "drom_archive_id bigint NOT NULL AUTO_INCREMENT INVISIBLE PRIMARY KEY */\n) ENGINE=InnoDB "
        "CHARACTER SET utf8mb4 COLLATE utf8mb4_bin",
    .archive_like = "",
    .add_column = "ADD COLUMN",
    .adds_computed = true,
    .status_type = "varchar(20)",
    .add_counter = "ALTER TABLE {0} ADD COLUMN {1} bigint NOT NULL AUTO_INCREMENT UNIQUE;",
    .due_index = "drom_due ",
    .check_table = nullptr,
    .unless_namesake = "",
    .statements = my_statements,
    .rows_to_mark = my_rows_to_mark,
    .before_copy = "",
    .marks_in_pairs = true,
    .follow_indexes = "",
    .waiting_key = "waiting_key",
    .among_ids =
        "({0} IN (SELECT j.x FROM JSON_TABLE({1}, '$[*]' COLUMNS (x bigint PATH '$')) AS j))",
    // By length: a key of spaces equals '' but is a key.
    .bucket = "(crc32(if(coalesce(length({0}), 0) = 0, {1}, {0})) & 63)",
    .keyless_bucket = "(crc32(if(coalesce(length(NULL), 0) = 0, {0}, NULL)) & 63)",
    .size_of = "length({0})",
    .size_of_bytes = "length({0})",
    .else_no_text = "",
    // The server drops the second part for a column that refuses null.
    .is_false_or_null = "({0} = 0 OR {0} IS NULL)",
    .is_false = "{0} = 0",
    .refuses_null = "",
    .has_default =
        "SELECT 1 FROM information_schema.columns WHERE table_name = replace(substring_index($1, '.', -1), '`', '') AND table_schema = "
        "IF(locate('.', $1) > 0, replace(substring_index($1, '.', 1), '`', ''), database()) AND column_name = $2 AND column_default <> 'NULL'",
    .plan_of = "",
    .index_in_plan = "",
    .name_rows_by = my_name_rows_by,
    .row_name = "{1}",
    .event_id = "{1}",
    .bytes_text = "lower(hex({0}))",
    .time_text = "",
    .add_value = my_add_value,
    .fingerprint =
        "CAST((crc32(reverse(concat_ws(',', {0}))) & 2097151) << 32 | crc32(concat_ws(',', {0})) "
        "AS SIGNED)",
    .among_names =
        "{0} IN (SELECT {1} FROM JSON_TABLE($1, '$[*]' COLUMNS (value varchar(6144) CHARACTER "
        "SET utf8mb4 PATH '$')) AS drom_ids)",
    .join_list = my_join_list,
    // MySQL refuses to lock a JSON_TABLE, and MariaDB has no OF.
    .lock_joined = " FOR UPDATE /*!80001 OF {0} */",
    .place = "",
    .has_place = "",
    .null_fixes_order = true,
    .time_order = "{0}",
    .sort_key = "concat({0}, ' ', {1})",
    .no_time = "NULL",
    .no_text = "NULL",
    .from_utc = "{0}",
    // A strict session cannot copy the zero dates that other programs store.
    .copied_time = "nullif({0}, 0)",
    .time_literal = "TIMESTAMP '{0}'",
    .compare_time = "{0}{1}CAST({2} AS datetime(6))",
    .utc_suffix = "",
    .clients_zone = "SELECT if(@@time_zone = 'SYSTEM', @@system_time_zone, @@time_zone)",
    .unknown_zone =
        "check its spelling, and load the server's time zone tables (mysql_tzinfo_to_sql); an "
        "offset like +02:00 needs none",
    .assign_bytes = "{0} = {1}",
    .assign_text = "{0} = {1}",
    .writers = "",
    .lock_range =
        "SELECT count(*) FROM {0} FORCE INDEX ({1}_due) WHERE status = 'due' AND id > $1 AND id "
        "<= $2 FOR UPDATE NOWAIT",
    .lock_holder =
        R"(SELECT b.trx_mysql_thread_id, timestampdiff(SECOND, b.trx_started, now()) * 1000, 'in a transaction', left(coalesce(b.trx_query, ''), 200)
FROM /*M! information_schema.innodb_lock_waits */ /*!80001 (SELECT requesting_engine_transaction_id AS requesting_trx_id,
  blocking_engine_transaction_id AS blocking_trx_id FROM performance_schema.data_lock_waits) */ AS w
  JOIN information_schema.innodb_trx AS a ON a.trx_id = w.requesting_trx_id
  JOIN information_schema.innodb_trx AS b ON b.trx_id = w.blocking_trx_id
WHERE locate($1, a.trx_query) > 0 ORDER BY b.trx_started LIMIT 1)",
    // LOCK TABLES and similar. The server reports the holder only with a plugin.
    .table_locked =
        "SELECT state FROM information_schema.processlist WHERE state LIKE 'Waiting for table%' AND "
        "locate($1, info) > 0 LIMIT 1",
    .session = "session",
    .end_session = "KILL {0}",
    .tenants = &kMysqlTenants,
};

}  // namespace drom::outbox
