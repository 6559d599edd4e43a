// Runs a script in the engine's process, as long as it stays cheap. Each thread keeps the image of
// a state that is about to run the script, and restores it for every evaluation. Any thread.
#pragma once

#include "rt/sandbox.hpp"

namespace drom::lua {

class InProcess {
 public:
  // `text` is known to compile.
  InProcess(std::string text, int64_t steps_max, milliseconds time_max = milliseconds(10));

  // The reply of the interpreter (interpreter.hpp). nullopt: the script needs too many instructions,
  // too much time or memory, or a function that cannot be bounded. It has had no effect then.
  std::optional<Result<Value>> run(bool script, const Sandbox::Ask& ask) const;

 private:
  std::string text_;
  int64_t steps_;
  milliseconds time_max_;
  uint64_t id_;
};

}  // namespace drom::lua
