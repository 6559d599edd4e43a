// JSON Schemas of single options and nodes, for schema.cpp. Pure.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "drom/base/value.hpp"
#include "drom/config/language.hpp"

namespace drom::schema {

// {"$ref": "#/$defs/NAME"}
Value reference(const std::string& name);
Value one_of_types(const std::vector<std::string>& types);
Value option(const OptionSpec& spec);
// Among the parameters of an endpoint and the properties of a bean, an expression is a text.
OptionSpec as_parameter(OptionSpec spec);
// Properties of options, with dotted names nested.
Object options(const std::vector<OptionSpec>& specs);
// An object that has no other properties than these.
Object closed_object(Object properties);

// The `$defs` of a schema. Starts with `expression` and the languages. Each clause is defined once,
// however many nodes have it. `languages` must outlive it.
class Definitions {
 public:
  explicit Definitions(const Languages& languages);

  // Returns the reference to the definition.
  Value set(const std::string& name, Value schema);
  // A step, a clause, an item: its object form, and the short forms beside it.
  Value node(const ConfigSpec& spec);
  Object take() { return std::move(all_); }

 private:
  Value shared(const std::string& name, Value schema);
  Value clause_schema(const ConfigSpec& clause);
  Object object_form(const ConfigSpec& spec);

  const Languages& languages_;
  Object all_;
  std::map<std::string, Value> references_;  // by the JSON text of what they refer to
};

}  // namespace drom::schema
