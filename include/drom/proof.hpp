// `drom prove` for the routes of a C++ program. The trials are forks of the calling process, so call these
// functions while it has no other threads. They block.
#pragma once

#include "drom/app.hpp"

namespace drom {

// Adds the routes, beans and functions, and does nothing else. Each trial calls it.
using AppSetup = cpp_detail::Callback<void(App&)>;

// For `program prove OPTIONS...`, with the options of `drom prove` from argv[2] on. It prints the report, and
// returns the exit code.
[[nodiscard]] int prove_main(int argc, char** argv, const AppSetup& setup);

struct [[nodiscard]] ProofResult {
  int exit_code = 0;  // 1: a fault; 64 and more: nothing was proved
  std::string report;
  bool ok() const { return exit_code == 0; }
};
// For a test: `prove_routes(add_routes, {"--route", "orders", "--body", "{}"})`.
ProofResult prove_routes(const AppSetup& setup, std::initializer_list<std::string> options);
ProofResult prove_routes(const AppSetup& setup, const std::vector<std::string>& options);

}  // namespace drom
