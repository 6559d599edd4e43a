// Reads JSON by other rules than those of parse_json() and read_json(). Any thread.
#pragma once

#include "drom/base/json.hpp"

namespace drom {

struct JsonRules {
  bool unique_keys = false;   // otherwise the last of two equal keys wins
  bool ignores_rest = false;  // text after the value is dropped
  size_t depth_max = kJsonDepthMax;
  size_t bytes_max = size_t{1} << 30;  // the memory of the result
};

Result<Value> read_json(std::string_view text, const JsonRules& rules);

// Estimates whether the values of `text` fit into `bytes_max` of memory, without building them.
bool json_fits(std::string_view text, size_t bytes_max);

}  // namespace drom
