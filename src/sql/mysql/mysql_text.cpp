#include "sql/mysql/mysql_text.hpp"
#include "base/text.hpp"

#include <algorithm>
#include <charconv>

#include "sql/dialect/syntax.hpp"
#include "sql/quoting.hpp"

namespace drom::sql {
namespace {

constexpr size_t kValuesMax = 65'535;  // the protocol counts placeholders in 16 bits

// Characters of an unquoted name. A `$` after one is part of the name.
bool is_name(char c) { return is_word_byte(c, "_$"); }

Error syntax_error(std::string what, std::string hint) {
  Error error(ErrorKind::rejected, std::move(what), std::move(hint));
  error.type = "42000";
  return error;
}

Error impossible_number() {
  return syntax_error("the statement has a parameter with a number that cannot be",
                      "write $1, $2, ... up to $65535");
}

}  // namespace

Result<MysqlText> translate_parameters(std::string_view sql) {
  MysqlText out;
  out.sql.reserve(sql.size());
  size_t at = 0;
  while (at < sql.size()) {
    if (const Enclosed enclosed = enclosed_at(sql, at, &kMysql)) {
      out.sql += sql.substr(at, enclosed.size);
      at += enclosed.size;
      continue;
    }
    const char c = sql[at];
    if (c == '?') return syntax_error("the statement has a bare '?'", "write $1, $2, ...");
    const bool parameter = c == '$' && at + 1 < sql.size() && is_digit(sql[at + 1]) &&
                           (at == 0 || !is_name(sql[at - 1]));
    if (!parameter) {
      out.sql += c;
      ++at;
      continue;
    }
    size_t number = 0;
    const auto [end, failed] =
        std::from_chars(sql.data() + at + 1, sql.data() + sql.size(), number);
    if (failed != std::errc() || number == 0) return impossible_number();
    out.sql += '?';
    out.parameters.push_back(number - 1);
    out.parameter_count = std::max(out.parameter_count, number);
    at = static_cast<size_t>(end - sql.data());
  }
  if (out.parameters.size() > kValuesMax)
    return syntax_error(
        "the statement has " + std::to_string(out.parameters.size()) +
            " values, and MariaDB and MySQL take at most " + std::to_string(kValuesMax),
        "split the list over several statements, or pass it as one JSON text and read it "
        "with JSON_TABLE");
  if (out.parameter_count > kValuesMax) return impossible_number();
  return out;
}

}  // namespace drom::sql
