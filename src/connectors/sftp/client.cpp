#include "connectors/sftp/client.hpp"
#include "base/byte_order.hpp"

#include <algorithm>

namespace drom::sftp {
namespace {

constexpr uint32_t kVersion = 3;
constexpr uint32_t kPacketBytesMax = 4U << 20U;
constexpr uint64_t kRequestBytesMax = 256U << 10U;
constexpr const char* kLimits = "limits@openssh.com";

}  // namespace

Result<ClientPtr> Client::connect(const Settings& settings, const credentials::Credential& who) {
  Result<std::unique_ptr<SshChannel>> channel = SshChannel::open(settings, who);
  if (!channel) return channel.error();
  ClientPtr out(new Client(std::move(*channel), settings));
  const Result<void> greeted = out->greet();
  if (!greeted) return greeted.error();
  return out;
}

Result<void> Client::greet() {
  Result<void> sent = channel_->write(Request(Type::init).with_id(kVersion));
  if (!sent) return sent;
  Result<Reply> hello = next_packet(1);
  if (!hello) return hello.error();
  if (hello->type() != Type::version || hello->id() != kVersion) return malformed();
  while (!hello->at_end()) {
    extensions_.emplace(hello->text());
    hello->text();
  }
  if (!has_extension(kLimits)) return {};
  Result<Reply> limits = call(Request(Type::extended, kLimits), Type::extended_reply);
  if (!limits) return broken() ? limits.error() : Result<void>();
  limits->u64();  // of a packet
  for (uint32_t* const bytes : {&read_bytes_, &write_bytes_})
    if (const uint64_t limit = limits->u64(); limit > 0)
      *bytes = static_cast<uint32_t>(std::min(limit, kRequestBytesMax));
  return {};
}

Error Client::break_off(Error why) {
  channel_.reset();
  pending_.clear();
  if (!failure_) failure_ = std::move(why);
  return *failure_;
}

Error Client::malformed() {
  return break_off(Error(ErrorKind::not_connected,
                         "the answer of " + address_ + " is not SFTP version 3",
                         "a login script on the server must not print anything"));
}

uint32_t Client::send(Request request) {
  const uint32_t id = ++last_id_;
  if (broken()) return id;
  pending_[id].reset();
  Result<void> sent = channel_->write(request.with_id(id));
  if (!sent) break_off(std::move(sent.error()));
  return id;
}

Result<Reply> Client::next_packet(int patience) {
  std::string bytes(4, '\0');
  Result<void> read = channel_->read(bytes.data(), bytes.size(), timeout_ * patience);
  if (!read) return break_off(std::move(read.error()));
  const size_t length = big_endian(bytes);
  if (length > kPacketBytesMax) return malformed();
  bytes.resize(length);
  read = channel_->read(bytes.data(), length, timeout_);
  if (!read) return break_off(std::move(read.error()));
  Reply out(std::move(bytes));
  if (out.damaged()) return malformed();
  return out;
}

Result<Reply> Client::receive(uint32_t id, Type expected, int patience) {
  if (broken()) return *failure_;
  while (!pending_.at(id)) {
    Result<Reply> next = next_packet(patience);
    if (!next) return next;
    if (const auto wanted = pending_.find(next->id()); wanted != pending_.end())
      wanted->second = std::move(*next);
  }
  Reply reply = std::move(*pending_.extract(id).mapped());
  if (reply.type() == Type::status) {
    const Result<void> status = reply.status();
    if (!status) return status.error();
  }
  if (reply.type() != expected) return malformed();
  return reply;
}

}  // namespace drom::sftp
