// Named expressions, which routes use as `ref: name`, ${ref:name} or ${function(name)}. Load time.
#pragma once

#include "drom/spi/registry.hpp"

namespace drom {

// Call it after register_builtin(). Replaces an expression of the same name.
void bind_expression(Registry& registry, const std::string& name, ExpressionPtr expression);

}  // namespace drom
