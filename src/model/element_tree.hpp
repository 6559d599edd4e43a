// Tells `split` which values are elements of an XML document. XML has no list of one, so a single
// element is one part, like each of several. Event loop thread only.
#pragma once

#include <string_view>
#include <unordered_set>
#include <utility>

#include "drom/base/value.hpp"

namespace drom {

// An attachment. It recognises maps by identity, and texts by their content.
class ElementTree {
 public:
  explicit ElementTree(Value root) : root_(std::move(root)) {}

  // True for a map below the root, and for a text with a comma, where `split` would cut it.
  bool has(const Value& value) {
    if (!std::exchange(indexed_, true)) index(root_);
    if (value.is_text()) return texts_.contains(value.raw());
    return value.as_object() != root_.as_object() && maps_.contains(value.as_object());
  }
  bool is_or_has(const Value& value) {
    return value.is_object() && (value.as_object() == root_.as_object() || has(value));
  }

 private:
  void index(const Value& value) {
    if (value.raw().contains(',')) texts_.insert(value.raw());
    if (const List* const list = value.as_list())
      for (const Value& item : *list) index(item);
    if (const Object* const map = value.as_object()) {
      maps_.insert(map);
      for (const auto& entry : *map) index(entry.second);
    }
  }

  const Value root_;
  std::unordered_set<const Object*> maps_;
  std::unordered_set<std::string_view> texts_;
  bool indexed_ = false;
};

}  // namespace drom
