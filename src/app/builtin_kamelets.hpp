// Counterparts of the most used kamelets of Camel's catalog, with the same names and parameters.
#pragma once

#include <string>

namespace drom {

struct BuiltinKamelet {
  std::string text;  // a route file with the one template; empty if there is none of this name
  bool stubbed_by_star = false;
};

BuiltinKamelet builtin_kamelet(const std::string& name);

}  // namespace drom
