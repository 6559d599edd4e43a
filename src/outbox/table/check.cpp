#include "outbox/table/check.hpp"

#include <algorithm>
#include <functional>
#include <optional>

#include "base/error_reason.hpp"
#include "base/text.hpp"
#include "outbox/table/dialect/outbox_sql.hpp"
#include "outbox/table/local_times.hpp"
#include "outbox/table/prepare.hpp"
#include "outbox/table/row_ids.hpp"
#include "outbox/table/row_order.hpp"
#include "outbox/table/sql.hpp"
#include "outbox/table/trouble_name.hpp"
#include "sql/dialect/catalog.hpp"
#include "sql/dialect/store_sql.hpp"
#include "sql/own_tables.hpp"
#include "sql/tokens.hpp"

namespace drom::outbox {
namespace {

using sql::CatalogColumn;
using sql::CatalogTable;

constexpr std::string_view kOwnColumns[] = {"id",
                                            "event_id",
                                            "key",
                                            "type",
                                            "payload",
                                            "payload_bytes",
                                            "headers",
                                            "created_at",
                                            "available_at",
                                            "expires_at",
                                            "status",
                                            "attempts",
                                            "next_attempt_at",
                                            "last_error",
                                            "sent_at"};

// The type with which a column of our table is added to one that exists; empty if it cannot be.
std::string added_type(const Syntax& syntax, std::string_view column) {
  std::string ddl = outbox_ddl(syntax.dialect, "t");
  std::erase(ddl, syntax.quote);
  const std::string line = "\n  " + std::string(column) + " ";
  std::string type = ddl.substr(ddl.find(line) + line.size());
  type.resize(std::min({type.find(",\n"), type.find('\n'), type.find(" CHECK")}));
  const bool computed = column == "id" || type.contains("DEFAULT (");
  return computed && !OutboxSql::of(syntax).adds_computed ? "" : type;
}

std::string alter(const Syntax& syntax, const CatalogTable& table, std::string_view column,
                  std::string_view type) {
  return "ALTER TABLE " + table.sql_name + " " + OutboxSql::of(syntax).add_column() + " " +
         syntax.quoted(column) + " " + std::string(type) + ";";
}

std::string names(const CatalogTable& table) {
  return separated(table.columns, ", ", &CatalogColumn::name);
}

class Resolver {
 public:
  Resolver(const Syntax& syntax, const CatalogTable& table) : syntax_(syntax), table_(table) {}

  void take(Column& column, std::string_view type) {
    if (!column) return;
    const CatalogColumn* found = table_.find(column.name);
    if (found) {
      column.name = found->name;
      column.kind = found->kind;
      return;
    }
    if (column.optional) {
      column = Column();
      return;
    }
    missing_ += (missing_.empty() ? "" : ", ") + column.name;
    ddl_ += alter(syntax_, table_, column.name, type) + " ";
  }

  // The counter: the column named, else an integer id, else `seq`, else none.
  std::optional<Error> take_sequence(TableShape& shape) {
    const CatalogColumn* id = shape.event_id ? table_.find(shape.event_id.name) : nullptr;
    const bool by_id = id && id->kind == ColumnKind::integer;
    const std::string name = shape.sequence ? shape.sequence.name : by_id ? id->name : "seq";
    const CatalogColumn* found = shape.by_name() ? nullptr : table_.find(name);
    if (found && found->kind == ColumnKind::integer) {
      shape.sequence = Column{found->name, found->kind};
      return std::nullopt;
    }
    if (!shape.sequence && id) {
      OutboxSql::of(syntax_).name_rows_by(*id, shape);
      return std::nullopt;
    }
    const std::string unused = !found ? name : found->name == "seq" ? "seq2" : "seq";
    const std::string ddl =
        OutboxSql::of(syntax_).add_counter(table_.sql_name, syntax_.quoted(unused));
    if (found)
      return Error(
          ErrorKind::config,
          "column " + found->name + " of table " + table_.sql_name + " is of type " + found->type +
              " and cannot order its rows as sequenceColumn",
          "leave the option out, and the time of creation orders them; or add a counter: " + ddl);
    return Error(
        ErrorKind::config,
        "table " + table_.sql_name + " has no integer column that orders its rows (sequenceColumn)",
        ddl);
  }

  std::optional<Error> error() const {
    if (missing_.empty()) return std::nullopt;
    std::string ddl = ddl_;
    ddl.pop_back();
    return Error(ErrorKind::config, "table " + table_.sql_name + " has no column " + missing_,
                 ddl + " (or name another column; the table has " + names(table_) + ")");
  }

 private:
  const Syntax& syntax_;
  const CatalogTable& table_;
  std::string missing_, ddl_;
};

Result<TableShape> resolve_own(const Syntax& syntax, TableShape shape, const CatalogTable& table) {
  std::string missing, ddl;
  bool addable = true;
  for (const std::string_view column : kOwnColumns) {
    if (table.find(column)) continue;
    const std::string type = added_type(syntax, column);
    missing += (missing.empty() ? "" : ", ") + std::string(column);
    addable = addable && !type.empty();
    ddl += (ddl.empty() ? "" : " ") + alter(syntax, table, column, type);
  }
  if (missing.empty()) return shape;
  return Error(ErrorKind::config,
               "table " + shape.table +
                   " is not an outbox that we can work with: it has no column " + missing,
               addable ? ddl : "`drom outbox init` prints the table definition");
}

Error no_table(const std::string& table) {
  return with_reason(
      ErrorReason::missing,
      Error(ErrorKind::config, "table " + table + " does not exist",
            "the application that writes its rows creates it; check the option `table`"));
}

// Gives the zone of the shape to its columns of local times.
void assign_zone(const Syntax& syntax, TableShape& shape, const CatalogTable& table) {
  if (shape.time_zone == "UTC") return;
  for (Column* column : {&shape.created, &shape.available, &shape.sent})
    if (is_local_time(syntax, *column)) column->zone = shape.time_zone;
  for (Column& column : shape.extras)
    if (column.kind == ColumnKind::local_time && table.find(column.name)->type != "date")
      column.zone = shape.time_zone;
}

// The shape with real names and kinds. An error names every missing column, with DDL in its hint.
Result<TableShape> resolve(const Syntax& syntax, TableShape shape, const CatalogTable& table) {
  shape.all_columns.clear();
  for (const CatalogColumn& column : table.columns)
    if (!column.generated) shape.all_columns.push_back({column.name, column.kind});
  if (!shape.foreign()) return resolve_own(syntax, std::move(shape), table);
  if (table.sql_name.empty()) return no_table(shape.table);
  shape.sql_table = table.sql_name;
  Resolver resolver(syntax, table);
  const std::string word = added_type(syntax, "type"), text = added_type(syntax, "payload");
  const std::string time = added_type(syntax, "sent_at"),
                    created = added_type(syntax, "created_at");
  for (Column* column : {&shape.event_id, &shape.key, &shape.type}) resolver.take(*column, word);
  for (Column* column : {&shape.payload, &shape.headers}) resolver.take(*column, text);
  resolver.take(shape.created, created.empty() ? time : created);
  resolver.take(shape.available, added_type(syntax, "available_at"));
  resolver.take(shape.sent, time);
  const std::string due = shape.due_values.empty() ? "due" : shape.due_values.front();
  resolver.take(shape.status,
                OutboxSql::of(syntax).status_type() + " NOT NULL DEFAULT '" + due + "'");
  for (Column& column : shape.extras) resolver.take(column, text);
  if (std::optional<Error> error = resolver.error()) return std::move(*error);
  if (std::optional<Error> error = resolver.take_sequence(shape)) return std::move(*error);
  assign_zone(syntax, shape, table);
  if (shape.status.kind == ColumnKind::integer || shape.status.kind == ColumnKind::boolean) {
    std::vector<std::string> values = shape.due_values;
    values.push_back(shape.sent_value);
    for (const std::string& value : values)
      if (shape.status.kind == ColumnKind::boolean ? value != "true" && value != "false"
                                                   : !Value(value).to_int())
        return Error(ErrorKind::config,
                     "'" + value + "' is no value of the column " + shape.status.name,
                     "dueValues and sentValue must suit the type of statusColumn");
  }
  return shape;
}

std::string archive_ddl(const Syntax& syntax, const CatalogTable& table) {
  const OutboxSql& own = OutboxSql::of(syntax);
  std::string body = "(\n  ";
  for (const CatalogColumn& column : table.columns)
    if (!column.generated)
      body += own.archive_column(syntax.quoted(column.name), column.type,
                                 column.collation.empty() ? "" : " COLLATE " + column.collation) +
              ",\n  ";
  return syntax.stores.create_table(archive_table(table.sql_name), body + own.archive_end()) +
         ";\n";
}

async<Result<void>> prepare_archive(sql::Database& database, CatalogTable table, bool create) {
  const Syntax& syntax = Syntax::of(database.dialect());
  const std::string name = archive_table(table.sql_name);
  Result<CatalogTable> archive = co_await read_catalog(database, name);
  if (!archive) co_return std::move(archive.error());
  if (archive->sql_name.empty()) {
    std::string ddl = archive_ddl(syntax, table);
    if (!create)
      co_return with_reason(ErrorReason::missing,
                            Error(ErrorKind::config, "table " + name + " does not exist",
                                  "set createTable=true, or run: " + ddl));
    Result<void> created = co_await database.script(std::move(ddl));
    Result<CatalogTable> again = co_await read_catalog(database, name);
    if (!again) co_return std::move(again.error());
    if (again->sql_name.empty()) co_return created;
    archive = std::move(again);
  }
  std::string ddl;
  std::string missing;
  for (const CatalogColumn& column : table.columns) {
    if (column.generated || archive->find(column.name)) continue;
    missing += (missing.empty() ? "" : ", ") + column.name;
    ddl += (ddl.empty() ? "" : " ") + alter(syntax, *archive, column.name, column.type);
  }
  if (missing.empty()) co_return Result<void>();
  co_return Error(ErrorKind::config, "table " + name + " has no column " + missing, ddl);
}

async<Result<void>> prepare_companions(sql::Database& database, bool create) {
  for (const char* name : {"drom_lease", "drom_trouble"}) {
    Result<CatalogTable> table = co_await read_catalog(database, name);
    if (!table) co_return std::move(table.error());
    if (!table->sql_name.empty()) continue;
    if (!create)
      co_return with_reason(
          ErrorReason::missing,
          Error(ErrorKind::config, "table " + std::string(name) + " does not exist",
                "set createTable=true, or create it with `drom outbox init`"));
    Result<void> created = co_await database.script(companion_ddl(database.dialect()));
    // Another process may have created it in between; PostgreSQL then reports a conflict.
    Result<CatalogTable> again = co_await read_catalog(database, name);
    if (!again) co_return std::move(again.error());
    if (again->sql_name.empty()) co_return created;
  }
  co_return Result<void>();
}

// Whether `sent` is of this kind, and is known to refuse null.
async<Result<bool>> flag_refuses_null(sql::Database& database, const TableShape& shape,
                                      ColumnKind kind = ColumnKind::boolean) {
  const Piece<0>& query = OutboxSql::of(Syntax::of(database.dialect())).refuses_null;
  if (!query || shape.sent.kind != kind) co_return false;
  List params{shape.sql_table, shape.sent.name};
  const Result<sql::Rows> found = co_await database.execute(query(), std::move(params));
  if (!found) co_return found.error();
  co_return !found->rows.empty();
}

// An integer `sent` holds null or a time. One that cannot do so is a status of 0 and 1.
async<Result<TableShape>> with_number_flag(sql::Database& database, TableShape shape,
                                           const CatalogTable& table) {
  if (shape.sent.kind != ColumnKind::integer || shape.status) co_return shape;
  const Result<bool> not_null = co_await flag_refuses_null(database, shape, ColumnKind::integer);
  if (!not_null) co_return not_null.error();
  const std::string& type = table.find(shape.sent.name)->type;
  const bool narrow = !Syntax::of(database.dialect()).dynamic_types &&
                      (type.starts_with("tinyint") || type.starts_with("smallint"));
  if (!narrow && !*not_null) co_return shape;
  shape.status = std::exchange(shape.sent, Column());
  shape.due_values.assign(1, "0");
  shape.null_is_due = !*not_null;
  shape.sent_value = "1";
  co_return shape;
}

async<Result<void>> refuse_flags(sql::Database& database, const TableShape& shape) {
  if (!shape.sent ||
      (shape.sent.kind != ColumnKind::integer && shape.sent.kind != ColumnKind::unknown))
    co_return Result<void>();
  const Syntax& syntax = Syntax::of(database.dialect());
  std::string text = "SELECT " + text_sql(syntax, shape.sent, "t") + " FROM " + shape.sql_table +
                     " AS t" + syntax.any_order() + syntax.limit(100);
  const Result<sql::Rows> sample = co_await database.execute(std::move(text), List());
  if (!sample) co_return sample.error();
  const auto is_flag = [](const List& row) {
    return sql::is_one_of(row.at(0).to_text(), "0 1 false true n y");
  };
  List names{shape.sql_table, shape.sent.name};
  const Result<sql::Rows> defaults =
      co_await database.execute(OutboxSql::of(syntax).has_default(), std::move(names));
  if (!defaults) co_return defaults.error();
  if (defaults->rows.empty() && std::ranges::none_of(sample->rows, is_flag))
    co_return Result<void>();
  co_return Error(
      ErrorKind::config,
      "sentColumn " + shape.sent.name +
          " holds flags or has a default, so rows would count as sent that have never left",
      "name its values in its place, as in statusColumn=" + shape.sent.name +
          "&dueValues=0&sentValue=1");
}

// Runs an empty read to check that the statements fit the table.
async<Result<void>> probe(sql::Database& database, TableShape shape, SentPolicy sent) {
  List params;
  params.push_back(id_list(database.dialect(), {}));
  params.push_back("[]");
  params.push_back(0);
  Result<sql::Rows> rows = co_await database.execute(
      make_statements(database.dialect(), shape, sent).read_all, std::move(params));
  if (rows) co_return Result<void>();
  if (!is_known_refusal(rows.error())) co_return std::move(rows.error());
  co_return Error(
      ErrorKind::config,
      "table " + shape.table + " is not an outbox that we can work with: " + rows.error().what,
      shape.foreign() ? "check the options that name its columns"
                      : "`drom outbox init` prints the table definition");
}

}  // namespace

async<Result<TableShape>> prepare_shape(sql::Database& database, TableShape shape, SentPolicy sent,
                                        bool create) {
  sql::add_own_table(database, shape.table);
  const Result<void> isolated = co_await sql::require_settings(database);
  if (!isolated) co_return isolated.error();
  Result<CatalogTable> table = co_await read_catalog(database, shape.table);
  if (!table) co_return std::move(table.error());
  if (!shape.foreign()) {
    if (!table->sql_name.empty()) {  // names the column, where a failed statement cannot
      Result<TableShape> known = resolve(Syntax::of(database.dialect()), shape, *table);
      if (!known) co_return known;
    }
    Result<void> prepared = co_await prepare_tables(database, shape.table, create);
    if (!prepared) co_return std::move(prepared.error());
    if (table->sql_name.empty()) {
      Result<CatalogTable> created = co_await read_catalog(database, shape.table);
      if (!created) co_return std::move(created.error());
      table = std::move(created);
    }
  }
  Result<TableShape> resolved = resolve(Syntax::of(database.dialect()), std::move(shape), *table);
  if (!resolved) co_return resolved;
  if (resolved->foreign()) {
    resolved = co_await with_number_flag(database, std::move(*resolved), *table);
    if (!resolved) co_return resolved;
    const Result<bool> not_null = co_await flag_refuses_null(database, *resolved);
    if (!not_null) co_return not_null.error();
    resolved->sent_not_null = *not_null;
    resolved = co_await choose_order(database, std::move(*resolved));
    if (!resolved) co_return resolved;
    Result<void> zoned = co_await require_zone(database, *resolved);
    if (!zoned) co_return std::move(zoned.error());
    Result<void> companions = co_await prepare_companions(database, create);
    if (!companions) co_return std::move(companions.error());
    Result<std::string> prefix = co_await trouble_prefix(database, *resolved, false);
    if (!prefix) co_return std::move(prefix.error());
    resolved->trouble_prefix = std::move(*prefix);
    Result<void> probed = co_await probe(database, *resolved, sent);
    if (!probed) co_return std::move(probed.error());
  }
  if (sent == SentPolicy::archive) {
    if (!resolved->foreign()) table->sql_name = resolved->sql_table;
    Result<void> archive = co_await prepare_archive(database, *table, create);
    if (!archive) co_return std::move(archive.error());
  }
  co_return resolved;
}

async<std::vector<Error>> table_warnings(sql::Database& database, TableShape shape) {
  std::vector<Error> out = co_await order_warnings(database, shape);
  std::optional<Error> zone = co_await zone_warning(database, shape);
  if (zone) out.push_back(std::move(*zone));
  co_return out;
}

async<Result<void>> refuse_unsafe_table(sql::Database& database, TableShape shape) {
  if (!shape.foreign()) co_return Result<void>();
  const Result<void> ordered = require_order(Syntax::of(database.dialect()), shape);
  if (!ordered) co_return ordered;
  co_return co_await refuse_flags(database, shape);
}

async<Result<bool>> was_altered(sql::Database& database, TableShape shape) {
  Result<CatalogTable> table = co_await read_catalog(database, shape.table);
  if (!table) co_return std::move(table.error());
  std::erase_if(table->columns, std::mem_fn(&CatalogColumn::generated));
  const auto same = [](const CatalogColumn& now, const Column& known) {
    return now.name == known.name && now.kind == known.kind;
  };
  if (!std::ranges::equal(table->columns, shape.all_columns, same)) co_return true;
  const Result<bool> not_null = co_await flag_refuses_null(database, shape);
  if (!not_null) co_return not_null;
  const bool altered = *not_null != shape.sent_not_null;
  co_return altered;
}

Error counter_warning(sql::Dialect dialect, const TableShape& shape) {
  return Error(
      ErrorKind::config,
      "the event ids of table " + shape.table + " are the numbers in its column " +
          (shape.event_id ? shape.event_id : shape.sequence).name +
          ": after a failover or a restore they come again, and an inbox will drop a new "
          "event as a duplicate",
      std::string("name a column of UUIDs as idColumn, and the counter as sequenceColumn") +
          (Syntax::of(dialect).replicates ? "; against a failover, minStandbys=1 also helps" : ""));
}

async<Error> explain(sql::Database& database, TableShape shape, SentPolicy sent, Error failure) {
  if (failure.reason != ErrorReason::missing) co_return failure;
  Result<TableShape> again = co_await prepare_shape(database, std::move(shape), sent, false);
  if (!again && again.error().kind == ErrorKind::config) co_return std::move(again.error());
  co_return failure;
}

}  // namespace drom::outbox
