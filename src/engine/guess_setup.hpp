// Connects the guesses of an engine to its log, its metrics and its routes. Load time, home shard.
#pragma once

#include "config/guesses.hpp"
#include "drom/spi/build_context.hpp"

namespace drom {

class EngineProperties;

std::shared_ptr<Guesses> make_guesses(BuildContext& context, const EngineProperties& properties);
// Reads each `suppressWarnings`, after templates and kamelets are written out.
void set_up_guesses(const ContextSpec& spec, BuildContext& context);

}  // namespace drom
