#include "connectors/debezium_postgres/records/part.hpp"

#include <algorithm>
#include <bit>

#include "base/hex.hpp"
#include "base/text.hpp"
#include "base/utf8.hpp"
#include "drom/base/json.hpp"

namespace drom::capture {

const Part* Part::find(std::string_view wanted) const {
  const auto at = std::ranges::find(fields, wanted, &Part::field);
  return at == fields.end() ? nullptr : &*at;
}

Part& Part::add(std::string as, Part part) {
  part.field = std::move(as);
  return fields.emplace_back(std::move(part));
}

void Part::set_null() {
  from = From::json;
  json = "null";
  if_null = Value();
  for (Part& one : fields) one.set_null();
}

Part text_part(std::string_view text) { return {.type = "string", .json = to_json(text)}; }

Part struct_part(std::string name) {
  return {.type = "struct", .name = std::move(name), .from = Part::From::fields};
}

Part nullable(Part part) {
  part.optional = true;
  return part;
}

std::vector<std::string> adjustment_modes() { return {"none", "avro", "avro_unicode"}; }

std::string adjusted(std::string_view name, Adjustment mode, std::string_view kept) {
  if (mode == Adjustment::none) return std::string(name);
  std::string out;
  for (const char16_t code : to_utf16(name)) {
    const char c = code < 0x80 ? static_cast<char>(code) : '?';
    if (mode == Adjustment::avro && out.empty() && is_digit(c)) out += '_';
    if (((c | ' ') >= 'a' && (c | ' ') <= 'z') ||
        (!out.empty() && (is_digit(c) || kept.find(c) != kNone)))
      out += c;
    else if (mode == Adjustment::avro)
      out += '_';
    else  // Debezium pads only the codes of two digits to four.
      out += "_u" + hex_number(code, code < 0x10 || (code >= 0x100 && code < 0x1000) ? 3 : 4);
  }
  return out;
}

}  // namespace drom::capture
