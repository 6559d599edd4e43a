// The value of `--threads`, for `drom` and for programs with an App.
#pragma once

#include <optional>
#include <string_view>
#include "base/to_number.hpp"

namespace drom {

inline constexpr const char* kThreadsExpected = "a number from 1 to 256, or auto";

// As EngineOptions::threads; nullopt for any other text.
inline std::optional<size_t> parse_threads(std::string_view text) {
  if (text == "auto") return 0;
  size_t count = 0;
  return to_number(text, count) && count >= 1 && count <= 256 ? std::optional(count) : std::nullopt;
}

}  // namespace drom
