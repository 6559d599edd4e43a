#include "connectors/debezium_postgres/values.hpp"

#include <algorithm>

#include "base/byte_scan.hpp"
#include "sql/postgres/pg_values.hpp"

namespace drom::capture {
namespace {

constexpr int kDimensionsMax = 6;

std::string_view take_until(std::string_view& rest, std::string_view ends) {
  const std::string_view out = rest.substr(0, rest.find_first_of(ends));
  rest.remove_prefix(out.size());
  return out;
}

std::optional<Value> take_array(std::string_view& rest, int depth) {
  if (!rest.starts_with('{') || depth > kDimensionsMax) return std::nullopt;
  List out;
  while (rest.starts_with(out.empty() ? '{' : ',')) {
    rest.remove_prefix(1);
    if (out.empty() && rest.starts_with('}')) break;
    if (rest.starts_with('{')) {
      std::optional<Value> inner = take_array(rest, depth + 1);
      if (!inner) return inner;
      out.push_back(std::move(*inner));
    } else if (rest.starts_with('"')) {
      out.emplace_back(take_quoted(rest));
    } else {
      const std::string_view word = take_until(rest, ",}");
      out.push_back(word == "NULL" ? Value() : Value(word));
    }
  }
  if (!rest.starts_with('}')) return std::nullopt;
  rest.remove_prefix(1);
  return Value(std::move(out));
}

void make_plain(Value& value, uint32_t oid) {
  if (value.is_list()) {
    for (Value& element : value.list()) make_plain(element, oid);
    return;
  }
  // Parsed JSON could not tell its null from SQL's, nor a string from a document.
  if (value.is_null() || oid == kText || oid == kJson || oid == kJsonb) return;
#ifdef DROM_POSTGRES
  value = sql::decode(value.raw(), oid);
#endif
}

}  // namespace

// Arrays write \" for a quote, and records "".
std::string take_quoted(std::string_view& rest) {
  std::string out;
  size_t from = 1, at = 1;
  for (; at < rest.size(); ++at) {
    const auto is_special = [](auto c) { return (c == '"') | (c == '\\'); };
    at = static_cast<size_t>(find_byte(&rest[at], rest.data() + rest.size(), is_special) -
                             rest.data());
    if (at + 1 >= rest.size() || (rest[at] == '"' && rest[at + 1] != '"')) break;
    out.append(rest, from, at - from);
    from = ++at;
  }
  out.append(rest.substr(std::min(from, rest.size()), at - from));
  rest.remove_prefix(std::min(at + 1, rest.size()));
  return out;
}

List record_fields(std::string_view text, size_t count) {
  List out;
  out.reserve(count);
  while (out.size() < count && text.starts_with(out.empty() ? '(' : ',')) {
    text.remove_prefix(1);
    if (text.starts_with('"')) {
      out.emplace_back(take_quoted(text));
    } else {
      const std::string_view word = text.substr(0, std::min(text.find(','), text.size() - 1));
      text.remove_prefix(word.size());
      out.push_back(word.empty() ? Value() : Value(word));
    }
  }
  out.resize(count);
  return out;
}

std::optional<Value> array_elements(std::string_view text) {
  if (text.starts_with('[')) take_until(text, "{");  // bounds, as in [0:1]={5,6}
  return take_array(text, 1);
}

Value plain_value(Value text, const Type& type) {
  if (type.array && !text.is_null()) {
    std::optional<Value> elements = array_elements(text.raw());
    if (!elements) return text;
    text = std::move(*elements);
  }
  make_plain(text, type.oid);
  return text;
}

}  // namespace drom::capture
