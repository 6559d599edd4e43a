// Runs trials in child processes, and starts another for a killed or frozen one. The children are forks of this
// process, which must have one thread: no option or variable of the program can arm a fault.
#pragma once

#include <functional>

#include "prove/journal.hpp"
#include "prove/trial.hpp"

namespace drom::prove {

struct TrialResult {
  std::vector<Event> events;
  std::string trouble;  // why it has no result; empty: it has one
};

class Runner {
 public:
  // From here on, SIGINT and SIGTERM end the trials and leave the cleaning up to the destructor.
  explicit Runner(size_t jobs);

  // Gives each trial a folder and a seed. If `ended` returns false, no further trial begins.
  using Ended = std::function<bool(size_t index, TrialResult result)>;
  void run(std::vector<Trial> trials, const Ended& ended);
  static int interrupted_by();  // a signal, or 0

 private:
  size_t jobs_;
  TestFolder folder_;
  uint64_t count_ = 0;
};

}  // namespace drom::prove
