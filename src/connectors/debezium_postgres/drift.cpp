#include "connectors/debezium_postgres/drift.hpp"

#include <algorithm>
#include <map>

#include "connectors/debezium_postgres/definition.hpp"

namespace drom::capture {
namespace {

using Leaves = std::vector<const Listed*>;

void add_column_drift(const Listed& table, const Leaves& leaves, XidRange recent,
                      std::vector<std::string>& out) {
  for (const Listed::Column& column : table.columns) {
    const auto has_new_values = [&](const Listed* leaf) {
      const auto own = std::ranges::find(leaf->columns, column.name, &Listed::Column::name);
      return recent.contains(leaf->rewritten_by) || (own != leaf->columns.end() && own->filled);
    };
    if (recent.contains(column.altered_by) && std::ranges::any_of(leaves, has_new_values))
      out.push_back("its column " + column.name + " was added or altered, which sends no rows");
  }
}

void add_partition_drift(const Listing& now, const Listed& table, const Leaves& leaves,
                         XidRange recent, std::vector<std::string>& out) {
  std::map<uint32_t, const Listed*> rewrites;
  for (const Listed* leaf : leaves) {
    if (recent.contains(leaf->rewritten_by)) rewrites[leaf->rewritten_by] = leaf;
    for (const Listed* part = leaf; part && part != &table; part = now.find(part->parent))
      if (recent.contains(part->attached_by))
        out.push_back("partition " + part->name +
                      " was attached, and any rows that it had are not sent");
  }
  // The stream has a truncate of the whole table.
  for (const auto& rewrite : rewrites)
    if (std::ranges::any_of(leaves, [&](const Listed* leaf) {
          const uint32_t last = leaf->rewritten_by != 0 ? leaf->rewritten_by : leaf->created_by;
          return !recent.contains(last) || is_before(last, rewrite.first);
        }))
      out.push_back("partition " + rewrite.second->name + " was truncated or rewritten alone");
}

}  // namespace

bool resembles(const Listed& table, const Listed& other) {
  return table.table.starts_with(other.table) ||
         std::ranges::all_of(table.columns,
                             [&](const Listed::Column& one) { return other.has_column(one.name); });
}

uint32_t detached_by(const Listed& table, const Listed& root) {
  if (!root.partitioned || !table.seems_detached || table.id == root.id || table.columns.empty() ||
      !resembles(table, root))
    return 0;
  return table.columns.front().altered_by;
}

std::vector<std::string> find_drift(const Listing* before, const Listing& now, const Listed& table,
                                    XidRange recent) {
  std::vector<std::string> out;
  const Listed* const earlier = before ? before->find(table.id) : nullptr;
  if (earlier ? earlier->key != table.key : recent.contains(table.keyed_by))
    out.emplace_back("its key has changed, so rows were sent under other keys");
  const Leaves leaves = now.leaves(table);
  add_column_drift(table, leaves, recent, out);
  if (!table.partitioned) return out;
  add_partition_drift(now, table, leaves, recent, out);
  std::map<uint32_t, std::string> gone;
  if (earlier)
    for (const Listed* leaf : before->leaves(*earlier)) gone[leaf->id] = leaf->name;
  for (const uint32_t id : now.detached)
    if (const Listed* other = now.find(id);
        other && !(before && before->find(id)) && recent.contains(detached_by(*other, table)))
      gone[id] = other->name;
  for (const Listed* leaf : leaves) gone.erase(leaf->id);
  for (const auto& [id, name] : gone)
    out.push_back("partition " + name + " was detached or dropped, which sends no deletes");
  return out;
}

}  // namespace drom::capture
