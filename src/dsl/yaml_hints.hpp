// Where retries and dead letters are written, for those who have guessed another place or name.
// Load time.
#pragma once

#include <string>
#include <string_view>

#include "drom/config/option_spec.hpp"

namespace drom {

// For the unknown option `name` of `owner`, or the unknown step `name` if `owner` is null. Empty if
// the name is not about errors.
std::string error_handling_hint(std::string_view name, const ConfigSpec* owner);

}  // namespace drom
