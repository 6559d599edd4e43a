#include "sql/storable_error.hpp"

#include <algorithm>

#include "base/utf8.hpp"

namespace drom::sql {

std::string storable_error(std::string text) {
  constexpr size_t kMax = 2000;
  text.resize(std::min(text.size(), 2 * kMax));
  std::erase(text, '\0');
  text = valid_utf8(text);
  text.resize(utf8_prefix(text, kMax).size());
  return text;
}

}  // namespace drom::sql
