// `drom ddl`: the tables and rights that a set of routes needs.
#include <CLI/CLI.hpp>
#include <cstdio>

#include "admin/work_pages.hpp"
#include "app/cli/common.hpp"
#include "sql/checkup/checkup.hpp"

namespace drom::cli {
namespace {

struct DdlOptions {
  FileOptions files;
  std::string user, data_source;
};

int print_ddl(const DdlOptions& options) {
  const Loading loading{.prepare = [](App& app) {
    app.registry().bind(Checkup::kName, std::make_shared<Checkup>());
  }};
  int exit_code = kOk;
  const std::unique_ptr<App> app = load_files(options.files, EngineOptions(), exit_code, loading);
  if (!app) return exit_code;
  bool found = options.data_source.empty();
  for (const sql::Database* const database : admin::databases_of(app->engine())) {
    if (!options.data_source.empty() && options.data_source != database->name()) continue;
    found = true;
    const std::string script = sql::needed_ddl(app->engine().context(), *database, options.user);
    std::printf("-- Data source %s%s\n%s", database->name().c_str(),
                script.empty() ? " needs no tables of Dromedary." : ".", script.c_str());
  }
  if (found) return kOk;
  std::fprintf(stderr, "error: there is no data source '%s'\n", options.data_source.c_str());
  return kUsage;
}

}  // namespace

void add_ddl(CLI::App& app, int& exit_code) {
  auto* verb =
      app.add_subcommand("ddl", "Prints the SQL for the tables and rights that routes need");
  auto options = std::make_shared<DdlOptions>();
  options->files.log_level = "off";
  add_file_options(*verb, options->files, false);
  verb->add_option("--grant", options->user, "Also the rights of this user, as SQL names it")
      ->type_name("USER");
  verb->add_option("--data-source", options->data_source, "Only for this one")->type_name("NAME");
  verb->footer(
      "It connects to nothing. The tables of your own `sql:` steps and of `init` are left out.\n\n"
      "Examples:\n"
      "  drom ddl routes/ --grant relay | psql -1 shop");
  verb->callback([options, &exit_code] { exit_code = print_ddl(*options); });
}

}  // namespace drom::cli
