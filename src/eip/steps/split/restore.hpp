// Makes the headers or properties that one part of a split leaves behind fit for the next part.
// Most parts only append entries, and comparing the others is several times faster than assigning.
#pragma once

#include <algorithm>

#include "base/short_text.hpp"
#include "drom/model/exchange.hpp"

namespace drom {

// Can be false for equal entries.
inline bool same_entry(const Object::Entry& one, const Object::Entry& other) {
  const Value& a = one.second;
  const Value& b = other.second;
  if (a.kind() != b.kind() || !same_text(one.first, other.first)) return false;
  if (a.is_text()) return same_text(*a.as_text(), *b.as_text());
  if (a.is_int()) return *a.as_int() == *b.as_int();
  if (a.is_bool()) return *a.as_bool() == *b.as_bool();
  if (a.is_list()) return a.as_list() == b.as_list();
  if (a.is_object()) return a.as_object() == b.as_object();
  return a.is_null() || (a.as_time() && *a.as_time() == *b.as_time());
}

inline void restore(Headers& used, const Headers& model) {
  const auto same = [](const Headers::Entry& a, const Headers::Entry& b) {
    return a.origin == b.origin && same_entry(a, b);
  };
  const auto [extra, missing] = std::ranges::mismatch(used, model, same);
  if (missing != model.end()) {
    used = model;
  } else if (extra != used.end()) {
    used.erase_if([first = &*extra](const Headers::Entry& entry) { return &entry >= first; });
  }
}

inline void restore(Properties& used, const Properties& model) {
  const auto same = [](const auto& a, const auto& b) { return same_entry(a, b); };
  if (!std::ranges::equal(used, model, same)) used = model;
}

}  // namespace drom
