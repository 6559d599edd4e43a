#include "base/json_reader.hpp"

#include <algorithm>
#include <array>
#include <charconv>

#include "base/byte_scan.hpp"
#include "base/in_place.hpp"
#include "base/to_number.hpp"
#include "base/utf8.hpp"

namespace drom {
namespace {

// Each function takes the position of its first byte and returns the one behind its last, or null
// to give up. Values are built in places that are null so far.
class QuickReader {
 public:
  QuickReader(const char* end, const JsonRules& rules, DuplicateKey& twice)
      : end_(end), twice_(twice), unique_keys_(rules.unique_keys), depth_max_(rules.depth_max) {}

  [[gnu::always_inline]] const char* skip_space(const char* at) const {
    while (at != end_ && *at <= ' ' && (*at == ' ' || *at == '\n' || *at == '\r' || *at == '\t'))
      ++at;
    return at;
  }

  [[gnu::always_inline]] const char* value(const char* at, Value& place, size_t depth) {
    const char first = next(at);
    if (first == '"') {
      Text read;
      at = text(at, read);
      if (at) InPlace::text(place, read.letters, read.buffer_end);
      return at;
    }
    if (is_digit(first) || first == '-') return number(at, place);
    if (first == '{') return depth < depth_max_ ? object(at, place, depth) : nullptr;
    if (first == '[') return depth < depth_max_ ? list(at, place, depth) : nullptr;
    return word(at, place);
  }

 private:
  // The records of a list are alike, so each container gets the room that the one before it at the
  // same depth has needed.
  struct Room {
    uint16_t entries = 0;
    uint16_t items = 0;
  };
  static constexpr size_t kFirstEntries = 6;
  static constexpr size_t kFirstItems = 12;
  static uint16_t room_of(size_t size) {
    return static_cast<uint16_t>(std::min<size_t>(size, UINT16_MAX));
  }

  struct Text {
    std::string_view letters;  // valid until the next text is read
    const char* buffer_end = nullptr;
  };

  static bool is_digit(char c) { return c >= '0' && c <= '9'; }
  char peek(const char* at) const { return at == end_ ? '\0' : *at; }
  // Skips white space; 0 at the end.
  [[gnu::always_inline]] char next(const char*& at) const {
    if (at != end_ && *at > ' ') [[likely]]
      return *at;
    at = skip_space(at);
    return peek(at);
  }

  [[gnu::noinline]] const char* list(const char* at, Value& place, size_t depth) {
    List& items = InPlace::list(place);
    if (next(++at) == ']') return at + 1;
    uint16_t& room = room_[depth % kJsonDepthMax].items;
    items.reserve(room > 0 ? room : kFirstItems);
    for (;; ++at) {
      at = value(at, items.emplace_back(), depth + 1);
      if (!at) return nullptr;
      if (next(at) != ',') break;
    }
    room = room_of(items.size());
    InPlace::fit(items);
    return peek(at) == ']' ? at + 1 : nullptr;
  }

  [[gnu::noinline]] const char* object(const char* at, Value& place, size_t depth) {
    Object& entries = InPlace::object(place);
    if (next(++at) == '}') return at + 1;
    uint16_t& room = room_[depth % kJsonDepthMax].entries;
    entries.reserve(room > 0 ? room : kFirstEntries);
    for (uint64_t seen = 0;; ++at) {
      Text key;
      if (next(at) != '"') return nullptr;
      at = text(at, key);
      if (!at || next(at) != ':') return nullptr;
      const uint64_t bit = bit_of(key.letters);
      Value* const earlier = (seen & bit) != 0 ? entries.find(key.letters) : nullptr;
      seen |= bit;
      if (earlier && unique_keys_) return refuse(key.letters, at);
      if (earlier) *earlier = Value();
      at = value(at + 1, earlier ? *earlier : InPlace::append(entries, key.letters, key.buffer_end),
                 depth + 1);
      if (!at) return nullptr;
      if (next(at) != ',') break;
    }
    room = room_of(entries.size());
    InPlace::fit(entries);
    return peek(at) == '}' ? at + 1 : nullptr;
  }

  [[gnu::cold]] const char* refuse(std::string_view key, const char* at) {
    twice_ = {std::string(key), at};
    return nullptr;
  }

  // Keys with different bits differ, which spares most searches for a duplicate.
  static uint64_t bit_of(std::string_view key) {
    if (key.empty()) return 1;
    const auto mixed = static_cast<size_t>(key.front() + 5 * key.back()) + 9 * key.size();
    return uint64_t{1} << (mixed % 64);
  }

  [[gnu::always_inline]] const char* text(const char* at, Text& out) {
    const char* const begin = at + 1;
    at = find_byte(begin, end_, [](auto b) { return (b == '"') | (b == '\\') | (b < ' '); });
    if (peek(at) == '"') [[likely]] {
      out = {{begin, at}, end_};
      return at + 1;
    }
    Text other;  // keeps `out` in registers
    at = other_text(begin, other);
    out = other;
    return at;
  }

  // A text with escapes or with letters beyond ASCII.
  [[gnu::noinline]] const char* other_text(const char* begin, Text& out) {
    unescaped_.clear();
    for (const char* at = begin;;) {
      const char* const stop = find_byte(at, end_, NeedsJsonEscape());
      const std::string_view run(at, stop);
      if (find_invalid_utf8(run) != std::string_view::npos) return nullptr;
      const char found = peek(stop);
      if (found == '"' && at == begin) {
        out = {run, end_};
        return stop + 1;
      }
      unescaped_ += run;
      if (found == '"') {
        out = {unescaped_, unescaped_.data() + unescaped_.capacity()};
        return stop + 1;
      }
      at = found == '\\' ? escape(stop) : nullptr;
      if (!at) return nullptr;
    }
  }

  const char* escape(const char* at) {
    constexpr std::string_view kWritten = "\"\\/bfnrt";
    if (const size_t which = kWritten.find(peek(at + 1)); which != std::string_view::npos) {
      unescaped_ += "\"\\/\b\f\n\r\t"[which];
      return at + 2;
    }
    uint32_t code = 0;
    at = code_unit(at, code);
    if (!at || (code & 0xFC00U) == 0xDC00) return nullptr;
    if ((code & 0xFC00U) == 0xD800) {
      uint32_t low = 0;
      at = code_unit(at, low);
      if (!at || (low & 0xFC00U) != 0xDC00) return nullptr;
      code = 0x10000 + ((code & 0x3FFU) << 10U) + (low & 0x3FFU);
    }
    append_utf8(unescaped_, code);
    return at;
  }

  const char* code_unit(const char* at, uint32_t& out) const {
    if (end_ - at < 6 || at[0] != '\\' || at[1] != 'u') return nullptr;
    return std::from_chars(at + 2, at + 6, out, 16).ptr == at + 6 ? at + 6 : nullptr;
  }

  [[gnu::always_inline]] const char* number(const char* begin, Value& place) const {
    const bool negative = *begin == '-';
    const char* const digits = negative ? begin + 1 : begin;
    const char* at = digits;
    uint64_t whole = 0;
    for (; is_digit(peek(at)); ++at) whole = 10 * whole + static_cast<uint64_t>(*at - '0');
    if (at == digits || (*digits == '0' && at - digits > 1)) return nullptr;
    constexpr ptrdiff_t kSafeDigits = 18;
    const char after = peek(at);
    if (after == '.' || after == 'e' || after == 'E' || at - digits > kSafeDigits)
      return other_number(begin, at, place);
    new (&place) Value(negative ? -static_cast<int64_t>(whole) : static_cast<int64_t>(whole));
    return at;
  }

  // `point` is behind the digits of the whole part.
  [[gnu::noinline]] const char* other_number(const char* begin, const char* point,
                                             Value& place) const {
    const char* at = point;
    const auto skip_digits = [&] {
      const char* const first = at;
      while (is_digit(peek(at))) ++at;
      return std::string_view(first, at);
    };
    if (peek(at) == '.') {
      ++at;
      if (skip_digits().empty()) return nullptr;
    }
    if (peek(at) == 'e' || peek(at) == 'E') {
      at += peek(at + 1) == '+' || peek(at + 1) == '-' ? 2 : 1;
      if (int exponent = 0; !to_number(skip_digits(), exponent)) return nullptr;
    }
    if (int64_t whole = 0; at == point && to_number({begin, at}, whole)) {
      place = whole;
      return at;
    }
    InPlace::decimal(place, {begin, at}, end_);
    return at;
  }

  const char* word(const char* at, Value& place) const {
    const std::string_view rest(at, end_);
    if (rest.starts_with("null")) return at + 4;
    const bool yes = rest.starts_with("true");
    if (!yes && !rest.starts_with("false")) return nullptr;
    place = yes;
    return at + (yes ? 4 : 5);
  }

  const char* const end_;
  DuplicateKey& twice_;
  const bool unique_keys_;
  const size_t depth_max_;
  std::array<Room, kJsonDepthMax> room_{};
  std::string unescaped_;
};

}  // namespace

bool read_json_quickly(std::string_view text, const JsonRules& rules, Value& out,
                       DuplicateKey& twice) {
  text = without_byte_order_mark(text);
  const char* const begin = text.data();
  const char* const end = begin + text.size();
  QuickReader reader(end, rules, twice);
  const char* const at = text.empty() ? nullptr : reader.value(begin, out, 0);
  return at && (rules.ignores_rest || reader.skip_space(at) == end);
}

}  // namespace drom
