#include "outbox/table/row_order.hpp"

#include <algorithm>

#include "drom/model/headers.hpp"
#include "outbox/table/dialect/outbox_sql.hpp"

namespace drom::outbox {
namespace {

// The column with a row's place in storage; empty if there is none, as in a view.
async<Result<std::string>> place_column(sql::Database& database, TableShape shape) {
  const Syntax& syntax = Syntax::of(database.dialect());
  const std::string name = OutboxSql::of(syntax).place();
  const auto hides = [&](const Column& column) { return iequals(column.name, name); };
  if (name.empty() || std::ranges::any_of(shape.all_columns, hides)) co_return std::string();
  std::string text =
      OutboxSql::of(syntax).has_place(shape.sql_table, sql::without_schema(shape.table));
  List none;
  Result<sql::Rows> rows = co_await database.execute(std::move(text), std::move(none));
  if (!rows && !rows.error().refused()) co_return std::move(rows.error());
  co_return rows && (!syntax.rowids || !rows->rows.empty()) ? "t." + name : std::string();
}

}  // namespace

bool orders_due_rows(const TableShape& shape, const sql::CatalogIndex& index) {
  if (!shape.by_name() || !shape.created || index.second_column != shape.created.name) return false;
  if (index.first_column == shape.sent.name) return shape.sent.kind != ColumnKind::boolean;
  return index.first_column == shape.status.name && shape.due_values.size() == 1;
}

// Rows with equal times go in storage order, which is mostly that of their insertion. An index
// already returns them so, and a second sort key would make every read sort all of them.
async<Result<TableShape>> choose_order(sql::Database& database, TableShape shape) {
  if (!shape.by_name()) co_return shape;
  const Syntax& syntax = Syntax::of(database.dialect());
  Result<std::string> place = co_await place_column(database, shape);
  if (!place) co_return std::move(place.error());
  if (syntax.rowids && !place->empty()) find_rows_by_rowid(shape);
  if (!shape.created) co_return shape;
  shape.order = column_sql(syntax, shape.created, "t");
  const OutboxSql& own = OutboxSql::of(syntax);
  if (!own.place) {  // rows are stored by their primary key
    shape.order += ", " + column_sql(syntax, shape.event_id, "t");
    co_return shape;
  }
  Result<std::vector<sql::CatalogIndex>> indexes = co_await read_indexes(database, shape.sql_table);
  if (!indexes) co_return std::move(indexes.error());
  for (const sql::CatalogIndex& index : *indexes) {
    if (!orders_due_rows(shape, index)) continue;
    if (!own.null_fixes_order)
      shape.order = "t." + syntax.quoted(index.first_column) + ", " + shape.order;
    co_return shape;
  }
  if (std::ranges::count(*indexes, shape.created.name, &sql::CatalogIndex::first_column) > 0)
    co_return shape;
  shape.order = own.time_order(shape.order);
  if (!place->empty()) shape.order += ", " + *place;
  co_return shape;
}

Result<void> require_order(const Syntax& syntax, const TableShape& shape) {
  if (!shape.by_name() || shape.created || shape.ordering == Ordering::none) return {};
  const bool debezium = shape.format == TableFormat::debezium;
  return Error(
      ErrorKind::config,
      "table " + shape.table +
          " has neither a counter nor a time that orders its rows, so the events of one key "
          "could overtake each other",
      std::string("name a column with the time of creation (") +
          (debezium ? "table.field.event.timestamp" : "createdColumn") +
          "), accept any order with ordering=none, or add a counter: " +
          OutboxSql::of(syntax).add_counter(shape.sql_table, syntax.quoted("seq")));
}

async<std::vector<Error>> order_warnings(sql::Database& database, TableShape shape) {
  std::vector<Error> out;
  if (!shape.by_name()) co_return out;
  const Syntax& syntax = Syntax::of(database.dialect());
  const auto indexes = co_await read_indexes(database, shape.sql_table);
  const auto is_key = [&](const sql::CatalogIndex& index) {
    return index.first_column == shape.event_id.name && index.unique_column && !index.partial;
  };
  if (indexes && std::ranges::none_of(*indexes, is_key))
    out.emplace_back(ErrorKind::config,
                     "column " + shape.event_id.name + " of table " + shape.table +
                         " has no unique index: rows with equal ids count as one event",
                     "CREATE UNIQUE INDEX " + sql::without_schema(shape.table) + "_id ON " +
                         shape.sql_table + " (" + syntax.quoted(shape.event_id.name) + ");");
  co_return out;
}

}  // namespace drom::outbox
