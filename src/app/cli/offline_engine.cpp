#include "app/cli/offline_engine.hpp"

#include <algorithm>
#include <cstdio>

#include "admin/work_pages.hpp"
#include "app/cli/database_session.hpp"
#include "connectors/debezium_postgres/stores.hpp"
#include "connectors/webhook/customers/stores.hpp"
#include "durable/stores.hpp"
#include "observe/stderr_log.hpp"
#include "outbox/operate/stores.hpp"
#include "outbox/relay/tenants/noted_tenants.hpp"
#include "outbox/table/subscribers.hpp"
#include "saga/operate/stores.hpp"
#include "sql/checkup/policy_watch.hpp"
#include "sql/schemas.hpp"

namespace drom::cli {
namespace {

async<> open_databases(Engine& engine, Result<void>& out) {
  for (sql::Database* const database : admin::databases_of(engine)) {
    out = co_await database->open();
    if (out) continue;
    out.error().what = "data source '" + database->name() + "': " + out.error().what;
    co_return;
  }
}

async<> close_databases(Engine& engine) {
  for (sql::Database* const database : admin::databases_of(engine)) co_await database->close();
}

// An outbox is read together with the leases that its relay uses: those of its schema if it has
// some, unless ours name it.
async<> add_schemas(Engine& engine, Result<void>& out, bool each_tenant) {
  sql::Database& database = *admin::databases_of(engine).front();
  const sql::Syntax& syntax = sql::Syntax::of(database.dialect());
  if (syntax.embedded) co_return;
  Result<sql::SchemaTables> schemas = co_await sql::own_tables(database);
  Result<std::vector<std::string>> leased = std::vector<std::string>();
  if (!schemas) leased = schemas.error();
  if (schemas && (*schemas)[""].contains("drom_lease"))
    leased = co_await outbox::lease_resources(database, std::string());
  if (!leased) {
    out = leased.error();
    co_return;
  }
  Result<outbox::NotedTenants> tenants = outbox::NotedTenants();
  if (!each_tenant && !leased->empty()) tenants = co_await outbox::noted_tenants(database);
  if (!tenants) {
    out = tenants.error();
    co_return;
  }
  std::set<std::string> ours;
  std::vector<sql::TableNeed> read;
  for (const auto& [schema, tables] : *schemas) {
    const bool plain = sql::is_table_name(schema, {}) &&
                       std::ranges::none_of(schema, [](char c) { return c >= 'A' && c <= 'Z'; });
    const bool apart =
        syntax.search_path && !schema.empty() && (tables.contains("drom_lease") || !plain);
    std::set<std::string> theirs;
    for (const std::string& table : tables) {
      const std::string name = schema.empty() ? table : schema + "." + table;
      read.push_back({.name = name, .rights = {"SELECT"}});
      // The databases of MariaDB and MySQL are schemas, whatever the route calls them.
      if ((*tenants)[{table, false}].contains(schema) ||
          (!syntax.search_path && (*tenants)[{table, true}].contains(schema)))
        continue;
      const auto lease =
          std::ranges::find_if(*leased, [&](const std::string& one) { return iequals(one, name); });
      if (lease != leased->end())
        ours.insert(*lease);
      else if (apart)
        theirs.insert(table);
      else
        ours.insert(name);
    }
    if (!syntax.search_path || schema.empty()) continue;
    using Views = std::vector<std::shared_ptr<sql::Database>>;
    sql::Database& view = *engine.context()
                               .shared<Views>([] { return std::make_shared<Views>(); })
                               .emplace_back(sql::in_schema(database, schema));
    outbox::add_stores_among(engine.context(), view, engine.clock(), std::move(theirs));
    capture::add_stores_among(engine.context(), view, engine.clock(), tables);
    if (tables.contains("drom_saga")) saga::add_stores_of(engine.context(), view, engine.clock());
    if (!tables.contains("drom_timer")) continue;
    durable::add_stores_of(engine.context(), view, engine.clock());
    webhooks::add_stores_of(engine.context(), view, engine.clock());
  }
  outbox::add_stores_among(engine.context(), database, engine.clock(), std::move(ours));
  capture::add_stores_among(engine.context(), database, engine.clock(), (*schemas)[""]);
  sql::watch_policies(engine.context(), database, read);
}

std::unique_ptr<App> app_of_database(const std::string& url, const FileOptions& files,
                                     EngineOptions options, int& exit_code) {
  Defines defines;
  if (!split_defines(files.defines, defines)) {
    exit_code = kUsage;
    return nullptr;
  }
  Diagnostics problems;
  options.properties = load_properties(defines, {}, problems);
  print_problems(problems);
  exit_code = kConfig;
  if (problems.has_errors()) return nullptr;
  auto app = std::make_unique<App>(std::move(options));
  exit_code = build_with_database(*app, url, false);
  if (exit_code != kOk) return nullptr;
  return app;
}

}  // namespace

std::unique_ptr<OfflineEngine> OfflineEngine::open(const std::string& url, const FileOptions& files,
                                                   int& exit_code, const AddStores& only) {
  EngineOptions options;
  options.will_start = false;
  options.log =
      make_log(files.log_level == "warn" ? LogLevel::warn : LogLevel::error, LogFormat::text);
  std::unique_ptr<App> app = url.empty() ? load_files(files, options, exit_code)
                                         : app_of_database(url, files, options, exit_code);
  if (!app) return nullptr;
  auto out = std::make_unique<OfflineEngine>(std::move(app));
  Engine& engine = out->engine();
  std::vector<AddStores> adders{outbox::add_stores_of, saga::add_stores_of, durable::add_stores_of,
                                webhooks::add_stores_of};
  if (only) adders = {only};
  for (const AddStores& add : adders)
    if (!url.empty()) add(engine.context(), *admin::databases_of(engine).front(), engine.clock());
  if (!url.empty() && !only) out->add_tenants();
  Result<void> opened;
  engine.run_now(open_databases(engine, opened));
  if (opened) return out;
  exit_code = complain(opened.error());
  return nullptr;
}

void OfflineEngine::add_tenants() {
  BuildContext& context = engine().context();
  outbox::add_noted_tenants(context, context.shard(), *admin::databases_of(engine()).front());
}

async<> OfflineEngine::add_other_schemas(Result<void>& out, bool each_tenant) {
  return add_schemas(engine(), out, each_tenant);
}

OfflineEngine::~OfflineEngine() { engine().run_now(close_databases(engine())); }

}  // namespace drom::cli
