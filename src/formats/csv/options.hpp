// The options of the data format csv, as plain data.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "drom/config/config.hpp"
#include "spi/guess_site.hpp"

namespace drom::csv {

inline constexpr std::string_view kCsvType = "text/csv; charset=utf-8";

enum class Quoting : uint8_t { minimal, all, all_non_null, non_numeric, none };

// How fields and rows are spelled.
struct Dialect {
  std::string delimiter = ",";
  std::optional<char> quote = '"';
  std::optional<char> escape = {};
  std::optional<char> comment = {};
  std::optional<std::string> null_text = {};
  std::string row_end = "\r\n";
  Quoting quoting = Quoting::minimal;
  bool skips_empty_lines = true;
  bool skips_spaces = false;  // outside of quotes
  bool trims = false;         // inside of quotes too
  bool trailing_delimiter = false;
  bool unnamed_columns = false;
  bool escapes_formulas = true;
};

// Which titles above the table are skipped.
enum class Title : uint8_t { none, evident, any };

struct Options {
  Dialect dialect;
  std::string guesses;  // delimiters to try, the preferred one first; empty: that of the dialect
  std::vector<std::string> header;
  size_t skip_lines = 0;
  size_t bytes_max = 0;
  Title title = Title::none;
  bool lazy = false;
  bool maps = false;
  bool skips_header = false;
  bool captures_header = false;
  bool writes_header = false;
  bool ignores_case = false;
  bool ignores_extra_fields = false;
  bool trims_names = true;
  bool allows_short_end = false;
  bool keeps_header_by_default = false;  // skipHeaderRecord is not written
  GuessSite site;
};

ConfigSpec format_spec();
// nullopt: reported.
std::optional<Options> read_options(const Config& config, Diagnostics& diagnostics);

}  // namespace drom::csv
