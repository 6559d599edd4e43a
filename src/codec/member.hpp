// Reads a field of a document whose shape is not known. Pure; any thread.
#pragma once

#include "drom/base/value.hpp"

namespace drom::codec {

// Null if `node` is no object or lacks the field.
inline Value member(const Value& node, std::string_view name) {
  const Value* const found = node.is_object() ? node.as_object()->find(name) : nullptr;
  return found ? *found : Value();
}

}  // namespace drom::codec
