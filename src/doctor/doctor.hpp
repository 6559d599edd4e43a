// Runs the checks of spi/checkup.hpp, each under a time limit, and words the report. Blocks.
#pragma once

#include "drom/engine/engine.hpp"
#include "spi/checkup.hpp"

namespace drom::doctor {

struct Report {
  std::string passed;  // a line for each thing that is right or was not checked
  // A check has not ended. It still uses the engine, which must not be destroyed.
  bool abandoned = false;
};

// The problems are added to the engine's diagnostics, without secrets.
Report examine(Engine& engine, Checkup& checkup, milliseconds limit);

}  // namespace drom::doctor
