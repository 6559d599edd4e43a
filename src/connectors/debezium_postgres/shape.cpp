#include "connectors/debezium_postgres/shape.hpp"

#include <algorithm>
#include <map>

#include "base/text.hpp"
#include "drom/base/json.hpp"
#include "sql/column.hpp"

namespace drom::capture {
namespace {

// Through domains, and through one array.
constexpr const char* kTypes = R"(WITH RECURSIVE t(asked, depth, oid, modifier, is_array) AS (
  SELECT o, 0, o, -1, false FROM unnest($1::text::oid[]) AS o
  UNION SELECT t.asked, t.depth + 1, CASE p.typtype WHEN 'd' THEN p.typbasetype ELSE p.typelem END,
    greatest(t.modifier, p.typtypmod), t.is_array OR p.typtype <> 'd'
  FROM t JOIN pg_type AS p ON p.oid = t.oid
  WHERE p.typtype = 'd' OR p.typoutput = 'array_out'::regproc AND p.typdelim = ',' AND NOT t.is_array)
SELECT t.asked, t.oid, t.modifier, t.is_array, p.typname = 'hstore'
FROM t LEFT JOIN pg_type AS p ON p.oid = t.oid ORDER BY t.depth)";

std::string topic_of(std::string name) {
  const auto is_foreign = [](char c) {
    return !is_digit(c) && ((c | ' ') < 'a' || (c | ' ') > 'z') && c != '.' && c != '_' && c != '-';
  };
  std::erase_if(name, [](char c) {
    return (static_cast<unsigned char>(c) & 0xC0U) == 0x80;
  });  // one sign for a letter
  std::ranges::replace_if(name, is_foreign, '_');
  return name;
}

}  // namespace

async<Result<ShapePtr>> describe(sql::Database& database, const Options& options,
                                 sql::WalRelation relation, RowKey key) {
  std::vector<sql::Command> commands;
  const auto text_of = [](unsigned oid) { return std::to_string(oid); };
  commands.push_back({kTypes, {"{" + separated(relation.types, ",", text_of) + "}"}});
  commands.push_back({"SELECT current_database()::text, scale(0::money::numeric)", {}});
  const Result<std::vector<sql::Rows>> found = co_await database.execute_all(std::move(commands));
  if (!found) co_return found.error();
  std::map<int64_t, Type> types;
  for (const List& row : found->front().rows)
    types[sql::integer(row[0])] = {
        row[4] == Value(true) ? kHstore : static_cast<uint32_t>(sql::integer(row[1])),
        static_cast<int32_t>(sql::integer(row[2])), row[3] == Value(true)};
  const List& facts = found->back().rows.at(0);
  auto shape = std::make_shared<Shape>();
  shape->id = relation.id;
  shape->database = facts[0].to_text();
  shape->schema = relation.schema;
  shape->table = relation.name;
  shape->name = relation.schema + "." + relation.name;
  shape->topic = topic_of(options.topic_prefix + "." + shape->name);
  shape->source_json = R"("name":)" + to_json(options.topic_prefix) + R"(,"db":)" +
                       to_json(shape->database) + R"(,"schema":)" + to_json(shape->schema) +
                       R"(,"table":)" + to_json(shape->table);
  for (size_t i = 0; i < relation.columns.size(); ++i) {
    const std::string& name = relation.columns[i];
    Type type = types[relation.types[i]];
    type.modifier = std::max(type.modifier, relation.modifiers[i]);
    if (type.oid == kMoney) type.modifier = static_cast<int32_t>(sql::integer(facts[1]));
    shape->columns.push_back({name, to_json(name) + ":", relation.types[i], type,
                              options.columns.passes(shape->name + "." + name)});
  }
  shape->key = key.columns;
  shape->row_key = std::move(key);
  shape->relation = relation;
  co_return ShapePtr(std::move(shape));
}

}  // namespace drom::capture
