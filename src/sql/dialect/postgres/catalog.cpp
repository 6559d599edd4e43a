#include "sql/dialect/catalog.hpp"

namespace drom::sql {
namespace {

ColumnKind postgres_kind(std::string_view type) {
  if (type == "smallint" || type == "integer" || type == "bigint") return ColumnKind::integer;
  if (type == "boolean") return ColumnKind::boolean;
  if (type == "bytea") return ColumnKind::bytes;
  if (type.starts_with("timestamp") && type.ends_with("without time zone"))
    return ColumnKind::local_time;
  if (type.starts_with("timestamp")) return ColumnKind::instant;
  return ColumnKind::unknown;
}

// Of the table c: its schema has no other table with the name of $2.
constexpr const char* kServesOwner =
    " AND NOT EXISTS (SELECT 1 FROM pg_class AS o JOIN pg_class AS other ON other.relname = o.relname "
    "AND other.oid <> o.oid WHERE o.oid = to_regclass($2::text) AND other.relnamespace = c.relnamespace)";

bool can_have_namesake(const std::string& owner) { return !owner.empty() && !owner.contains('.'); }

Command postgres_exists(const std::string& table, const std::string& owner) {
  if (!can_have_namesake(owner))
    return {"SELECT 1 WHERE to_regclass($1::text) IS NOT NULL", {table}};
  return {
      std::string("SELECT 1 FROM pg_class AS c WHERE c.oid = to_regclass($1::text)") + kServesOwner,
      {table, owner}};
}

Command postgres_tables(const std::string& prefix, const std::string& owner) {
  const auto [schema, name] = TableName(prefix);
  Command out{
      "SELECT c.relname::text FROM pg_class AS c JOIN pg_namespace AS n ON n.oid = "
      "c.relnamespace WHERE c.relkind = 'r' AND left(c.relname::text, length($1::text)) = "
      "lower($1::text) AND ",
      {name}};
  out.sql += schema.is_null() ? "pg_table_is_visible(c.oid)" : "n.nspname = lower($2::text)";
  if (!schema.is_null()) out.params.push_back(schema);
  if (can_have_namesake(owner)) {
    out.sql += kServesOwner;
    out.params.emplace_back(owner);
  }
  out.sql += " ORDER BY 1";
  return out;
}

Command postgres_columns(const std::string& table) {
  const auto [schema, name] = TableName(table);
  std::string exact =
      (schema.is_null() ? "" : kPostgres.quoted(schema.raw()) + ".") + kPostgres.quoted(name);
  if (table.contains('"')) exact = table;
  // With -1 a char(36) is a bpchar. Without it, it is a character, which holds only one.
  return {
      "SELECT coalesce(to_regclass($1::text), to_regclass($2::text))::text, a.attname::text, "
      "format_type(a.atttypid, -1), a.attgenerated <> '', NULL FROM pg_attribute AS a WHERE "
      "a.attrelid = coalesce(to_regclass($1::text), to_regclass($2::text)) AND a.attnum > 0 AND "
      "NOT a.attisdropped ORDER BY a.attnum",
      {exact, table}};
}

std::string postgres_sql_name(const std::string& /*table*/, const std::string& found) {
  return found;
}

Command postgres_indexes(std::string table) {
  return {
      "SELECT i.indexrelid::regclass::text, pg_get_expr(i.indpred, i.indrelid), a.attname::text, "
      "i.indisunique AND i.indnkeyatts = 1, (SELECT b.attname::text FROM pg_attribute AS b WHERE "
      "b.attrelid = i.indrelid AND b.attnum = i.indkey[1] AND i.indnkeyatts > 1) FROM pg_index AS "
      "i JOIN pg_attribute AS a ON a.attrelid = i.indrelid AND a.attnum = i.indkey[0] WHERE "
      "i.indrelid = to_regclass($1::text) AND i.indisvalid",
      {std::move(table)}};
}

// A function is harmless only if it is known to be. `trees` has all expressions that run without being
// named, but for the counter that a table owns. Those of domains, casts and operators count for every name.
// The log of an outbox reads a sequence of its own in a default.
constexpr char kLinks[] =
    R"(WITH f AS (SELECT p.oid, proname FROM pg_proc AS p JOIN pg_language AS l ON l.oid = prolang
  WHERE NOT (proname::text ~ '^(random|gen_random_uuid|uuid_generate_v.|uuidv.)$' OR (prokind <> 'a' OR p.oid < 16384) AND
    (provolatile = 'i' OR provolatile = 's' AND (p.oid < 16384 OR lanname = 'c') AND proname::text !~ '_to_xml'))),
t AS (SELECT * FROM pg_class WHERE strpos($1::text, ' ' || lower(relname::text COLLATE "C") || ' ') > 0
  AND relkind IN ('r', 'p', 'v', 'f', 'S') AND relnamespace <> 'information_schema'::regnamespace),
trees(name, tree) AS (
  SELECT relname, CASE WHEN EXISTS (SELECT 1 FROM pg_depend AS d JOIN pg_depend AS s ON (s.classid, s.objid) = (d.refclassid, d.refobjid)
      WHERE (d.classid, d.objid) = (a.tableoid, a.oid) AND s.refobjid = t.oid AND s.deptype = 'a')
    THEN regexp_replace(adbin::text, 'funcid ' || 'pg_catalog.nextval'::regproc::oid || ' ', '') ELSE adbin::text END
  FROM t JOIN pg_attrdef AS a ON adrelid = t.oid
  UNION ALL SELECT relname, conbin::text FROM t JOIN pg_constraint ON conrelid = t.oid
  UNION ALL SELECT typname, concat(typdefaultbin, conbin) FROM pg_type AS y LEFT JOIN pg_constraint ON contypid = y.oid WHERE typtype = 'd'
  UNION ALL SELECT 'a cast', 'funcid ' || castfunc FROM pg_cast WHERE oid >= 16384
  UNION ALL SELECT oprname, 'funcid ' || oprcode::oid FROM pg_operator WHERE oid >= 16384)
SELECT relname::text, NULL::text, CASE WHEN relkind NOT IN ('r', 'p') THEN 'is no table' WHEN relrowsecurity THEN 'has row security'
    ELSE 'has a trigger or a rule' END, 1 FROM t
  WHERE relkind NOT IN ('r', 'p') OR relhasrules OR relrowsecurity OR EXISTS (SELECT 1 FROM pg_trigger WHERE NOT tgisinternal
    AND tgrelid IN (SELECT t.oid UNION ALL SELECT inhrelid FROM pg_inherits WHERE inhparent = t.oid))
UNION SELECT relname::text, NULL, 'has partitions or a parent', 0 FROM t JOIN pg_inherits ON t.oid IN (inhrelid, inhparent)
UNION SELECT name::text, NULL, 'calls ' || proname, (proname NOT IN ('clock_timestamp', 'pg_sequence_last_value'))::integer
  FROM trees, regexp_matches(tree, 'funcid ([0-9]+)', 'g') AS m JOIN f ON f.oid = m[1]::oid
UNION SELECT proname::text, NULL, 'is a function that can depend on other statements', (proname <> 'clock_timestamp')::integer FROM f
  WHERE strpos($1::text, ' ' || lower(proname::text COLLATE "C") || ' ') > 0
UNION SELECT relname::text, CASE WHEN attgenerated = '' THEN attname::text END, 'can get a new ' || attname || ', to which a foreign key refers', 0
  FROM t JOIN pg_constraint ON confrelid = t.oid JOIN pg_attribute ON attrelid = t.oid AND attnum = ANY (confkey)
UNION SELECT t.relname::text, '', 'is written, and a foreign key of ' || child.relname || ' refers to it', 0
  FROM t JOIN pg_constraint ON confrelid = t.oid JOIN t AS child ON child.oid = conrelid AND child.oid <> t.oid
ORDER BY 4 DESC)";

Command explain_verbose(Command statement) {
  return {"EXPLAIN VERBOSE " + statement.sql, std::move(statement.params)};
}

}  // namespace

constexpr CatalogSql kPostgresCatalog = {
    .kind = postgres_kind,
    .exists = postgres_exists,
    .tables = postgres_tables,
    .columns = postgres_columns,
    .sql_name = postgres_sql_name,
    .indexes = postgres_indexes,
    .no_such_table = "",
    .ignores_case = true,
    .own_tables =
        "SELECT CASE WHEN pg_table_is_visible(c.oid) THEN '' ELSE n.nspname::text END, c.relname::text "
        "FROM pg_class AS c JOIN pg_namespace AS n ON n.oid = c.relnamespace WHERE c.relkind IN ('r', "
        "'p') AND NOT c.relispartition AND c.relpersistence <> 't' AND has_schema_privilege(n.oid, 'USAGE') AND "
        "has_table_privilege(c.oid, 'SELECT') AND (left(c.relname, 5) = 'drom_' OR EXISTS (SELECT 1 FROM "
        "pg_attribute WHERE attrelid = c.oid AND attname = 'payload_bytes'))",
    .own_name = "current_database()::text",
    // The search path would skip a schema that is gone or forbidden. The cast fails for the first,
    // and to_regclass() for the second.
    .enter_schema =
        "SELECT set_config('search_path', concat_ws(',', quote_ident($1::text)::regnamespace::text, "
        "nullif(set_config('drom.search_path', current_setting('search_path'), true), '')), true), "
        "to_regclass(quote_ident($1::text) || '.drom') IS NULL",
    .leave_schema = "SELECT set_config('search_path', current_setting('drom.search_path'), true)",
    .explain = explain_verbose,
    .lacks_setting = "",
    // A write also reaches a table through its parents, and through views and rules.
    .checked_at_commit =
        R"(WITH RECURSIVE t(oid) AS (SELECT tgrelid FROM pg_trigger WHERE tginitdeferred
UNION SELECT above FROM t JOIN (SELECT inhrelid, inhparent FROM pg_inherits
  UNION ALL SELECT refobjid, ev_class FROM pg_rewrite AS r JOIN pg_depend ON objid = r.oid
  WHERE classid = 'pg_rewrite'::regclass AND refclassid = 'pg_class'::regclass) AS e(oid, above) USING (oid))
SELECT DISTINCT relname::text FROM t JOIN pg_class USING (oid))",
    .links = kLinks,
    .newest_trigger = "SELECT max(oid)::text FROM pg_trigger",
    .reuses_numbers = "",
    .all_columns =
        "SELECT table_schema, table_name, column_name, data_type FROM information_schema.columns "
        "WHERE table_schema NOT IN ('pg_catalog', 'information_schema') AND (table_schema, "
        "table_name) IN (SELECT table_schema, table_name FROM information_schema.tables WHERE "
        "table_schema NOT IN ('pg_catalog', 'information_schema') AND table_type = 'BASE TABLE') "
        "ORDER BY 1, 2",
    .earlier = "{0} - interval '{1} milliseconds'",
    .counters = "SELECT relname, oid::bigint FROM pg_class WHERE relkind = 'S'",
    .skip_numbers = "SELECT setval({0}, nextval({0}) + 10000)",
    .url_scheme = "postgresql",
    // libpq lets a parameter win over the path and over an earlier parameter.
    .url_database = "dbname={0}",
    // A slot stays active for a moment after its reader has gone, and FORCE does not end that.
    .after_create = "",
    .before_drop =
        "DO $$ BEGIN FOR i IN 1..100 LOOP EXIT WHEN NOT EXISTS (SELECT FROM pg_replication_slots "
        "WHERE active AND database = '{0}'); PERFORM pg_sleep(0.1); END LOOP; END $$",
    .drop_database = "DROP DATABASE {0} WITH (FORCE)",
};

}  // namespace drom::sql
