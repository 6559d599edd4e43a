// Counterparts of the most used kamelets of Camel's catalog, with the same names and parameters.
#pragma once

#include <string>

namespace drom {

// A route file with the one template; empty if there is none of this name.
std::string builtin_kamelet(const std::string& name);

}  // namespace drom
