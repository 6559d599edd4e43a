#include "admin/page_mask.hpp"

namespace drom {

std::string PageMask::apply(std::string_view page, bool distinct) {
  std::string out;
  size_t done = 0;
  for (size_t open = 0; (open = page.find('"', done)) != std::string_view::npos;) {
    size_t close = open + 1;
    while (close < page.size() && page[close] != '"' && page[close] != '\n')
      close += page[close] == '\\' ? 2 : 1;
    if (close >= page.size()) break;
    const std::string value(page.substr(open + 1, close - open - 1));
    const bool is_key = page.substr(close + 1).starts_with(':');
    out.append(page.substr(done, open + 1 - done)).append(is_key ? value : show(value, distinct));
    out += page[close];
    done = close + 1;
  }
  return out.append(page.substr(done));
}

std::string PageMask::show(std::string value, bool distinct) {
  std::string base = masked(value);
  if (!distinct || base == value) return base;
  if (const auto known = shown_.find(value); known != shown_.end()) return known->second;
  std::string name = base;
  for (int i = 2; !originals_.emplace(name, value).second; ++i)
    name = base + "#" + std::to_string(i);
  return shown_[std::move(value)] = name;
}

std::string PageMask::original(const std::string& shown) const {
  const auto found = originals_.find(shown);
  return found == originals_.end() ? shown : found->second;
}

}  // namespace drom
