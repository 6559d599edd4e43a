// A part of the admin API's JSON. Whatever is missing or of another kind reads as empty, since the
// process can be of another version than the command.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "drom/base/value.hpp"

namespace drom::cli::operate {

class Answer {
 public:
  Answer() = default;
  explicit Answer(Value value) : value_(std::move(value)) {}

  Answer operator[](std::string_view name) const {
    const Value* const found = value_.is_object() ? value_.as_object()->find(name) : nullptr;
    return found ? Answer(*found) : Answer();
  }
  std::vector<Answer> items() const {
    if (!value_.is_list()) return {};
    return std::vector<Answer>(value_.as_list()->begin(), value_.as_list()->end());
  }
  Object fields() const { return value_.is_object() ? *value_.as_object() : Object(); }
  bool missing() const { return value_.is_null(); }
  // As it came: pass it through printable() before a terminal gets it.
  std::string text() const { return value_.to_text(); }
  int64_t number() const {
    return value_.to_int().value_or(static_cast<int64_t>(std::clamp(real(), -1e18, 1e18)));
  }
  double real() const { return value_.to_double().value_or(0); }
  bool flag() const { return value_.to_bool().value_or(false); }
  const Value& value() const { return value_; }

 private:
  Value value_;
};

}  // namespace drom::cli::operate
