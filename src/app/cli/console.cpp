// `drom console`: prints the links of running consoles, or serves one for stored work alone.
#include <CLI/CLI.hpp>
#include <boost/asio/signal_set.hpp>
#include <csignal>
#include <cstdio>

#include "admin/access.hpp"
#include "admin/management.hpp"
#include "admin/runtime_file.hpp"
#include "app/cli/database_session.hpp"
#include "app/cli/offline_engine.hpp"
#include "observe/stderr_log.hpp"

namespace drom::cli {
namespace {

struct ConsoleCommand {
  std::string url;
  FileOptions files;
  int port = 0;
};

int print_links() {
  const std::vector<admin::LocalEngine> engines = admin::local_engines();
  if (engines.empty())
    return complain(Error(ErrorKind::config, "no process of this user has the management port on",
                          "start it with `drom run --console`, or serve its stored work with "
                          "`drom console --url DATABASE`"));
  for (const admin::LocalEngine& engine : engines) {
    std::printf("%s", engine.link().c_str());
    if (engines.size() > 1)
      std::printf("  %s, pid %s", escape_controls(engine.name).c_str(),
                  std::to_string(engine.pid).c_str());
    std::puts("");
  }
  return kOk;
}

async<> serve_until_signal(Engine& engine) {
  const std::shared_ptr<Alarm> asked = engine.clock().make_alarm();
  boost::asio::signal_set signals(engine.io(), SIGINT, SIGTERM);
  signals.async_wait([asked](boost::system::error_code, int) { asked->ring(); });
  co_await asked->wait(milliseconds::max());
  signals.clear();
  co_await stop_management(engine);
}

int serve_console(ConsoleCommand command) {
  // Not the port of the route files, which their process needs.
  command.files.defines.insert(command.files.defines.begin(),
                               {"drom.management.enabled=true", "drom.management.host=127.0.0.1",
                                "drom.management.port=" + std::to_string(command.port),
                                admin::kPrintLink + std::string("=true")});
  command.files.log_level = "warn";  // shows each action
  int exit_code = kOk;
  const auto offline = OfflineEngine::open(command.url, command.files, exit_code);
  if (!offline) return exit_code;
  Engine& engine = offline->engine();
  Result<void> added;
  if (!command.url.empty()) engine.run_now(offline->add_other_schemas(added));
  if (!added) return complain(added.error());
  const auto settings = http::read_management_settings(engine.context().properties());
  if (!settings || !*settings) return kConfig;
  if (const Result<void> serving = serve_management(engine, **settings, false); !serving)
    return complain(serving.error());
  engine.run_now(serve_until_signal(engine));
  return kOk;
}

}  // namespace

void add_console(CLI::App& app, int& exit_code) {
  auto* verb = app.add_subcommand(
      "console", "Prints the link to the web console of a running process, or serves one");
  const auto command = std::make_shared<ConsoleCommand>();
  add_file_options(*verb, command->files, false);
  verb->add_option("--url", command->url, "Serves the stored work of this database; no routes run")
      ->type_name("DATABASE")
      ->excludes(verb->get_option("files")->required(false));
  verb->add_option("--port", command->port, "The port for that; without it any free one")
      ->check(CLI::Range(0, 65535))
      ->type_name("PORT");
  verb->footer(
      "Examples:\n"
      "  drom console\n"
      "  drom console --url data/orders.db\n"
      "  drom console routes/ -D data=./data --port 9877\n\n"
      "Exit codes: 0, 1 no process runs or the database is unreachable, 64 wrong call, 66 file "
      "not found,\n78 wrong route file.");
  verb->callback([command, &exit_code] {
    const bool serves = !command->url.empty() || !command->files.files.empty();
    exit_code = serves ? serve_console(*command) : print_links();
  });
}

}  // namespace drom::cli
