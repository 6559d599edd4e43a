#include "sql/dialect/syntax.hpp"

#include <algorithm>

namespace drom::sql {

std::string Syntax::quoted(std::string_view word) const {
  std::string out(1, quote);
  for (const char c : word) {
    if (c == quote) out += quote;
    out += c;
  }
  return out + out.front();
}

std::string Syntax::fill(std::string text, Words words) const {
  for (const char* type : {"text", "integer", "bigint", "bytea"})
    text = sql::fill(std::move(text), {{type, cast("", type)}});
  text = sql::fill(std::move(text), words);
  constexpr std::string_view kLimit = "{LIMIT ";
  for (size_t at = text.find(kLimit); at != std::string::npos; at = text.find(kLimit, at + 1)) {
    const size_t begin = at + kLimit.size(), end = text.find('}', begin);
    text.replace(at, end + 1 - at, first_rows(text.substr(begin, end - begin)));
  }
  return text;
}

std::string Syntax::zone(const std::string& text) const {
  return text.starts_with('+') || text.starts_with('-') ? zone_offset(text) : "'" + text + "'";
}

std::string Syntax::now_for(ColumnKind kind) const {
  if (kind == ColumnKind::boolean) return yes();
  if (kind == ColumnKind::integer) return now_ms();
  return kind == ColumnKind::local_time ? now_utc() : now();
}

std::string Syntax::older_than_ms(const std::string& column, ColumnKind kind,
                                  const std::string& parameter) const {
  if (kind != ColumnKind::integer) return is_older(column, now_for(kind), parameter);
  return column + " < " + now_ms() + " - " + cast(parameter, "float8");
}

std::string fill_arguments(std::string_view text, std::initializer_list<std::string_view> values) {
  std::string out;
  while (!text.empty()) {
    const bool marked = text.size() > 2 && text[0] == '{' && text[2] == '}';
    const size_t index = marked ? static_cast<size_t>(text[1] - '0') : values.size();
    const size_t length = index < values.size() ? 3 : std::min(text.find('{', 1), text.size());
    out += index < values.size() ? std::data(values)[index] : text.substr(0, length);
    text.remove_prefix(length);
  }
  return out;
}

std::string fill(std::string text, Words words) {
  for (const auto& [word, value] : words) {
    const std::string mark = "{" + std::string(word) + "}";
    for (size_t at = text.find(mark); at != std::string::npos;
         at = text.find(mark, at + value.size()))
      text.replace(at, mark.size(), value);
  }
  return text;
}

std::string id_list(Dialect dialect, const std::vector<int64_t>& ids) {
  const bool array = Syntax::of(dialect).arrays;
  std::string out(1, array ? '{' : '[');
  for (const int64_t id : ids) {
    if (out.size() > 1) out += ',';
    out += std::to_string(id);
  }
  out += array ? '}' : ']';
  return out;
}

bool is_table_name(std::string_view text, const NameRules& rules) {
  const auto digit = [](char c) { return c >= '0' && c <= '9'; };
  const auto is_part = [&](std::string_view part, bool digit_first) {
    return !part.empty() && part.size() <= rules.part_max && (digit_first || !digit(part[0])) &&
           std::ranges::all_of(part, [&](char c) {
             return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' || digit(c);
           });
  };
  const size_t dot = text.find('.');
  return text.size() <= rules.total_max && is_part(text.substr(0, dot), false) &&
         (dot == std::string_view::npos || is_part(text.substr(dot + 1), rules.digit_after_dot));
}

std::string without_schema(std::string_view table) {
  return std::string(table.substr(table.rfind('.') + 1));
}

}  // namespace drom::sql
