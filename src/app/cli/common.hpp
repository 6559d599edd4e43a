// Shared by the verbs of `drom`: exit codes, route file options and loading.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "app/route_files.hpp"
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

// sysexits.h, so that scripts can tell a wrong call from a wrong file.
inline constexpr int kOk = 0;
inline constexpr int kFailed = 1;
inline constexpr int kUsage = 64;
inline constexpr int kNoInput = 66;
inline constexpr int kConfig = 78;

// Runs `drom` and returns the exit code. Called by main() of drom and drom-chaos.
int run_program(int argc, char** argv);

// find_files(). Prints an error, with the notes, and returns false if it fails.
bool expand(const std::vector<std::string>& names, Wanted wanted, FoundFiles& out);
void print_notes(const std::vector<FileNote>& notes);

struct FileOptions {
  std::vector<std::string> files;    // YAML files or folders
  std::vector<std::string> defines;  // name=value
  std::vector<std::string> stubs;    // schemes, or *
  std::string log_level = "info";
  std::string log_format = "text";
};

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

// Prints diagnostics on standard error, warnings too.
void print_problems(const Diagnostics& diagnostics);

// Splits "name=value" texts; prints an error for a malformed one.
using Defines = std::vector<std::pair<std::string, std::string>>;
bool split_defines(const std::vector<std::string>& texts, Defines& out);

// What the file options mean, with folders expanded.
struct Inputs : FoundFiles {
  Defines defines;
  std::vector<std::string> stubs;
};
// Returns kOk, or an exit code after it has printed the error.
int read_inputs(const FileOptions& options, Inputs& out);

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
