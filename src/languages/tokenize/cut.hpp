// The ways to cut a text into parts: at a separator, between two tokens, by XML element. Errors are
// ErrorKind::data. Pure functions; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "drom/base/value.hpp"
#include "expr/regex.hpp"

namespace drom::tokenize {

// Collects the parts of one text, joined into groups.
class Parts {
 public:
  struct Options {
    bool skip_first = false;
    size_t group = 1;
    std::string_view joint;  // between the parts of a group
    size_t bytes_max = 0;
  };
  explicit Parts(Options options) : options_(options) {}

  Result<void> add(std::string_view part);
  List take() { return std::move(groups_); }

 private:
  Options options_;
  List groups_;
  size_t count_ = 0;
  size_t bytes_ = 0;
};

struct Separator {
  std::string text;                       // not empty
  bool takes_return = false;              // a CR in front of it belongs to it
  std::optional<expr::Regex> regex = {};  // replaces `text`
};

// Camel reads every token as a regular expression. Without `is_regex`, a token that is useless as
// one ("|", ".", "**") is taken literally.
Result<Separator> read_separator(std::string_view token, bool is_regex);
// Replaces \n, \r and \t by their characters.
std::string with_controls(std::string_view text);

// A separator at the start or the end of the text makes no empty part.
Result<void> cut_at(std::string_view text, const Separator& separator, Parts& parts);

struct Pair {
  std::string_view start;  // neither is empty
  std::string_view end;
  bool included = false;
};
Result<void> cut_between(std::string_view text, const Pair& pair, Parts& parts);

// The outermost elements called `name`, as written. Each gets the namespace declarations of the
// enclosing element `parent`. "*" wraps each in its enclosing elements; "" adds nothing.
Result<void> cut_elements(std::string_view text, std::string_view name, std::string_view parent,
                          Parts& parts);

}  // namespace drom::tokenize
