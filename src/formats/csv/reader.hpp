// Reads CSV text row by row, in one pass. Errors are ErrorKind::data and name the line. The text
// and the dialect must outlive the reader; a copy reads on independently.
#pragma once

#include "formats/csv/options.hpp"
#include "model/text_cutter.hpp"

namespace drom::csv {

class Reader {
 public:
  Reader(const TextWindow& window, const Dialect& dialect);

  size_t used() const { return at_; }
  bool at_end() const { return at_ == text_.size(); }
  void skip_line();
  // Replaces `row`. False if the window has no further complete row.
  Result<bool> next(List& row);
  // True if the row that was read last has no line end.
  bool unended() const { return unended_; }
  // An error about the row that was read last.
  Error row_error(const std::string& what, std::string hint) const;

 private:
  Result<void> read_fields(List& row);
  bool at_line_end() const;
  bool at_end_mark() const;
  bool at_field_end() const;
  void skip_spaces();
  bool take_escaped(std::string& out);
  bool take_ordinary(std::string_view& out);
  Result<Value> quoted_field();
  Value plain_field();

  TextWindow window_;
  std::string_view text_;  // the complete lines of the window
  const Dialect& dialect_;
  size_t at_ = 0;
  size_t row_start_ = 0;
  bool unended_ = false;
};

}  // namespace drom::csv
