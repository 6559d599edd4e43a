// The specs of the built-in languages, and the options that several languages have.
#pragma once

#include <string_view>

#include "drom/config/option_spec.hpp"

namespace drom {

ConfigSpec builtin_language_spec(std::string_view name);

OptionSpec expression_text_option(std::string doc);
OptionSpec source_option();
OptionSpec result_type_option();

}  // namespace drom
