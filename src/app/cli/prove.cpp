#include <CLI/CLI.hpp>

#include "app/cli/common.hpp"
#include "prove/command.hpp"

namespace drom::cli {

void add_prove(CLI::App& app, int& exit_code) {
  auto* verb = app.add_subcommand("prove", "Crashes routes at every step, and says what breaks");
  auto options = std::make_shared<ProveOptions>();
  add_file_options(*verb, options->files, false);
  verb->get_option("files")->description("Test files or folders of them; with --body, route files");
  verb->add_option("--body", options->body, "The message for route files");
  verb->add_option("--route", options->route, "The id of the route that gets it, if several can");
  verb->add_option("--header", options->headers, "A header of it")
      ->type_name("NAME=VALUE")
      ->allow_extra_args(false);
  verb->add_option("--key", options->key, "Its key, for the order");
  verb->add_option("--filter", options->filter, "Only tests whose name contains this text");
  verb->add_option("--only", options->only, "Only this fault of a report, with all that happens")
      ->type_name("FAULT");
  verb->add_option(
          "--scratch-url", options->scratch_urls,
          "A PostgreSQL, MariaDB or SQL Server on which each trial creates and drops a database")
      ->type_name("URL")
      ->envname("DROM_SCRATCH_URL")
      ->allow_extra_args(false);
  verb->add_option("--jobs", options->jobs, "Trials at once; by default one for each core")
      ->check(CLI::Range(1, 256));
  verb->add_flag("--no-cure", options->no_cure, "Does not search for a cure");
  verb->add_flag("--json", options->json, "Prints the report as JSON");
  verb->add_option("--junit", options->junit, "Also writes it as JUnit XML")->type_name("FILE");
  verb->footer(
      "Examples:\n"
      "  drom prove tests/\n"
      "  drom prove orders.yaml --route accept --body '{\"item\": \"tea\"}'\n\n"
      "Brokers, services and callers are replaced by models; files and SQLite go to a scratch folder.\n"
      "A test file or a test can accept a finding:\n"
      "  accept: [{ fault: doubled, at: orders.yaml:31, because: the reader drops repeats }]\n\n"
      "Exit codes: 0 no fault, 1 a fault, 64 wrong call or nothing to try, 66 no such file, 78 a file is wrong or a "
      "test cannot be proved.");
  verb->callback([options, &exit_code] { exit_code = prove_all(*options); });
}

}  // namespace drom::cli
