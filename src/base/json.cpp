#include "drom/base/json.hpp"

#include <algorithm>
#include <boost/json/basic_parser_impl.hpp>
#include <charconv>

#include "base/charset.hpp"
#include "base/json_reader.hpp"
#include "base/text.hpp"
#include "base/utf8.hpp"

namespace drom {
namespace {

namespace json = boost::json;
using ErrorCode = boost::system::error_code;

// No text needs more memory per byte; "[[[...]]]" comes closest.
constexpr size_t kMemoryPerByteMax = 64;

// Builds a Value from parser events. Containers are kept on a stack, keys beside them.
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
      duplicate = text_;
      has_duplicate = true;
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
  std::string duplicate;
  bool has_duplicate = false;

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

// In a text of one line, the byte says it all.
Error syntax_error(const std::string& what, std::string_view text, size_t offset,
                   std::string hint = {}) {
  std::string place = " at byte " + std::to_string(offset);
  if (text.find('\n') != std::string_view::npos) {
    const std::string_view before = without_byte_order_mark(text.substr(0, offset));
    const size_t column = count_characters(before.substr(before.rfind('\n') + 1)) + 1;
    place += ", in line " + std::to_string(std::ranges::count(before, '\n') + 1) + ", column " +
             std::to_string(column);
  }
  return Error(ErrorKind::data, "not valid JSON: " + what + place, std::move(hint));
}

// The parser has no error of its own for the first half of a surrogate pair without a second.
bool follows_first_half(std::string_view text, size_t offset) {
  const size_t at = text.substr(0, offset).rfind("\\u", offset - 6);
  return offset >= 6 && at != kNone && offset - at < 12 &&
         is_among(ascii_lower(text.substr(at + 2, 2)), {"d8", "d9", "da", "db"});
}

Result<Value> parse(std::string_view text, const JsonRules& rules) {
  const std::string_view document = without_byte_order_mark(text);
  const size_t mark = text.size() - document.size();
  json::parse_options options;
  options.max_depth = rules.depth_max;
  json::basic_parser<Builder> parser(options, rules.unique_keys);
  ErrorCode ec;
  const size_t used = mark + parser.write_some(false, document.data(), document.size(), ec);
  Builder& builder = parser.handler();
  if (builder.has_duplicate)
    return syntax_error("the key '" + builder.duplicate + "' stands twice", text, used);
  if (std::string buffer; ec)
    if (const Result<std::string_view> letters = decode_text(text, "", buffer); !letters)
      return Error(ErrorKind::data, "not valid JSON: " + letters.error().what,
                   letters.error().hint);
  if (ec == json::error::incomplete)
    return syntax_error("the text ends too early", text, text.size());
  if (ec == json::error::too_deep)
    return syntax_error("nested deeper than " + std::to_string(rules.depth_max) + " levels", text,
                        used);
  if (ec == json::error::illegal_leading_surrogate ||
      ec == json::error::illegal_trailing_surrogate || (ec && follows_first_half(text, used)))
    return syntax_error("half of a surrogate pair", text, used,
                        "the sender has cut a text inside a character, such as an emoji");
  if (ec) return syntax_error(ec.message(), text, used);
  if (used != text.size() && !rules.ignores_rest)
    return syntax_error("something follows the value", text, used,
                        "if each line has a value, it is JSON Lines: unmarshal it with jsonLines");
  return std::move(builder.result);
}

}  // namespace

bool json_fits(std::string_view text, size_t bytes_max) {
  if (text.size() <= bytes_max / kMemoryPerByteMax) return true;
  constexpr size_t kSharingBytes = 24;
  size_t bytes = 0;
  bool quoted = false;
  for (size_t at = 0; at < text.size() && bytes <= bytes_max; ++at) {
    const char c = text[at];
    if (c == '"') {
      quoted = !quoted;
    } else if (quoted) {
      ++bytes;
      if (c == '\\') ++at;
    } else if (c == ',') {
      bytes += sizeof(Value);
    } else if (c == ':') {
      bytes += sizeof(std::string);
    } else if (c == '[' || c == '{') {
      bytes += sizeof(Value) + kSharingBytes + (c == '[' ? sizeof(List) : sizeof(Object));
    }
  }
  return bytes <= bytes_max;
}

Result<Value> read_json(std::string_view text, const JsonRules& rules) {
  if (!json_fits(text, rules.bytes_max))
    return Error(ErrorKind::data,
                 "the JSON needs more than " + std::to_string(rules.bytes_max) + " bytes of memory",
                 "unmarshal it with a larger maxResultSize of json, or stream it as jsonLines");
  if (Value out; read_json_quickly(text, rules, out)) return out;
  return read_json_thoroughly(text, rules);
}

Result<Value> read_json_thoroughly(std::string_view text, const JsonRules& rules) {
  // Senders in C end a text with NUL, and old exports with Ctrl-Z.
  constexpr std::string_view kFiller("\0\x1A \t\r\n", 6);
  const size_t end = text.find_last_not_of(kFiller) + 1;
  text = text.substr(0, text.find_first_of(kFiller.substr(0, 2), end));
  return parse(text, rules);
}

Result<Value> parse_json(std::string_view text, size_t depth_max) {
  return read_json(text, {.unique_keys = true, .depth_max = depth_max});
}

Result<Value> read_json(std::string_view text) { return read_json(text, {}); }

}  // namespace drom
