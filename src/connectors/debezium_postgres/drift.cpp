#include "connectors/debezium_postgres/drift.hpp"

#include <algorithm>
#include <map>

#include "base/text.hpp"
#include "connectors/debezium_postgres/definition.hpp"
#include "sql/column.hpp"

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

// Of the tables that `detached` can have been a part of, the names tell the likeliest.
bool is_likeliest_root(const Listing& now, const Listed& detached, const Listed& root) {
  const auto rank = [&](const Listed& one) {
    return std::pair(detached.table.starts_with(one.table), detached.schema == one.schema);
  };
  return std::ranges::none_of(now.tables, [&](const auto& other) {
    return other.second.parent == 0 && detached_by(detached, other.second) != 0 &&
           rank(other.second) > rank(root);
  });
}

}  // namespace

LookNote LookNote::parse(std::string_view text) {
  LookNote out;
  for (std::string_view entry : fields_of(text, ' ')) {
    const std::string_view kind = take_field(entry, ':');
    const auto next = [&] {
      return static_cast<uint32_t>(sql::integer(Value(take_field(entry, ':'))));
    };
    const uint32_t id = next();
    if (kind == "look") {
      out.loads_table = id;
      out.xid = next();
      out.last_label = next();
      out.problems = next();
    }
    if (kind == "p") out.partitions[id] = {next(), next()};
    if (kind == "c") out.created.insert(id);
    if (kind == "d") out.doubted.insert(id);
  }
  return out;
}

std::string LookNote::text() const {
  std::string out = "look";
  for (const uint32_t number : {loads_table, xid, last_label, problems})
    out += ":" + std::to_string(number);
  for (const auto& [id, one] : partitions)
    out += " p:" + std::to_string(id) + ":" + std::to_string(one.count) + ":" +
           std::to_string(one.last);
  for (const auto& [kind, ids] : {std::pair(" c:", &created), std::pair(" d:", &doubted)})
    for (size_t count = 0; const uint32_t id : *ids)
      if (++count <= kNotedMax) out += kind + std::to_string(id);
  return out;
}

void LookNote::add(const Listing& listing, const Listed& table) {
  if (!table.labels.empty()) last_label = std::max(last_label, table.labels.rbegin()->first);
  if (!table.partitioned || partitions.size() == kNotedMax) return;
  Partitions& noted = partitions[table.id];
  for (const Listed* leaf : listing.leaves(table))
    noted = {noted.count + 1, std::max(noted.last, leaf->id)};
}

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

std::vector<std::string> find_drift(const Listing* before, const LookNote& note, const Listing& now,
                                    const Listed& table, XidRange recent) {
  std::vector<std::string> out;
  const Listed* const earlier = before ? before->find(table.id) : nullptr;
  if (earlier ? earlier->key != table.key : recent.contains(table.keyed_by))
    out.emplace_back("its key has changed, so rows were sent under other keys");
  if (std::ranges::any_of(table.labels, [&](const auto& label) {
        if (!earlier) return label.first <= note.last_label && recent.contains(label.second);
        return earlier->labels.contains(label.first) &&
               earlier->labels.at(label.first) != label.second;
      }))
    out.emplace_back("a label of an enum was renamed, which sends no rows");
  const Leaves leaves = now.leaves(table);
  add_column_drift(table, leaves, recent, out);
  if (!table.partitioned) return out;
  add_partition_drift(now, table, leaves, recent, out);
  std::map<uint32_t, std::string> gone;
  if (earlier)
    for (const Listed* leaf : before->leaves(*earlier)) gone[leaf->id] = leaf->name;
  for (const uint32_t id : now.detached)
    if (const Listed* other = now.find(id); other && !(before && before->find(id)) &&
                                            recent.contains(detached_by(*other, table)) &&
                                            is_likeliest_root(now, *other, table))
      gone[id] = other->name;
  for (const Listed* leaf : leaves) gone.erase(leaf->id);
  for (const auto& [id, name] : gone)
    out.push_back("partition " + name + " was detached or dropped, which sends no deletes");
  const auto noted = note.partitions.find(table.id);
  if (!before && gone.empty() && noted != note.partitions.end() &&
      std::ranges::count_if(leaves, [&](const Listed* leaf) {
        return leaf->id <= noted->second.last;
      }) < noted->second.count)
    out.emplace_back("a partition was dropped, which sends no deletes");
  return out;
}

}  // namespace drom::capture
