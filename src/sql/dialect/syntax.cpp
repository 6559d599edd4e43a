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
  const auto replace_calls = [&text](std::string_view start, const auto& written) {
    for (size_t at = text.find(start); at != std::string::npos; at = text.find(start, at + 1)) {
      const size_t begin = at + start.size(), end = text.find('}', begin);
      text.replace(at, end + 1 - at, written(text.substr(begin, end - begin)));
    }
  };
  replace_calls("{LIMIT ", first_rows);
  replace_calls("{EXACT ", [this](const std::string& both) {
    const size_t sign = both.find(" = ");
    return same(both.substr(0, sign), both.substr(sign + 3));
  });
  return sql::fill(std::move(text), {{"ANY ORDER", any_order()}});
}

// The first comparison can use an index.
std::string Syntax::same(const std::string& a, const std::string& b) const {
  return pads ? "(" + a + " = " + b + " AND " + whole(a) + " = " + whole(b) + ")" : a + " = " + b;
}

std::string Syntax::upsert(const Upsert& upsert) const {
  if (const auto own = own_upsert) return own(upsert);
  std::string changes = upsert.changes;
  for (const std::string& column : upsert.overwritten)
    changes += (changes.empty() ? "" : ", ") + column + " = " + inserted(column);
  return "INSERT INTO " + upsert.table + " (" + upsert.columns + ") " + upsert.rows + " " +
         on_conflict(upsert.key) + " " + changes;
}

std::string Syntax::lock_rows(const std::string& table, const std::string& column,
                              const std::string& where) const {
  if (for_update) return "SELECT " + column + " FROM " + table + where + for_update();
  return "UPDATE " + table + " SET " + column + " = " + column + where;
}

const ZoneSql& Syntax::zone(std::string_view text) const {
  return text.starts_with('+') || text.starts_with('-') ? zone_offset : named_zone;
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
