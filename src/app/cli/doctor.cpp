#include "doctor/doctor.hpp"

#include <CLI/CLI.hpp>
#include <cstdio>

#include "app/cli/common.hpp"

namespace drom::cli {
namespace {

struct DoctorOptions {
  FileOptions files;
  int timeout_s = 15;
};

int examine_routes(const DoctorOptions& options) {
  const auto checkup = std::make_shared<Checkup>();
  const Loading loading{.prepare = [&](App& app) { app.registry().bind(Checkup::kName, checkup); },
                        .keeps_errors = true};
  int exit_code = kOk;
  const std::unique_ptr<App> app = load_files(options.files, EngineOptions(), exit_code, loading);
  if (!app) return exit_code;
  const doctor::Report report =
      doctor::examine(app->engine(), *checkup, std::chrono::seconds(options.timeout_s));
  const Diagnostics& problems = app->engine().diagnostics();
  std::printf("%s%s%s", report.passed.c_str(), report.passed.empty() ? "" : "\n",
              problems.items().empty() ? "no problems found\n" : problems.render().c_str());
  if (exit_code == kOk && problems.has_errors()) exit_code = kFailed;
  std::fflush(stdout);
  if (report.abandoned) std::_Exit(exit_code);
  return exit_code;
}

}  // namespace

void add_doctor(CLI::App& app, int& exit_code) {
  auto* verb = app.add_subcommand(
      "doctor", "Connects to what the routes name, changes nothing, and prints all problems");
  auto options = std::make_shared<DoctorOptions>();
  options->files.log_level = "off";
  add_file_options(*verb, options->files, false);
  verb->add_option("--timeout", options->timeout_s, "Seconds for each check, or a time like 4s")
      ->transform(
          CLI::AsNumberWithUnit(std::map<std::string, int>{{"s", 1}, {"m", 60}}).description(""))
      ->check(CLI::Range(1, 3600))
      ->capture_default_str();
  verb->footer(
      "Run it as the user and with the environment of the service.\n\n"
      "Examples:\n"
      "  drom doctor routes.yaml\n"
      "  drom doctor /etc/drom -D database=postgresql://db/shop\n"
      "  drom doctor routes/ --stub kafka        leaves Kafka out\n\n"
      "Exit codes: 0 no error (warnings can be printed), 1 errors were printed, 64 wrong call,\n"
      "66 file not found, 78 a route file has errors too.");
  verb->callback([options, &exit_code] { exit_code = examine_routes(*options); });
}

}  // namespace drom::cli
