// libyaml's emitter has no prettyFlow and escapes emoji, so the layout is written here.
#include <algorithm>
#include <cmath>

#include "base/base64.hpp"
#include "base/hex.hpp"
#include "base/text.hpp"
#include "base/utf8.hpp"
#include "codec/walk.hpp"
#include "formats/yaml/document.hpp"

namespace drom::yaml {
namespace {

using codec::Walk;

constexpr size_t kWidth = 80;

bool has(std::string_view text, std::string_view part) { return text.find(part) != kNone; }

bool needs_escape(uint32_t code) {
  return (code < ' ' && code != '\n') || (code >= 0x7F && code < 0xA0) || code == 0x2028 ||
         code == 0x2029 || code == 0xFEFF || code == 0xFFFE || code == 0xFFFF;
}

std::string double_quoted(std::string_view text) {
  std::string out = "\"";
  while (!text.empty()) {
    const size_t known = std::string_view("\"\\\n\r\t").find(text.front());
    const uint32_t code = take_character(text);
    if (known != kNone) {
      out.append("\\") += R"("\nrt)"[known];
    } else if (needs_escape(code)) {
      out += "\\u" + hex_number(code, 4);
    } else {
      append_utf8(out, code);
    }
  }
  return out + '"';
}

// Texts that other readers take for a date or a number, although typed_scalar() does not.
bool looks_typed(std::string_view text) {
  if (text.starts_with('-') || text.starts_with('+')) text.remove_prefix(1);
  const size_t digits = text.find_first_not_of("0123456789_");
  if (digits == 0) return false;
  return digits == kNone || text.starts_with("0x") || text.starts_with("0o") ||
         text.starts_with("0b") || (digits == 4 && text[4] == '-' && text.find('-', 5) <= 7) ||
         (text[digits] == ':' && text.find_first_not_of("0123456789_:.") == kNone);
}

bool can_be_plain(std::string_view text, bool in_flow) {
  if (typed_scalar(text) || looks_typed(text) || text == "<<" || text == "=") return false;
  const std::string_view first = text.substr(0, 1);
  if (has(" #,[]{}&*!|>'\"%@`", first) || text.starts_with("---") || text.starts_with("..."))
    return false;
  if (has("-?:", first) && (text.size() == 1 || text[1] == ' ')) return false;
  if (text.ends_with(' ') || text.ends_with(':') || has(text, ": ") || has(text, " #"))
    return false;
  return !in_flow || text.find_first_of(",?[]{}:") == kNone;
}

// In YAML 1.1 a number with an exponent needs a point and a sign: 1.0e+3.
std::string number_text(const Value& number) {
  std::string out = number.to_text();
  const size_t e = out.find_first_of("eE");
  if (e != kNone && out.find_first_of("+-", e) == kNone) out.insert(e + 1, "+");
  if (e != kNone && !has(out, ".")) out.insert(e, ".0");
  return out;
}

bool is_nested(const Value& value) { return value.is_list() || value.is_object(); }

// A collection of one-line scalars is written in brackets.
bool is_block(const Value& value) {
  const auto is_large = [](const Value& item) { return is_nested(item) || has(item.raw(), "\n"); };
  if (value.is_list()) return std::ranges::any_of(*value.as_list(), is_large);
  return value.is_object() &&
         std::ranges::any_of(*value.as_object(), is_large, &Object::Entry::second);
}

class Writer {
 public:
  explicit Writer(const Options& options)
      : pretty_(options.pretty_flow), walk_("cannot write YAML", options.bytes_max) {}

  Result<Value> write(const Value& value) {
    node(value, is_block(value) ? 0 : 2);
    new_line(0);
    return walk_.result(std::move(out_));
  }

 private:
  void put(std::string_view text) {
    out_ += text;
    column_ += count_characters(text);
  }
  void new_line(size_t indent) {
    out_.append("\n").append(indent, ' ');
    column_ = indent;
    walk_.spend(indent);
  }

  // `indent` is that of the value's further lines.
  void node(const Value& value, size_t indent) {
    if (!walk_.ok()) return;
    if (!is_nested(value)) return scalar(value, indent);
    in_flow_ = !is_block(value);
    if (in_flow_) put(value.is_list() ? "[" : "{");
    size_t count = 0;
    if (value.is_list()) {
      for (const Value& item : *value.as_list()) {
        const Walk::Level level(walk_, count);
        separate(count++, indent);
        if (!in_flow_) put("- ");
        node(item, indent + 2);
      }
    } else {
      for (const auto& [key, item] : *value.as_object()) {
        const Walk::Level level(walk_, key);
        separate(count++, indent);
        entry(key, item, indent);
      }
    }
    if (!std::exchange(in_flow_, false)) return;
    if (pretty_) new_line(count == 0 ? indent : indent - 2);
    put(value.is_list() ? "]" : "}");
  }

  void separate(size_t index, size_t indent) {
    if (in_flow_ && index > 0) put(",");
    if (in_flow_ ? pretty_ || column_ > kWidth : index > 0) return new_line(indent);
    if (index > 0) put(" ");
  }

  void entry(const std::string& key, const Value& value, size_t indent) {
    const bool is_long = key.size() >= 128;  // readers look only so far for the colon
    if (is_long) put("? ");
    text(walk_.text(key), kNone);
    if (is_long) new_line(indent);
    put(":");
    const bool block = is_block(value);
    const size_t inner = block && value.is_list() ? indent : indent + 2;
    block ? new_line(inner) : put(" ");
    node(value, inner);
  }

  void scalar(const Value& value, size_t indent) {
    if (value.is_null()) return put("null");
    if (value.is_text() || value.is_readable()) return text(walk_.text(value), indent);
    if (value.is_bytes()) return put("!!binary '" + encode_base64(value.raw()) + "'");
    if (const double* const real = value.as_real(); real && !std::isfinite(*real))
      return put(std::isnan(*real) ? ".NaN" : *real > 0 ? ".inf" : "-.inf");
    put(value.is_number() ? number_text(value) : value.to_text());
  }

  // `indent` is kNone for a key, which stays on one line.
  void text(std::string_view letters, size_t indent) {
    if (!walk_.ok()) return;
    for (std::string_view rest = letters; !rest.empty();)
      if (needs_escape(take_character(rest))) return put(double_quoted(letters));
    if (has(letters, "\n")) {
      const bool fragile =
          letters.find_first_of(" \n") == 0 || has(letters, " \n") || letters.ends_with(' ');
      return fragile || in_flow_ || indent == kNone ? put(double_quoted(letters))
                                                    : literal(letters, indent);
    }
    const bool quoted = !can_be_plain(letters, in_flow_);
    if (quoted) put("'");
    for (size_t i = 0; i < letters.size(); ++i) {
      const bool between_words = letters[i] == ' ' && i > 0 && i + 1 < letters.size() &&
                                 letters[i - 1] != ' ' && letters[i + 1] != ' ';
      if (between_words && column_ > kWidth && indent < kWidth) {
        new_line(indent);
      } else {
        put(quoted && letters[i] == '\'' ? "''" : letters.substr(i, 1));
      }
    }
    if (quoted) put("'");
  }

  void literal(std::string_view lines, size_t indent) {
    put(lines.ends_with("\n\n") ? "|+" : lines.ends_with('\n') ? "|" : "|-");
    for (size_t at = 0; at < lines.size() && walk_.ok();) {
      const std::string_view line = lines.substr(at, lines.find('\n', at) - at);
      new_line(line.empty() ? 0 : indent);
      put(line);
      at += line.size() + 1;
    }
  }

  bool pretty_;
  Walk walk_;
  std::string out_;
  size_t column_ = 0;
  bool in_flow_ = false;
};

}  // namespace

Result<Value> write_document(const Value& value, const Options& options) {
  return Writer(options).write(value);
}

}  // namespace drom::yaml
