// The options of a bean type that the arguments of its Java constructor stand for, in order. Bound
// in the registry under the name of the type. Load time.
#pragma once

#include <string>
#include <vector>

namespace drom {

struct BeanConstructor {
  std::vector<std::string> options;
};

}  // namespace drom
