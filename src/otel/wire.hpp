// The wire format of Protocol Buffers, as far as OTLP needs it. libprotobuf is optional in this
// program, and would build a tree of objects for each span. Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace drom::otel {

// Appends fields to a string.
class WireWriter {
 public:
  explicit WireWriter(std::string& out) : out_(out) {}

  void integer(int field, uint64_t value) {
    tag(field, 0);
    varint(value);
  }
  void fixed32(int field, uint32_t value) {
    tag(field, 5);
    little_endian(value);
  }
  void fixed64(int field, uint64_t value) {
    tag(field, 1);
    little_endian(value);
  }
  // Some collectors refuse a repeated number that is not packed.
  void packed_fixed64(int field, const std::vector<uint64_t>& values) {
    head(field, values.size() * sizeof(uint64_t));
    for (const uint64_t value : values) little_endian(value);
  }
  void real(int field, double value);
  // For a field of the type string, `value` must be valid UTF-8.
  void bytes(int field, std::string_view value) {
    head(field, value.size());
    out_.append(value);
  }
  // A KeyValue of OTLP.
  void attribute(int field, std::string_view name, std::string_view value);
  void attribute(int field, std::string_view name, int64_t value);

  // Begins a message of `size` bytes.
  void head(int field, size_t size) {
    tag(field, 2);
    varint(size);
  }
  // Begins a message of unknown size; pass the result to close().
  size_t open(int field) {
    head(field, 0);
    return out_.size();
  }
  void close(size_t begin);

 private:
  void tag(int field, unsigned type) { varint(static_cast<unsigned>(field) << 3U | type); }
  void varint(uint64_t value) {
    for (; value >= 0x80; value >>= 7U) out_.push_back(static_cast<char>(value | 0x80U));
    out_.push_back(static_cast<char>(value));
  }
  template <class T>
  void little_endian(T value) {
    char all[sizeof value];
    for (size_t i = 0; i < sizeof value; ++i) all[i] = static_cast<char>(value >> (8 * i));
    out_.append(all, sizeof all);
  }

  std::string& out_;
};

struct WireField {
  uint64_t number = 0;     // of a varint or a fixed field
  std::string_view bytes;  // of the others
};

// Each occurrence of `field` in a message, up to the first byte that is not well formed.
std::vector<WireField> read_fields(std::string_view message, int field);
// The last one; empty if there is none.
WireField read_field(std::string_view message, int field);

// At most `characters_max` characters of valid UTF-8: a collector refuses the whole request for one
// wrong byte. The result refers to `text`, or to `buffer` if a byte had to be replaced.
std::string_view valid_text(std::string_view text, size_t characters_max, std::string& buffer);

// What encloses the spans or the metrics of a request. Both have the same field numbers.
class Envelope {
 public:
  using Attributes = std::vector<std::pair<std::string, std::string>>;
  static constexpr int kItemField = 2;

  explicit Envelope(const Attributes& resource);
  // Makes a request of `items`, which are fields with the number kItemField.
  void wrap(std::string& items) const;

 private:
  std::string resource_;
  std::string scope_;
};

}  // namespace drom::otel
