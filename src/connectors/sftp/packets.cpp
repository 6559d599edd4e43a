#include "connectors/sftp/packets.hpp"

#include <algorithm>

#include "base/byte_order.hpp"
#include "base/error_reason.hpp"
#include "base/utf8.hpp"

namespace drom::sftp {
namespace {

constexpr uint32_t kHasSize = 1, kHasOwner = 2, kHasMode = 4, kHasTimes = 8,
                   kHasExtensions = 0x80000000;
constexpr size_t kIdOffset = 5;
constexpr size_t kReasonBytesMax = 200;

void put_u32(std::string& bytes, size_t at, uint32_t value) {
  for (size_t i = 0; i < 4; ++i) bytes[at + i] = static_cast<char>(value >> (24 - 8 * i));
}

struct Status {
  uint32_t code;
  ErrorKind kind;
  const char* type;
  const char* hint;
};

constexpr Status kStatuses[] = {
    {1, ErrorKind::transient, "EOF", ""},
    {2, ErrorKind::rejected, "ENOENT", ""},
    {3, ErrorKind::denied, "EACCES", "ask the server's operator for the right to do it"},
    {5, ErrorKind::rejected, "ENAMETOOLONG", "the server does not take this name"},
    {8, ErrorKind::denied, "ENOTSUP", "the server lacks this operation"},
    {10, ErrorKind::rejected, "ENOENT", ""}};  // of later versions, but servers send it
// Version 3 has one code for all other reasons.
constexpr Status kFailure{4, ErrorKind::transient, "EIO",
                          "the server's log has the reason; its disk may be full"};

}  // namespace

file::FileInfo Attributes::info(std::string_view name) const {
  const int64_t seconds = modified.value_or(0);
  return {.name = std::string(name),
          .size = static_cast<int64_t>(std::min<uint64_t>(size.value_or(0), INT64_MAX)),
          .modified_ms = seconds * 1000,
          .touched_ns = static_cast<uint64_t>(seconds) * 1'000'000'000};
}

Request::Request(Type type) : bytes_(kIdOffset + 4, '\0') {
  bytes_[kIdOffset - 1] = static_cast<char>(type);
}

Request& Request::u32(uint32_t value) {
  append_big_endian(bytes_, value, 4);
  return *this;
}

Request& Request::u64(uint64_t value) {
  return u32(static_cast<uint32_t>(value >> 32U)).u32(static_cast<uint32_t>(value));
}

Request& Request::text(std::string_view value) {
  u32(static_cast<uint32_t>(value.size()));
  bytes_ += value;
  return *this;
}

Request& Request::attributes(const Attributes& value) {
  u32((value.size ? kHasSize : 0) | (value.mode ? kHasMode : 0) | (value.modified ? kHasTimes : 0));
  if (value.size) u64(*value.size);
  if (value.mode) u32(*value.mode);
  if (value.modified) u32(*value.modified).u32(*value.modified);
  return *this;
}

std::string_view Request::with_id(uint32_t id) {
  put_u32(bytes_, 0, static_cast<uint32_t>(bytes_.size() - 4));
  put_u32(bytes_, kIdOffset, id);
  return bytes_;
}

Reply::Reply(std::string bytes) : bytes_(std::move(bytes)) {
  for (const char c : take(1)) type_ = static_cast<Type>(c);
  id_ = u32();
}

std::string_view Reply::take(size_t bytes) {
  damaged_ = damaged_ || bytes > bytes_.size() - at_;
  if (!damaged_) return std::string_view(bytes_).substr(std::exchange(at_, at_ + bytes), bytes);
  at_ = bytes_.size();
  return {};
}

uint32_t Reply::u32() { return static_cast<uint32_t>(big_endian(take(4))); }

uint64_t Reply::u64() {
  const uint64_t high = u32();
  return high << 32U | u32();
}

std::string_view Reply::text() { return take(u32()); }

Attributes Reply::attributes() {
  Attributes out;
  const uint32_t flags = u32();
  if (flags & kHasSize) out.size = u64();
  if (flags & kHasOwner) take(8);
  if (flags & kHasMode) out.mode = u32();
  if (flags & kHasTimes) out.modified = static_cast<uint32_t>(u64());  // after the time of access
  for (uint32_t left = flags & kHasExtensions ? u32() : 0; left > 0 && !damaged_; --left) {
    text();
    text();
  }
  return out;
}

Result<void> Reply::status() {
  const uint32_t code = u32();
  if (code == 0 && !damaged_) return {};
  const Status* const known = std::ranges::find(kStatuses, code, &Status::code);
  const Status& status = known == std::end(kStatuses) ? kFailure : *known;
  std::string reason = valid_utf8(utf8_prefix(text(), kReasonBytesMax));
  std::ranges::replace_if(reason, [](char c) { return static_cast<uint8_t>(c) < ' '; }, ' ');
  Error out(status.kind, reason.empty() ? "status " + std::to_string(code) : reason, status.hint);
  out.type = status.type;
  if (code != status.code) mark_unknown(out);
  return out;
}

bool is_refusal(const Error& error) {
  return error.type == "EIO" || error.type == "EACCES" || error.type == "ENOTSUP";
}

Error failed_to(std::string_view action, std::string_view path, Error reason) {
  reason.what.insert(0, "cannot " + std::string(action) + " '" + std::string(path) + "': ");
  return reason;
}

}  // namespace drom::sftp
