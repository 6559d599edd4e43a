#include "connectors/debezium_postgres/drift.hpp"

#include <algorithm>
#include <map>

#include "base/text.hpp"
#include "connectors/debezium_postgres/definition.hpp"
#include "sql/column.hpp"

namespace drom::capture {
namespace {

using Leaves = std::vector<const Listed*>;

constexpr size_t kNotedMax = 100;

bool is_rewritten(const SeenTable& before, const Listed& leaf) {
  const auto seen = before.leaves.find(leaf.id);
  return seen == before.leaves.end() ? leaf.rewritten_by != 0 : seen->second.file != leaf.file;
}

// Null if the rows have the values that were sent.
const char* column_drift(const SeenTable& before, const Listed::Column& column,
                         const Leaves& leaves) {
  const auto named = before.columns.find(column.name);
  if (named != before.columns.end() && named->second.listed.number != column.number)
    return "has taken the name of another";
  const bool rewritten =
      std::ranges::any_of(leaves, [&](const Listed* leaf) { return is_rewritten(before, *leaf); });
  if (const SeenTable::Column* const seen = before.find(column.number)) {
    const Listed::Column& then = seen->listed;
    if (then.generated && !column.generated) return "is no longer generated";
    // Any rewrite alters the row of a filled column.
    const bool kept = then.altered_by == column.altered_by ||
                      (then.form == column.form && column.form.find(' ') != kNone);
    return rewritten && !kept ? "was altered and the table rewritten" : nullptr;
  }
  const auto is_filled = [&](const Listed* leaf) {
    const auto own = std::ranges::find(leaf->columns, column.name, &Listed::Column::name);
    return own != leaf->columns.end() && own->filled;
  };
  return rewritten || std::ranges::any_of(leaves, is_filled) ? "was added" : nullptr;
}

void add_partition_drift(const SeenTable& before, const Listing& now, const Listed& table,
                         const Leaves& leaves, XidRange recent, std::vector<std::string>& out) {
  std::map<uint32_t, const Listed*> rewrites;
  for (const Listed* leaf : leaves) {
    if (is_rewritten(before, *leaf)) rewrites[leaf->rewritten_by] = leaf;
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
      out.problems = next();
    }
    if (kind == "c") out.created.insert(id);
  }
  return out;
}

std::string LookNote::text() const {
  std::string out = "look";
  for (const uint32_t number : {loads_table, xid, problems}) out += ":" + std::to_string(number);
  for (size_t count = 0; const uint32_t id : created)
    if (++count <= kNotedMax) out += " c:" + std::to_string(id);
  return out;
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

bool has_retyped_key(const SeenTable& before, const Listed& table) {
  const auto type = [](std::string_view form) { return take_field(form, ' '); };
  const std::vector<std::string> key = table.key_names();
  return before.id == table.id &&
         std::ranges::any_of(table.columns, [&](const Listed::Column& now) {
           const SeenTable::Column* const seen =
               std::ranges::count(key, now.name) > 0 ? before.find(now.number) : nullptr;
           return seen && type(seen->listed.form) != type(now.form);
         });
}

std::vector<std::string> find_drift(const Options& options, const SeenTable& before,
                                    const Listing& now, const Listed& table, XidRange recent) {
  std::vector<std::string> out;
  if (before.id != table.id) return out;
  if (before.publication_altered_by != now.altered_by || before.cover != table.cover)
    out.emplace_back("the publication was altered, and can have left out changes");
  if (before.key != table.key)
    out.emplace_back("its key has changed, so rows were sent under other keys");
  for (const auto& [id, hash] : table.labels)
    if (before.labels.contains(id) && before.labels.at(id) != hash)
      out.emplace_back("a label of an enum was renamed, which sends no rows");
  const Leaves leaves = now.leaves(table);
  for (const Listed::Column& column : table.columns)
    if (const char* const how = column_drift(before, column, leaves);
        how && options.columns.passes(table.name + "." + column.name))
      out.push_back("its column " + column.name + " " + how + ", which sends no rows");
  if (!table.partitioned) return out;
  add_partition_drift(before, now, table, leaves, recent, out);
  std::map<uint32_t, std::string> gone;
  for (const auto& [id, leaf] : before.leaves) gone[id] = leaf.name;
  for (const uint32_t id : now.detached)
    if (const Listed* other = now.find(id); other && recent.contains(other->created_by) &&
                                            recent.contains(detached_by(*other, table)) &&
                                            is_likeliest_root(now, *other, table))
      gone[id] = other->name;
  for (const Listed* leaf : leaves) gone.erase(leaf->id);
  for (const auto& [id, name] : gone)
    out.push_back("partition " + name + " was detached or dropped, which sends no deletes");
  return out;
}

}  // namespace drom::capture
