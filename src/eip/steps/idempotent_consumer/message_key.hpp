// A key that is made of a message's id alone. The parts of that message have the same header, and so
// does a group that it has begun, but neither is its duplicate. Load time.
#pragma once

#include "drom/expr/expression.hpp"
#include "drom/spi/build_context.hpp"

namespace drom {

using KeySuffix = std::string (*)(const Exchange&);

// For the step that is being built. Null if the key needs no suffix. Refuses a key that cannot work.
KeySuffix suffix_for(const Expression& key, const Location& where, BuildContext& context);

}  // namespace drom
