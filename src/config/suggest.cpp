#include "config/suggest.hpp"

#include <algorithm>

#include "base/edit_distance.hpp"
#include "config/option_value.hpp"
#include "drom/config/location.hpp"

namespace drom {
namespace {

constexpr size_t kListMax = 8;

}  // namespace

const std::string* near_candidate(std::string_view wrong,
                                  const std::vector<std::string>& candidates) {
  constexpr size_t kWordMax = 64;
  const std::string word = folded_name(wrong.substr(0, kWordMax));
  // Short words get a lower limit, because they are close to many others.
  const size_t limit = word.size() <= 4 ? 1 : 2;
  const std::string* best = nullptr;
  size_t best_distance = limit + 1;
  for (const std::string& candidate : candidates) {
    const size_t d = edit_distance(word, folded_name(candidate));
    if (d >= best_distance) continue;
    best = &candidate;
    best_distance = d;
  }
  return best;
}

std::string did_you_mean(std::string_view wrong, const std::vector<std::string>& candidates) {
  if (const std::string* const best = near_candidate(wrong, candidates))
    return "did you mean '" + *best + "'?";
  if (candidates.empty() || candidates.size() > kListMax) return {};
  std::string out = "known: ";
  for (const std::string& candidate : candidates) {
    if (&candidate != &candidates.front()) out += ", ";
    out += candidate;
  }
  return out;
}

}  // namespace drom
