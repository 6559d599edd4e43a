#include "prove/scratch_server.hpp"

#include "drom/app.hpp"
#include "drom/rt/random.hpp"
#include "drom/sql/database.hpp"
#include "observe/stderr_log.hpp"
#include "sql/dialect/catalog.hpp"
#include "testing/result_of.hpp"

namespace drom::prove {
namespace {

const sql::CatalogSql& catalog_of(std::string_view kind) {
  return sql::Syntax::of(sql::dialect_named(kind)).catalog;
}

std::string url_for(const Scenario& scenario, std::string_view kind) {
  for (const std::string& url : scenario.scratch_urls)
    if (kind_of_url(url) == kind) return url.starts_with("jdbc:") ? url.substr(5) : url;
  return {};
}

std::string with_database(const std::string& url, const std::string& name) {
  const size_t query = std::min(url.find('?'), url.size());
  if (const sql::Piece<1>& parameter = catalog_of(kind_of_url(url)).url_database)
    return url + (query < url.size() ? "&" : "?") + parameter(name);
  const size_t path = std::min(url.find('/', url.find("//") + 2), query);
  return url.substr(0, path) + "/" + name + url.substr(query);
}

Result<void> on_server(const std::string& url, const std::vector<std::string>& statements) {
  EngineOptions options;
  options.log = make_log(LogLevel::off, LogFormat::text);
  App app(std::move(options));
  OptionText option;
  option.name = "url";
  option.text = url;
  option.data = true;
  ContextSpec spec;
  spec.beans.push_back({"scratch", "drom." + std::string(kind_of_url(url)), {}, {}, {option}});
  app.engine().add(std::move(spec));
  if (!app.engine().build())
    return Error(ErrorKind::config, app.engine().diagnostics().items().front().what);
  sql::Database& database = *app.registry().find<sql::Database>("scratch");
  Result<void> result = text_test::result_of(app.engine(), database.open());
  if (!result) return result;
  for (const std::string& statement : statements) {
    const auto run = [&] {
      return text_test::result_of(app.engine(), database.execute(statement, {}));
    };
    Result<sql::Rows> done = run();
    // A server can refuse to create two at once, or to drop one whose sessions are still ending.
    for (int i = 0; i < 50 && !done && done.error().type == "40001"; ++i) {
      app.engine().run_now(app.engine().context().clock().sleep(milliseconds(100)));
      done = run();
    }
    if (!done && result) result = done.error();
  }
  app.engine().run_now(database.close());
  return result;
}

}  // namespace

std::string_view kind_of_url(std::string_view url) {
  const std::optional<sql::Dialect> dialect = sql::dialect_of_url(url);
  return dialect ? to_string(*dialect) : "";
}

Result<std::string> scratch_database(World& world, const std::string& data_source,
                                     std::string_view kind) {
  const std::string url = url_for(*world.trial.scenario, kind);
  if (url.empty())
    return Error(ErrorKind::config, "a proof never uses the server of a data source",
                 "name one on which it may create databases: --scratch-url " +
                     catalog_of(kind).url_scheme() + "://user@localhost/database");
  if (!world.databases.contains(data_source)) {
    const std::string name = "drom_prove_" + std::to_string(entropy_seed());
    std::vector<std::string> statements = {"CREATE DATABASE " + name};
    if (const sql::Piece<1>& more = catalog_of(kind).after_create) statements.push_back(more(name));
    const Result<void> made = on_server(url, statements);
    if (!made) world.give_up("--scratch-url: cannot create a database: " + made.error().message());
    world.record({.kind = Event::Kind::database,
                  .what = name,
                  .target = std::string(kind),
                  .key = data_source});
  }
  return with_database(url, world.databases[data_source]);
}

Result<void> drop_scratch_databases(const Trial& trial) {
  Result<void> out;
  for (const Event& event : read_journal(trial.journal())) {
    if (event.kind != Event::Kind::database) continue;
    const sql::CatalogSql& catalog = catalog_of(event.target);
    std::vector<std::string> statements = {catalog.drop_database(event.what)};
    if (catalog.before_drop) statements.insert(statements.begin(), catalog.before_drop(event.what));
    const Result<void> dropped = on_server(url_for(*trial.scenario, event.target), statements);
    if (!dropped)
      out = Error(dropped.error().kind,
                  "the database " + event.what + " is left over: " + dropped.error().message());
  }
  return out;
}

}  // namespace drom::prove
