#include "sql/many_rows.hpp"

#include <algorithm>
#include <charconv>

namespace drom::sql {
namespace {

// Each size is a prepared statement in each session, so there are only a few.
size_t rows_of_next(size_t left) {
  size_t out = 16;
  while (out > left) out /= 4;
  return out;
}

std::string with_rows(const Command& one, size_t rows) {
  constexpr std::string_view kValues = "VALUES";
  std::string out = one.sql;
  for (size_t row = 1; row < rows; ++row) {
    out += ',';
    std::string_view rest =
        std::string_view(one.sql).substr(one.sql.rfind(kValues) + kValues.size());
    for (size_t at = 0; (at = rest.find('$')) != std::string_view::npos;) {
      size_t number = 0;
      const char* const end = std::from_chars(&rest[at] + 1, rest.data() + rest.size(), number).ptr;
      out.append(rest.substr(0, at + 1)).append(std::to_string(number + row * one.params.size()));
      rest.remove_prefix(static_cast<size_t>(end - rest.data()));
    }
    out += rest;
  }
  return out;
}

}  // namespace

std::vector<size_t> ManyRows::join(std::vector<Command>& commands) {
  std::vector<Command> joined;
  std::vector<size_t> counts;
  for (auto next = commands.begin(); next != commands.end();) {
    const size_t rows =
        counts.emplace_back(rows_of_next(static_cast<size_t>(commands.end() - next)));
    std::string& text = texts_[rows];
    if (text.empty()) text = with_rows(*next, rows);
    List& params = joined.emplace_back(Command{text, {}}).params;
    params.reserve(rows * next->params.size());
    for (size_t i = 0; i < rows; ++i, ++next)
      std::ranges::move(next->params, std::back_inserter(params));
  }
  commands = std::move(joined);
  return counts;
}

}  // namespace drom::sql
