#include "otel/wire.hpp"

#include <algorithm>
#include <bit>

#include "base/utf8.hpp"

namespace drom::otel {
namespace {

size_t varint_size(uint64_t value) { return (std::bit_width(value | 1U) + 6) / 7; }

// Of a field with a number below 16.
size_t field_size(size_t content) { return 1 + varint_size(content) + content; }

std::optional<uint64_t> take_varint(std::string_view& in) {
  uint64_t out = 0;
  for (unsigned shift = 0; shift < 64 && !in.empty(); shift += 7) {
    const auto byte = static_cast<unsigned char>(in.front());
    in.remove_prefix(1);
    out |= uint64_t{byte & 0x7FU} << shift;
    if (byte < 0x80) return out;
  }
  return std::nullopt;
}

std::optional<WireField> take_value(std::string_view& in, uint64_t type) {
  const bool fixed = type == 1 || type == 5;
  if (!fixed && type != 0 && type != 2) return std::nullopt;
  const std::optional<uint64_t> number = fixed ? (type == 1 ? 8 : 4) : take_varint(in);
  if (!number || (type != 0 && *number > in.size())) return std::nullopt;
  if (type == 0) return WireField{*number, {}};
  WireField out{0, in.substr(0, *number)};
  in.remove_prefix(*number);
  for (size_t i = 0; fixed && i < out.bytes.size(); ++i)
    out.number |= uint64_t{static_cast<unsigned char>(out.bytes[i])} << (8 * i);
  return out;
}

}  // namespace

void WireWriter::real(int field, double value) { fixed64(field, std::bit_cast<uint64_t>(value)); }

void WireWriter::attribute(int field, std::string_view name, std::string_view value) {
  // The usual case, in which each length takes one byte.
  if (constexpr size_t kFraming = 8; name.size() + value.size() + kFraming <= 128 && field < 16) {
    char all[128];
    char* at = all;
    const auto put_head = [&at](int number, size_t size) {
      *at++ = static_cast<char>(number * 8 + 2);
      *at++ = static_cast<char>(size);
    };
    put_head(field, name.size() + value.size() + 6);
    put_head(1, name.size());
    at = std::ranges::copy(name, at).out;
    put_head(2, value.size() + 2);
    put_head(1, value.size());
    at = std::ranges::copy(value, at).out;
    out_.append(all, static_cast<size_t>(at - all));
    return;
  }
  const size_t any = field_size(value.size());
  head(field, field_size(name.size()) + field_size(any));
  bytes(1, name);
  head(2, any);
  bytes(1, value);
}

void WireWriter::attribute(int field, std::string_view name, int64_t value) {
  const size_t any = 1 + varint_size(static_cast<uint64_t>(value));
  head(field, field_size(name.size()) + field_size(any));
  bytes(1, name);
  head(2, any);
  integer(3, static_cast<uint64_t>(value));
}

void WireWriter::close(size_t begin) {
  std::string size;
  WireWriter(size).varint(out_.size() - begin);
  out_.replace(begin - 1, 1, size);
}

std::vector<WireField> read_fields(std::string_view message, int field) {
  std::vector<WireField> out;
  while (const std::optional<uint64_t> tag = take_varint(message)) {
    const std::optional<WireField> value = take_value(message, *tag & 7U);
    if (!value) break;
    if (*tag >> 3U == static_cast<uint64_t>(field)) out.push_back(*value);
  }
  return out;
}

WireField read_field(std::string_view message, int field) {
  const std::vector<WireField> all = read_fields(message, field);
  return all.empty() ? WireField() : all.back();
}

std::string_view valid_text(std::string_view text, size_t characters_max, std::string& buffer) {
  if (text.size() / 4 > characters_max) text = text.substr(0, 4 * characters_max);
  if (find_invalid_utf8(text) != std::string_view::npos) text = buffer = valid_utf8(text);
  if (text.size() <= characters_max) return text;
  return text.substr(0, character_offset(text, characters_max));
}

Envelope::Envelope(const Attributes& resource) {
  WireWriter about(resource_);
  const size_t begin = about.open(1);
  std::string name_buffer;
  std::string value_buffer;
  for (const auto& [name, value] : resource)
    about.attribute(1, valid_text(name, SIZE_MAX, name_buffer),
                    valid_text(value, SIZE_MAX, value_buffer));
  about.close(begin);
  WireWriter scope(scope_);
  const size_t named = scope.open(1);
  scope.bytes(1, "drom");
  scope.bytes(2, DROM_VERSION);
  scope.close(named);
}

void Envelope::wrap(std::string& items) const {
  const size_t scoped = scope_.size() + items.size();
  std::string front;
  WireWriter out(front);
  out.head(1, resource_.size() + field_size(scoped));
  front += resource_;
  out.head(2, scoped);
  items.insert(0, front + scope_);
}

}  // namespace drom::otel
