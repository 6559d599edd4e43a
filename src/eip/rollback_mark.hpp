#pragma once

#include <string_view>

namespace drom {

// Exchange property set by `rollback` with markRollbackOnly, so that `transacted` treats the
// rollback as intended.
inline constexpr std::string_view kRollbackAsked = "CamelRollbackOnly";

}  // namespace drom
