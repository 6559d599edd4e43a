// The only reader of the process environment. Any thread, provided the environment is not modified.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace drom {

std::optional<std::string> environment_variable(std::string_view name);
std::vector<std::string> environment_names();

}  // namespace drom
