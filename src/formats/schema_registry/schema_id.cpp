#include "formats/schema_registry/schema_id.hpp"

#include "base/byte_order.hpp"
#include "base/hex.hpp"

namespace drom::schema_registry {
namespace {

constexpr size_t kGuidSize = 16;
constexpr int kNestingMax = 64;

// A zigzag varint of up to four bytes.
std::optional<int> take_number(std::string_view& bytes) {
  int bits = 0;
  for (int shift = 0; shift < 28 && !bytes.empty(); shift += 7) {
    const auto byte = static_cast<uint8_t>(bytes.front());
    bytes.remove_prefix(1);
    bits |= (byte & 0x7F) << shift;
    if (byte < 0x80) return (bits >> 1) ^ -(bits & 1);
  }
  return std::nullopt;
}

void put_number(std::string& out, size_t number) {
  for (number <<= 1; number >= 0x80; number >>= 7) out += static_cast<char>(number | 0x80);
  out += static_cast<char>(number);
}

}  // namespace

Result<std::string_view> take_id(std::string_view& bytes) {
  const char* const hint = "it was written without a schema registry, or has lost its headers";
  if (!bytes.empty() && static_cast<uint8_t>(bytes[0]) > 1)
    return Error(ErrorKind::data,
                 "the record begins with the byte 0x" + to_hex(bytes.substr(0, 1)) +
                     "; expected the magic byte 0x00 or 0x01 of a schema id",
                 hint);
  const size_t size = 1 + (bytes.starts_with('\1') ? kGuidSize : 4);
  if (bytes.size() < size)
    return Error(ErrorKind::data,
                 "the record has " + std::to_string(bytes.size()) + " bytes; a schema id has " +
                     std::to_string(size),
                 hint);
  return std::exchange(bytes, bytes.substr(size)).substr(0, size);
}

std::string path_of(std::string_view id) {
  if (id[0] == '\0') return "/schemas/ids/" + std::to_string(big_endian(id));
  return "/schemas/guids/" + with_uuid_dashes(to_hex(id.substr(1)));
}

std::string number_id(uint32_t number) {
  std::string out(1, '\0');
  append_big_endian(out, number, 4);
  return out;
}

std::string guid_id(std::string_view guid) {
  std::string digits(guid);
  std::erase(digits, '-');
  const std::string bytes = from_hex(digits).value_or("");
  return bytes.size() == kGuidSize ? '\1' + bytes : "";
}

Result<Position> take_position(std::string_view& bytes) {
  const int count = take_number(bytes).value_or(-1);
  if (count == 0) return Position{0};
  Position out;
  while (count <= kNestingMax && std::ssize(out) < count) {
    const std::optional<int> index = take_number(bytes);
    if (!index) break;
    out.push_back(*index);
  }
  if (std::ssize(out) == count) return out;
  return Error(ErrorKind::data, "the message indexes after the schema id cannot be read",
               "its writer must not set use.deprecated.format");
}

std::string write_position(const Position& position) {
  std::string out;
  if (position == Position{0}) return out + '\0';
  put_number(out, position.size());
  for (const int index : position) put_number(out, index);
  return out;
}

}  // namespace drom::schema_registry
