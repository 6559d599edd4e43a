#include "expr/suggest.hpp"

#include <algorithm>

#include "base/edit_distance.hpp"
#include "expr/text_case.hpp"

namespace drom::expr {

std::string suggest(std::string_view wrong, const std::vector<std::string_view>& known) {
  constexpr size_t kLongestName = 64;
  if (wrong.empty() || wrong.size() > kLongestName) return {};
  const std::string folded = to_lower(wrong);
  std::string_view best;
  size_t best_distance = std::min(std::max<size_t>(2, wrong.size() / 3) + 1, wrong.size());
  for (const std::string_view name : known) {
    const size_t d = edit_distance(folded, to_lower(name));
    if (d >= best_distance) continue;
    best_distance = d;
    best = name;
  }
  return best.empty() ? std::string() : "did you mean '" + std::string(best) + "'?";
}

}  // namespace drom::expr
