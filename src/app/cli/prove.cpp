#include <unistd.h>

#include <CLI/CLI.hpp>
#include <cstdio>
#include <fstream>

#include "app/cli/common.hpp"
#include "app/yaml_kind.hpp"
#include "base/text.hpp"
#include "config/secrets.hpp"
#include "prove/report.hpp"
#include "prove/scratch_server.hpp"
#include "prove/trial.hpp"
#include "rt/crew.hpp"
#include "rt/files/text_file.hpp"
#include "spi/operate/shown_message.hpp"

namespace drom::cli {
namespace {

using prove::Scenario;

struct ProveOptions {
  FileOptions files;
  std::optional<std::string> body, route;
  std::vector<std::string> headers, scratch_urls;
  std::string key, filter, only, junit;
  bool json = false, no_cure = false;
  size_t jobs = 0;
};

// NAME=VALUE, for the line that repeats a fault.
std::string shown_setting(const std::string& text) {
  const std::string name = text.substr(0, text.find('='));
  const bool secret = work::is_secret_header(name) || is_secret_name(name);
  return shell_word(secret ? name + "=***" : mask_secrets(text));
}

bool names_routes(const ProveOptions& options) {
  return options.body || options.route ||
         std::ranges::any_of(options.files.files, [](const std::string& name) {
           std::error_code missing;
           return std::filesystem::is_regular_file(name, missing) &&
                  kind_of_yaml(file::read_text(name).value_or("")) == YamlKind::routes;
         });
}

int read_routes(const ProveOptions& options, std::vector<Scenario>& out, Diagnostics& problems) {
  Inputs inputs;
  Defines headers;
  if (const int code = read_inputs(options.files, inputs); code != kOk) return code;
  if (!split_defines(options.headers, headers)) return kUsage;
  print_notes(inputs.notes);
  Scenario& scenario = out.emplace_back(prove::scenario_of_routes(inputs.files, problems));
  scenario.file = options.files.files.front();
  scenario.folders = inputs.folders;
  // `-D a=1 b=2` and `--stub kafka sql` set both.
  scenario.defines = inputs.defines;
  scenario.stubs = inputs.stubs;
  std::string& command = scenario.command;
  for (const std::string& name : options.files.files)
    command += (command.empty() ? "" : " ") + shell_word(name);
  if (!options.body && !options.route) return kOk;
  prove::TestStep step{
      .where = {}, .sends = true, .route = options.route.value_or(""), .key = options.key};
  if (options.body) step.message.body = *options.body;
  for (const auto& [name, value] : headers) step.message.headers.set(name, value);
  scenario.steps.push_back(std::move(step));
  if (options.route) command += " --route " + shell_word(*options.route);
  if (options.body) command += " --body " + shell_word(work::masked({*options.body}).body);
  for (const std::string& header : options.headers) command += " --header " + shown_setting(header);
  if (!options.key.empty()) command += " --key " + shell_word(options.key);
  return kOk;
}

int read_scenarios(const ProveOptions& options, std::vector<Scenario>& out) {
  Defines defines;
  if (!split_defines(options.files.defines, defines)) return kUsage;
  for (const std::string& url : options.scratch_urls) {
    if (!prove::kind_of_url(url).empty()) continue;
    std::fputs(
        "error: --scratch-url must begin with postgresql://, mariadb://, mysql:// or sqlserver://\n",
        stderr);
    return kUsage;
  }
  const bool routes = names_routes(options);
  if (!options.body && !options.route && (!options.headers.empty() || !options.key.empty())) {
    std::fputs("error: --header and --key belong to --body or --route\n", stderr);
    return kUsage;
  }
  if (routes && !options.filter.empty()) {
    std::fputs("error: --filter chooses among tests, and these are route files\n", stderr);
    return kUsage;
  }
  Diagnostics problems;
  if (routes) {
    if (const int code = read_routes(options, out, problems); code != kOk) return code;
  } else {
    FoundFiles found;
    if (!expand(options.files.files, Wanted::tests, found)) {
      std::fputs("hint: routes without a test need a message: --body TEXT\n", stderr);
      return kNoInput;
    }
    print_notes(found.notes);
    for (const std::string& file : found.files)
      std::ranges::move(prove::scenarios_of_tests(file, options.filter, problems),
                        std::back_inserter(out));
  }
  print_problems(problems);
  for (Scenario& scenario : out) {
    scenario.defines.insert(scenario.defines.end(), defines.begin(), defines.end());
    scenario.stubs.insert(scenario.stubs.end(), options.files.stubs.begin(),
                          options.files.stubs.end());
    scenario.scratch_urls = options.scratch_urls;
    for (const std::string& define : options.files.defines)
      scenario.command += " -D " + shown_setting(define);
    for (const std::string& stub : options.files.stubs)
      scenario.command += " --stub " + shell_word(stub);
    for (const std::string& url : options.scratch_urls)
      scenario.command += " --scratch-url " + shell_word(mask_secrets(url));
  }
  return problems.has_errors() ? kConfig : kOk;
}

int prove_all(const ProveOptions& options) {
  std::vector<Scenario> scenarios;
  if (const int code = read_scenarios(options, scenarios); code != kOk) return code;
  std::ofstream junit;
  if (!options.junit.empty()) junit.open(options.junit);
  if (!junit) {
    std::fprintf(stderr, "error: --junit: %s cannot be written\n", options.junit.c_str());
    return kUsage;
  }
  prove::Runner runner(options.jobs > 0 ? options.jobs : usable_cores());
  prove::Report report;
  prove::ProofOptions how{options.only, !options.no_cure, {}};
  const bool terminal = ::isatty(STDERR_FILENO) != 0;
  for (size_t i = 0; i < scenarios.size(); ++i) {
    if (terminal)
      how.progress = [&](std::string_view phase, size_t done, size_t all) {
        std::fprintf(stderr, "\r\33[Ktest %zu of %zu, %s: %zu of %zu", i + 1, scenarios.size(),
                     std::string(phase).c_str(), done, all);
      };
    const double begin = real_seconds();
    const prove::Proof proof = prove::prove(scenarios[i], runner, how);

    if (terminal) std::fputs("\r\33[K", stderr);
    constexpr int kBySignal = 128;
    if (const int signal = prove::Runner::interrupted_by()) return kBySignal + signal;
    const std::string text = report.add(scenarios[i], proof, real_seconds() - begin);
    if (!options.json) std::fputs(text.c_str(), stdout);
    std::fflush(stdout);
  }
  std::fputs((options.json ? report.json() : report.ending()).c_str(), stdout);
  if (junit.is_open()) junit << junit_xml(report.cases());
  if (report.unproved() > 0) return kConfig;
  if (report.faults() > 0) return kFailed;
  if (report.trials() > 0) return kOk;
  std::fprintf(stderr, "error: nothing was tried\nhint: %s\n",
               !options.only.empty()
                   ? "the routes have no such boundary; a run without --only finds the faults"
               : scenarios.empty()
                   ? "no test has this text in its name"
                   : "give the routes a message: --body TEXT, or a test with a `send`");
  return kUsage;
}

}  // namespace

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
