#include "outbox/table/row_order.hpp"

#include <algorithm>

#include "drom/model/headers.hpp"
#include "outbox/table/row_ids.hpp"

namespace drom::outbox {
namespace {

// The column with a row's place in storage; empty if there is none, as in a view.
async<Result<std::string>> place_column(sql::Database& database, TableShape shape) {
  const Syntax& syntax = Syntax::of(database.dialect());
  const std::string name = syntax.sqlite() ? "rowid" : "ctid";
  const auto hides = [&](const Column& column) { return iequals(column.name, name); };
  if (syntax.mysql() || std::ranges::any_of(shape.all_columns, hides)) co_return std::string();
  std::string text = "SELECT t." + name + " FROM " + shape.sql_table + " AS t LIMIT 0";
  if (syntax.sqlite())  // some versions give a view a rowid of null
    text = "SELECT 1 FROM pragma_table_list('" + sql::without_schema(shape.table) +
           "') WHERE type = 'table' AND NOT wr";
  List none;
  Result<sql::Rows> rows = co_await database.execute(std::move(text), std::move(none));
  if (!rows && !rows.error().refused()) co_return std::move(rows.error());
  co_return rows && (syntax.postgres() || !rows->rows.empty()) ? "t." + name : std::string();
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
  if (syntax.sqlite() && !place->empty()) find_rows_by_rowid(shape);
  if (!shape.created) co_return shape;
  shape.order = column_sql(syntax, shape.created, "t");
  if (syntax.mysql()) {  // InnoDB stores rows by their primary key
    shape.order += ", " + column_sql(syntax, shape.event_id, "t");
    co_return shape;
  }
  Result<std::vector<sql::CatalogIndex>> indexes = co_await read_indexes(database, shape.sql_table);
  if (!indexes) co_return std::move(indexes.error());
  for (const sql::CatalogIndex& index : *indexes) {
    if (!orders_due_rows(shape, index)) continue;
    // PostgreSQL does not take IS NULL for one value.
    if (syntax.postgres())
      shape.order = "t." + syntax.quoted(index.first_column) + ", " + shape.order;
    co_return shape;
  }
  if (std::ranges::count(*indexes, shape.created.name, &sql::CatalogIndex::first_column) > 0)
    co_return shape;
  if (syntax.sqlite())
    shape.order = "coalesce(drom_time(" + shape.order + "), " + shape.order + ")";
  if (!place->empty()) shape.order += ", " + *place;
  co_return shape;
}

async<std::vector<Error>> order_warnings(sql::Database& database, TableShape shape) {
  std::vector<Error> out;
  if (!shape.by_name()) co_return out;
  const Syntax& syntax = Syntax::of(database.dialect());
  const bool debezium = shape.format == TableFormat::debezium;
  if (!shape.created && shape.ordering != Ordering::none)
    out.emplace_back(
        ErrorKind::config,
        "table " + shape.table +
            " has neither a counter nor a time that orders its rows, so events can overtake each "
            "other, also those of one key",
        std::string("name a column with the time of creation (") +
            (debezium ? "table.field.event.timestamp" : "createdColumn") +
            "), set ordering=none, or add a counter: " +
            counter_ddl(syntax, shape.sql_table, "seq"));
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

std::string counter_ddl(const Syntax& syntax, const std::string& sql_table, std::string_view name) {
  const std::string column = syntax.quoted(name);
  const std::string add = "ALTER TABLE " + sql_table + " ADD COLUMN " + column;
  if (syntax.postgres())
    return add + " bigserial; CREATE INDEX ON " + sql_table + " (" + column + ");";
  if (syntax.mysql()) return add + " bigint NOT NULL AUTO_INCREMENT UNIQUE;";
  return "create the table anew with " + column + " INTEGER PRIMARY KEY AUTOINCREMENT";
}

}  // namespace drom::outbox
