#pragma once

#include <string_view>

namespace drom {

// Exchange property set by `rollback` with markRollbackOnly: the route asked for the rollback, so
// `transacted` does not take it for an accident.
inline constexpr std::string_view kRollbackAsked = "CamelRollbackOnly";

}  // namespace drom
