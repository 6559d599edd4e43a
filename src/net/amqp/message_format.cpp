#include "net/amqp/message_format.hpp"

#include <algorithm>

#include "base/byte_order.hpp"
#include "net/amqp/data.hpp"

namespace drom::amqp {
namespace {

constexpr std::string_view kTransfer("\x00\x53\x14", 3);
constexpr size_t kHeaderBytes = 8;
// The suffix is an encoded uint, whose format code is no digit.
constexpr size_t kSuffixBytes = 5;
constexpr char kUint = static_cast<char>(Type::uint32);

// A uint has three encodings.
size_t uint_bytes(char code) {
  if (code == kUint) return kSuffixBytes;
  return code == '\x52' ? 2 : 1;
}

// The list at `at` begins with the handle, the delivery id, the tag and the format.
void apply_format(std::string& output, size_t at) {
  at += output[at] == '\xc0' ? 3U : 9U;
  at += uint_bytes(output[at]);
  at += uint_bytes(output[at]);
  if (output[at] != '\xa0' && output[at] != '\xb0') return;
  const size_t width = output[at] == '\xa0' ? 1 : 4;
  const size_t tag_bytes = big_endian(output.substr(at + 1, width));
  const size_t format = at + 1 + width + tag_bytes;
  if (tag_bytes < kSuffixBytes || output[format - kSuffixBytes] != kUint) return;
  // The suffix and Proton's 0 change places.
  const size_t zero_bytes = uint_bytes(output[format]);
  char* const middle = output.data() + format;
  std::rotate(middle - kSuffixBytes, middle, middle + zero_bytes);
  output[at + width] = static_cast<char>(tag_bytes - kSuffixBytes + zero_bytes);
}

}  // namespace

std::string format_suffix(uint32_t format) {
  if (format == 0) return {};
  std::string out(1, kUint);
  append_big_endian(out, format, 4);
  return out;
}

void apply_formats(std::string& output, size_t begin) {
  while (begin < output.size()) {
    const std::string_view rest = std::string_view(output).substr(begin);
    const size_t size = rest.starts_with("AMQP") ? kHeaderBytes : big_endian(rest.substr(0, 4));
    if (size < kHeaderBytes || size > rest.size()) return;  // a failing transport ends anywhere
    if (rest.substr(kHeaderBytes, size - kHeaderBytes).starts_with(kTransfer))
      apply_format(output, begin + kHeaderBytes + kTransfer.size());
    begin += size;
  }
}

}  // namespace drom::amqp
