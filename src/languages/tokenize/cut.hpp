// The ways to cut a text into parts: at a separator, between two tokens, by XML element. Errors are
// ErrorKind::data. A cutter reads one text, on any one thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "expr/regex.hpp"
#include "model/text_cutter.hpp"

namespace drom::tokenize {

struct Grouping {
  bool skip_first = false;
  size_t group = 1;
  std::string joint = {};  // between the parts of a group
  size_t bytes_max = 0;    // of the parts of one window
};

// Joins the parts that scan() finds into groups.
class Cutter : public TextCutter {
 public:
  explicit Cutter(Grouping grouping) : grouping_(std::move(grouping)) {}
  Result<size_t> cut(const TextWindow& window, List& out) final;

 protected:
  // Calls add() for each complete part and returns the number of bytes consumed.
  virtual Result<size_t> scan(const TextWindow& window) = 0;
  Result<void> add(std::string_view part);
  Result<void> check_size(size_t bytes) const;

 private:
  Grouping grouping_;
  List* out_ = nullptr;
  std::string group_;
  size_t count_ = 0;  // of the parts in group_
  size_t bytes_ = 0;
};

struct Separator {
  std::string text;                       // not empty
  bool takes_return = false;              // a CR in front of it belongs to it
  bool lone_return = false;               // a CR alone separates too
  std::optional<expr::Regex> regex = {};  // replaces `text`
  bool needs_whole_text = false;          // a match can depend on text that is far away
};

// Camel reads every token as a regular expression. Without `is_regex`, a token that is useless as
// one ("|", ".", "**") is taken literally.
Result<Separator> read_separator(std::string_view token, bool is_regex);
// Replaces \n, \r and \t by their characters.
std::string with_controls(std::string_view text);

// A separator at the start or the end of the text makes no empty part.
std::unique_ptr<TextCutter> cut_at(Separator separator, Grouping grouping);

struct Pair {
  std::string start;  // neither is empty
  std::string end;
  bool included = false;
};
std::unique_ptr<TextCutter> cut_between(Pair pair, Grouping grouping);

// The outermost elements called `name`, as written. Each gets the namespace declarations of the
// enclosing element `parent`. "*" wraps each in its enclosing elements; "" adds nothing.
std::unique_ptr<TextCutter> cut_elements(std::string_view name, std::string_view parent,
                                         Grouping grouping);

}  // namespace drom::tokenize
