#include "outbox/table/row_ids.hpp"

#include <algorithm>

#include "drom/base/json.hpp"
#include "outbox/table/dialect/outbox_sql.hpp"

namespace drom::outbox {
namespace {

std::string applied(const std::string& pattern, const std::string& argument) {
  return sql::fill(pattern, {{"0", argument}});
}

// The application can choose event ids that come again. The payload costs more than the time.
std::vector<Column> telling_columns(const TableShape& shape) {
  if (!shape.foreign()) return {{"event_id"}, {"created_at", ColumnKind::instant}};
  const bool enough = shape.created && !shape.counts_events();
  std::vector<Column> out{shape.event_id, shape.created, shape.key};
  if (!enough) out.insert(out.end(), {shape.type, shape.payload});
  std::erase_if(out, [](const Column& column) { return !column; });
  return out;
}

}  // namespace

std::string lookup_sql(const Syntax& syntax, const TableShape& shape, std::string_view alias) {
  if (!shape.foreign()) return alias.empty() ? "id" : std::string(alias) + ".id";
  if (shape.by_rowid) return alias.empty() ? "rowid" : std::string(alias) + ".rowid";
  return column_sql(syntax, shape.by_name() ? shape.event_id : shape.sequence, alias);
}

std::string entry_sql(const Syntax& syntax, const TableShape& shape, std::string_view alias) {
  const std::string column = lookup_sql(syntax, shape, alias);
  if (!shape.by_name()) return column;
  if (shape.by_rowid) return "(" + column + " || ':' || " + id_sql(syntax, shape, alias) + ")";
  return OutboxSql::of(syntax).row_name(column, text_sql(syntax, shape.event_id, alias));
}

std::string id_sql(const Syntax& syntax, const TableShape& shape, std::string_view alias) {
  return shape.by_name() ? applied(shape.hash_of_id, column_sql(syntax, shape.event_id, alias))
                         : lookup_sql(syntax, shape, alias);
}

std::string lookup_of(const TableShape& shape, const std::string& entry) {
  return shape.by_name() ? applied(shape.id_of_name, entry) : entry;
}

std::string event_id_sql(const Syntax& syntax, const TableShape& shape, std::string_view alias) {
  const std::string text =
      text_sql(syntax, shape.event_id ? shape.event_id : shape.sequence, alias);
  if (!shape.by_name()) return text;
  return OutboxSql::of(syntax).event_id(column_sql(syntax, shape.event_id, alias), text);
}

std::string fingerprint_sql(const Syntax& syntax, const TableShape& shape, std::string_view alias) {
  const OutboxSql& own = OutboxSql::of(syntax);
  std::string out = id_sql(syntax, shape, alias);
  for (const Column& column : telling_columns(shape))
    out = own.add_value(column.kind, column_sql(syntax, column, alias), out);
  return own.fingerprint(out);
}

std::string was_read(const Syntax& syntax, const TableShape& shape, std::string_view alias) {
  return among_ids(syntax, fingerprint_sql(syntax, shape, alias), "$5");
}

std::string fingerprint_list(sql::Dialect dialect, const List& entries,
                             const std::vector<int64_t>& fingerprints) {
  if (!OutboxSql::of(Syntax::of(dialect)).marks_in_pairs)
    return sql::id_list(dialect, fingerprints);
  List pairs;
  pairs.reserve(entries.size());
  for (size_t i = 0; i < entries.size(); ++i) pairs.emplace_back(List{entries[i], fingerprints[i]});
  return to_json(Value(std::move(pairs)));
}

std::optional<RowRange> RowRange::of(std::span<const int64_t> ids,
                                     std::span<const int64_t> fingerprints) {
  constexpr size_t kRowsMin = 32, kIdsPerRowMax = 4, kWidth = 8;
  if (ids.size() < kRowsMin || ids.size() != fingerprints.size()) return std::nullopt;
  const auto [first, last] = std::ranges::minmax(ids);
  if (first < 0 || static_cast<size_t>(last - first) >= kIdsPerRowMax * ids.size())
    return std::nullopt;
  std::vector<bool> taken(static_cast<size_t>(last - first) + 1);
  std::string bytes(kWidth * taken.size(), '\0');
  for (size_t i = 0; i < ids.size(); ++i) {
    const auto at = static_cast<size_t>(ids[i] - first);
    if (taken[at]) return std::nullopt;  // an id has come again
    taken[at] = true;
    for (size_t b = 0; b < kWidth; ++b)
      bytes[kWidth * at + b] =
          static_cast<char>(static_cast<uint64_t>(fingerprints[i]) >> (56 - 8 * b));
  }
  return RowRange{first, Value(Bytes(std::move(bytes)))};
}

void find_rows_by_rowid(TableShape& shape) {
  shape.by_rowid = true;
  shape.id_of_name = "CAST({0} AS INTEGER)";
}

Listed listed_rows(const Syntax& syntax, const TableShape& shape, std::string_view alias) {
  return {lookup_sql(syntax, shape, alias), shape.id_of_name,
          shape.by_rowid ? entry_sql(syntax, shape, alias) : ""};
}

Listed listed_ids(const TableShape& shape, std::string column) {
  if (shape.by_rowid)
    return {std::move(column), "CAST(substr({0}, instr({0}, ':') + 1) AS INTEGER)"};
  return {std::move(column), applied(shape.hash_of_id, shape.id_of_name)};
}

std::string is_listed(const Syntax& syntax, const Listed& listed) {
  if (listed.of_name.empty()) return syntax.in_ids(listed.column, "$1");
  const std::string value = applied(listed.of_name, "drom_ids.value");
  return "(" + OutboxSql::of(syntax).among_names(listed.column, value) +
         (listed.entry.empty() ? "" : " AND " + listed.entry + " IN " + syntax.in_texts("$1")) +
         ")";
}

std::string delete_listed(const Syntax& syntax, const std::string& table, const Listed& listed,
                          const std::string& condition) {
  if (const auto join = OutboxSql::of(syntax).join_list)
    return "DELETE " + table + " FROM " + join(table, listed) + " WHERE " + condition;
  return "DELETE FROM " + table + " WHERE " + is_listed(syntax, listed) + " AND " + condition;
}

std::string update_listed(const Syntax& syntax, const std::string& table, const Listed& listed,
                          const std::string& changes, const std::string& condition) {
  if (const auto join = OutboxSql::of(syntax).join_list)
    return "UPDATE " + join(table, listed) + " SET " + changes + " WHERE " + condition;
  return "UPDATE " + table + " SET " + changes + " WHERE " + is_listed(syntax, listed) + " AND " +
         condition;
}

std::string lock_listed(const Syntax& syntax, const std::string& table, const Listed& listed,
                        const std::string& column) {
  if (const auto join = OutboxSql::of(syntax).join_list)
    return "SELECT 1 FROM " + join(table + " t", listed) + OutboxSql::of(syntax).lock_joined("t");
  const std::string order = syntax.for_update ? " ORDER BY " + listed.column : "";
  return syntax.lock_rows(table, column, " WHERE " + is_listed(syntax, listed) + order);
}

std::string row_list(sql::Dialect dialect, List entries) {
  if (entries.empty() || entries.front().is_text()) return to_json(Value(std::move(entries)));
  std::vector<int64_t> ids;
  ids.reserve(entries.size());
  for (const Value& entry : entries) ids.push_back(entry.to_int().value_or(0));
  return sql::id_list(dialect, ids);
}

sql::Command read_fingerprints(sql::Dialect dialect, const TableShape& shape, List entries) {
  const Syntax& syntax = Syntax::of(dialect);
  return {"SELECT " + fingerprint_sql(syntax, shape, "t") + " FROM " + shape.sql_table +
              " AS t WHERE " + is_listed(syntax, listed_rows(syntax, shape, "t")),
          {row_list(dialect, std::move(entries))}};
}

std::set<int64_t> fingerprints_in(const sql::Rows& read) {
  std::set<int64_t> out;
  for (const List& row : read.rows) out.insert(row[0].to_int().value_or(0));
  return out;
}

}  // namespace drom::outbox
