// A data format with its options, bound in the registry under a name. Load time.
#pragma once

#include "drom/spi/registry.hpp"

namespace drom {

// An item of `dataFormats` is a bean whose type is this prefix and the name of the format.
inline constexpr std::string_view kFormatBeanPrefix = "drom.format.";

struct NamedFormat {
  FormatInfo format;
  Config options;
};

}  // namespace drom
