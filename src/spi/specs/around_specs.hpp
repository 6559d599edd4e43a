// The specs of the elements whose steps run around those of routes: intercept, interceptFrom,
// interceptSendToEndpoint and onCompletion. Plain data.
#pragma once

#include <string_view>

#include "drom/config/option_spec.hpp"

namespace drom {

const std::vector<ConfigSpec>& around_specs();
const ConfigSpec* around_spec(std::string_view name);  // null: none

}  // namespace drom
