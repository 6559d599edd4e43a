// Reads CSV text row by row, in one pass. Errors are ErrorKind::data and name the line. The text
// must outlive the reader; a copy reads on independently.
#pragma once

#include "drom/base/value.hpp"
#include "formats/csv/options.hpp"

namespace drom::csv {

class Reader {
 public:
  // Skips `skip_lines` and settles the delimiter.
  Reader(std::string_view text, const Options& options);

  // Replaces `row`. False at the end of the text.
  Result<bool> next(List& row);
  // An error about the row that was read last.
  Error row_error(const std::string& what, std::string hint) const;

 private:
  void guess_delimiter(std::string_view candidates);
  size_t count_regular_rows();
  bool at_line_end() const;
  bool at_field_end() const;
  void skip_line();
  void skip_spaces();
  bool take_escaped(std::string& out);
  Result<Value> quoted_field();
  Value plain_field();

  std::string_view text_;
  Dialect dialect_;
  size_t at_ = 0;
  size_t row_start_ = 0;
};

}  // namespace drom::csv
