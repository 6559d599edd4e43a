// A bean whose methods take arguments: `bean: {ref: NAME, method: "verb(${header.id})"}`.
#pragma once

#include "drom/spi/build_context.hpp"

namespace drom {

struct BeanMethods {
  // Makes the step for the text of `method`. Reports problems and then returns an empty step.
  std::function<Step(std::string_view call, const Location& where, BuildContext& context)> make;
};

}  // namespace drom
