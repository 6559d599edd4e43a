#include <CLI/CLI.hpp>
#include <cstdio>
#include <filesystem>

#include "app/cli/common.hpp"
#include "app/cli/upgrade_hints.hpp"
#include "app/summary.hpp"
#include "config/slow_ways.hpp"
#include "engine/catalog/catalog_names.hpp"
#include "engine/inside.hpp"

namespace drom::cli {
namespace {

struct ValidateOptions {
  FileOptions files;
  bool each = false;
  bool verbose = false;
  bool explain = false;
  size_t threads = 1;
  std::string upgrade_from;
};

EngineOptions checking() {
  EngineOptions out;
  out.will_start = false;
  return out;
}

// Those of the folders that hold `file`, the nearest first.
std::vector<std::string> folders_over(const std::string& file, const Inputs& inputs) {
  const std::string own = std::filesystem::path(file).parent_path().string();
  std::vector<std::string> out = {own.empty() ? "." : own};
  for (const std::string& folder : inputs.folders)
    if (folder != own && file.starts_with(folder + "/")) out.push_back(folder);
  std::sort(out.begin() + 1, out.end(), std::greater<>());
  return out;
}

void survey(const std::vector<std::string>& files, const Inputs& inputs, Summary& summary) {
  Diagnostics problems;
  EngineOptions options = checking();
  options.properties = load_properties(
      inputs.defines, files.size() == 1 ? folders_over(files.front(), inputs) : inputs.folders,
      problems);
  options.stub_schemes = inputs.stubs;
  if (std::ranges::count(inputs.stubs, "*") == 0)
    options.stub_schemes.emplace_back(catalog::kMissingOnly);
  options.stub_schemes.emplace_back("*");
  App app(std::move(options));
  for (const std::string& file : files) app.load(file);
  app.build();
  summary.add(files, problems);
  summary.add(files, app.engine().diagnostics());
}

int validate(const ValidateOptions& options) {
  Inputs inputs;
  int exit_code = read_inputs(options.files, inputs);
  if (exit_code != kOk) return exit_code;
  print_notes(inputs.notes);
  const bool stubs = std::ranges::count(inputs.stubs, "*") > 0;
  Summary summary;
  if (options.each) {
    for (const std::string& file : inputs.files) survey({file}, inputs, summary);
    std::fputs(summary.render().c_str(), stdout);
    return (stubs ? summary.all_load() : summary.all_run()) ? kOk : kConfig;
  }
  EngineOptions engine_options = checking();
  engine_options.threads = options.threads;
  SlowWays slow;
  const std::unique_ptr<App> app = load_files(options.files, std::move(engine_options), exit_code);
  const bool loaded = app != nullptr;
  if (loaded)
    for (const RoutePlacement& route : app->engine().placement())
      std::printf("%s\n", route.text().c_str());
  if (loaded && options.explain) std::fputs(EngineInside{app->engine()}.plans().c_str(), stdout);
  if (loaded && options.verbose) std::fputs(slow.text.c_str(), stdout);
  if (loaded && !options.upgrade_from.empty()) print_upgrade_hints(inputs.files, app->registry());
  const bool folder = std::ranges::any_of(options.files.files, [](const std::string& name) {
    std::error_code ignored;
    return std::filesystem::is_directory(name, ignored);
  });
  if (folder && (stubs || !loaded)) survey(inputs.files, inputs, summary);
  // Beside the problems: scripts compare the standard output with OK.
  if (!summary.all_run()) std::fprintf(stderr, "\n%s", summary.render().c_str());
  if (loaded) std::printf("OK\n");
  return exit_code;
}

}  // namespace

void add_validate(CLI::App& app, int& exit_code) {
  auto* verb = app.add_subcommand(
      "validate", "Checks route files and prints every error, without starting anything");
  auto options = std::make_shared<ValidateOptions>();
  options->files.log_level = "off";
  add_file_options(*verb, options->files, false);
  verb->add_flag("--each", options->each,
                 "Checks each file as a program of its own, and prints only the summary");
  verb->add_flag("--verbose", options->verbose,
                 "Also prints each expression that takes a slow way, and why")
      ->excludes("--each");
  verb->add_flag("--explain", options->explain,
                 "Also prints how each route runs, and what keeps it from running faster")
      ->excludes("--each");
  verb->add_option("--upgrade-from", options->upgrade_from,
                   "Also prints the steps that can get another result than in this release")
      ->check(CLI::IsMember({"0.5.0"}))
      ->excludes("--each");
  add_threads_option(*verb, options->threads,
                     "Also prints on how many of these threads each route would run, and why");
  verb->footer(
      "Examples:\n"
      "  drom validate routes.yaml\n"
      "  drom validate routes/                   also sums up: runs, runs with stubs, needs what\n"
      "  drom validate routes/ --stub '*'        what this build lacks is only a warning\n"
      "  drom validate examples/ --each\n"
      "  drom validate routes.yaml --explain\n"
      "  drom validate routes.yaml --threads 4\n"
      "  drom validate routes.yaml --stub kafka,rabbitmq\n\n"
      "Exit codes: 0 all files are right, 64 wrong call, 66 file not found, 78 errors were "
      "printed.");
  verb->callback([options, &exit_code] { exit_code = validate(*options); });
}

}  // namespace drom::cli
