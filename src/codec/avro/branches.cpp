#include "codec/avro/branches.hpp"

#include <algorithm>

namespace drom::avro {

Fit fit(const Type& type, const Value& value) {
  const Kind kind = type.kind;
  if (kind == Kind::choice) {
    Fit best = Fit::none;
    for (const Type* const part : type.parts) best = std::min(best, fit(*part, value));
    return value.is_object() ? std::min(best, Fit::remote) : best;  // it can name its branch
  }
  const bool takes_map = kind == Kind::record || kind == Kind::map;
  if (value.is_null() != (kind == Kind::null) || value.is_list() != (kind == Kind::array) ||
      value.is_object() != takes_map)
    return Fit::none;
  const auto exact_if = [](bool same) { return same ? Fit::exact : Fit::converted; };
  if (type.logical == Logical::decimal) return exact_if(value.is_number());
  switch (kind) {
    case Kind::boolean: return value.to_bool() ? exact_if(value.is_bool()) : Fit::remote;
    case Kind::int32:
    case Kind::int64: return exact_if(value.is_int() || value.as_time());
    case Kind::float32: return value.is_number() ? Fit::near : Fit::converted;
    case Kind::float64: return value.is_int() ? Fit::near : exact_if(value.is_number());
    case Kind::bytes:
    case Kind::fixed: return exact_if(value.is_bytes());
    case Kind::string:
    case Kind::enumeration: return exact_if(value.is_text());
    default: return Fit::exact;
  }
}

Gap gap(const Type& record, const Object& object) {
  Gap out;
  for (const Field& field : record.fields) {
    const Value* const value = object.find(field.name);
    if (!value) ++out.missing;
    if (!value && field.fallback) continue;
    const Fit found = fit(*field.type, value ? *value : Value());
    if (found == Fit::none) ++out.unfit;
    if (found > Fit::near) ++out.converted;
  }
  const auto is_data = [](const auto& entry) { return !entry.first.ends_with(codec::kTypeKey); };
  const auto keys = static_cast<size_t>(std::ranges::count_if(object, is_data));
  out.unfit += keys - std::min(keys, record.fields.size() - out.missing);
  return out;
}

bool is_called(const Type& type, std::string_view name) {
  const auto same = [&](std::string_view own) {
    return codec::bare_name(own) == codec::bare_name(name);
  };
  return same(type.name) || std::ranges::any_of(type.aliases, same);
}

const Type* branch_called(const Type& choice, std::string_view name) {
  const Type* similar = nullptr;
  size_t count = 0;
  for (const Type* const part : choice.parts) {
    if (part->name == name) return part;
    if (!is_called(*part, name)) continue;
    similar = part;
    ++count;
  }
  return count == 1 ? similar : nullptr;
}

bool has_rivals(const Type& choice) {
  return choice.parts.size() > 2 ||
         (choice.parts.size() == 2 && choice.parts[0]->kind != Kind::null &&
          choice.parts[1]->kind != Kind::null);
}

}  // namespace drom::avro
