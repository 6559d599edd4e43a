#include "connectors/debezium_postgres/listing.hpp"

#include <algorithm>

#include "base/text.hpp"
#include "connectors/debezium_postgres/definition.hpp"
#include "sql/column.hpp"

namespace drom::capture {
namespace {

// Each change of a row of the catalog gives it another xmin. Temporary tables come and go, and the
// reader truncates a table of its own, so neither counts. pg_depend has the schemas of publications.
constexpr const char* kVersion = R"(SELECT pg_current_snapshot()::text,
  (SELECT catalog_xmin::text::bigint FROM pg_replication_slots WHERE slot_name = $2::text),
  concat_ws(' ', p.xmin, to_regclass($3::text)::oid,
    (SELECT ROW(count(*), sum(xmin::text::bigint), sum(oid::bigint) FILTER (WHERE relrowsecurity AND row_security_active(oid)))
      FROM pg_class WHERE relkind IN ('r', 'p') AND relpersistence <> 't' AND relname NOT LIKE 'drom\_%'),
    (SELECT ROW(count(*), sum(xmin::text::bigint)) FROM (
      SELECT xmin FROM (SELECT xmin, attrelid FROM pg_attribute WHERE attnum > 0 AND attrelid >= 16384
        UNION ALL SELECT xmin, indrelid FROM pg_index) AS a
      WHERE attrelid NOT IN (SELECT oid FROM pg_class WHERE relpersistence = 't')
      UNION ALL SELECT xmin FROM pg_namespace UNION ALL SELECT xmin FROM pg_inherits
      UNION ALL SELECT xmin FROM pg_policy UNION ALL SELECT xmin FROM pg_auth_members UNION ALL SELECT xmin FROM pg_enum
      UNION ALL SELECT xmin FROM pg_depend WHERE refclassid = 'pg_publication'::regclass AND refobjid = p.oid) AS x),
    (SELECT ROW(oid, rolsuper, rolinherit) FROM pg_roles WHERE rolname = current_user)),
  quote_ident(current_user), p.oid, concat(CASE WHEN p.pubinsert THEN 'c' END, CASE WHEN p.pubupdate THEN 'u' END,
    CASE WHEN p.pubdelete THEN 'd' END, CASE WHEN p.pubtruncate THEN 't' END),
  p.pubviaroot, current_setting('server_version_num')::integer, to_jsonb(p) ->> 'pubgencols' = 's', p.puballtables,
  (SELECT t::oid FROM to_regclass($3::text) AS t WHERE has_table_privilege(t, 'SELECT')), p.xmin::text::bigint,
  EXISTS (SELECT FROM pg_attribute WHERE attrelid = to_regclass($3::text) AND attname = 'doubt')
FROM (SELECT) AS one LEFT JOIN pg_publication AS p ON p.pubname = $1::text)";

constexpr const char* kNoCompiler = "SELECT set_config('jit', 'off', true)";
// The subqueries run once for each table, so a plan from the time of a small catalog must not scan.
constexpr const char* kByIndex =
    "SELECT set_config('jit', 'off', true), set_config('enable_seqscan', 'off', true)";

// No command alters a system column, so its row tells who has created the table. DETACH PARTITION
// leaves one trace: it alters all other columns. The cast of prpubid rules out the index of that
// column, by which each table would read the entries of all.
constexpr const char* kTables =
    R"(SELECT c.oid, n.nspname::text, c.relname::text, format('%I.%I', n.nspname, c.relname),
  c.relkind = 'p', c.relpersistence = 'p',
  s.xmin::text::bigint, r.*, {0}, NOT c.relispartition AND NOT EXISTS (SELECT FROM pg_attribute AS a
    WHERE a.attrelid = c.oid AND a.attnum > 0 AND NOT a.attisdropped AND a.xmin = s.xmin OFFSET 0)
FROM pg_class AS c JOIN pg_namespace AS n ON n.oid = c.relnamespace
CROSS JOIN LATERAL (SELECT xmin FROM pg_attribute WHERE attrelid = c.oid AND attnum = -1 OFFSET 0) AS s
LEFT JOIN LATERAL (SELECT oid, xmin::text::bigint, to_jsonb(e) ->> 'prqual' IS NOT NULL, to_jsonb(e) -> 'prattrs'
  FROM pg_publication_rel AS e WHERE prrelid = c.oid AND prpubid::bigint = $1::bigint OFFSET 0) AS r ON true
WHERE c.relkind IN ('r', 'p') AND c.relpersistence <> 't' AND n.nspname NOT IN ('pg_catalog', 'information_schema'))";
// Null if its schema is not published. Only SET SCHEMA alters that row of pg_depend.
constexpr const char* kSchemaCover = R"((SELECT concat(p.oid, '/', (SELECT xmin FROM pg_depend
    WHERE classid = 'pg_class'::regclass AND objid = c.oid AND refclassid::bigint = 'pg_namespace'::regclass::bigint LIMIT 1))
  FROM pg_publication_namespace AS p WHERE pnnspid = n.oid AND pnpubid = $1::bigint::oid))";

// ATTACH PARTITION alters the columns in the command that adds this row, and PARTITION OF does not.
constexpr const char* kParents =
    R"(SELECT inhparent, inhrelid, xmin::text::bigint, EXISTS (SELECT FROM pg_attribute AS a
  WHERE a.attrelid = i.inhrelid AND a.attnum > 0 AND a.xmin = i.xmin AND a.cmin = i.cmin OFFSET 0) FROM pg_inherits AS i)";

// A rewrite also replaces the indexes, whose rows of pg_class change for fewer other reasons.
constexpr const char* kDetails = R"(SELECT c.oid,
  (SELECT json_agg(json_build_array(attname, xmin::text::bigint, atthasmissing, attnum, concat_ws(' ', atttypid || '/' || atttypmod,
      (SELECT d.oid FROM pg_attrdef AS d WHERE atthasdef AND adrelid = attrelid AND adnum = attnum)), attgenerated <> '') ORDER BY attnum)
    FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped),
  has_schema_privilege(c.relnamespace, 'USAGE') AND has_any_column_privilege(c.oid, 'SELECT'), {0},
  c.relreplident = 'f' OR EXISTS (SELECT FROM pg_index AS i WHERE i.indrelid = c.oid AND i.indisvalid AND i.indimmediate
    AND (c.relreplident = 'd' AND i.indisprimary OR c.relreplident = 'i' AND i.indisreplident)),
  (SELECT max(a.attgenerated::text) FROM pg_attribute AS a
    WHERE a.attrelid = c.oid AND a.attnum > 0 AND a.attgenerated <> '' AND NOT a.attisdropped
    AND (c.relreplident = 'f' AND current_setting('server_version_num')::integer >= 180000 OR EXISTS (SELECT FROM pg_index AS i
      WHERE i.indrelid = c.oid AND (i.indisprimary OR i.indisreplident) AND a.attnum = ANY(i.indkey)))),
  k.columns::text, NOT k.indimmediate, c.relfilenode,
  CASE WHEN c.relfilenode NOT IN (0, c.oid) THEN coalesce((SELECT x.xmin FROM pg_class AS x
    WHERE x.oid = (SELECT min(indexrelid::bigint)::oid FROM pg_index WHERE indrelid = c.oid)), c.xmin)::text::bigint END,
  (SELECT xmin::text::bigint FROM pg_type WHERE oid = c.reltype),
  (SELECT json_object_agg(e.oid, hashtext(e.enumlabel::text)) FROM pg_enum AS e WHERE e.enumtypid = ANY(ARRAY(
    WITH RECURSIVE t(id) AS (SELECT atttypid FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 AND atttypid >= 16384
      UNION SELECT (SELECT greatest(typelem, typbasetype) FROM pg_type WHERE oid = id) FROM t WHERE id >= 16384)
    SELECT id FROM t))),
  c.relreplident = 'f'
FROM unnest($1::text::oid[]) AS u JOIN pg_class AS c ON c.oid = u LEFT JOIN LATERAL ({1}) AS k ON true)";

uint32_t id_in(const Value& value) { return static_cast<uint32_t>(sql::integer(value)); }
bool is_true(const Value& value) { return value == Value(true); }

Listed listed_in(const List& row, const Options& options) {
  Listed out;
  out.id = id_in(row[0]);
  out.schema = row[1].to_text();
  out.table = row[2].to_text();
  out.name = out.schema + "." + out.table;
  out.sql_name = row[3].to_text();
  out.partitioned = is_true(row[4]);
  out.logged = is_true(row[5]);
  out.created_by = id_in(row[6]);
  out.entry = row[7].to_text();
  out.published_by = id_in(row[8]);
  out.covered = !row[11].is_null();
  if (out.entry.empty()) out.cover = row[11].to_text();
  out.filtered = is_true(row[9]) && !out.covered;
  if (row[10].is_list())
    for (const Value& number : *row[10].as_list()) out.published_columns.push_back(id_in(number));
  out.seems_detached = is_true(row[12]);
  out.captured = options.captures(out.schema, out.table);
  return out;
}

void add_details(Listed& table, const List& row) {
  // What the creating transaction did is no later change.
  const auto later = [&](const Value& xid) {
    return id_in(xid) == table.created_by ? 0 : id_in(xid);
  };
  if (row[1].is_list())
    for (const Value& entry : *row[1].as_list()) {
      const List& column = *entry.as_list();
      table.columns.push_back({column[0].to_text(), later(column[1]), is_true(column[2]),
                               id_in(column[3]), column[4].to_text(), is_true(column[5])});
    }
  table.readable = is_true(row[2]);
  table.hides_rows = is_true(row[3]);
  table.has_identity = is_true(row[4]);
  table.generated = row[5].to_text();
  table.key = row[6].to_text();
  table.deferrable = is_true(row[7]);
  table.file = id_in(row[8]);
  table.rewritten_by = later(row[9]);
  table.renamed_by = later(row[10]);
  table.identity_is_full = is_true(row[12]);
  if (row[11].is_object())
    for (const auto& [label, hash] : *row[11].as_object()) table.labels[id_in(label)] = id_in(hash);
}

async<Result<void>> list_tables(sql::Database& database, const Options& options, const List& head,
                                Listing& out) {
  const char* covered = sql::integer(head[7]) >= 150'000 ? kSchemaCover : "NULL";
  if (is_true(head[9])) covered = "''";
  std::vector<sql::Command> commands;
  commands.push_back({kByIndex, {}});
  commands.push_back({sql::fill_arguments(kTables, {covered}), {head[4]}});
  commands.push_back({kParents, {}});
  if (out.loads_table != 0)
    commands.push_back({std::string("SELECT split_part(stamp, '/', 1), name, ") +
                            (out.stores_looks ? "seen" : "NULL") + " FROM " + options.loads_table(),
                        {}});
  const Result<std::vector<sql::Rows>> found = co_await database.execute_all(std::move(commands));
  if (!found) co_return found.error();
  for (const List& row : (*found)[1].rows)
    out.tables.emplace(id_in(row[0]), listed_in(row, options));
  for (const List& row : (*found)[2].rows) {
    if (!out.find(id_in(row[0])) || !out.find(id_in(row[1]))) continue;  // an index
    Listed& parent = out.tables.at(id_in(row[0]));
    Listed& child = out.tables.at(id_in(row[1]));
    parent.children.push_back(child.id);
    if (parent.partitioned) child.parent = parent.id;
    if (is_true(row[3]) || id_in(row[2]) != child.created_by) child.attached_by = id_in(row[2]);
  }
  const Listed* const loads = out.find(out.loads_table);
  out.loads_name = loads && loads->schema != "public" ? loads->sql_name : options.loads_table();
  if (out.loads_table != 0)
    for (const List& row : found->back().rows)
      out.known[id_in(row[0])] = {row[1].to_text(), row[2].to_text()};
  co_return Result<void>();
}

async<Result<void>> list_details(sql::Database& database, Listing& out) {
  std::vector<uint32_t> wanted;
  for (const auto& [id, table] : out.tables) {
    const Listed* up = &table;
    while (up && !up->captured) up = out.find(up->parent);
    if (up || table.seems_detached) wanted.push_back(id);
    if (table.seems_detached) out.detached.push_back(id);
  }
  std::vector<sql::Command> commands;
  commands.push_back({kByIndex, {}});
  commands.push_back({sql::fill_arguments(kDetails, {kHidesRows, kKeyIndex}), {oid_array(wanted)}});
  const Result<std::vector<sql::Rows>> found = co_await database.execute_all(std::move(commands));
  if (!found) co_return found.error();
  std::map<uint32_t, const List*> details;
  for (const List& row : found->back().rows)
    if (!row[2].is_null()) details[id_in(row[0])] = &row;
  for (const uint32_t id : wanted) {
    if (details.contains(id))
      add_details(out.tables.at(id), *details[id]);
    else
      out.tables.erase(id);  // it has just been dropped
  }
  co_return Result<void>();
}

}  // namespace

bool Listed::has_column(const std::string& column) const {
  return std::ranges::count(columns, column, &Column::name) > 0;
}

std::vector<std::string> Listed::key_names() const {
  std::vector<std::string> out;
  const auto numbers = fields_of(trim(key, "{}"), ',');
  for (const Column& column : columns)
    if (std::ranges::count(numbers, std::to_string(column.number)) > 0) out.push_back(column.name);
  std::ranges::sort(out);
  return out;
}

bool Listed::has_columns(const std::vector<std::string>& names) const {
  return std::ranges::all_of(names, [this](const std::string& one) { return has_column(one); });
}

const Listed* Listing::find(uint32_t id) const {
  const auto at = tables.find(id);
  return at == tables.end() ? nullptr : &at->second;
}

std::vector<const Listed*> Listing::leaves(const Listed& table) const {
  std::vector<const Listed*> out{&table};
  for (size_t i = 0; i < out.size(); ++i)
    for (const uint32_t child : out[i]->children)
      if (out[i]->partitioned && find(child)) out.push_back(find(child));
  std::erase_if(out, [](const Listed* one) { return one->partitioned; });
  return out;
}

std::string oid_array(const std::vector<uint32_t>& ids) {
  return "{" + separated(ids, ",", [](uint32_t id) { return std::to_string(id); }) + "}";
}

async<Result<Look>> look_at_catalog(sql::Database& database, const Options& options,
                                    std::shared_ptr<const Listing> last) {
  std::vector<sql::Command> commands;
  commands.push_back({kNoCompiler, {}});
  commands.push_back({kVersion, {options.publication, options.slot, options.loads_table()}});
  const Result<std::vector<sql::Rows>> found = co_await database.execute_all(std::move(commands));
  if (!found) co_return found.error();
  const List& head = found->back().rows.at(0);
  Look out{std::move(last), head[0].to_text(), id_in(head[1])};
  if (out.listing && out.listing->version == head[2].raw()) co_return out;
  const auto listing = std::make_shared<Listing>();
  listing->version = head[2].to_text();
  listing->user = head[3].to_text();
  listing->publication = head[4].to_text();
  listing->operations = head[5].to_text();
  listing->via_root = head[6].is_null() ? options.publishes_via_root : head[6] == Value(true);
  listing->can_publish_generated = sql::integer(head[7]) >= 180'000;
  listing->publishes_generated =
      head[4].is_null() ? listing->can_publish_generated : is_true(head[8]);
  listing->loads_table = id_in(head[10]);
  listing->altered_by = id_in(head[11]);
  listing->stores_looks = is_true(head[12]);
  Result<void> listed = co_await list_tables(database, options, head, *listing);
  if (listed) listed = co_await list_details(database, *listing);
  if (!listed) co_return listed.error();
  out.listing = listing;
  co_return out;
}

}  // namespace drom::capture
