#include "outbox/table/local_times.hpp"

#include <algorithm>
#include <array>

#include "expr/regex.hpp"
#include "outbox/table/dialect/outbox_sql.hpp"

namespace drom::outbox {
namespace {

// The smallest offset of a zone is an hour; clocks differ by less.
constexpr int64_t kAheadMinMs = int64_t{30} * 60 * 1000;

bool names_utc(std::string_view zone) {
  constexpr std::array<std::string_view, 7> kNames = {"UTC",    "Etc/UTC",   "GMT", "Etc/GMT",
                                                      "+00:00", "Universal", "UCT"};
  return std::ranges::find(kNames, zone) != kNames.end();
}

// The zone in which the database's clients write now(); empty for UTC and for SQLite.
async<std::string> clients_zone(sql::Database& database) {
  const OutboxSql& own = OutboxSql::of(Syntax::of(database.dialect()));
  if (!own.clients_zone) co_return std::string();
  sql::Command command{own.clients_zone(), {}, true};
  const Result<sql::Rows> rows = co_await database.run(std::move(command));
  if (!rows || rows->rows.empty()) co_return std::string();
  std::string zone = rows->rows[0].at(0).to_text();
  co_return names_utc(zone) ? std::string() : zone;
}

async<bool> newest_row_is_ahead(sql::Database& database, const TableShape& shape) {
  const Syntax& syntax = Syntax::of(database.dialect());
  if (!is_local_time(syntax, shape.created)) co_return false;
  const std::string created = OutboxSql::of(syntax).from_utc(time_sql(syntax, shape.created, ""));
  std::string text = "SELECT " + syntax.age_ms(created) + " FROM " + shape.sql_table +
                     (shape.by_name() ? " WHERE " + unsent_sql(syntax, shape, "") : "") +
                     " ORDER BY " +
                     column_sql(syntax, shape.by_name() ? shape.created : shape.sequence, "") +
                     " DESC" + syntax.limit(1);
  List none;
  const Result<sql::Rows> rows = co_await database.execute(std::move(text), std::move(none));
  co_return rows && !rows->rows.empty() && rows->rows[0].at(0).to_int().value_or(0) < -kAheadMinMs;
}

}  // namespace

Result<std::string> checked_zone(const std::string& text) {
  const Result<expr::Regex> form = expr::Regex::compile(
      R"(UTC|[+-](0\d|1[0-4]):[0-5]\d|[A-Za-z]+(/[\w+-]+){1,2}|[A-Z][A-Za-z. -]+ Standard Time)");
  const Result<bool> fits = form->matches_all(text);
  if (fits && *fits) return text;
  return Error(ErrorKind::config, "timeZone: '" + text + "' is no time zone",
               "write UTC, a name like Europe/Berlin, or an offset like +02:00");
}

async<Result<void>> require_zone(sql::Database& database, TableShape shape) {
  if (shape.time_zone.empty() || shape.time_zone == "UTC") co_return Result<void>();
  const Syntax& syntax = Syntax::of(database.dialect());
  const std::string time = OutboxSql::of(syntax).time_literal("2020-01-01 00:00:00");
  std::string text = "SELECT " + syntax.zone(shape.time_zone).moment(time, shape.time_zone);
  List none;
  Result<sql::Rows> rows = co_await database.execute(std::move(text), std::move(none));
  if (!rows && !rows.error().refused()) co_return std::move(rows.error());
  if (rows && !rows->rows.at(0).at(0).is_null()) co_return Result<void>();
  co_return Error(ErrorKind::config,
                  "timeZone: the database does not know the zone " + shape.time_zone,
                  OutboxSql::of(syntax).unknown_zone());
}

async<std::optional<Error>> zone_warning(sql::Database& database, TableShape shape) {
  if (!shape.time_zone.empty()) co_return std::nullopt;
  const Syntax& syntax = Syntax::of(database.dialect());
  std::string names;
  for (const Column* column : {&shape.available, &shape.created, &shape.sent})
    if (is_local_time(syntax, *column)) names += (names.empty() ? "" : ", ") + column->name;
  if (names.empty()) co_return std::nullopt;
  const std::string zone = co_await clients_zone(database);
  if (zone.empty()) {
    const bool ahead = co_await newest_row_is_ahead(database, shape);
    if (!ahead) co_return std::nullopt;
  }
  co_return Error(
      ErrorKind::config,
      "table " + shape.table + " has times without a zone (" + names +
          "), which count as UTC, but " +
          (zone.empty() ? "its newest row was created in the future"
                        : "the database's zone is " + zone) +
          (is_local_time(syntax, shape.available) ? ": events can be sent hours late or early"
                                                  : ""),
      "name the zone in which the application writes them, as timeZone=" +
          (checked_zone(zone) ? zone : "Europe/Berlin") + " or timeZone=UTC");
}

}  // namespace drom::outbox
