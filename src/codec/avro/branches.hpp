// Which branch of a union a value belongs to. The reader names the branch wherever the writer would
// choose another one, so both follow these rules. Pure; any thread.
#pragma once

#include <compare>

#include "codec/avro/schema.hpp"

namespace drom::avro {

enum class Fit : uint8_t { exact, near, converted, remote, none };

// Decides the order in which the branches of a union are tried.
Fit fit(const Type& type, const Value& value);

// How far a map is from a record, by its first level. Less is better.
struct Gap {
  size_t unfit = 0;  // unknown keys, and fields that certainly cannot be written
  size_t missing = 0;
  size_t converted = 0;
  friend auto operator<=>(const Gap&, const Gap&) = default;
};
Gap gap(const Type& record, const Object& object);

// By its full name, else by its name or an alias without the namespace.
bool is_called(const Type& type, std::string_view name);
// Null if no branch, or more than one, has this name.
const Type* branch_called(const Type& choice, std::string_view name);

// A branch other than null has a rival.
bool has_rivals(const Type& choice);
// The branch that write_datum() takes for a value without a name; null if none takes it.
const Type* branch_taken(const Type& choice, const Value& value);

}  // namespace drom::avro
