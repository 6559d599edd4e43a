#include <sys/stat.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <atomic>
#include <csignal>
#include <thread>

#include "app/cli/common.hpp"
#include "app/cli/reloading.hpp"
#include "base/at_exit.hpp"
#include "engine/run_limits.hpp"
#include "net/http/server/server.hpp"
#include "observe/listening.hpp"
#include "outbox/relay/fail_once.hpp"
#include "rt/files/descriptors.hpp"
#include "rt/standard_streams.hpp"

namespace drom::cli {
namespace {

constexpr int kReaderEnded = 128 + SIGPIPE;
constexpr milliseconds kWatchPause{500};

struct RunOptions {
  FileOptions files;
  int64_t shutdown_timeout_s = 30;
  size_t threads = 1;
  bool dev = false;
  bool console = false;
  std::string fail_once;
  std::string management_host;
  int management_port = -1;                   // none
  std::map<std::string, std::string> limits;  // by the end of their property
};

EngineOptions engine_options(const RunOptions& options) {
  EngineOptions out;
  out.shutdown_timeout = std::chrono::seconds(options.shutdown_timeout_s);
  out.threads = options.threads;
  return out;
}

// The options of the command line are properties, and win over those of a file.
FileOptions file_options(const RunOptions& options) {
  FileOptions out = options.files;
  if (!options.fail_once.empty())
    out.defines.push_back(outbox::FailOnce::kProperty + ("=" + options.fail_once));
  for (const auto& [name, value] : options.limits)
    if (!value.empty())
      out.defines.push_back(std::string(kRunLimitPrefix).append(name).append("=" + value));
  const std::string prefix = "drom.management.";
  if (!options.management_host.empty())
    out.defines.push_back(prefix + "host=" + options.management_host);
  if (options.console)
    out.defines.insert(out.defines.end(), {prefix + "enabled=true", prefix + "printLink=true"});
  if (options.management_port >= 0) {
    out.defines.push_back(prefix + "port=" + std::to_string(options.management_port));
    out.defines.push_back(prefix + "enabled=true");
  }
  return out;
}

// True for a command such as `drom run FILE 2>&1 | head`, which ends with its reader. A process that
// has a port and is not in the foreground of a terminal is a service, and outlives its log collector.
bool ends_with_reader(App& app) {
  struct stat out = {};
  if (::fstat(STDOUT_FILENO, &out) != 0 || !S_ISFIFO(out.st_mode)) return false;
  if (::tcgetpgrp(STDIN_FILENO) == ::getpgrp()) return true;
  BuildContext& context = app.engine().context();
  const auto management = http::read_management_settings(context.properties());
  return !(management && *management) &&
         context.shared<Listening>(std::make_shared<Listening>).hooks.empty();
}

int serve_app(App& app, bool obeys_sigpipe, const std::function<bool()>& end_early = {}) {
  std::atomic<bool> closed = false;
  const AtExit forget([] { on_closed_output(nullptr); });
  if (obeys_sigpipe && ends_with_reader(app))
    on_closed_output([&] {
      closed = true;
      app.engine().request_stop();
    });
  const int ended = app.serve(end_early);
  return closed ? kReaderEnded : ended;
}

int run(const RunOptions& options) {
  file::raise_descriptor_limit();
  const bool obeys_sigpipe = std::signal(SIGPIPE, SIG_IGN) != SIG_IGN;
  std::signal(SIGXFSZ, SIG_IGN);  // the write that passes `ulimit -f` fails instead
  const FileOptions files = file_options(options);
  int exit_code = kOk;
  SavedFiles saved(options.files.files);
  const auto load = [&] {
    std::unique_ptr<App> out;
    const auto read = [&] {
      out = load_files(files, engine_options(options), exit_code);
      return out != nullptr;
    };
    if (options.dev)
      saved.note_load(read);
    else
      read();
    return out;
  };
  std::unique_ptr<App> app = load();
  if (!app) return exit_code;
  if (!options.fail_once.empty() && outbox::FailOnce::of(app->registry()).relays == 0) {
    std::fputs("drom: --fail-once outbox.sent needs a relay, but no route reads an outbox\n",
               stderr);
    return kUsage;
  }
  if (!kOptimized)
    app->engine().log().info(
        "drom",
        "this program is not optimised and several times slower; `./dev build` makes the fast one");
  if (!options.dev) return serve_app(*app, obeys_sigpipe);

  // --dev: a valid saved file replaces the routes; an invalid one is only reported.
  const StopSignal stop;
  for (bool reloaded = false;; reloaded = true) {
    std::unique_ptr<App> next;
    const int ended = serve_app(*app, obeys_sigpipe, [&] {
      if (stop.came()) return true;
      if (!saved.changed()) return false;
      next = load();
      if (!next) app->engine().log().warn("drom", "the saved files are wrong; the old routes stay");
      return next != nullptr;
    });
    if (reloaded && !next && !stop.came() && ended != kOk && ended != kReaderEnded) {
      app->engine().log().warn("drom", "no route runs until the files are saved again");
      app.reset();
      while (!next && !stop.came()) {
        std::this_thread::sleep_for(kWatchPause);  // lint: allow(sleep) no event loop runs
        if (saved.changed()) next = load();
      }
    }
    if (!next || stop.came()) return ended;
    next->engine().log().info("drom", "routes reloaded");
    app = std::move(next);
  }
}

}  // namespace

void add_run(CLI::App& app, int& exit_code) {
  auto* verb =
      app.add_subcommand("run", "Runs route files until SIGINT or SIGTERM, or up to a limit");
  auto options = std::make_shared<RunOptions>();
  add_file_options(*verb, options->files, true);
  verb->add_flag(
      "--dev", options->dev,
      "Reloads when a route file, or a file that it reads at load, is saved; a file that does not load changes nothing");
  add_threads_option(
      *verb, options->threads,
      "Runs each route on up to so many threads, where that changes no result; auto is one for each core");
  for (const auto& [flag, name, help] :
       {std::tuple{"--max-idle-seconds", "maxIdleSeconds",
                   "Ends when no message has succeeded for so long"},
        {"--max-messages", "maxMessages",
         "Ends when so many messages are done, with the work that they have stored"},
        {"--max-seconds", "maxSeconds", "Ends after so long"}})
    verb->add_option(flag, options->limits[name], help)
        ->check(CLI::Range(0, 1'000'000'000))
        ->type_name("N")
        ->excludes("--dev");
  verb->add_option("--shutdown-timeout", options->shutdown_timeout_s,
                   "Seconds to finish what is in flight after SIGTERM")
      ->check(CLI::Range(0, 86400))
      ->capture_default_str();
  verb->add_flag(
      "--console", options->console,
      "Switches the management port on (9876 unless set), and prints a link to the web console");
  verb->add_option("--management-port", options->management_port,
                   "Serves health, metrics, the admin API and the web console on this port; "
                   "0 is any free one")
      ->check(CLI::Range(0, 65535))
      ->type_name("PORT");
  verb->add_option("--management-host", options->management_host,
                   "The address for that; without it only this machine is served")
      ->type_name("ADDRESS");
  verb->add_option("--fail-once", options->fail_once,
                   "Each relay sends its first event twice, as after a crash between send and mark")
      ->check(CLI::IsMember({outbox::FailOnce::kSent}))
      ->type_name("POINT");
  verb->footer(
      "Examples:\n"
      "  drom run routes.yaml\n"
      "  drom run routes.yaml --console\n"
      "  drom run routes.yaml --management-port 9876\n"
      "  drom run routes.yaml --threads auto\n"
      "  drom run examples/quickstart/orders.yaml -D port=8080 -D data=/var/lib/orders\n"
      "  drom run import.yaml --max-idle-seconds 2\n"
      "  drom run routes/ --dev --log-level debug\n\n"
      "Exit codes: 0 ended with nothing left over, 1 work had to be given back to its source,\n"
      "or a run with a limit had a failure or was stopped before it,\n"
      "64 wrong call, 66 file not found, 78 wrong route file (nothing was started),\n"
      "141 the reader of its output has ended, as in `drom run routes.yaml 2>&1 | head`.");
  verb->callback([options, &exit_code] { exit_code = run(*options); });
}

}  // namespace drom::cli
