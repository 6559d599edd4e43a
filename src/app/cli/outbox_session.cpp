#include "app/cli/outbox_session.hpp"

#include <cstdio>
#include <cstdlib>
#include <filesystem>

#include "config/properties.hpp"
#include "connectors/outbox/options.hpp"
#include "engine/uri.hpp"
#include "observe/spd_log.hpp"
#include "outbox/relay/lock_watch.hpp"
#include "outbox/relay/relay.hpp"
#include "outbox/table/subscribers.hpp"
#include "rt/task_group.hpp"

namespace drom::cli {
namespace {

constexpr milliseconds kPatience{3000};

EngineOptions quiet() {
  EngineOptions out;
  out.log = make_log(LogLevel::error, LogFormat::text);
  return out;
}

Result<OutboxTarget> target_of_uri(const std::string& uri) {
  const EndpointUri parts = split_uri(uri);
  if (parts.scheme != "outbox")
    return Error(ErrorKind::config, "'" + uri + "' is no URI of an outbox",
                 "write it as in the route, like 'outbox:orders?format=mapped&idColumn=Id'");
  std::vector<OptionText> options;
  OptionText name;
  name.name = "name";
  name.text = parts.path;
  options.push_back(std::move(name));
  for (const auto& [key, value] : parts.query) {
    OptionText option;
    option.name = key;
    option.text = value;
    options.push_back(std::move(option));
  }
  Diagnostics problems;
  const Config config = Config::validate(outbox::endpoint_spec(), options, Location{},
                                         PropertyTable(nullptr), problems);
  if (problems.has_errors())
    return Error(ErrorKind::config, problems.items().front().what, problems.items().front().hint);
  Result<outbox::OutboxOptions> read = outbox::read_options(config);
  if (!read) return std::move(read.error());
  return OutboxTarget{outbox::shape_of(*read), read->sent, read->mode, read->cdc};
}

}  // namespace

int complain(const Error& error) {
  std::fprintf(stderr, "error: %s\n", error.what.c_str());
  if (!error.hint.empty()) std::fprintf(stderr, "hint: %s\n", error.hint.c_str());
  return kFailed;
}

sql::Dialect dialect_of(const std::string& url) {
  if (url.starts_with("mysql://") || url.starts_with("mariadb://")) return sql::Dialect::mysql;
  if (url.starts_with("postgres://") || url.starts_with("postgresql://") ||
      url.find("host=") != std::string::npos)
    return sql::Dialect::postgres;
  return sql::Dialect::sqlite;
}

Result<OutboxTarget> outbox_target(const OutboxPlace& place) {
  if (!place.uri.empty()) return target_of_uri(place.uri);
  Result<std::string> table =
      place.table.empty() ? outbox::default_table(place.name) : outbox::checked_table(place.table);
  if (!table) return std::move(table.error());
  if (!place.subscriber.empty()) {
    const Result<std::string> name = outbox::checked_subscriber(place.subscriber);
    if (!name) return name.error();
    *table = outbox::subscriber_table(*table, *name);
  }
  if (place.mode != "claim")
    return target_of_uri("outbox:any?table=" + *table + "&mode=" + place.mode);
  return OutboxTarget{outbox::own_shape(std::move(*table)), outbox::SentPolicy::mark, {}, {}};
}

OutboxSession::OutboxSession() : app_(quiet()) {}

// Runs `work` and reports the holder of any lock that blocks it.
async<> OutboxSession::watched(async<> work) {
  TaskGroup tasks(app_.engine().io(), clock(), app_.engine().context().log());
  tasks.spawn("outbox", std::move(work));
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

std::unique_ptr<OutboxSession> OutboxSession::open(const std::string& url, bool create,
                                                   int& exit_code) {
  const sql::Dialect dialect = dialect_of(url);
  const bool file = dialect == sql::Dialect::sqlite;
  if (file && !create && !std::filesystem::exists(url)) {
    std::fprintf(stderr, "error: no such database file: %s\n", url.c_str());
    exit_code = kNoInput;
    return nullptr;
  }
  auto session = std::make_unique<OutboxSession>();
  session->app_.routes().bean("db", "drom." + std::string(sql::to_string(dialect)),
                              {{file ? "file" : "url", url}});
  if (!session->app_.build()) {
    print_problems(session->app_.engine().diagnostics());
    exit_code = kUsage;
    return nullptr;
  }
  const Result<void> started = session->app_.engine().start_now();
  if (started) return session;
  exit_code = complain(started.error());
  return nullptr;
}

}  // namespace drom::cli
