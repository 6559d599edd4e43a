#include "connectors/debezium_postgres/seen_table.hpp"

#include "drom/base/json.hpp"
#include "sql/column.hpp"

namespace drom::capture {

// A JSON list of lists, each of which begins with its kind and a number.
std::string SeenTable::text() const {
  List out;
  out.emplace_back(List{"table", int64_t{id}, key, int64_t{publication_altered_by}});
  for (const auto& [name, column] : columns) {
    const Listed::Column& one = column.listed;
    out.emplace_back(List{"column", int64_t{one.number}, name, one.form, int64_t{one.altered_by},
                          one.filled, column.gone, column.former});
  }
  for (const auto& [oid, leaf] : leaves)
    out.emplace_back(List{"leaf", int64_t{oid}, leaf.name, int64_t{leaf.file}});
  for (const auto& [oid, hash] : labels)
    out.emplace_back(List{"label", int64_t{oid}, int64_t{hash}});
  return to_json(std::move(out));
}

SeenTable SeenTable::parse(std::string_view text) {
  SeenTable out;
  const Result<Value> entries = parse_json(text);
  if (!entries || !entries->is_list()) return out;
  for (const Value& entry : *entries->as_list()) {
    List row = entry.is_list() ? *entry.as_list() : List();
    row.resize(8);
    const auto number = [&row](size_t i) { return static_cast<uint32_t>(sql::integer(row[i])); };
    const std::string_view kind = row[0].raw();
    const std::string name = row[2].to_text();
    if (kind == "table") {
      out.id = number(1);
      out.key = name;
      out.publication_altered_by = number(3);
    }
    if (kind == "column")
      out.columns[name] = {{name, number(4), row[5] == Value(true), number(1), row[3].to_text()},
                           row[6] == Value(true),
                           row[7].to_text()};
    if (kind == "leaf") out.leaves[number(1)] = {name, number(3)};
    if (kind == "label") out.labels[number(1)] = number(2);
  }
  return out;
}

SeenTable SeenTable::next(const Listing& listing, const Listed& table) const {
  SeenTable out{table.id, listing.altered_by, table.key, columns, {}, table.labels};
  for (auto& [name, column] : out.columns) column.gone = true;
  for (const Listed::Column& now : table.columns) {
    const Column* const renamed =
        id == table.id && !columns.contains(now.name) ? find(now.number) : nullptr;
    Column& column = out.columns[now.name];
    column = {now, false, renamed ? renamed->listed.name : column.former};
  }
  for (const Listed* leaf : listing.leaves(table)) out.leaves[leaf->id] = {leaf->name, leaf->file};
  return out;
}

const SeenTable::Column* SeenTable::find(uint32_t number) const {
  for (const auto& [name, column] : columns)
    if (!column.gone && column.listed.number == number) return &column;
  return nullptr;
}

std::string SeenTable::protected_origin(const Options& options, const std::string& table,
                                        const std::string& column) const {
  const std::string prefix = table + ".";
  if (options.protects(prefix + column)) return {};
  for (const auto& [oid, leaf] : leaves)
    if (std::string name = leaf.name + "." + column; options.excludes_or_masks(name)) return name;
  auto at = columns.find(column);
  // A name that came and went between two looks can have been that of any column.
  if (at == columns.end())
    for (const auto& [name, other] : columns)
      if (options.excludes_or_masks(prefix + name)) return name;
  for (size_t left = columns.size(); left > 0 && at != columns.end(); --left) {
    if (options.excludes_or_masks(prefix + at->first)) return at->first;
    at = columns.find(at->second.former);
  }
  return {};
}

}  // namespace drom::capture
