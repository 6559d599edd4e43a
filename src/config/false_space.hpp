// Finds blank or invisible characters that YAML does not treat as white space. They are common in
// text copied from web pages and word processors. Pure; any thread.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

namespace drom {

inline constexpr std::string_view kFalseSpaceHint =
    "replace it by a plain space; texts from web pages and word processors have such signs";

struct FalseSpace {
  size_t at = 0;
  std::string_view name;  // "a no-break space"
};

// The first in `text`.
std::optional<FalseSpace> find_false_space(std::string_view text);
// The last one in the indentation of a line, up to the line of `byte`.
std::optional<FalseSpace> false_space_in_indentation(std::string_view text, size_t byte);
// The last one directly after a ':', where YAML needs a plain space.
std::optional<FalseSpace> false_space_behind_colon(std::string_view text);

}  // namespace drom
