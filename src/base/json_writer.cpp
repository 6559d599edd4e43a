// Value to JSON text.
#include <array>
#include <charconv>
#include <cmath>

#include "base/base64.hpp"
#include "base/byte_scan.hpp"
#include "base/json_reader.hpp"
#include "base/short_text.hpp"
#include "drom/base/json.hpp"

namespace drom {
namespace {

// Collects pieces in a buffer, so that a small text is allocated once. Each function takes the
// position in the buffer and returns the new one.
template <bool kPretty>
class JsonWriter {
 public:
  static void append(std::string& out, const Value& value) {
    JsonWriter writer(out);
    writer.flush(writer.value(writer.buffer_.data(), value, 0));
  }

 private:
  static constexpr size_t kBufferBytes = 4096;
  static constexpr size_t kPieceMax = 32;  // what can be written after room()

  explicit JsonWriter(std::string& out) : out_(out) {}

  [[gnu::noinline]] char* flush(const char* at) {
    out_.append(buffer_.data(), static_cast<size_t>(at - buffer_.data()));
    return buffer_.data();
  }
  size_t left(const char* at) const {
    return kBufferBytes - static_cast<size_t>(at - buffer_.data());
  }
  char* room(char* at) { return left(at) < kPieceMax ? flush(at) : at; }
  char* put(char* at, char c) {
    at = room(at);
    *at = c;
    return at + 1;
  }
  char* put(char* at, std::string_view text) {
    if (text.size() <= left(at)) {
      copy_text(at, text);
      return at + text.size();
    }
    at = flush(at);
    out_ += text;
    return at;
  }

  char* new_line(char* at, size_t depth) {
    if constexpr (kPretty) {
      at = put(at, '\n');
      for (size_t i = 0; i < depth; ++i) at = put(at, "  ");
    }
    return at;
  }

  [[gnu::noinline]] char* quoted(char* at, std::string_view text) {
    at = put(at, '"');
    const char* const end = text.data() + text.size();
    for (const char* from = text.data();;) {
      const char* const stop = find_byte(from, end, NeedsJsonEscape());
      at = put(at, {from, stop});
      if (stop == end) return put(at, '"');
      at = escaped(at, *stop);
      from = stop + 1;
    }
  }

  [[gnu::always_inline]] char* quoted_string(char* at, const std::string& text) {
    const size_t size = text.size();
    if (size > kShortText) return quoted(at, text);
    // The block holds the closing zero of the string, which needs an escape too.
    if (static_cast<size_t>(__builtin_ctz(test_block(text.data(), NeedsJsonEscape()))) != size)
      return quoted(at, text);
    at = room(at);
    at[0] = '"';
    std::memcpy(at + 1, text.data(), kByteBlock);
    at[size + 1] = '"';
    return at + size + 2;
  }

  char* escaped(char* at, char c) {
    switch (c) {
      case '"': return put(at, "\\\"");
      case '\\': return put(at, "\\\\");
      case '\n': return put(at, "\\n");
      case '\r': return put(at, "\\r");
      case '\t': return put(at, "\\t");
      default: return put(put(at, c < 16 ? "\\u000" : "\\u001"), "0123456789abcdef"[c % 16]);
    }
  }

  [[gnu::always_inline]] char* value(char* at, const Value& value, size_t depth) {
    if (const std::string* const text = value.as_text()) return quoted_string(at, *text);
    if (const Object* const entries = value.as_object()) return object(at, *entries, depth);
    if (const List* const items = value.as_list()) return list(at, *items, depth);
    return scalar(at, value);
  }

  [[gnu::noinline]] char* scalar(char* at, const Value& value) {
    if (const int64_t* const whole = value.as_int()) {
      at = room(at);
      return std::to_chars(at, at + kPieceMax, *whole).ptr;
    }
    if (const Decimal* const decimal = value.as_decimal()) return put(at, decimal->digits);
    if (const bool* const flag = value.as_bool()) return put(at, *flag ? "true" : "false");
    if (const WallTime* const time = value.as_time()) return quoted(at, to_iso8601(*time));
    if (value.is_readable()) return quoted(at, value.letters());
    if (value.is_bytes()) return quoted(at, encode_base64(value.raw()));
    // JSON has no NaN or infinity.
    if (value.is_null() || !std::isfinite(*value.as_real())) return put(at, "null");
    return put(at, value.to_text());
  }

  [[gnu::noinline]] char* list(char* at, const List& items, size_t depth) {
    if (items.empty()) return put(at, "[]");
    char before = '[';
    for (const Value& item : items) {
      at = new_line(put(at, std::exchange(before, ',')), depth + 1);
      at = value(at, item, depth + 1);
    }
    return put(new_line(at, depth), ']');
  }

  [[gnu::noinline]] char* object(char* at, const Object& entries, size_t depth) {
    if (entries.empty()) return put(at, "{}");
    char before = '{';
    for (const auto& [key, item] : entries) {
      at = new_line(put(at, std::exchange(before, ',')), depth + 1);
      at = put(quoted_string(at, key), ':');
      if constexpr (kPretty) at = put(at, ' ');
      at = value(at, item, depth + 1);
    }
    return put(new_line(at, depth), '}');
  }

  std::string& out_;
  std::array<char, kBufferBytes> buffer_;
};

}  // namespace

std::string to_json(const Value& value) {
  std::string out;
  JsonWriter<false>::append(out, value);
  return out;
}

void append_json(std::string& out, const Value& value) { JsonWriter<false>::append(out, value); }

std::string to_json_pretty(const Value& value) {
  std::string out;
  JsonWriter<true>::append(out, value);
  return out;
}

}  // namespace drom
