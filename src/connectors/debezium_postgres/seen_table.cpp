#include "connectors/debezium_postgres/seen_table.hpp"

#include <algorithm>
#include <format>

#include "connectors/debezium_postgres/definition.hpp"
#include "drom/base/json.hpp"
#include "sql/column.hpp"

namespace drom::capture {

// A JSON list of lists, each of which begins with its kind and a number.
std::string SeenTable::text() const {
  List out;
  out.emplace_back(List{"table", int64_t{id}, key, int64_t{publication_altered_by}, cover});
  for (const auto& [name, column] : columns) {
    const Listed::Column& one = column.listed;
    out.emplace_back(List{"column", int64_t{one.number}, name, one.form, int64_t{one.altered_by},
                          one.filled, column.gone, one.generated,
                          List(column.former.begin(), column.former.end())});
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
    row.resize(9);
    const auto number = [&row](size_t i) { return static_cast<uint32_t>(sql::integer(row[i])); };
    const std::string_view kind = row[0].raw();
    const std::string name = row[2].to_text();
    if (kind == "table") {
      out.id = number(1);
      out.key = name;
      out.publication_altered_by = number(3);
      out.cover = row[4].to_text();
    }
    if (kind == "column") {
      const auto flag = [&row](size_t i) { return row[i] == Value(true); };
      Column& column = out.columns[name];
      column = {{name, number(4), flag(5), number(1), row[3].to_text(), flag(7)}, flag(6)};
      if (row[8].is_list())
        for (const Value& former : *row[8].as_list()) column.former.insert(former.to_text());
    }
    if (kind == "leaf") out.leaves[number(1)] = {name, number(3)};
    if (kind == "label") out.labels[number(1)] = number(2);
  }
  return out;
}

SeenTable SeenTable::next(const Listing& listing, const Listed& table) const {
  SeenTable out{table.id, listing.altered_by, table.key, table.cover, columns, {}, table.labels};
  for (auto& [name, column] : out.columns) column.gone = true;
  std::map<uint32_t, const Column*> in_order;
  for (const auto& [name, before] : columns)
    if (id != table.id && !before.gone) in_order[before.listed.number] = &before;
  for (const Listed::Column& now : table.columns) {
    Column& column = out.columns[now.name];
    column.listed = now;
    column.gone = false;
    const auto inherit = [&](const Column& before) {
      column.former.insert(before.listed.name);
      column.former.insert(before.former.begin(), before.former.end());
    };
    if (id == table.id) {
      const Column* const before = find(now.number);
      if (before && before->listed.name != now.name) inherit(*before);
    } else if (const auto known = columns.find(now.name);
               !in_order.empty() && (known == columns.end() || known->second.gone)) {
      // A restored or swapped table has other numbers, so a new name can replace any missing one, or
      // the one whose place it has.
      auto ahead = std::ranges::count_if(
          table.columns, [&](const Listed::Column& one) { return one.number < now.number; });
      for (const auto& [number, before] : in_order)
        if (ahead-- == 0 || !table.has_column(before->listed.name)) inherit(*before);
    }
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
  const auto at = columns.find(column);
  // A name that came and went between two looks can have been that of any column.
  if (at == columns.end())
    for (const auto& [name, other] : columns)
      if (options.excludes_or_masks(prefix + name)) return name;
  if (at != columns.end())
    for (const std::string& name : at->second.former)
      if (options.excludes_or_masks(prefix + name)) return name;
  return {};
}

bool SeenTable::note_passing_names(const Options& options, const std::string& table,
                                   const std::vector<std::string>& names, uint32_t xid) {
  bool noted = false;
  for (const std::string& name : names) {
    if (columns.contains(name) || !options.excludes_or_masks(std::format("{}.{}", table, name)))
      continue;
    for (auto& [now, column] : columns)
      if (!column.gone && !std::ranges::contains(names, now) &&
          !is_before(column.listed.altered_by, xid))
        noted |= column.former.insert(name).second;
  }
  return noted;
}

// A column keeps its place, unless one before it is dropped.
std::string SeenTable::protected_at(const Options& options, const std::string& table,
                                    const std::vector<std::string>& names, size_t index,
                                    uint32_t xid) const {
  std::map<uint32_t, const Listed::Column*> sent;
  for (const auto& [name, column] : columns) {
    if (column.gone && std::ranges::contains(names, name)) return {};
    if (!column.gone && !column.listed.generated) sent[column.listed.number] = &column.listed;
  }
  if (sent.size() != names.size()) return {};
  const Listed::Column& now = *std::next(sent.begin(), static_cast<ptrdiff_t>(index))->second;
  const bool was_renamed = now.name != names[index] && !is_before(now.altered_by, xid);
  return was_renamed && options.excludes_or_masks(table + "." + now.name) ? now.name : "";
}

}  // namespace drom::capture
