#include "base/text.hpp"
#include "sql/checkup/rights.hpp"
#include "sql/dialect/catalog.hpp"
#include "sql/dialect/store_sql.hpp"
#include "sql/tokens.hpp"

namespace drom::sql {
namespace {

// MERGE is right only with a lock hint. Here a row that another transaction inserts or deletes
// meanwhile costs a further round. A duplicate would end the transaction with XACT_ABORT.
constexpr const char* kUpsertLoop =
    R"(DECLARE @all int = (SELECT count(*) FROM {rows}), @done int = 0, @round int = 0;
SET XACT_ABORT OFF;
WHILE @done < @all BEGIN TRY
  SET @round += 1;
  IF @round > 10 THROW 51205, 'other transactions keep changing these rows', 1;
  UPDATE {table} SET {changes} FROM {rows} WHERE {same};
  SET @done = @@ROWCOUNT;
  IF @done < @all BEGIN
    INSERT INTO {table} ({columns}) SELECT * FROM {rows} WHERE NOT EXISTS (SELECT 1 FROM {table} WHERE {same});
    SET @done += @@ROWCOUNT;
  END
END TRY BEGIN CATCH IF error_number() NOT IN (2601, 2627) THROW; END CATCH;
SET XACT_ABORT ON;
SELECT @done AS drom_affected)";

std::string upsert_in_rounds(const Upsert& upsert) {
  std::string same, changes = upsert.changes;
  for (const std::string_view column : fields_of(upsert.key, ','))
    same += fill_arguments(same.empty() ? "{0}.{1} = excluded.{1}" : " AND {0}.{1} = excluded.{1}",
                           {upsert.table, trim(column)});
  for (const std::string& column : upsert.overwritten) {
    const bool given = (", " + upsert.columns + ",").find(" " + column + ",") != kNone;
    changes +=
        (changes.empty() ? "" : ", ") + column + " = " + (given ? "excluded." + column : "DEFAULT");
  }
  return fill(kUpsertLoop,
              {{"table", upsert.table},
               {"columns", upsert.columns},
               {"same", same},
               {"changes", changes},
               {"rows", "(" + upsert.rows + ") AS excluded (" + upsert.columns + ")"}});
}

SessionState sqlserver_state_left(const std::vector<std::string_view>& tokens) {
  using enum SessionState::Kind;
  // A batch with parameters runs like a procedure, which ends its options and temporary tables.
  const bool scoped = std::ranges::count(tokens, "$1") > 0;
  if (has_words(tokens, "table|into #") && !has_words(tokens, "drop table") &&
      !has_words(tokens, "insert into #"))
    return {scoped ? unseen : kept, "the temporary table"};
  if (has_words(tokens, "set language|dateformat|datefirst|deadlock_priority|identity_insert") &&
      !has_words(tokens, "off"))
    return {scoped ? unseen : kept, "the setting"};
  if (has_words(tokens, "sp_getapplock|sys.sp_getapplock") && has_words(tokens, "'session'"))
    return {kept, "the lock"};
  if (has_words(tokens, "sp_set_session_context|sys.sp_set_session_context") ||
      has_words(tokens, "set context_info") || has_words(tokens, "exec|execute as user|login"))
    return {context, "the context of the session"};
  return {is_plain_statement(tokens) && !has_words(tokens, "exec|execute|#|identity_insert")
              ? none
              : unseen};
}

}  // namespace

constexpr Syntax kSqlserver = {
    .dialect = Dialect::sqlserver,
    .name = "sqlserver",
    .telemetry_name = "microsoft.sql_server",
    .catalog = kSqlserverCatalog,
    .stores = kSqlserverStores,
    .checks = &kSqlserverChecks,
    .embedded = false,
    .single_writer = false,
    .pipelines = false,
    .one_statement_per_trip = true,
    .replicates = false,
    .search_path = false,
    .sqlstates = true,
    .dynamic_types = false,
    .rowids = false,
    .partial_indexes = false,
    .compares_pairs = false,
    .writable_ctes = false,
    .arrays = false,
    .pads = true,
    // 5000 locks of one statement become a lock of the table.
    .rows_per_write = 2000,
    .quote = '"',
    .backslash_escapes = false,
    .tagged_texts = false,
    .hash_comments = false,
    .nested_comments = true,
    .code_comments = false,
    .user_variables = true,
    .declared_variables = true,
    .bracket_names = true,
    .sign_operators = false,
    .drops_offsets = true,
    .tells_types = false,
    .inner_commits = false,  // the transactions of a procedure nest
    .state_left = sqlserver_state_left,
    .script_start = "SET QUOTED_IDENTIFIER ON;\n",
    .now = "sysutcdatetime()",
    .now_ms = "datediff_big(millisecond, CAST('19700101' AS datetime2), sysutcdatetime())",
    .statement_now_ms =
        "datediff_big(millisecond, CAST('19700101' AS datetime2), sysutcdatetime())",
    .now_utc = "sysutcdatetime()",
    .never = "CAST('99991231' AS datetime2)",
    // DATEADD takes 32 bits.
    .after_ms =
        "dateadd(millisecond, CAST({0} % 86400000 AS int), dateadd(day, CAST({0} / 86400000 AS int), "
        "sysutcdatetime()))",
    .from_ms =
        "dateadd(millisecond, CAST({0} % 86400000 AS int), dateadd(day, CAST({0} / 86400000 AS int), "
        "CAST('19700101' AS datetime2)))",
    .is_past = "({0} <= sysutcdatetime())",
    .is_older =
        "{0} < dateadd(millisecond, -CAST({2} % 86400000 AS int), dateadd(day, -CAST({2} / 86400000 AS "
        "int), sysutcdatetime()))",
    .ms_until = "datediff_big(millisecond, sysutcdatetime(), {0})",
    .age_ms = "datediff_big(millisecond, {0}, sysutcdatetime())",
    .one_moment = {"DECLARE @now datetime2 = sysutcdatetime();\n", "({0} <= @now)"},
    .named_zone = {"(CAST({0} AS datetime2) AT TIME ZONE '{1}')",
                   "CAST(sysdatetimeoffset() AT TIME ZONE '{0}' AS datetime2)"},
    .zone_offset = {"todatetimeoffset(CAST({0} AS datetime2), '{1}')",
                    "CAST(switchoffset(sysdatetimeoffset(), '{0}') AS datetime2)"},
    .cast = "{0}",
    .yes = "1",
    .boolean = "'{0}'",
    .is_not_yes = "coalesce({0}, 0) = 0",
    .is_true = "(CASE WHEN {0} THEN 1 ELSE 0 END = 1)",
    .uuid = "lower(CAST(newid() AS nvarchar(36)))",
    .as_text = "(CAST({0} AS nvarchar(max)) COLLATE Latin1_General_100_BIN2)",
    .whole = "({0} + N'|')",
    .begins = "left({0}, len({1} + N'|') - 1) = {1}",
    .has_bit =
        "({0} & CASE {1} WHEN 63 THEN CAST(0x8000000000000000 AS bigint) ELSE power(CAST(2 AS bigint), "
        "{1} % 63) END) <> 0",
    .contains =
        "charindex(CAST({1} AS varchar(8000)), CAST({0} AS varchar(8000)) COLLATE Latin1_General_100_BIN2) > 0",
    .in_ids = "({0} IN (SELECT j.x FROM openjson({1}) WITH (x bigint '$') AS j))",
    .ids_table = "openjson({0}) WITH (value {2} '$') AS {1}",
    .in_texts =
        "(SELECT (j.x + N'|') COLLATE Latin1_General_100_BIN2 FROM openjson({0}) WITH (x nvarchar(max) '$') AS j)",
    .in_query = "IN ({0})",
    .empty_set = "SELECT N'' WHERE 1 = 0",
    // By way of bytes a text loses the collation of the database, which can conflict with a column's.
    .unpack = "SELECT CAST(CAST(value AS varbinary(max)) AS nvarchar(max)) FROM openjson(",
    .first_rows = "OFFSET 0 ROWS FETCH NEXT {0} ROWS ONLY",
    .row_after = " OFFSET {0} ROWS FETCH NEXT 1 ROWS ONLY",
    .any_order = " ORDER BY (SELECT NULL)",
    .returning = "",
    .insert_new = "DECLARE @done int = 0; SET XACT_ABORT OFF; BEGIN TRY INSERT INTO",
    .unless_known =
        "; SET @done = @@ROWCOUNT; END TRY BEGIN CATCH IF error_number() NOT IN (2601, 2627) THROW; END "
        "CATCH; SET XACT_ABORT ON; SELECT @done AS drom_affected",
    .on_conflict = "",
    .inserted = "",
    .own_upsert = upsert_in_rounds,
    .delete_some = "DELETE TOP ({4}) FROM {0} WITH (UPDLOCK, READPAST, ROWLOCK) WHERE {2}",
    .for_update = "",
    .latest_rows = "",
    .force_index = "",
    .by_key = "{0}",
    .delete_by_key = "DELETE FROM {0}",
};

}  // namespace drom::sql
