// Converts values to the types that Java or short names stand for, as Java casts them. Pure.
#pragma once

#include <string_view>

#include "drom/base/value.hpp"

namespace drom {

enum class BodyType : uint8_t {
  any,
  text,
  bytes,
  int32,
  int64,
  real,
  decimal,
  boolean,
  object,
  list
};

// "java.lang.String", "String", "byte[]", "int", "java.util.Map" ...; nullopt when unknown.
std::optional<BodyType> body_type(std::string_view name);
std::string suggest_body_type(std::string_view name);  // a did-you-mean hint, or ""
Result<Value> convert(const Value& value, BodyType type);

}  // namespace drom
