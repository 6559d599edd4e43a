#include "app/cli/offline_engine.hpp"

#include <cstdio>

#include "admin/work_pages.hpp"
#include "app/cli/database_session.hpp"
#include "durable/stores.hpp"
#include "observe/spd_log.hpp"
#include "outbox/operate/stores.hpp"
#include "saga/stores.hpp"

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
  Engine& engine = app->engine();
  for (const auto add : {outbox::add_stores_of, saga::add_stores_of, durable::add_stores_of})
    add(engine.context(), *admin::databases_of(engine).front(), engine.clock());
  return app;
}

}  // namespace

std::unique_ptr<OfflineEngine> OfflineEngine::open(const std::string& url, const FileOptions& files,
                                                   int& exit_code) {
  EngineOptions options;
  options.will_start = false;
  options.log =
      make_log(files.log_level == "warn" ? LogLevel::warn : LogLevel::error, LogFormat::text);
  std::unique_ptr<App> app = url.empty() ? load_files(files, options, exit_code)
                                         : app_of_database(url, files, options, exit_code);
  if (!app) return nullptr;
  auto out = std::make_unique<OfflineEngine>(std::move(app));
  Result<void> opened;
  out->engine().run_now(open_databases(out->engine(), opened));
  if (opened) return out;
  exit_code = complain(opened.error());
  return nullptr;
}

OfflineEngine::~OfflineEngine() { engine().run_now(close_databases(engine())); }

}  // namespace drom::cli
