#include "outbox/table/subscribers.hpp"

#include <algorithm>
#include <set>

#include "base/text.hpp"
#include "outbox/table/dialect/outbox_sql.hpp"
#include "outbox/table/log_sql.hpp"
#include "sql/dialect/catalog.hpp"
#include "sql/lease/prefix.hpp"
#include "sql/lease/rows.hpp"

namespace drom::outbox {
namespace {

using sql::Dialect;

constexpr std::string_view kBetween = "__";
constexpr std::string_view kRegistered = ":subscriber";
constexpr size_t kNameMax = 20;

// The name as used in a table name. It has no underscores, so that a subscriber's log tables
// (..._log) cannot collide with another subscriber's table.
std::string lowered(std::string_view name) { return ascii_lower(name); }

bool is_name(std::string_view text) {
  const auto letter = [](char c) { return c >= 'a' && c <= 'z'; };
  const auto digit = [](char c) { return c >= '0' && c <= '9'; };
  return !text.empty() && text.size() <= kNameMax && letter(text.front()) &&
         std::ranges::all_of(text, [&](char c) { return letter(c) || digit(c); });
}

// The statement up to its FROM list, in which `t` must be the source table.
std::string insert(const Syntax& syntax, const std::string& to) {
  std::string names, values;
  for (const std::string& name :
       {std::string("event_id"), syntax.quoted("key"), std::string("type"), std::string("payload"),
        std::string("payload_bytes"), std::string("headers"), std::string("created_at"),
        std::string("expires_at")}) {
    names += (names.empty() ? "" : ", ") + name;
    values += (values.empty() ? "t." : ", t.") + name;
  }
  return "INSERT INTO " + to + " (" + names + ") SELECT " + values + " FROM ";
}

// Succeeds if a table that the catalogue does not show has been dropped.
async<Result<void>> require_dropped(sql::Database& database, std::string queue) {
  const Syntax& syntax = Syntax::of(database.dialect());
  if (!syntax.catalog.no_such_table) co_return Result<void>();
  List none;
  std::string text = "SELECT 1 FROM " + queue + " WHERE 1 = 0";
  const Result<sql::Rows> probe = co_await database.execute(std::move(text), std::move(none));
  if (probe) co_return Error(ErrorKind::transient, "table " + queue + " has just been created");
  if (probe.error().type == syntax.catalog.no_such_table()) co_return Result<void>();
  if (probe.error().kind != ErrorKind::denied) co_return probe.error();
  co_return Error(
      ErrorKind::denied, "events cannot be copied to " + queue + ": " + probe.error().what,
      "grant this user INSERT on that table, or end its subscriber with `drom outbox unsubscribe`");
}

}  // namespace

Result<std::string> checked_subscriber(std::string_view name) {
  std::string out = lowered(name);
  if (is_name(out)) return out;
  return Error(ErrorKind::config, "'" + std::string(name) + "' is no name of a subscriber",
               "write a letter and then letters or digits, at most " + std::to_string(kNameMax) +
                   ", as in subscriber=billing");
}

std::string subscriber_table(std::string_view table, std::string_view subscriber) {
  return std::string(table) + std::string(kBetween) + std::string(subscriber);
}

async<Result<std::vector<std::string>>> subscribers(sql::Database& database, std::string table) {
  Result<std::vector<std::string>> suffixes =
      co_await sql::table_suffixes(database, subscriber_table(table, ""), table);
  if (!suffixes) co_return suffixes;
  std::vector<std::string> out;
  for (const std::string& suffix : *suffixes) {
    std::string name = lowered(suffix);
    if (is_name(name)) out.push_back(std::move(name));
  }
  co_return out;
}

async<Result<std::vector<std::string>>> lease_resources(sql::Database& database,
                                                        std::string prefix) {
  const Syntax& syntax = Syntax::of(database.dialect());
  std::string text = syntax.fill("SELECT resource FROM drom_lease WHERE bucket = 0 AND " +
                                 syntax.begins("resource", "$1{text}") + " ORDER BY 1");
  List params{std::move(prefix)};
  Result<sql::Rows> rows = co_await database.execute(std::move(text), std::move(params));
  if (!rows) co_return std::move(rows.error());
  std::vector<std::string> out;
  for (const List& row : rows->rows) out.push_back(row[0].to_text());
  co_return out;
}

std::string registration_sql(Dialect dialect, const std::string& queue) {
  return sql::lease_rows::register_subscriber(Syntax::of(dialect),
                                              queue + std::string(kRegistered));
}

async<Result<std::vector<std::string>>> subscriber_tables(sql::Database& database,
                                                          std::string table, Listing listing) {
  const std::string prefix = subscriber_table(table, "");
  const bool all = listing == Listing::all;
  Result<std::vector<std::string>> resources = std::vector<std::string>();
  if (!all || Syntax::of(database.dialect()).catalog.no_such_table)
    resources = co_await lease_resources(database, prefix);
  if (!resources) co_return resources;
  std::set<std::string> known;
  for (std::string_view name : *resources) {
    name.remove_prefix(prefix.size());
    const bool registered = name.ends_with(kRegistered);
    if (registered) name.remove_suffix(kRegistered.size());
    // The subscribers of earlier releases are known by their leases alone.
    if ((registered || all) && is_name(name)) known.emplace(name);
  }
  if (!all && known.empty()) co_return std::vector<std::string>();
  Result<std::vector<std::string>> names = co_await subscribers(database, table);
  if (!names) co_return names;
  for (const std::string& name : known) {
    if (std::ranges::find(*names, name) != names->end()) continue;
    Result<void> dropped = co_await require_dropped(database, prefix + name);
    if (!dropped) co_return std::move(dropped.error());
  }
  if (!all) std::erase_if(*names, [&](const std::string& name) { return !known.contains(name); });
  if (all && names->empty())
    co_return Error(ErrorKind::denied, "table " + table + " has lost its subscribers",
                    "start their routes anew, which makes their tables");
  for (std::string& name : *names) name = subscriber_table(table, name);
  co_return names;
}

std::string copy_statement(const Syntax& syntax, const TableShape& from, const std::string& to) {
  const OutboxSql& own = OutboxSql::of(syntax);
  return own.before_copy() + insert(syntax, to) + own.rows_to_mark(syntax, from);
}

std::string copy_rows_statement(const Syntax& syntax, const std::string& from,
                                const std::string& to) {
  return insert(syntax, to) + from + " AS t WHERE " + syntax.in_ids("t.id", "$1") +
         " ORDER BY t.id";
}

async<Result<void>> drop_queue(sql::Database& database, std::string queue) {
  const Syntax& syntax = Syntax::of(database.dialect());
  std::string text = "DROP TABLE IF EXISTS " + queue + ";\n";
  if (syntax.replicates)
    text = "DROP TABLE IF EXISTS " + log_table(queue) + ";\nDROP TABLE IF EXISTS " +
           log_table(queue) + "_mark;\nDROP SEQUENCE IF EXISTS " + log_table(queue) + "_slot;\n" +
           text;
  const Result<std::string> prefix = co_await sql::lease_prefix(database, queue);
  if (!prefix) co_return prefix.error();
  using sql::lease_rows::forget;
  text += forget(*prefix + queue) + ";\n" + forget(log_resource(*prefix + queue)) + ";\n";
  text += forget(queue + std::string(kRegistered));
  // The registration has no prefix, so it serves the subscribers of that name in all schemas.
  if (!queue.contains('.')) text += OutboxSql::of(syntax).unless_namesake(queue);
  text += ";\n";
  Result<void> done = co_await database.script(std::move(text));
  co_return done;
}

}  // namespace drom::outbox
