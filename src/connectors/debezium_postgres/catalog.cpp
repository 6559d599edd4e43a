#include "connectors/debezium_postgres/catalog.hpp"

#include <algorithm>
#include <map>
#include <set>

#include "base/text.hpp"
#include "drom/base/json.hpp"
#include "outbox/table/log_sql.hpp"
#include "spi/load/call_sites.hpp"
#include "sql/column.hpp"

namespace drom::capture {
namespace {

constexpr size_t kOrderKeyMax = 500;  // it is indexed

constexpr const char* kPublication = R"(SELECT pg_current_snapshot()::text, p.oid, p.pubviaroot,
  concat(CASE WHEN p.pubinsert THEN 'c' END, CASE WHEN p.pubupdate THEN 'u' END,
    CASE WHEN p.pubdelete THEN 'd' END, CASE WHEN p.pubtruncate THEN 't' END), quote_ident(current_user),
  current_setting('server_version_num')::integer >= 180000, to_jsonb(p) ->> 'pubgencols' = 's'
FROM (SELECT) AS one LEFT JOIN pg_publication AS p ON p.pubname = $1::text)";

// PostgreSQL 14 has no filters or column lists, so they are taken from JSON.
constexpr const char* kTables = R"(SELECT c.oid, n.nspname::text, c.relname::text, c.relkind = 'p',
  CASE WHEN c.relispartition THEN (SELECT json_agg(a.relid::oid::bigint)
    FROM pg_partition_ancestors(c.oid) AS a WHERE a.relid <> c.oid) END, to_jsonb(p)
FROM pg_class AS c JOIN pg_namespace AS n ON n.oid = c.relnamespace
LEFT JOIN pg_publication_tables AS p ON p.pubname = $1::text AND p.schemaname = n.nspname AND p.tablename = c.relname
WHERE c.relkind IN ('r', 'p') AND c.relpersistence <> 't' AND n.nspname NOT IN ('pg_catalog', 'information_schema')
ORDER BY 2, 3)";

// Before PostgreSQL 18 the stream has no generated columns.
constexpr const char* kDefinition =
    R"((SELECT json_agg(json_build_array(attname, atttypid::bigint, atttypmod,
    format_type(atttypid, atttypmod)) ORDER BY attnum)::text FROM pg_attribute
  WHERE attrelid = {0} AND attnum > 0 AND NOT attisdropped
    AND (attgenerated = '' OR current_setting('server_version_num')::integer >= 180000)))";

constexpr const char* kDetails =
    R"(SELECT c.oid, {0}, format('%I.%I', n.nspname, c.relname), c.relpersistence = 'p',
  (SELECT string_agg(format('ALTER TABLE %s.%I REPLICA IDENTITY FULL;', l.relnamespace::regnamespace, l.relname), ' ')
    FROM pg_class AS l WHERE l.oid IN (SELECT c.oid UNION SELECT relid FROM pg_partition_tree(c.oid))
    AND l.relkind = 'r' AND l.relreplident <> 'f' AND NOT EXISTS (SELECT FROM pg_index AS i
      WHERE i.indrelid = l.oid AND i.indisvalid AND i.indimmediate
      AND (l.relreplident = 'd' AND i.indisprimary OR l.relreplident = 'i' AND i.indisreplident))),
  has_schema_privilege(n.oid, 'USAGE') AND has_any_column_privilege(c.oid, 'SELECT'),
  (SELECT r.oid FROM pg_publication_rel AS r WHERE r.prrelid = c.oid AND r.prpubid = $2::bigint),
  (SELECT max(a.attgenerated::text) FROM pg_attribute AS a JOIN pg_class AS l ON l.oid = a.attrelid
    WHERE l.oid IN (SELECT c.oid UNION SELECT relid FROM pg_partition_tree(c.oid)) AND NOT a.attisdropped
    AND (l.relreplident = 'f' AND current_setting('server_version_num')::integer >= 180000 OR EXISTS (SELECT FROM pg_index AS i
      WHERE i.indrelid = l.oid AND (i.indisprimary OR i.indisreplident) AND a.attnum = ANY(i.indkey))))
FROM pg_class AS c JOIN pg_namespace AS n ON n.oid = c.relnamespace WHERE c.oid = ANY($1::text::oid[]))";

// The primary key, unless a delete would not have all of its columns.
constexpr const char* kKey =
    R"(SELECT current_database()::text, (SELECT (SELECT json_agg(a.attname ORDER BY k.n)
    FROM unnest(i.indkey) WITH ORDINALITY AS k(attnum, n)
    JOIN pg_attribute AS a ON a.attrelid = i.indrelid AND a.attnum = k.attnum WHERE k.n <= i.indnkeyatts)
  FROM pg_index AS i WHERE i.indrelid = $1::bigint AND (i.indisreplident OR i.indisprimary AND NOT EXISTS (
    SELECT FROM pg_index AS r WHERE r.indrelid = i.indrelid AND r.indisreplident
      AND NOT i.indkey::int2[] <@ r.indkey::int2[]))
  ORDER BY i.indisprimary DESC LIMIT 1))";

template <class Range>
std::string oid_array(const Range& ids) {
  return "{" + separated(ids, ",", [](auto id) { return std::to_string(id); }) + "}";
}

const List& list_in(const Value& value) {
  static const List kEmpty;
  return value.is_list() ? *value.as_list() : kEmpty;
}

// A row of kTables.
struct Listed {
  bool is_below(const std::set<int64_t>& tables) const {
    return std::ranges::any_of(ancestors,
                               [&](const Value& up) { return tables.contains(sql::integer(up)); });
  }
  int64_t id = 0;
  std::string schema, name;
  bool partitioned = false;
  List ancestors;
  Value published;  // its row of pg_publication_tables
};

// Sorts the captured tables into those that are published, can be published, or have a problem.
class Surveyor {
 public:
  Surveyor(const Options& options, const List& publication, const sql::Rows& tables)
      : options_(options), publication_(publication[1]), user_(publication[4].to_text()) {
    out.snapshot = publication[0].to_text();
    via_root_ = publication[2] != Value(false);
    can_publish_generated_ = publication[5] == Value(true);
    has_generated_ =
        publication_.is_null() ? can_publish_generated_ : publication[6] == Value(true);
    // A table without a key can be published only without updates and deletes.
    const bool only_adds = options.skips('u') && options.skips('d');
    operations_ = !publication_.is_null() ? publication[3].to_text() : only_adds ? "ct" : "cudt";
    for (const List& row : tables.rows) {
      Listed one{sql::integer(row[0]),  row[1].to_text(), row[2].to_text(),
                 row[3] == Value(true), list_in(row[4]),  row[5]};
      if (one.published.is_object()) published_.insert(one.id);
      if (options.captures(one.schema, one.name)) listed_.emplace(one.id, std::move(one));
    }
    for (const auto& [id, one] : listed_) {
      captured.insert(id);
      for (const Value& ancestor : one.ancestors) split_.insert(sql::integer(ancestor));
    }
  }

  void take(const List& details) {
    const Listed& listed = listed_.at(sql::integer(details[0]));
    // Its rows come under the name of its root, or under those of its partitions.
    if (!listed.published.is_object() &&
        (via_root_ ? listed.is_below(captured) : split_.contains(listed.id)))
      return;
    const std::string name = details[2].to_text();
    if (details[5] != Value(true))
      return problem(user_ + " cannot read table " + name,
                     "GRANT SELECT ON " + name + " TO " + user_ + "; and USAGE on its schema");
    // Before PostgreSQL 18 its changes would lack a part of the key, and from then on its writes fail.
    if (const std::string_view generated = details[7].raw();
        !generated.empty() && (generated == "v" || !has_generated_))
      return problem("the key or replica identity of table " + name +
                         " has a generated column that is not published",
                     generated == "s" && can_publish_generated_
                         ? "run: " + alter() + " SET (publish_generated_columns = stored);"
                         : "give it a primary key of plain columns, and REPLICA IDENTITY DEFAULT");
    if (listed.published.is_object()) return out.tables.push_back(table_of(listed, details));
    if (details[3] != Value(true))
      return problem("table " + name + " is unlogged, so it has no changes",
                     "ALTER TABLE " + name + " SET LOGGED; or name it in tableExcludeList");
    if (via_root_ && listed.is_below(published_))
      return problem("the publication tells of partition " + name + " under the name of its root",
                     "name the root in tableIncludeList");
    if (listed.partitioned && !via_root_)
      return problem(
          "the publication tells of table " + name + " under the names of its partitions",
          "name these in tableIncludeList, or run: " + alter() +
              " SET (publish_via_partition_root = true);");
    if (!details[4].is_null() && operations_.find_first_of("ud") != std::string::npos)
      return problem(
          "table " + name +
              " has no replica identity, so its updates and deletes would fail once it is published",
          "add a primary key, or run: " + details[4].to_text());
    missing_.push_back("ONLY " + name);
    missing_ids_.push_back(listed.id);
  }

  void finish() {
    out.unpublished = oid_array(missing_ids_);
    for (const NameFilter::Pattern& pattern : options_.tables.include)
      if (std::ranges::none_of(listed_, [&](const auto& one) {
            return pattern.matches(one.second.schema + "." + one.second.name);
          }))
        out.warnings.emplace_back(ErrorKind::config, "no table matches '" + pattern.text + "' yet",
                                  "tableIncludeList takes regular expressions for SCHEMA.TABLE");
    for (const char operation : std::string_view("cudt"))
      if (!options_.skips(operation) && operations_.find(operation) == std::string::npos)
        problem("publication " + options_.publication + " leaves out the operation " + operation,
                "name it in skippedOperations, or run: " + alter() +
                    " SET (publish = 'insert, update, delete, truncate');");
    if (publication_.is_null())
      out.publish = "CREATE PUBLICATION " + quoted_name(options_.publication) +
                    (missing_.empty() ? "" : " FOR TABLE ") + separated(missing_) +
                    " WITH (publish_via_partition_root = true" +
                    (has_generated_ ? ", publish_generated_columns = stored" : "") +
                    (operations_ == "ct" ? ", publish = 'insert, truncate');" : ");");
    else if (!missing_.empty())
      out.publish = alter() + " ADD TABLE " + separated(missing_) + ";";
    // A slot cannot be read with a publication that is younger than its position.
    if (publication_.is_null() && options_.takes_over)
      problem("publication " + options_.publication + " does not exist",
              "set publicationName to that of the connector, or remove takeOver");
    else if (!options_.publishes && !out.publish.empty())
      problem("publication " + options_.publication + " lacks captured tables",
              "run: " + out.publish);
    else
      return;
    out.publish.clear();
  }

  Survey out;
  std::set<int64_t> captured;

 private:
  std::string alter() const { return "ALTER PUBLICATION " + quoted_name(options_.publication); }
  void problem(std::string what, std::string cure) {
    out.problems.emplace_back(ErrorKind::config, std::move(what), std::move(cure));
  }

  Table table_of(const Listed& listed, const List& details) const {
    Table table;
    table.name = listed.schema + "." + listed.name;
    table.sql_name = details[2].to_text();
    table.partitioned = listed.partitioned;
    table.definition = details[1].to_text();
    table.stamp =
        std::to_string(listed.id) + "/" + publication_.to_text() + "/" + details[6].to_text();
    const Object& published = *listed.published.as_object();
    if (const Value* const filter = published.find("rowfilter")) table.filter = filter->to_text();
    const Value* const names = published.find("attnames");
    sql::WalRelation& relation = table.relation;
    relation.id = static_cast<uint32_t>(listed.id);
    relation.schema = listed.schema;
    relation.name = listed.name;
    const Result<Value> definition = parse_json(table.definition);
    if (!definition) return table;  // it has no columns
    for (const Value& entry : list_in(*definition)) {
      const List& column = list_in(entry);
      if (names && std::ranges::count(list_in(*names), column[0]) == 0) continue;
      table.columns.push_back({column[0].to_text(), column[3].to_text()});
      relation.columns.push_back(column[0].to_text());
      relation.types.push_back(static_cast<unsigned>(sql::integer(column[1])));
      relation.modifiers.push_back(static_cast<int32_t>(sql::integer(column[2])));
    }
    return table;
  }

  const Options& options_;
  Value publication_;  // its oid; null: there is none
  std::string user_;
  bool via_root_ = true;
  bool can_publish_generated_ = false, has_generated_ = false;
  std::string operations_;
  std::map<int64_t, Listed> listed_;  // the captured ones
  std::set<int64_t> published_;
  std::set<int64_t> split_;  // have a partition that is captured
  std::vector<std::string> missing_;
  std::vector<int64_t> missing_ids_;
};

// The catalog is of now, and the stream can be older. Its identity then has to do.
std::vector<size_t> key_of(const sql::WalRelation& relation, const List& names) {
  std::vector<size_t> out;
  for (const Value& name : names) {
    const auto at = static_cast<size_t>(std::ranges::find(relation.columns, name.raw()) -
                                        relation.columns.begin());
    if (at == relation.columns.size() ||
        (!relation.identity.empty() && std::ranges::count(relation.identity, at) == 0)) {
      out.clear();
      break;
    }
    out.push_back(at);
  }
  return out.empty() && !relation.identity_is_full ? relation.identity : out;
}

}  // namespace

const Table::Column* Table::find(const std::string& column) const {
  const auto at = std::ranges::find(columns, column, &Column::name);
  return at == columns.end() ? nullptr : &*at;
}

const Table* Survey::find(uint32_t id) const {
  const auto at =
      std::ranges::find(tables, id, [](const Table& table) { return table.relation.id; });
  return at == tables.end() ? nullptr : &*at;
}

std::string quoted_name(std::string_view name) {
  return sql::Syntax::of(outbox::kLogDialect).quoted(name);
}

std::string compare_key(const Table& table, const Shape& shape, std::string_view sign) {
  std::vector<std::string> names, values;
  for (const size_t i : shape.key) {
    const Table::Column* const column = table.find(shape.columns[i].name);
    if (!column) return "";
    names.push_back(quoted_name(column->name));
    values.push_back("$" + std::to_string(names.size()) + "::text::" + column->sql_type);
  }
  return names.empty()
             ? ""
             : "(" + separated(names) + ") " + std::string(sign) + " (" + separated(values) + ")";
}

sql::Command text_settings() {
  return {
      sql::fill(std::string(sql::kWalTextSettings), {{"local", "true"}}) +
          ", set_config('row_security', 'off', true), set_config('lock_timeout', '1s', true), pg_current_snapshot()::text",
      {}};
}

sql::Command definition_command(uint32_t table) {
  return {"SELECT " + sql::fill_arguments(kDefinition, {"$1::bigint"}), {int64_t{table}}};
}

async<Result<Survey>> survey_tables(sql::Database& database, const Options& options) {
  std::vector<sql::Command> commands;
  commands.push_back({kPublication, {options.publication}});
  commands.push_back({kTables, {options.publication}});
  const Result<std::vector<sql::Rows>> listed = co_await database.execute_all(std::move(commands));
  if (!listed) co_return listed.error();
  const List& publication = listed->front().rows.at(0);
  Surveyor surveyor(options, publication, listed->back());
  sql::Command ask{sql::fill_arguments(kDetails, {sql::fill_arguments(kDefinition, {"c.oid"})}),
                   {oid_array(surveyor.captured), publication[1]}};
  const Result<sql::Rows> details = co_await database.run(std::move(ask));
  if (!details) co_return details.error();
  for (const List& row : details->rows) surveyor.take(row);
  surveyor.finish();
  std::ranges::sort(surveyor.out.tables, {}, &Table::name);
  co_return std::move(surveyor.out);
}

async<Result<Survey>> publish_tables(sql::Database& database, const Options& options) {
  Result<Survey> survey = co_await survey_tables(database, options);
  if (!survey || survey->publish.empty()) co_return survey;
  // It waits for VACUUM and CREATE INDEX, and no writer waits for it.
  std::vector<sql::Command> commands;
  commands.push_back({"SELECT set_config('lock_timeout', '5s', true)", {}});
  commands.push_back({survey->publish, {}});
  const Result<std::vector<sql::Rows>> done = co_await database.execute_all(std::move(commands));
  survey = co_await survey_tables(database, options);  // another process can have been faster
  if (survey && !done && !survey->publish.empty() && !done.error().retryable())
    survey->problems.emplace_back(ErrorKind::config,
                                  "the captured tables cannot be published: " + done.error().what,
                                  "let their owner run: " + survey->publish);
  if (survey && !done && survey->publish.starts_with("CREATE") && survey->problems.empty())
    co_return done.error();
  co_return survey;
}

sql::Command key_command(const sql::WalRelation& relation) {
  return {kKey, {int64_t{relation.id}}};
}

void choose_key(const sql::WalRelation& relation, const List& facts, Shape& shape) {
  shape.key = key_of(relation, list_in(facts[1]));
}

std::string order_key(const Shape& shape, const List& row) {
  std::string out = shape.name;
  if (row.empty()) return out;
  for (const size_t i : shape.key) {
    out += '/';
    for (const char c : row[i].raw()) {
      if (c == '/' || c == '\\') out += '\\';
      out += c;
    }
  }
  return out.size() <= kOrderKeyMax ? out : shape.name + "/" + call_digest(out);
}

}  // namespace drom::capture
