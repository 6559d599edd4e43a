// The value of `--threads`, for `drom` and for programs with an App.
#pragma once

#include <charconv>
#include <optional>
#include <string_view>

namespace drom {

inline constexpr const char* kThreadsExpected = "a number from 1 to 256, or auto";

// As EngineOptions::threads; nullopt for any other text.
inline std::optional<size_t> parse_threads(std::string_view text) {
  if (text == "auto") return 0;
  size_t count = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), count);
  const bool whole = error == std::errc() && end == text.data() + text.size();
  return whole && count >= 1 && count <= 256 ? std::optional(count) : std::nullopt;
}

}  // namespace drom
