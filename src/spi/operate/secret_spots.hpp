// Finds the secrets in a text of JSON, XML or form fields. The text can be malformed or cut off.
// Linear time. Pure functions; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace drom::work {

inline constexpr std::string_view kMask = "***";

struct SecretSpot {
  size_t begin = 0, end = 0;
  std::string mask;   // kMask, with the quotes that this place needs
  uint64_t path = 0;  // a hash of the names that lead here, without positions in lists
  // Hashes of the values beside the secret. They tell the items of a list apart.
  uint64_t near = 0;  // in the nearest enclosing part that has any
  uint64_t all = 0;   // in all enclosing parts
};

// In the order of the text, without overlaps. Binary data has none.
std::vector<SecretSpot> find_secret_spots(std::string_view text);

}  // namespace drom::work
