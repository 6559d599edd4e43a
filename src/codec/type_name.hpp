// How a value tree says which of several types it has. The name is part of the value, so it
// survives whatever keeps the body: a split, a table, a queue, JSON. Pure; any thread.
#pragma once

#include <cstdint>
#include <string_view>

namespace drom::codec {

inline constexpr const char* kTypeKey = "@type";

// Which values get their type when they are read.
enum class Naming : uint8_t { ambiguous, always, never };

// A name without its namespace or package.
inline std::string_view bare_name(std::string_view name) {
  return name.substr(name.rfind('.') + 1);
}

}  // namespace drom::codec
