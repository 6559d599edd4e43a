#include "expr/jsonpath_template.hpp"

#include <algorithm>

#include "base/text.hpp"
#include "expr/parser.hpp"

namespace drom::expr {
namespace {

std::shared_ptr<const JsonPath> parse(const std::string& text, JsonPathError& problem) {
  std::optional<JsonPath> path = JsonPath::parse(text, problem);
  return path ? std::make_shared<const JsonPath>(std::move(*path)) : nullptr;
}

// `a.b < 10` is $.a[?(@.b < 10)], and `b < 10` tests every node with a `b`. Other text is kept.
std::string easy_predicate(std::string_view text) {
  static const std::vector<std::string_view> kOperators = {
      "==", "!=", "<", "<=", ">", ">=", "=~", "in", "nin", "size", "empty"};
  size_t word = 0;
  const size_t at = text.starts_with('$') ? kNone : find_word(text, kOperators, word);
  const size_t behind = at == kNone ? kNone : at + kOperators[word].size();
  if (at == kNone || find_word(text.substr(behind), kOperators, word) != kNone)
    return std::string(text);
  const std::string_view left = Piece{text.substr(0, at)}.trimmed().text;
  const size_t dot = left.rfind('.');
  const std::string place = dot == kNone ? "$..*" : "$." + std::string(left.substr(0, dot));
  return place + "[?(@." + std::string(left.substr(dot == kNone ? 0 : dot + 1)) + " " +
         std::string(text.substr(at)) + ")]";
}

bool is_plain(std::string_view value) {
  const auto fits = [](char c) {
    return is_name_char(c) || (c & 0x80) != 0 || c == '.' || c == '[' || c == ']';
  };
  return !value.empty() && std::ranges::all_of(value, fits) && value.find("..") == kNone;
}

void append_quoted(std::string& out, std::string_view value) {
  for (const char c : value) {
    if (c == '\'' || c == '"' || c == '\\') out += '\\';
    out += c;
  }
}

}  // namespace

std::optional<JsonPathTemplate> JsonPathTemplate::compile(std::string_view text, bool allow_simple,
                                                          bool allow_easy, ExpressionError& error) {
  const std::string whole = allow_easy ? easy_predicate(text) : std::string(text);
  JsonPathTemplate out;
  if (!allow_simple || whole.find("${") == std::string::npos) {
    JsonPathError problem;
    out.fixed_ = parse(whole, problem);
    if (out.fixed_) return out;
    error.what = std::move(problem.what);
    error.hint = std::move(problem.hint);
    error.offset = std::min(problem.offset, text.size());
    return std::nullopt;
  }
  char quote = 0;
  for (size_t at = 0; at < whole.size();) {
    if (!function_start(whole, at)) {
      const char c = whole[at++];
      if (quote == 0 && (c == '\'' || c == '"')) {
        quote = c;
      } else if (c == quote) {
        quote = 0;
      }
      if (out.parts_.empty() || out.parts_.back().value) out.parts_.emplace_back();
      out.parts_.back().literal += c;
      continue;
    }
    const size_t end = std::min(function_end(whole, at), whole.size());
    Part part;
    part.value = Parser(error).parse_value({std::string_view(whole).substr(at, end - at), at});
    if (!part.value) {
      error.offset = std::min(error.offset, text.size());
      return std::nullopt;
    }
    part.quoted = quote != 0;
    out.parts_.push_back(std::move(part));
    at = end;
  }
  return out;
}

Reads JsonPathTemplate::reads() const {
  Reads out;
  for (const Part& part : parts_)
    if (part.value) out |= part.value->reads();
  return out;
}

Result<std::shared_ptr<const JsonPath>> JsonPathTemplate::fill(Frame& frame) const {
  if (fixed_) return fixed_;
  std::string text;
  for (const Part& part : parts_) {
    text += part.literal;
    if (!part.value) continue;
    const Result<Operand> value = part.value->evaluate(frame);
    if (!value) return value.error();
    const std::string written = value->get().to_text();
    if (part.quoted) {
      append_quoted(text, written);
    } else if (is_plain(written)) {
      text += written;
    } else {
      return data_error("a value in the JSONPath is neither a name nor a number",
                        "write quotes around it: '${...}'");
    }
  }
  JsonPathError problem;
  std::shared_ptr<const JsonPath> path = parse(text, problem);
  if (!path) return data_error("the JSONPath is wrong once it is filled in: " + problem.what);
  return path;
}

}  // namespace drom::expr
