// What the place of an inbox means for its key. Load time.
#pragma once

#include "drom/expr/expression.hpp"
#include "drom/spi/build_context.hpp"

namespace drom {

using KeySuffix = std::string (*)(const Exchange&);

// The parts of a message have the same id as it has, and so does a group that it has begun, but neither
// is its duplicate. For the step that is being built. Null if the key needs no suffix. Refuses a key that cannot work.
KeySuffix suffix_for(const Expression& key, const Location& where, BuildContext& context);

// True if the last step of the block commits, so that no later failure undoes its effects.
bool ends_with_commit(const StepSpec& inbox, const Registry& registry);

}  // namespace drom
