#include "connectors/debezium_postgres/toast.hpp"

#include <algorithm>

#include "base/text.hpp"
#include "connectors/debezium_postgres/loader.hpp"
#include "drom/base/json.hpp"
#include "sql/column.hpp"

namespace drom::capture {
namespace {

constexpr size_t kRereadsMax = 256;
constexpr size_t kRereadBytesMax = 8 << 20;
constexpr const char* kOtherKey = "its key has changed";

}  // namespace

async<Result<bool>> ToastReader::read(KnownTables& known, std::deque<Change>& changes) {
  const bool fresh = tables_.empty();
  const Result<std::vector<Asked>> asked = co_await choose(changes);
  if (!asked) co_return asked.error();
  std::vector<sql::Command> commands;
  std::vector<const Definition*> tables;
  for (const Asked& one : *asked) {
    commands.push_back(command_for(one, commands.empty() ? INT64_MAX : kRereadBytesMax / rows_));
    if (std::ranges::count(tables, one.table) == 0) tables.push_back(one.table);
  }
  Result<TableRows> found =
      co_await read_tables(database_, options_, std::move(tables), std::move(commands));
  if (!found) {
    // The old key is no value of the column's new type.
    const bool misfits = fresh && asked->size() == 1 && found.error().type.starts_with("22");
    if (misfits) give_up(known, *asked->front().change, kOtherKey);
    tables_.clear();
    rows_ = 1;
    if (misfits) co_return true;
    found.error().what = "large values of table " + changes.front().shape->name +
                         " cannot be read: " + found.error().what;
    co_return found.error();
  }
  const outbox::SnapshotFilter snapshot(found->snapshot);
  size_t largest = 0;
  for (size_t n = 0; n < asked->size() && snapshot.contains((*asked)[n].change->xid); ++n) {
    const std::vector<List>& rows = found->results[n].rows;
    if (!rows.empty()) largest = std::max(largest, static_cast<size_t>(sql::integer(rows[0][1])));
    if (!rows.empty() && rows[0][0].is_null()) break;
    const Result<void> taken = co_await take(known, (*asked)[n], rows);
    if (!taken) co_return taken.error();
  }
  rows_ = next_row_count(rows_, largest, kRereadsMax);
  const bool complete = changes.front().unread.empty();
  co_return complete;
}

async<Result<std::vector<ToastReader::Asked>>> ToastReader::choose(std::deque<Change>& changes) {
  std::vector<Asked> out;
  for (Change& change : changes) {
    if (out.size() == rows_) break;
    if (change.unread.empty()) continue;
    const Shape& shape = *change.shape;
    if (!tables_.contains(shape.id)) {
      Result<Definition> now = co_await read_definition(database_, options_, shape.id);
      if (!now) co_return now.error();
      tables_.emplace(shape.id, std::move(*now));
    }
    const Definition& table = tables_.at(shape.id);
    Asked& one = out.emplace_back(Asked{&change, &table, table.follow(shape.relation, change.xid)});
    if (!table.exists())
      one.obstacle = "it was dropped";
    else if (table.hides_rows)
      one.obstacle = "row-level security can hide its rows";
    else if (shape.key.empty() ||
             std::ranges::any_of(shape.key, [&](size_t i) { return !one.columns[i]; }))
      one.obstacle = kOtherKey;
  }
  co_return out;
}

// A row that exceeds its share is null, and is the first one of the next read. An obstacle counts
// only when that read has confirmed the definition.
sql::Command ToastReader::command_for(const Asked& asked, size_t bytes_max) {
  if (asked.obstacle) return {"SELECT WHERE false", {}};
  const Change& change = *asked.change;
  std::vector<const Definition::Column*> key;
  List params;
  for (const size_t i : change.shape->key) {
    key.push_back(asked.columns[i]);
    params.push_back(change.after[i]);
  }
  params.emplace_back(static_cast<int64_t>(bytes_max));
  const std::string names = separated(change.unread, ", ", [&](size_t i) {
    return asked.columns[i] ? quoted_name(asked.columns[i]->name) : "NULL";
  });
  return {"SELECT CASE WHEN octet_length(v) <= $" + std::to_string(params.size()) +
              "::bigint THEN v END, octet_length(v) FROM (SELECT ROW(" + names + ")::text FROM " +
              asked.table->from + " WHERE " + compare_columns(key, "=") + " LIMIT 2) AS r(v)",
          std::move(params)};
}

async<Result<void>> ToastReader::take(KnownTables& known, const Asked& asked,
                                      const std::vector<List>& rows) {
  Change& change = *asked.change;
  // A table that takes the name of a dropped one begins with a truncate.
  const bool forgotten = !asked.table->exists() && options_.truncates_before_load && options_.loads;
  if ((asked.obstacle && !forgotten) || rows.size() > 1)
    give_up(known, change, asked.obstacle ? asked.obstacle : kOtherKey);
  else if (rows.empty())
    row_is_gone(asked);
  if (change.unread.empty()) co_return Result<void>();
  const Result<void> retyped = co_await retype(asked);
  if (!retyped) co_return retyped;
  List values = record_fields(rows[0][0].raw(), change.unread.size());
  for (size_t i = 0; i < values.size(); ++i) change.after[change.unread[i]] = std::move(values[i]);
  std::erase_if(change.unread, [&](size_t i) { return asked.columns[i] != nullptr; });
  if (!change.unread.empty())
    give_up(known, change,
            "its column " + change.shape->columns[change.unread[0]].name + " is gone");
  co_return Result<void>();
}

// A value is read in the present type of its column, so the change gets a shape with that type.
async<Result<void>> ToastReader::retype(const Asked& asked) {
  Change& change = *asked.change;
  std::optional<sql::WalRelation> relation;
  for (const size_t i : change.unread) {
    if (!asked.columns[i] || asked.columns[i]->type == change.shape->relation.types[i]) continue;
    if (!relation) relation = change.shape->relation;
    relation->types[i] = asked.columns[i]->type;
    relation->modifiers[i] = asked.columns[i]->modifier;
  }
  if (!relation) co_return Result<void>();
  if (retyped_from_ != change.shape || retyped_->relation.types != relation->types) {
    Result<ShapePtr> shape = co_await describe(database_, options_, *relation,
                                               change.shape->row_key, change.shape->withheld);
    if (!shape) co_return shape.error();
    retyped_from_ = change.shape;
    retyped_ = std::move(*shape);
  }
  change.shape = retyped_;
  co_return Result<void>();
}

// A delete follows, and would wait behind an update that the receiver cannot store. So an update is
// left out if a NOT NULL column would be null. If it has changed the key, the old key is deleted.
void ToastReader::row_is_gone(const Asked& asked) const {
  Change& change = *asked.change;
  const Shape& shape = *change.shape;
  bool storable = true;
  for (const size_t i : std::exchange(change.unread, {})) {
    change.after[i] = placeholder(shape.columns[i].type);
    if (change.after[i].is_null() && (!asked.columns[i] || asked.columns[i]->required))
      storable = false;
  }
  if (storable || options_.skips('d')) return;
  change.silent =
      change.before.empty() || exact_key(shape, change.before) == exact_key(shape, change.after);
  change.operation = 'd';
  change.after.clear();
}

void ToastReader::give_up(KnownTables& known, Change& change, const std::string& why) const {
  known.doubt(change.shape->name, "updates lack their unchanged large values, because " + why);
  for (const size_t i : std::exchange(change.unread, {}))
    change.after[i] = placeholder(change.shape->columns[i].type);
}

// Null for a type that cannot store one.
Value ToastReader::placeholder(const Type& type) const {
  const bool json = type.oid == kJson || type.oid == kJsonb;
  if (type.array) return "{}";
  if (json && options_.format == Format::row) return to_json(options_.placeholder);
  if (json || type.oid == kText || type.oid == kVarchar || type.oid == kBytea)
    return options_.placeholder;
  return {};
}

}  // namespace drom::capture
