// Shared by the verbs of `drom`: exit codes, route file options and loading.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "app/command_inputs.hpp"
#include "drom/app.hpp"

namespace CLI {
class App;
}

namespace drom::cli {

#ifdef __OPTIMIZE__
inline constexpr bool kOptimized = true;
#else
inline constexpr bool kOptimized = false;
#endif

// Runs `drom` and returns the exit code. Called by main() of drom and drom-chaos.
int run_program(int argc, char** argv);

// Adds FILE..., -D, and with `logging` --log-level and --log-format.
void add_file_options(CLI::App& verb, FileOptions& options, bool logging);

// Adds --threads N|auto; `threads` gets the value of EngineOptions::threads.
void add_threads_option(CLI::App& verb, size_t& threads, const std::string& help);

struct Loading {
  std::function<void(App&)> prepare;  // called before the first file; can be null
  // The App is also returned with errors, and the caller prints the engine's diagnostics.
  bool keeps_errors = false;
};
// An App with the files' routes built. Null: the errors have been printed and `exit_code` says how
// to end.
std::unique_ptr<App> load_files(const FileOptions& options, EngineOptions engine_options,
                                int& exit_code, const Loading& loading = {});

// Each verb adds itself to the command line; the code to exit with is stored in `exit_code` when
// the verb was called.
void add_run(CLI::App& app, int& exit_code);
void add_init(CLI::App& app, int& exit_code);
void add_import_debezium(CLI::App& app, int& exit_code);
void add_doctor(CLI::App& app, int& exit_code);
void add_ddl(CLI::App& app, int& exit_code);
void add_validate(CLI::App& app, int& exit_code);
void add_test(CLI::App& app, int& exit_code);
void add_prove(CLI::App& app, int& exit_code);
void add_console(CLI::App& app, int& exit_code);
void add_eval(CLI::App& app, int& exit_code);
void add_doc(CLI::App& app, int& exit_code);
void add_breaker(CLI::App& app, int& exit_code);
void add_schema(CLI::App& app, int& exit_code);
void add_groups(CLI::App& app, int& exit_code);  // and timers
void add_saga(CLI::App& app, int& exit_code);
void add_outbox(CLI::App& app, int& exit_code);
void add_webhooks(CLI::App& app, int& exit_code);
void add_operating(CLI::App& app, int& exit_code);  // after add_outbox() and add_saga()

}  // namespace drom::cli
