// The proof of a C++ program. It reads its options without CLI11, of which the program can have another version.
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstring>

#include "base/text.hpp"
#include "base/to_number.hpp"
#include "drom/proof.hpp"
#include "prove/command.hpp"
#include "rt/environment.hpp"
#include "rt/files/text_file.hpp"

namespace drom {
namespace {

constexpr const char* kProofUsage =
    "usage: %s [TEST FILES] [--body TEXT] [--route ID] [--header NAME=VALUE]... [--key KEY] [-D NAME=VALUE]...\n"
    "  [--stub SCHEME]... [--scratch-url URL]... [--filter TEXT] [--only FAULT] [--jobs N] [--json] [--junit FILE]\n"
    "Crashes the routes of this program at every step, and says what breaks. `drom prove --help` explains the options.\n";

// False for an unknown option or a wrong value.
bool set_proof_option(cli::ProveOptions& out, const std::string& name, const std::string& value) {
  const auto set = [&](const char* known, auto& option) {
    if (name != known) return false;
    if constexpr (requires { option.push_back(value); })
      option.push_back(value);
    else
      option = value;
    return true;
  };
  if (name == "--jobs") return to_number(value, out.jobs) && out.jobs >= 1 && out.jobs <= 256;
  if (name == "--stub") {
    for (const std::string_view scheme : fields_of(value, ','))
      out.files.stubs.emplace_back(scheme);
    return true;
  }
  return set("--body", out.body) || set("--route", out.route) || set("--header", out.headers) ||
         set("--key", out.key) || set("-D", out.files.defines) ||
         set("--define", out.files.defines) || set("--scratch-url", out.scratch_urls) ||
         set("--filter", out.filter) || set("--only", out.only) || set("--junit", out.junit);
}

// An exit code if the proof is not to run.
std::optional<int> read_proof_options(const std::vector<std::string>& words,
                                      cli::ProveOptions& out) {
  for (auto word = words.begin(); word != words.end(); ++word) {
    const bool defines = word->starts_with("-D");
    const std::string name = word->substr(0, defines ? 2 : word->find('='));
    if (name == "--help" || name == "-h") {
      std::printf(kProofUsage, out.caller.c_str());
      return cli::kOk;
    }
    if (!name.starts_with('-')) {
      out.files.files.push_back(*word);
    } else if (name == "--json" || name == "--no-cure") {
      out.json = out.json || name == "--json";
    } else {
      const size_t skipped = name == *word ? 0 : name.size() + (defines ? 0 : 1);
      if (skipped == 0) ++word;
      if (word != words.end() && set_proof_option(out, name, word->substr(skipped))) continue;
      std::fprintf(stderr, "error: the option %s is unknown, or has no fitting value\n",
                   name.c_str());
      std::fprintf(stderr, kProofUsage, out.caller.c_str());
      return cli::kUsage;
    }
  }
  return std::nullopt;
}

int prove_program(const std::string& caller, const std::vector<std::string>& words,
                  const AppSetup& setup) {
  cli::ProveOptions options;
  options.caller = caller;
  options.setup = setup;
  if (const std::optional<int> code = read_proof_options(words, options)) return *code;
  if (const std::string url = environment_variable("DROM_SCRATCH_URL").value_or("");
      !url.empty() && options.scratch_urls.empty())
    options.scratch_urls.push_back(url);
  // A trial that hangs ends by its alarm.
  sigset_t none;
  sigemptyset(&none);
  pthread_sigmask(SIG_SETMASK, &none, nullptr);
  std::signal(SIGALRM, SIG_DFL);
  return cli::prove_all(options);
}

// An exception must not reach the caller's code in the child.
[[noreturn]] void prove_in_child(int output, const std::vector<std::string>& words,
                                 const AppSetup& setup) noexcept {
  ::prctl(PR_SET_PDEATHSIG, SIGTERM);
  ::dup2(output, STDOUT_FILENO);
  ::dup2(output, STDERR_FILENO);
  const int code = prove_program("prove_routes() with", words, setup);
  std::fflush(nullptr);
  ::_exit(code);
}

}  // namespace

int prove_main(int argc, char** argv, const AppSetup& setup) {
  const int first = argc > 1 && (argv[1][0] != '-' || std::strstr(argv[1], "-prove")) ? 2 : 1;
  const std::string caller = shell_word(argv[0]) + (first == 2 ? " " + shell_word(argv[1]) : "");
  return prove_program(caller, {argv + first, argv + argc}, setup);
}

// A proof takes signals and waits for all children, so it gets a process of its own.
ProofResult prove_routes(const AppSetup& setup, const std::vector<std::string>& options) {
  std::fflush(nullptr);
  const int output = ::memfd_create("drom-proof", MFD_CLOEXEC);
  const pid_t child = output < 0 ? -1 : ::fork();
  if (child == 0) prove_in_child(output, options, setup);
  int status = -1;
  while (child > 0 && ::waitpid(child, &status, 0) < 0 && errno == EINTR) continue;
  const std::string failure = status == -1        ? std::strerror(errno)
                              : WIFEXITED(status) ? ""
                                                  : ::strsignal(WTERMSIG(status));
  const std::string report =
      file::read_text("/proc/self/fd/" + std::to_string(output)).value_or("");
  ::close(output);
  if (failure.empty()) return {WEXITSTATUS(status), report};
  return {cli::kConfig, report + "error: the proof has no result: " + failure + "\n"};
}

ProofResult prove_routes(const AppSetup& setup, std::initializer_list<std::string> options) {
  return prove_routes(setup, std::vector(options));
}

}  // namespace drom
