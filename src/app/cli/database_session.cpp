#include "app/cli/database_session.hpp"

#include <cstdio>
#include <cstdlib>
#include <filesystem>

#include "observe/stderr_log.hpp"
#include "outbox/relay/lock_watch.hpp"
#include "rt/task_group.hpp"

namespace drom::cli {
namespace {

constexpr milliseconds kPatience{3000};

EngineOptions quiet() {
  EngineOptions out;
  out.log = make_log(LogLevel::error, LogFormat::text);
  return out;
}

}  // namespace

int complain(const Error& error) {
  std::fprintf(stderr, "error: %s\n", error.what.c_str());
  if (!error.hint.empty()) std::fprintf(stderr, "hint: %s\n", error.hint.c_str());
  return kFailed;
}

DatabaseSession::DatabaseSession() : app_(quiet()) {}

// Runs `work` and reports the holder of any lock that blocks it.
async<> DatabaseSession::watched(async<> work) {
  TaskGroup tasks(app_.engine().io(), clock(), app_.engine().context().log());
  tasks.spawn("drom", std::move(work));
  bool told = table_.empty();
  while (true) {
    const bool done = co_await tasks.wait(kPatience);
    if (done) co_return;
    if (told) continue;
    const std::string holder = co_await outbox::lock_holder(database(), table_);
    told = !holder.empty();
    if (told && fails_when_locked_) {
      complain(
          Error(ErrorKind::timeout, "table " + table_ + " is locked: " + escape_controls(holder)));
      std::fflush(stdout);
      std::_Exit(kFailed);  // a statement on a worker thread cannot be cancelled
    }
    if (told)
      std::fprintf(stderr, "waiting: table %s is locked: %s\n", table_.c_str(),
                   escape_controls(holder).c_str());
  }
}

int build_with_database(App& app, const std::string& place, bool create) {
  const std::string url = sql::file_of_url(place).value_or(place);
  const sql::Dialect dialect = sql::dialect_of_place(url);
  const bool file = sql::Syntax::of(dialect).embedded;
  if (file && !create && !std::filesystem::exists(url)) {
    std::fprintf(stderr, "error: no such database file: %s\n", url.c_str());
    return kNoInput;
  }
  app.routes().bean("db", "drom." + std::string(sql::to_string(dialect)),
                    {{file ? "file" : "url", url}});
  if (app.build()) return kOk;
  print_problems(app.engine().diagnostics());
  return kUsage;
}

std::unique_ptr<DatabaseSession> DatabaseSession::open(const std::string& url, bool create,
                                                       int& exit_code) {
  auto session = std::make_unique<DatabaseSession>();
  if (const int wrong = build_with_database(session->app_, url, create); wrong != kOk) {
    exit_code = wrong;
    return nullptr;
  }
  const Result<void> started = session->app_.engine().start_now();
  if (started) return session;
  exit_code = complain(started.error());
  return nullptr;
}

}  // namespace drom::cli
