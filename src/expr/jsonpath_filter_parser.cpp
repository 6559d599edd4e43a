#include "drom/model/headers.hpp"
#include "expr/compare.hpp"
#include "expr/jsonpath_parser.hpp"
#include "expr/scan.hpp"

namespace drom::expr {
namespace {

using Compare = JsonFilter::Compare;

struct Symbol {
  std::string_view text;
  Compare compare;
};
// Longer symbols before their prefixes.
constexpr Symbol kSymbols[] = {
    {"===", Compare::same},     {"!==", Compare::not_same},     {"==", Compare::equal},
    {"!=", Compare::not_equal}, {"<=", Compare::less_or_equal}, {">=", Compare::greater_or_equal},
    {"<", Compare::less},       {">", Compare::greater},        {"=~", Compare::match}};
// Case-insensitive.
constexpr Symbol kWords[] = {
    {"contains", Compare::contains}, {"nin", Compare::not_in},     {"in", Compare::in},
    {"anyof", Compare::any_of},      {"noneof", Compare::none_of}, {"subsetof", Compare::subset_of},
    {"all", Compare::all_of},        {"size", Compare::size},      {"empty", Compare::empty}};

struct CallName {
  std::string_view name;
  JsonOperand::Call call;
  size_t arguments;
};
constexpr CallName kCalls[] = {{"length", JsonOperand::Call::length, 1},
                               {"count", JsonOperand::Call::count, 1},
                               {"value", JsonOperand::Call::value, 1},
                               {"match", JsonOperand::Call::match, 2},
                               {"search", JsonOperand::Call::search, 2}};

}  // namespace

Result<void> check_no_anchor(std::string_view pattern) {
  bool in_set = false;
  for (size_t at = 0; at < pattern.size(); at += pattern[at] == '\\' ? 2 : 1) {
    const char c = pattern[at];
    if (c == '[' || c == ']') in_set = c == '[';
    if (!in_set && (c == '^' || c == '$'))
      return Error(ErrorKind::data, "^ and $ are no anchors in match() and search()",
                   "match() tests the whole text without them; for the character, write [$^]");
  }
  return {};
}

bool JsonPathParser::parse_filter(JsonFilter& out) {
  if (!enter()) return false;
  out.kind = JsonFilter::Kind::any;
  do {
    if (!parse_all(out.parts.emplace_back())) return false;
    skip_space();
  } while (accept("||"));
  --depth_;
  return true;
}

bool JsonPathParser::parse_all(JsonFilter& out) {
  out.kind = JsonFilter::Kind::all;
  do {
    skip_space();
    if (!parse_unary(out.parts.emplace_back())) return false;
    skip_space();
  } while (accept("&&"));
  return true;
}

bool JsonPathParser::parse_unary(JsonFilter& out) {
  skip_space();
  if (peek() == '!') {
    ++at_;
    if (!enter()) return false;
    out.kind = JsonFilter::Kind::none;
    const bool ok = parse_unary(out.parts.emplace_back());
    --depth_;
    return ok;
  }
  if (accept("(")) {
    if (!parse_filter(out)) return false;
    skip_space();
    return expect(')');
  }
  return parse_comparison(out);
}

bool JsonPathParser::parse_comparison(JsonFilter& out) {
  if (!parse_operand(out.left)) return false;
  skip_space();
  if (!parse_operator(out.compare)) {
    out.kind = JsonFilter::Kind::test;
    return out.left.kind != JsonOperand::Kind::literal || fail("an operator is missing here");
  }
  out.kind = JsonFilter::Kind::compare;
  skip_space();
  if (!parse_operand(out.right)) return false;
  if (out.compare == Compare::match && !out.right.regex)
    return fail("the right side of =~ is a pattern", "write it like /^A.*/i");
  return true;
}

// False, without an error, when there is none.
bool JsonPathParser::parse_operator(JsonFilter::Compare& out) {
  for (const Symbol& symbol : kSymbols) {
    if (!accept(symbol.text)) continue;
    out = symbol.compare;
    return true;
  }
  const size_t start = at_;
  const std::string_view name = take_name();
  for (const Symbol& word : kWords) {
    if (!iequals(word.text, name)) continue;
    out = word.compare;
    return true;
  }
  at_ = start;
  return false;
}

bool JsonPathParser::parse_operand(JsonOperand& out) {
  skip_space();
  const char c = peek();
  if (c == '@' || c == '$') {
    ++at_;
    out.kind = JsonOperand::Kind::path;
    out.from_root = c == '$';
    if (!enter()) return false;
    const bool ok = parse_segments(out.path);
    --depth_;
    return ok;
  }
  if (c == '/') return parse_regex(out);
  if (c == '\'' || c == '"' || c == '[' || c == '-' || is_digit(c))
    return parse_literal(out.literal);
  return parse_word(out);
}

bool JsonPathParser::parse_word(JsonOperand& out) {
  const size_t start = at_;
  const std::string_view name = take_name();
  if (peek() == '(') {
    for (const CallName& known : kCalls) {
      if (known.name != name) continue;
      out.kind = JsonOperand::Kind::call;
      out.call = known.call;
      out.arguments.resize(known.arguments);
      return parse_call(out);
    }
  }
  at_ = start;
  if (name == "true" || name == "false" || name == "null") return parse_literal(out.literal);
  return fail("a value is missing here", "write @.name, a number, 'text', true, false or null");
}

bool JsonPathParser::parse_call(JsonOperand& out) {
  if (!enter() || !expect('(')) return false;
  for (size_t i = 0; i < out.arguments.size(); ++i) {
    if (i > 0 && !expect(',')) return false;
    if (!parse_operand(out.arguments[i])) return false;
    skip_space();
  }
  --depth_;
  JsonOperand& last = out.arguments.back();
  if (out.call == JsonOperand::Call::count || out.call == JsonOperand::Call::value) {
    if (last.kind != JsonOperand::Kind::path || last.path.function != JsonFunction::none)
      return fail("count() and value() take a path without a function");
    last.path.function = JsonFunction::nodes;
  } else if (out.call != JsonOperand::Call::length && last.literal.is_text()) {
    const Result<void> plain = check_no_anchor(last.literal.raw());
    Result<Regex> regex = plain ? Regex::compile(last.literal.raw()) : plain.error();
    if (!regex) return fail(regex.error().what, regex.error().hint);
    out.regex = std::move(*regex);
  }
  return expect(')');
}

// /pattern/, with Java's flags after it: /pattern/i. A slash inside is written \/.
bool JsonPathParser::parse_regex(JsonOperand& out) {
  const size_t start = at_++;
  std::string pattern;
  while (!at_end() && text_[at_] != '/') {
    if (text_[at_] == '\\' && at_ + 1 < text_.size()) {
      if (text_[at_ + 1] != '/') pattern += '\\';
      ++at_;
    }
    pattern += text_[at_++];
  }
  if (!expect('/')) return false;
  const size_t flags = at_;
  while (std::string_view("dimsuxU").find(peek()) != std::string_view::npos && !at_end()) ++at_;
  if (at_ > flags) pattern = "(?" + std::string(text_.substr(flags, at_ - flags)) + ")" + pattern;
  Result<Regex> regex = Regex::compile(pattern);
  if (!regex) {
    at_ = start;
    return fail(regex.error().what, regex.error().hint);
  }
  out.regex = std::move(*regex);
  return true;
}

bool JsonPathParser::parse_literal(Value& out) {
  if (peek() == '[') return parse_list(out);
  if (peek() == '\'' || peek() == '"') {
    std::string text;
    if (!parse_quoted(text)) return false;
    out = Value(std::move(text));
    return true;
  }
  for (const bool truth : {true, false}) {
    if (!accept(truth ? "true" : "false")) continue;
    out = Value(truth);
    return true;
  }
  if (accept("null")) return true;
  const size_t start = at_;
  while (!at_end() && (is_name_char(peek()) || peek() == '.' || peek() == '+')) ++at_;
  const std::string_view digits = text_.substr(start, at_ - start);
  if (!is_numeric(digits)) {
    at_ = start;
    return fail("a value is missing here");
  }
  const auto whole = is_digits(digits) ? Value(digits).to_int() : std::nullopt;
  out = whole ? Value(*whole) : Value(Decimal{std::string(digits)});
  return true;
}

bool JsonPathParser::parse_list(Value& out) {
  if (!enter() || !expect('[')) return false;
  List items;
  skip_space();
  while (peek() != ']') {
    if (!items.empty() && !expect(',')) return false;
    skip_space();
    if (!parse_literal(items.emplace_back())) return false;
    skip_space();
  }
  --depth_;
  out = Value(std::move(items));
  return expect(']');
}

}  // namespace drom::expr
