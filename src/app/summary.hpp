// The overview that `drom validate` prints for a folder: which files run, which run with stubs, and
// what the others need. One thread.
#pragma once

#include <set>

#include "drom/config/location.hpp"

namespace drom {

class Summary {
 public:
  // `problems` come from loading `files` together, with stand-ins.
  void add(const std::vector<std::string>& files, const Diagnostics& problems);
  bool all_run() const;
  bool all_load() const;
  std::string render() const;

 private:
  enum class Verdict : uint8_t { runs, runs_with_stubs, does_not_load };
  struct Row {
    Verdict verdict = Verdict::runs;
    std::set<std::string> needs;
  };
  size_t count(Verdict verdict) const;

  std::map<std::string, Row> rows_;
};

}  // namespace drom
