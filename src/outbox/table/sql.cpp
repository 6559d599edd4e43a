#include "outbox/table/sql.hpp"

#include "outbox/table/dialect/outbox_sql.hpp"
#include "sql/dialect/store_sql.hpp"

namespace drom::outbox {
namespace {

using sql::Dialect;

constexpr size_t kIdentifierMax = 50;  // PostgreSQL cuts names at 63; our indexes add to the name

}  // namespace

Result<std::string> checked_table(std::string_view table) {
  if (sql::is_table_name(table, {.part_max = kIdentifierMax})) return std::string(table);
  return Error(
      ErrorKind::config, "'" + std::string(table) + "' cannot be the name of an outbox table",
      "use letters, digits and underscores, at most 50, like outbox_orders or sales.outbox_orders");
}

Result<std::string> default_table(std::string_view name) {
  return checked_table("outbox_" + std::string(name));
}

std::string outbox_ddl(Dialect dialect, std::string_view table) {
  return own_table_ddl(dialect, table) + Syntax::of(dialect).stores.lease_table();
}

std::string own_table_ddl(Dialect dialect, std::string_view table) {
  const Syntax& syntax = Syntax::of(dialect);
  return sql::fill(OutboxSql::of(syntax).table(table, sql::without_schema(table)),
                   {{"uuid", syntax.uuid()}, {"now", syntax.now()}});
}

std::string companion_ddl(Dialect dialect) {
  const Syntax& syntax = Syntax::of(dialect);
  return syntax.stores.lease_table() + OutboxSql::of(syntax).trouble_table();
}

std::string archive_table(std::string_view sql_table) {
  std::string out(sql_table);
  const char quote = out.ends_with('"') || out.ends_with('`') ? out.back() : '\0';
  if (quote) out.pop_back();
  out += "_archive";
  if (quote) out += quote;
  return out;
}

std::string wake_channel(std::string_view table) { return "outbox:" + std::string(table); }

std::string among_ids(const Syntax& syntax, std::string_view column, std::string_view parameter) {
  return OutboxSql::of(syntax).among_ids(column, parameter);
}

std::string_view status_of(FailedMark::To to) {
  switch (to) {
    case FailedMark::To::retry: return "due";
    case FailedMark::To::dead: return "dead";
    case FailedMark::To::parked: return "parked";
  }
  return "due";
}

std::string above_floor(const Syntax& syntax, std::string read) {
  return read.insert(read.rfind("ORDER BY"), "AND t.id > " + syntax.cast("$5", "bigint") + " ");
}

Statements make_statements(Dialect dialect, const std::string& table, SentPolicy sent) {
  return make_statements(dialect, own_shape(table), sent);
}

Statements make_statements(Dialect dialect, const TableShape& shape, SentPolicy sent) {
  return OutboxSql::of(Syntax::of(dialect)).statements(shape, sent);
}

}  // namespace drom::outbox
