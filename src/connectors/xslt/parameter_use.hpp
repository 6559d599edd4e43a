// Finds how the text of a stylesheet uses a parameter. XPath turns both sides of a comparison with a
// Boolean into Booleans, and takes the text "false" for true, so neither type suits both uses. Pure.
#pragma once

#include <string>

namespace drom::xslt {

struct ParameterUse {
  bool compared = false;  // by = or != with something that is not plainly a Boolean
  bool tested = false;    // as a condition, or in a comparison with what can be a Boolean
};

// `sheets` is the text of all files. It follows the variables and parameters that copy `name`.
ParameterUse use_of_parameter(std::string sheets, const std::string& name);

}  // namespace drom::xslt
