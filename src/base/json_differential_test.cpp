// The block-wise reader and writer against plain ones, on seeded documents and their mutants.
#include <gtest/gtest.h>

#include <boost/json/basic_parser_impl.hpp>
#include <random>

#include "base/json_rules.hpp"
#include "base/text.hpp"
#include "base/utf8.hpp"

namespace drom {
namespace {

class JsonMaker {
 public:
  explicit JsonMaker(unsigned seed) : random_(seed) {}
  size_t below(size_t limit) { return random_() % limit; }

  std::string value(size_t depth = 0) {
    switch (below(depth < 3 ? 7 : 4)) {
      case 0: return one_of({"true", "false", "null"});
      case 1: return number();
      case 2:
      case 3: return text();
      case 4: return container(depth, "[", "]");
      default: return container(depth, "{", "}");
    }
  }

  std::string mutant(std::string text) {
    const std::string piece = one_of({"",
                                      "\"",
                                      "\\",
                                      ",",
                                      ":",
                                      "]",
                                      "}",
                                      "[",
                                      "{",
                                      "0",
                                      "-",
                                      ".",
                                      "e",
                                      " ",
                                      "\n",
                                      "\x01",
                                      "\x1f",
                                      "\xff",
                                      "\x80",
                                      "\xc3",
                                      "\xc0\x80",
                                      "\xed\xa0\x80",
                                      "\xf4\x90\x80\x80",
                                      "\\ud83d",
                                      "\\ude00",
                                      "\\u12",
                                      "\\u-123",
                                      "\\x",
                                      "e9999999999",
                                      std::string(1, '\0')});
    const size_t at = below(text.size() + 1);
    return below(8) == 0 ? text.substr(0, at) : text.replace(at, below(2), piece);
  }

 private:
  std::string one_of(std::initializer_list<std::string> all) {
    return all.begin()[below(all.size())];
  }
  std::string space() { return below(4) == 0 ? one_of({" ", "\t", "\r\n", "\n    "}) : ""; }

  std::string number() {
    std::string out = one_of({"", "-"});
    out += one_of({"7", "42", "999999999999999999", "1000000000000000000", "9223372036854775807",
                   "9223372036854775808", "9223372036854775809", "18446744073709551616"});
    if (below(8) == 0) out = "0";
    out += one_of({"", "", ".50", ".000000000000000000001"});
    return out + one_of({"", "", "", "e5", "E-12", "e+999"});
  }

  // Of any length around the blocks, with rare signs at any place.
  std::string text() {
    std::string out = "\"";
    const size_t rare = 1 + below(60);
    for (size_t left = below(30) == 0 ? 250 + below(12) : below(36); left > 0; --left)
      out +=
          below(rare) > 0
              ? std::string(1, static_cast<char>('a' + below(26)))
              : one_of({"\\\"", "\\\\", "\\/", "\\b", "\\f", "\\n", "\\r", "\\t", "\\u0000",
                        "\\u001F", "\\u00e9", "\\uFFFF", "\\ud83d\\uDE00", "é", "€", "😀", "\x7f"});
    return out + "\"";
  }

  std::string container(size_t depth, const std::string& open, const std::string& close) {
    std::string out = open + space();
    const size_t size = below(40) == 0 ? 70 : below(5);
    for (size_t i = 0; i < size; ++i) {
      if (i > 0) out += "," + space();
      if (open == "{") {
        out += below(2) == 0 ? text() : "\"k" + std::to_string(below(4 * size)) + "\"";
        out += space() + ":";
      }
      out += space();
      out += value(size > 5 ? 3 : depth + 1);
      out += space();
    }
    return out + close;
  }

  std::mt19937 random_;
};

std::string plainly_quoted(std::string_view text) {
  std::string out = "\"";
  for (const char c : text) {
    const auto code = static_cast<unsigned char>(c);
    if (const size_t at = std::string_view("\"\\\n\r\t").find(c); at != std::string_view::npos)
      out += {'\\', "\"\\nrt"[at]};
    else if (code < 0x20)
      out += {'\\', 'u', '0', '0', "01"[code / 16], "0123456789abcdef"[code % 16]};
    else
      out += c;
  }
  return out + "\"";
}

// `marked` tells decimals from integers.
std::string plainly_written(const Value& value, bool marked = false) {
  std::string inner;
  if (const List* const list = value.as_list())
    for (const Value& item : *list) inner += "," + plainly_written(item, marked);
  if (const Object* const object = value.as_object())
    for (const auto& [key, item] : *object)
      inner += "," + plainly_quoted(key) + ":" + plainly_written(item, marked);
  if (value.is_list()) return "[" + inner.erase(0, 1) + "]";
  if (value.is_object()) return "{" + inner.erase(0, 1) + "}";
  if (value.is_text()) return plainly_quoted(value.raw());
  return value.is_null() ? "null" : value.to_text() + (marked && value.as_decimal() ? "d" : "");
}

namespace json = boost::json;
using ErrorCode = boost::system::error_code;

// The judge: builds a Value from the events of Boost.JSON. Containers are kept on a stack, keys beside them.
class Builder {
 public:
  static constexpr size_t max_object_size = SIZE_MAX;
  static constexpr size_t max_array_size = SIZE_MAX;
  static constexpr size_t max_key_size = SIZE_MAX;
  static constexpr size_t max_string_size = SIZE_MAX;

  explicit Builder(bool unique_keys) : unique_keys_(unique_keys) {}

  bool on_document_begin(ErrorCode&) { return true; }
  bool on_document_end(ErrorCode&) { return true; }
  bool on_object_begin(ErrorCode&) {
    Object object;
    // The records of a list are alike, and doubling would waste a third of their memory.
    if (const List* const list = stack_.empty() ? nullptr : stack_.back().container.as_list())
      if (const Object* const before = list->empty() ? nullptr : list->back().as_object())
        object.reserve(before->size());
    stack_.push_back(Frame{.container = Value(std::move(object))});
    return true;
  }
  bool on_object_end(size_t, ErrorCode& ec) { return close(ec); }
  bool on_array_begin(ErrorCode&) {
    stack_.push_back(Frame{.container = Value(List())});
    return true;
  }
  bool on_array_end(size_t, ErrorCode& ec) { return close(ec); }
  bool on_key_part(json::string_view s, size_t, ErrorCode&) { return part(s); }
  bool on_key(json::string_view s, size_t, ErrorCode& ec) {
    part(s);
    Frame& top = stack_.back();
    top.earlier = top.container.object().find(text_);
    if (top.earlier && unique_keys_) {
      ec = json::error::syntax;
      return false;
    }
    top.key = std::move(text_);
    text_.clear();
    return true;
  }
  bool on_string_part(json::string_view s, size_t, ErrorCode&) { return part(s); }
  bool on_string(json::string_view s, size_t, ErrorCode&) {
    part(s);
    Value value(std::move(text_));
    text_.clear();
    return put(std::move(value));
  }
  bool on_number_part(json::string_view s, ErrorCode&) { return part(s); }
  bool on_int64(int64_t i, json::string_view, ErrorCode&) {
    text_.clear();
    return put(Value(i));
  }
  bool on_uint64(uint64_t, json::string_view s, ErrorCode&) { return number(s); }
  bool on_double(double, json::string_view s, ErrorCode&) { return number(s); }
  bool on_bool(bool b, ErrorCode&) { return put(Value(b)); }
  bool on_null(ErrorCode&) { return put(Value()); }
  bool on_comment_part(json::string_view, ErrorCode&) { return true; }
  bool on_comment(json::string_view, ErrorCode&) { return true; }

  Value result;

 private:
  struct Frame {
    Value container;
    std::string key{};
    Value* earlier = nullptr;  // the value of an earlier entry with this key
  };

  bool part(json::string_view s) {
    text_.append(s.data(), s.size());
    return true;
  }
  bool number(json::string_view s) {
    part(s);
    Value value(Decimal{std::move(text_)});
    text_.clear();
    return put(std::move(value));
  }
  bool close(ErrorCode&) {
    Value value = std::move(stack_.back().container);
    stack_.pop_back();
    return put(std::move(value));
  }
  bool put(Value value) {
    if (stack_.empty()) {
      result = std::move(value);
    } else if (Frame& top = stack_.back(); top.container.is_object()) {
      Object& object = top.container.object();
      if (top.earlier)
        *top.earlier = std::move(value);
      else
        object.append(std::move(top.key), std::move(value));
      top.key.clear();
    } else {
      top.container.list().push_back(std::move(value));
    }
    return true;
  }

  const bool unique_keys_;
  std::vector<Frame> stack_;
  std::string text_;
};

std::string outcome_of(const Result<Value>& read) {
  return read ? plainly_written(*read, true) : "refused";
}

std::string outcome_by_boost(std::string_view text, const JsonRules& rules) {
  constexpr std::string_view kFiller("\0\x1A \t\r\n", 6);
  text =
      text.substr(0, text.find_first_of(kFiller.substr(0, 2), text.find_last_not_of(kFiller) + 1));
  text = without_byte_order_mark(text);
  json::parse_options options;
  options.max_depth = rules.depth_max;
  json::basic_parser<Builder> parser(options, rules.unique_keys);
  ErrorCode ec;
  const size_t used = parser.write_some(false, text.data(), text.size(), ec);
  if (ec) return "refused";
  const bool leading_zero = used < text.size() && text[used - 1] == '0' && is_digit(text[used]);
  if (used < text.size() && (!rules.ignores_rest || leading_zero)) return "refused";
  return outcome_of(parser.handler().result);
}

void expect_same_reading(const std::string& text, const JsonRules& rules) {
  const std::vector<char> exact(text.begin(), text.end());  // so that a sanitizer sees the end
  EXPECT_EQ(outcome_of(read_json({exact.data(), exact.size()}, rules)),
            outcome_by_boost(text, rules))
      << text;
}

TEST(JsonDifferential, ReadsAndWritesAsThePlainCodeDoes) {
  for (unsigned seed = 0; seed < 1000 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    JsonMaker maker(seed);
    const std::string text = maker.value();
    const Value read = *read_json(text);
    EXPECT_EQ(to_json(read), plainly_written(read));
    expect_same_reading(text, {});
    for (int round = 0; round < 6; ++round) {
      const JsonRules rules{.unique_keys = maker.below(4) == 0,
                            .ignores_rest = maker.below(2) == 0,
                            .depth_max = maker.below(4) == 0 ? maker.below(4) : kJsonDepthMax};
      expect_same_reading(round == 0 ? text : maker.mutant(text), rules);
    }
  }
}

TEST(JsonDifferential, AgreesOnRarities) {
  const auto nested = [](size_t depth) { return std::string(depth, '[').append(depth, ']'); };
  for (const std::string& text : std::initializer_list<std::string>{"",
                                                                    " ",
                                                                    "-",
                                                                    "-0",
                                                                    "[-0]",
                                                                    "-0.0",
                                                                    "-0e1",
                                                                    "00",
                                                                    "-01",
                                                                    "1.",
                                                                    "1e",
                                                                    "1e+",
                                                                    "1e99999",
                                                                    "1e00000000000001",
                                                                    "1 2",
                                                                    "1x",
                                                                    "truex",
                                                                    "[]x",
                                                                    "{} {}",
                                                                    "\xEF\xBB\xBF[1] ",
                                                                    "[1,]",
                                                                    R"({"a":1,})",
                                                                    R"({"":1,"":[2]})",
                                                                    std::string(500, '9'),
                                                                    "0." + std::string(500, '0'),
                                                                    nested(64),
                                                                    nested(65)})
    for (const bool flag : {false, true}) {
      expect_same_reading(text, {.ignores_rest = flag});
      expect_same_reading(text, {.unique_keys = flag, .depth_max = 100});
    }
}

TEST(JsonDifferential, ReadsAsDeepAsTheCallerAllows) {
  const std::string text = std::string(200, '[').append(200, ']');
  EXPECT_TRUE(parse_json(text, 200).ok());
  EXPECT_TRUE(parse_json(text, 199).error().what.contains("nested deeper than 199 levels"));
}

TEST(JsonDifferential, WritesEveryKindAcrossTheEndOfTheBuffer) {
  const List tail{"short", "a\x02\"b", INT64_MIN, Decimal{"1.50"}, true, nullptr, List()};
  for (size_t size = 4000; size < 4110; ++size) {
    const Value value = List{std::string(size, 'x'), tail};
    ASSERT_EQ(to_json(value), plainly_written(value));
  }
}

// Searching the entries for each key would take minutes.
TEST(JsonDifferential, FindsADuplicateAmongVeryManyKeys) {
  std::string text = "{";
  for (int i = 0; i < 100'000; ++i) text += "\"k" + std::to_string(i) + "\":0,";
  text += R"("k99998":5})";
  const Value read = *read_json(text);
  EXPECT_EQ(read.as_object()->size(), 100'000U);
  EXPECT_EQ(*read.as_object()->find("k99998"), Value(5));
  EXPECT_TRUE(parse_json(text).error().what.contains("the key 'k99998' stands twice"));
}

}  // namespace
}  // namespace drom
