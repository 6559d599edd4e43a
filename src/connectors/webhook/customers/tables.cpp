#include "connectors/webhook/customers/tables.hpp"

#include <map>

#include "base/error_reason.hpp"
#include "base/text.hpp"
#include "durable/lines.hpp"
#include "durable/work_support.hpp"
#include "sql/checkup/row_security.hpp"
#include "sql/dialect/catalog.hpp"

namespace drom::webhooks {
namespace {

struct LaterColumn {
  const char *table, *name, *type;
};
constexpr LaterColumn kLaterColumns[] = {{"endpoints", "login", "{long}"},
                                         {"endpoints", "older_secrets", "{long}"},
                                         {"endpoints", "locked", "integer"},
                                         {"attempts", "url", "{long}"},
                                         {"links", "return_url", "{long}"}};

sql::Table home_table(const std::string& name) {
  return {
      .name = "drom_" + name + "_home",
      .columns = {"id integer NOT NULL", "environment {long} NOT NULL", "place {long} NOT NULL"},
      .primary_key = "id"};
}

// The statements that add what is missing.
async<Result<std::vector<std::string>>> missing_in(const Tables& tables) {
  const sql::Syntax& syntax = tables.syntax();
  std::vector<std::string> out;
  std::map<std::string, sql::CatalogTable> found;
  for (const LaterColumn& column : kLaterColumns) {
    const std::string table = tables.table(column.table);
    if (!found.contains(table)) {
      Result<sql::CatalogTable> one = co_await sql::read_catalog(tables.database(), table);
      if (!one) co_return one.error();
      found[table] = std::move(*one);
    }
    if (!found[table].find(column.name))
      out.push_back("ALTER TABLE " + table + " ADD " + column.name + " " +
                    sql::fill_types(syntax.stores, column.type) + ";\n");
  }
  const Result<bool> home = co_await sql::table_exists(tables.database(), tables.table("home"),
                                                       tables.table("endpoints"));
  if (!home) co_return home.error();
  if (!*home) out.push_back(sql::table_ddl(syntax, home_table(tables.name())));
  co_return out;
}

}  // namespace

Tables::Tables(sql::Database& database, std::string name)
    : database_(database), syntax_(sql::Syntax::of(database.dialect())), name_(std::move(name)) {}

Result<void> Tables::check_name(const std::string& name) {
  constexpr size_t kNameBytesMax = 30;
  if (!name.empty() && name.size() <= kNameBytesMax &&
      name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_") == std::string::npos)
    return {};
  return Error(ErrorKind::config, "'" + name + "' cannot be a part of a table's name",
               "use up to 30 small letters, digits and underscores");
}

std::vector<sql::Table> Tables::all(const std::string& name) {
  std::vector<sql::Table> out = first_form(name);
  for (const LaterColumn& column : kLaterColumns)
    std::ranges::find(out, "drom_" + name + "_" + column.table, &sql::Table::name)
        ->columns.push_back(std::string(column.name) + " " + column.type);
  out.push_back(home_table(name));
  return out;
}

// A statement can fail because another process was faster, so only the catalog counts.
async<Result<void>> Tables::prepare(bool create) const {
  const Result<void> ready =
      co_await durable::prepare(database_, first_form(name_), create, init_command(name_));
  if (!ready) co_return ready;
  Result<std::vector<std::string>> missing = co_await missing_in(*this);
  std::optional<Error> failure;
  while (create && missing && !missing->empty()) {
    Result<void> done;
    for (size_t i = 0; done && i < missing->size(); ++i)
      done = co_await database_.script((*missing)[i]);
    const size_t before = missing->size();
    missing = co_await missing_in(*this);
    if (!done) failure = done.error();
    create = missing && missing->size() < before;
  }
  if (!missing) co_return missing.error();
  if (missing->empty()) co_return Result<void>();
  std::string statements = separated(*missing, "");
  std::ranges::replace(statements, '\n', ' ');
  co_return Error(failure && !is_known_refusal(*failure) ? failure->kind : ErrorKind::config,
                  "the tables of " + name_ + " are those of release 0.3.0" +
                      (failure ? ", and cannot be changed: " + failure->what : ""),
                  "let their owner run `" + init_command(name_) +
                      " --url URL --apply`, or this: " + statements);
}

std::vector<sql::Table> Tables::first_form(const std::string& name) {
  std::vector<sql::Table> out = {
      {.name = "drom_" + name + "_endpoints",
       .columns =
           {"seq {serial}", "customer {name} NOT NULL", "id {name} NOT NULL", "url {long} NOT NULL",
            "secret {long} NOT NULL", "old_secret {long}", "old_secret_until bigint",
            "headers {long}", "event_types {long}", "description {long}", "rate_limit integer",
            "state varchar(20) NOT NULL DEFAULT 'active' CHECK (state IN ('active', 'paused', 'disabled'))",
            "failing_since bigint", "last_error {long}"},
       .indexes = {{"id", "customer, id", "", true}, {"state", "state, failing_since"}}},
      // endpoint: its seq.
      {.name = "drom_" + name + "_attempts",
       .columns = {"seq {serial}", "endpoint bigint NOT NULL", "customer {name} NOT NULL",
                   "endpoint_id {name} NOT NULL", "event_id {key} NOT NULL",
                   "event_type {name} NOT NULL", "event_key {binary} NOT NULL",
                   "attempt integer NOT NULL", "outcome varchar(20) NOT NULL",
                   "sent_at bigint NOT NULL", "status integer NOT NULL",
                   "duration integer NOT NULL", "error {long} NOT NULL", "answer {long} NOT NULL",
                   "content_type {long} NOT NULL", "body {blob} NOT NULL"},
       .indexes = {{"endpoint", "endpoint, seq"},
                   {"event", "event_id"},
                   {"failed", "outcome, endpoint, seq", "outcome = 'failed'"}}},
      {.name = "drom_" + name + "_links",
       .columns = {"digest varchar(64) NOT NULL", "customer {name} NOT NULL",
                   "expires_at bigint NOT NULL"},
       .primary_key = "digest",
       .indexes = {{"expiry", "expires_at"}}}};
  std::ranges::move(durable::group_tables(), std::back_inserter(out));
  return out;
}

std::string Tables::queue() const { return std::string(durable::kLinesPrefix) + name_; }

std::string Tables::text(std::string pattern) const {
  return durable::statement(syntax_, std::move(pattern),
                            {{"endpoints", table("endpoints")},
                             {"attempts", table("attempts")},
                             {"links", table("links")},
                             {"home", table("home")}});
}

durable::Trip Tables::trip(const Exchange& caller) const {
  using In = durable::Trip::In;
  return durable::Trip(syntax_.dialect, caller.unit ? In::open_transaction : In::own_transaction);
}

async<Result<std::vector<List>>> Tables::read(Exchange& caller, durable::Trip trip) const {
  if (!caller.unit) co_return co_await trip.read(database_);
  Result<std::vector<sql::Rows>> all =
      co_await sql::execute_all(caller, database_, std::move(trip.commands));
  if (!all) co_return all.error();
  std::vector<List> out;
  for (sql::Rows& one : *all) std::ranges::move(one.rows, std::back_inserter(out));
  co_return out;
}

async<Result<std::vector<List>>> Tables::read(Exchange& caller, std::string pattern,
                                              List params) const {
  durable::Trip one = trip(caller);
  one.add(text(std::move(pattern)), std::move(params));
  return read(caller, std::move(one));
}

async<Result<std::vector<sql::Rows>>> Tables::write(Exchange& caller,
                                                    std::vector<sql::Command> commands) const {
  constexpr int kAttempts = 5;
  for (int attempt = 1;; ++attempt) {
    Result<std::vector<sql::Rows>> done = co_await sql::execute_all(caller, database_, commands);
    const bool deadlock = !done && (done.error().type == "40001" || done.error().type == "40P01");
    if (!deadlock || caller.unit || attempt == kAttempts) co_return done;
  }
}

async<Result<std::optional<Error>>> Tables::doubt_absence(Exchange& caller,
                                                          const durable::ListSql& select,
                                                          List missing,
                                                          std::vector<List>& rows) const {
  if (missing.empty() || !sql::PolicyQuestion(database_, table("endpoints")).is_open())
    co_return std::optional<Error>();
  co_return co_await read_endpoints(caller, select, std::move(missing), rows);
}

async<Result<std::optional<Error>>> Tables::read_endpoints(Exchange& caller,
                                                           const durable::ListSql& select,
                                                           List keys,
                                                           std::vector<List>& rows) const {
  const sql::PolicyQuestion question(database_, table("endpoints"));
  durable::Trip one = trip(caller);
  if (!question.is_open()) {
    one.add(select, {}, std::move(keys));
    Result<std::vector<List>> found = co_await read(caller, std::move(one));
    if (!found) co_return found.error();
    std::ranges::move(*found, std::back_inserter(rows));
    co_return std::optional<Error>();
  }
  const size_t policies = one.commands.size();
  one.commands.push_back(question.query());
  one.add(select, {}, std::move(keys));
  auto reading = caller.unit ? sql::execute_all(caller, database_, std::move(one.commands))
                             : database_.execute_all(std::move(one.commands));
  Result<std::vector<sql::Rows>> all = co_await std::move(reading);
  if (!all) co_return all.error();
  for (size_t i = policies + 1; i < all->size(); ++i)
    std::ranges::move((*all)[i].rows, std::back_inserter(rows));
  co_return question.judge(all->at(policies));
}

bool is_id(std::string_view text) {
  return !text.empty() && text.size() <= kIdBytesMax && durable::is_storable_text(text) &&
         !has_header_injection(text);
}

}  // namespace drom::webhooks
