// `drom import-debezium`: the route that takes the place of a Debezium connector.
#include <CLI/CLI.hpp>
#include <cstdio>
#include <fstream>

#include "app/cli/common.hpp"
#include "connectors/debezium_postgres/take_over.hpp"

namespace drom::cli {
namespace {

constexpr size_t kSettingsBytesMax = 1 << 20;

int refuse_settings(const Error& error, int exit_code) {
  std::fprintf(stderr, "error: %s\n", error.what.c_str());
  if (!error.hint.empty()) std::fprintf(stderr, "hint: %s\n", error.hint.c_str());
  return exit_code;
}

int import_debezium(const std::vector<std::string>& files) {
  capture::Settings settings;
  for (const std::string& file : files) {
    std::ifstream in(file, std::ios::binary);
    std::string bytes(kSettingsBytesMax + 1, '\0');
    bytes.resize(static_cast<size_t>(in.read(bytes.data(), std::ssize(bytes)).gcount()));
    if (!in.eof())
      return refuse_settings(
          Error(ErrorKind::config, "cannot read '" + file + "'", "name a file of at most 1 MB"),
          kNoInput);
    const Result<void> read = capture::read_settings(bytes, file, settings);
    if (!read) return refuse_settings(read.error(), kConfig);
  }
  const Result<capture::TakeOver> plan = capture::plan_take_over(std::move(settings));
  if (!plan) return refuse_settings(plan.error(), kConfig);
  std::fputs(plan->route.c_str(), stdout);
  std::fflush(stdout);
  for (const std::string& line : plan->refused)
    std::fprintf(stderr, "not honoured: %s\n", line.c_str());
  for (size_t i = 0; i < plan->steps.size(); ++i)
    std::fprintf(stderr, "%zu. %s\n", i + 1, plan->steps[i].c_str());
  return plan->refused.empty() ? kOk : kFailed;
}

}  // namespace

void add_import_debezium(CLI::App& app, int& exit_code) {
  auto* verb = app.add_subcommand("import-debezium",
                                  "Prints the route that takes over from a Debezium connector");
  auto files = std::make_shared<std::vector<std::string>>();
  verb->add_option("files", *files, "JSON or properties: the worker's, then the connector's")
      ->type_name("FILE")
      ->required();
  verb->footer(
      "It connects to nothing. The steps, and the settings that the route does not honour, go to standard error.\n\n"
      "Examples:\n"
      "  drom import-debezium worker.properties connector.json > shop.yaml\n\n"
      "Exit codes: 0 written, 1 written without some settings, 66 no such file, 78 no PostgreSQL connector.");
  verb->callback([files, &exit_code] { exit_code = import_debezium(*files); });
}

}  // namespace drom::cli
