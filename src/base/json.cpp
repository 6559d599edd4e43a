#include "drom/base/json.hpp"

#include <boost/json/basic_parser_impl.hpp>
#include <charconv>
#include <cmath>

#include "base/base64.hpp"
#include "base/utf8.hpp"

namespace drom {
namespace {

namespace json = boost::json;

enum class Rules : uint8_t { strict, as_jackson };

// Builds a Value from parser events. Containers are kept on a stack, keys beside them.
class Builder {
 public:
  static constexpr size_t max_object_size = SIZE_MAX;
  static constexpr size_t max_array_size = SIZE_MAX;
  static constexpr size_t max_key_size = SIZE_MAX;
  static constexpr size_t max_string_size = SIZE_MAX;

  explicit Builder(Rules rules) : rules_(rules) {}

  bool on_document_begin(json::error_code&) { return true; }
  bool on_document_end(json::error_code&) { return true; }
  bool on_object_begin(json::error_code&) {
    stack_.push_back(Frame{.container = Value(Object())});
    return true;
  }
  bool on_object_end(size_t, json::error_code& ec) { return close(ec); }
  bool on_array_begin(json::error_code&) {
    stack_.push_back(Frame{.container = Value(List())});
    return true;
  }
  bool on_array_end(size_t, json::error_code& ec) { return close(ec); }
  bool on_key_part(json::string_view s, size_t, json::error_code&) { return part(s); }
  bool on_key(json::string_view s, size_t, json::error_code& ec) {
    part(s);
    Frame& top = stack_.back();
    top.earlier = place_of(top, text_);
    if (top.earlier && rules_ == Rules::strict) {
      duplicate = text_;
      has_duplicate = true;
      ec = json::error::syntax;
      return false;
    }
    top.key = std::move(text_);
    text_.clear();
    return true;
  }
  bool on_string_part(json::string_view s, size_t, json::error_code&) { return part(s); }
  bool on_string(json::string_view s, size_t, json::error_code&) {
    part(s);
    Value value(std::move(text_));
    text_.clear();
    return put(std::move(value));
  }
  bool on_number_part(json::string_view s, json::error_code&) { return part(s); }
  bool on_int64(int64_t i, json::string_view, json::error_code&) {
    text_.clear();
    return put(Value(i));
  }
  bool on_uint64(uint64_t, json::string_view s, json::error_code&) { return number(s); }
  bool on_double(double, json::string_view s, json::error_code&) { return number(s); }
  bool on_bool(bool b, json::error_code&) { return put(Value(b)); }
  bool on_null(json::error_code&) { return put(Value()); }
  bool on_comment_part(json::string_view, json::error_code&) { return true; }
  bool on_comment(json::string_view, json::error_code&) { return true; }

  Value result;
  std::string duplicate;
  bool has_duplicate = false;

 private:
  static constexpr size_t kLinearKeysMax = 32;
  struct Frame {
    Value container;
    std::string key{};
    std::optional<size_t> earlier{};  // index of an earlier entry with this key
    std::shared_ptr<std::unordered_map<std::string, size_t>> places{};  // large objects only
  };

  // Linear key search is quadratic; a hostile object of 100,000 keys must not cost seconds.
  static std::optional<size_t> place_of(Frame& frame, const std::string& key) {
    const Object& object = *frame.container.as_object();
    if (object.size() < kLinearKeysMax) {
      const Value* const found = object.find(key);
      for (size_t i = 0; found && i < object.size(); ++i)
        if (&object.begin()[static_cast<ptrdiff_t>(i)].second == found) return i;
      return std::nullopt;
    }
    if (!frame.places) {
      frame.places = std::make_shared<std::unordered_map<std::string, size_t>>();
      for (const auto& [known, value] : object) frame.places->emplace(known, frame.places->size());
    }
    const auto [place, is_new] = frame.places->emplace(key, object.size());
    return is_new ? std::nullopt : std::optional(place->second);
  }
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
  bool close(json::error_code&) {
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
        object.begin()[static_cast<ptrdiff_t>(*top.earlier)].second = std::move(value);
      else
        object.append(std::move(top.key), std::move(value));
      top.key.clear();
    } else {
      top.container.list().push_back(std::move(value));
    }
    return true;
  }

  const Rules rules_;
  std::vector<Frame> stack_;
  std::string text_;
};

Error syntax_error(std::string what, size_t offset) {
  return Error(ErrorKind::data,
               "not valid JSON: " + std::move(what) + " at byte " + std::to_string(offset));
}

void append_escaped(std::string& out, std::string_view text) {
  out += '"';
  for (const char c : text) {
    const auto u = static_cast<unsigned char>(c);
    switch (c) {
      case '"': out += "\\\""; break;
      case '\\': out += "\\\\"; break;
      case '\n': out += "\\n"; break;
      case '\r': out += "\\r"; break;
      case '\t': out += "\\t"; break;
      default:
        if (u < 0x20) {
          constexpr char kHex[] = "0123456789abcdef";
          out += "\\u00";
          out += kHex[u >> 4];
          out += kHex[u & 15];
        } else {
          out += c;
        }
    }
  }
  out += '"';
}

void newline(std::string& out, int indent) {
  if (indent < 0) return;
  out += '\n';
  out.append(static_cast<size_t>(indent) * 2, ' ');
}

// `indent` < 0: compact.
void append(std::string& out, const Value& value, int indent) {
  const int inner = indent < 0 ? indent : indent + 1;
  switch (value.kind()) {
    case Value::Kind::null: out += "null"; return;
    case Value::Kind::boolean: out += *value.as_bool() ? "true" : "false"; return;
    case Value::Kind::integer: {
      char buffer[24];
      const auto [end, error] = std::to_chars(buffer, buffer + sizeof buffer, *value.as_int());
      out.append(buffer, end);
      return;
    }
    case Value::Kind::real:
      // JSON has no NaN or infinity.
      out += std::isfinite(*value.as_real()) ? value.to_text() : "null";
      return;
    case Value::Kind::decimal: out += value.as_decimal()->digits; return;
    case Value::Kind::text: append_escaped(out, *value.as_text()); return;
    case Value::Kind::time:
      out += '"';
      out += to_iso8601(*value.as_time());
      out += '"';
      return;
    case Value::Kind::bytes:
      if (value.is_readable()) return append_escaped(out, value.letters());
      out += '"';
      out += encode_base64(value.as_bytes()->view());
      out += '"';
      return;
    case Value::Kind::list: {
      const List& list = *value.as_list();
      out += '[';
      for (size_t i = 0; i < list.size(); ++i) {
        if (i > 0) out += ',';
        newline(out, inner);
        append(out, list[i], inner);
      }
      if (!list.empty()) newline(out, indent);
      out += ']';
      return;
    }
    case Value::Kind::object: {
      const Object& object = *value.as_object();
      out += '{';
      bool first = true;
      for (const auto& [key, item] : object) {
        if (!first) out += ',';
        first = false;
        newline(out, inner);
        append_escaped(out, key);
        out += indent < 0 ? ":" : ": ";
        append(out, item, inner);
      }
      if (!object.empty()) newline(out, indent);
      out += '}';
      return;
    }
  }
}

Result<Value> parse(std::string_view text, size_t depth_max, Rules rules) {
  const std::string_view document = without_byte_order_mark(text);
  const size_t mark = text.size() - document.size();
  json::parse_options options;
  options.max_depth = depth_max;
  json::basic_parser<Builder> parser(options, rules);
  json::error_code ec;
  const size_t used = mark + parser.write_some(false, document.data(), document.size(), ec);
  Builder& builder = parser.handler();
  if (builder.has_duplicate)
    return syntax_error("the key '" + builder.duplicate + "' stands twice", used);
  if (ec == json::error::incomplete) return syntax_error("the text ends too early", text.size());
  if (ec == json::error::too_deep)
    return syntax_error("nested deeper than " + std::to_string(depth_max) + " levels", used);
  if (ec) return syntax_error(ec.message(), used);
  if (used != text.size() && rules == Rules::strict)
    return syntax_error("something follows the value", used);
  return std::move(builder.result);
}

}  // namespace

Result<Value> parse_json(std::string_view text, size_t depth_max) {
  return parse(text, depth_max, Rules::strict);
}

Result<Value> read_json(std::string_view text) {
  return parse(text, kJsonDepthMax, Rules::as_jackson);
}

std::string to_json(const Value& value) {
  std::string out;
  append(out, value, -1);
  return out;
}

void append_json(std::string& out, const Value& value) { append(out, value, -1); }

std::string to_json_pretty(const Value& value) {
  std::string out;
  append(out, value, 0);
  return out;
}

}  // namespace drom
