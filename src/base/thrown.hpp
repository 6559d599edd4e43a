// Turns what a function of the user has thrown into an Error. Any thread.
#pragma once

#include "drom/base/error.hpp"

namespace drom {

// Call it in a catch clause. A thrown Error stays as it is. Anything else has the kind bug, the text
// "`lead`: WHAT", and its class and base classes in its type.
Error caught_error(std::string_view lead);

// 0 if `error` comes from an exception of the C++ class `name`, and more for each base class before it.
std::optional<int> class_distance(std::string_view name, const Error& error);

}  // namespace drom
