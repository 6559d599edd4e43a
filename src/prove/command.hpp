// A proof from its options to its printed report, for `drom prove` and for programs. Blocks.
#pragma once

#include "app/command_inputs.hpp"

namespace drom::cli {

struct ProveOptions {
  FileOptions files;
  std::optional<std::string> body, route;
  std::vector<std::string> headers, scratch_urls;
  std::string key, filter, only, junit;
  bool json = false, no_cure = false;
  size_t jobs = 0;
  std::string caller = "drom prove";  // for the line that repeats a fault
  std::function<void(App&)> setup;    // adds the parts of a C++ program; can be null
};

// Returns the exit code.
int prove_all(const ProveOptions& options);

}  // namespace drom::cli
