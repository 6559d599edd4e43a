#include "drom/base/json.hpp"

#include <algorithm>
#include <boost/json/parser.hpp>

#include "base/charset.hpp"
#include "base/json_reader.hpp"
#include "base/text.hpp"
#include "base/utf8.hpp"

namespace drom {
namespace {

namespace json = boost::json;

// No text needs more memory per byte; "[[[...]]]" comes closest.
constexpr size_t kMemoryPerByteMax = 64;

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

// Says what is wrong with a text that read_json_quickly() has refused.
Error diagnosis(std::string_view text, const JsonRules& rules) {
  const std::string_view document = without_byte_order_mark(text);
  json::parse_options options;
  options.max_depth = rules.depth_max;
  boost::system::error_code ec;
  const size_t used = text.size() - document.size() +
                      json::parser({}, options).write_some(document.data(), document.size(), ec);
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
  if (used != text.size())
    return syntax_error("something follows the value", text, used,
                        "if each line has a value, it is JSON Lines: unmarshal it with jsonLines");
  return Error(ErrorKind::data, "not valid JSON: the exponent of a number is too large");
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
  // Senders in C end a text with NUL, and old exports with Ctrl-Z.
  if (!text.ends_with('}')) {
    constexpr std::string_view kFiller("\0\x1A \t\r\n", 6);
    const size_t end = text.find_last_not_of(kFiller) + 1;
    text = text.substr(0, text.find_first_of(kFiller.substr(0, 2), end));
  }
  DuplicateKey twice;
  if (Value out; read_json_quickly(text, rules, out, twice)) return out;
  if (!twice.end) return diagnosis(text, rules);
  return syntax_error("the key '" + twice.name + "' stands twice", text,
                      static_cast<size_t>(twice.end - text.data()));
}

Result<Value> parse_json(std::string_view text, size_t depth_max) {
  return read_json(text, {.unique_keys = true, .depth_max = depth_max});
}

Result<Value> read_json(std::string_view text) { return read_json(text, {}); }

}  // namespace drom
