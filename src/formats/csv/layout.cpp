#include "formats/csv/layout.hpp"

#include <algorithm>

#include "config/option_value.hpp"
#include "formats/csv/reader.hpp"

namespace drom::csv {
namespace {

// How many rows of a sample are as wide as the first with several fields. Single fields above that
// row count as a title only if a regular table follows; otherwise the text has one column.
size_t count_regular_rows(std::string_view text, Dialect dialect, char delimiter) {
  dialect.delimiter = delimiter;
  dialect.skips_empty_lines = true;
  Reader reader({.text = text}, dialect);
  List row;
  size_t width = 1;
  size_t regular = 0;
  size_t irregular = 0;
  bool has_title = false;
  for (size_t i = 0; i < kSampleRows; ++i) {
    const Result<bool> more = reader.next(row);
    if (!more || !*more) break;
    if (width == 1) width = row.size();
    if (width == 1) {
      has_title = true;
    } else {
      ++(row.size() == width ? regular : irregular);
    }
  }
  return has_title && (regular < 2 || irregular > 0) ? 0 : regular;
}

// Returns the size of a first line that names the delimiter, as in files for Excel.
size_t guess_delimiter(std::string_view text, std::string_view candidates, Dialect& dialect) {
  const std::string_view first_line = text.substr(0, text.find_first_of("\r\n"));
  size_t best = 0;
  for (const char candidate : candidates) {
    if (first_line == std::string("sep=") + candidate) {
      dialect.delimiter = candidate;
      Reader reader({.text = text}, dialect);
      reader.skip_line();
      return reader.used();
    }
    const size_t rows = count_regular_rows(text, dialect, candidate);
    if (rows > best) dialect.delimiter = candidate;
    best = std::max(best, rows);
  }
  return 0;
}

// A title is the rows with one filled field above the first row with several. A single column whose
// values hold the delimiter looks the same. An empty row below the title, or empty fields beside
// it, tell the two apart.
size_t title_size(std::string_view text, Dialect dialect, Title title) {
  dialect.skips_empty_lines = false;
  Reader reader({.text = text}, dialect);
  List row;
  bool evident = false;
  for (size_t i = 0; i < kSampleRows; ++i) {
    const size_t begin = reader.used();
    const Result<bool> more = reader.next(row);
    if (!more || !*more) break;
    const auto filled = std::ssize(row) - std::ranges::count_if(row, is_blank);
    if (filled > 1)
      return title == Title::any || (evident && std::ranges::none_of(row, is_number)) ? begin : 0;
    // A row such as ",name" is a header with an unnamed column.
    if (title == Title::evident && filled == 1 && is_blank(row.front())) break;
    evident = filled == 0 || row.size() > 1;
  }
  return 0;
}

}  // namespace

bool is_number(const Value& field) { return parse_number(trimmed(field.raw())).has_value(); }

bool is_blank(const Value& field) { return field.is_text() && trimmed(field.raw()).empty(); }

size_t find_layout(std::string_view text, const Options& options, Dialect& dialect) {
  text = text.substr(0, kSampleBytes);
  const size_t named = guess_delimiter(text, options.guesses, dialect);
  if (options.title == Title::none) return named;
  return named + title_size(text.substr(named), dialect, options.title);
}

}  // namespace drom::csv
