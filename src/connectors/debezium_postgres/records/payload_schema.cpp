// table.expand.json.payload: the schema that Debezium's JsonSchemaData finds for a document.
#include <algorithm>

#include "base/text.hpp"
#include "connectors/debezium_postgres/records/schemas.hpp"
#include "drom/base/json.hpp"

namespace drom::capture {
namespace {

std::string type_of_json(const Value& value) {
  if (const int64_t* const whole = value.as_int())
    return std::in_range<int32_t>(*whole) ? "int32" : "int64";
  if (value.is_number()) return "double";
  if (value.is_list()) return "array";
  return value.is_object() ? "struct" : value.is_bool() ? "boolean" : "string";
}

// Makes `part` fit one more value. It begins as bytes, the type of null. False if types are mixed.
bool widen(Part& part, const Value& value, const std::string& name, bool keeps_nulls) {
  if (value.is_null()) return true;
  const std::string type = type_of_json(value);
  const bool numbers = value.is_number() && is_among(part.type, {"int32", "int64", "double"});
  if (part.type != "bytes" && part.type != type && (!numbers || part.field.empty())) return false;
  if (!numbers || type == "double" || part.type == "int32") part.type = type;
  const auto member = [&part](const std::string& field) -> Part& {
    const auto at = std::ranges::find(part.fields, field, &Part::field);
    return at != part.fields.end() ? *at : part.add(field, {.type = "bytes", .optional = true});
  };
  if (const List* const items = value.as_list()) {
    Part& item = member("");
    return std::ranges::all_of(
        *items, [&](const Value& one) { return widen(item, one, name, keeps_nulls); });
  }
  if (!value.is_object()) return true;
  part.name = name;
  return std::ranges::all_of(*value.as_object(), [&](const Object::Entry& entry) {
    const bool left_out = entry.second.is_null() ? !keeps_nulls : entry.second == Value(List());
    return left_out ||
           widen(member(entry.first), entry.second, name + "." + entry.first, keeps_nulls);
  });
}

// With exactly the fields of the schema.
Value conformed(const Value& value, const Part& part) {
  if (value.is_list()) {
    List items;
    for (const Value& item : *value.as_list())
      items.push_back(conformed(item, part.fields.front()));
    return items;
  }
  if (!value.is_object()) return value;
  Object out;
  for (const Part& one : part.fields) {
    const Value* const found = value.as_object()->find(one.field);
    out.append(one.field, found && (!found->is_list() || one.type == "array")
                              ? conformed(*found, one)
                              : Value());
  }
  return out;
}

void set_content(Part& part, const Value& value) {
  if (!value.is_object()) return static_cast<void>(part.json = to_json(value));
  part.from = Part::From::fields;
  for (Part& one : part.fields) set_content(one, *value.as_object()->find(one.field));
}

}  // namespace

std::optional<Part> expanded_part(std::string_view text, const std::string& name,
                                  bool keeps_nulls) {
  if (!text.starts_with('{')) return std::nullopt;  // Debezium fails to expand a list
  const Result<Value> document = read_json(text);
  Part out{.type = "bytes", .optional = true};
  if (!document || !widen(out, *document, name, keeps_nulls)) return std::nullopt;
  set_content(out, conformed(*document, out));
  return out;
}

}  // namespace drom::capture
