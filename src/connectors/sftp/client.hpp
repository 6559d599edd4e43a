// One SFTP session: sends requests and matches their replies, so that many can be under way. All
// calls block: use a Lane.
#pragma once

#include <set>
#include <unordered_map>

#include "connectors/sftp/packets.hpp"
#include "connectors/sftp/ssh_channel.hpp"

namespace drom::sftp {

class Client {
 public:
  // Errors: those of SshChannel::open().
  static Result<std::shared_ptr<Client>> connect(const Settings& settings,
                                                 const credentials::Credential& who);

  // Returns the id for receive() or forget(). A failure to send is reported by receive().
  uint32_t send(Request request);
  // Errors: that of a status, and not_connected. `patience` multiplies the timeout.
  Result<Reply> receive(uint32_t id, Type expected = Type::status, int patience = 1);
  void forget(uint32_t id) { pending_.erase(id); }
  Result<Reply> call(Request request, Type expected = Type::status) {
    return receive(send(std::move(request)), expected);
  }
  // For a reply that was damaged(): ends the session, and returns the error.
  Error malformed();

  bool broken() const { return failure_.has_value(); }
  bool has_extension(const std::string& name) const { return extensions_.contains(name); }
  // The most bytes that one request reads or writes.
  uint32_t read_bytes() const { return read_bytes_; }
  uint32_t write_bytes() const { return write_bytes_; }

 private:
  static constexpr uint32_t kPortableBytes = 32 * 1024;  // every server takes this much

  Client(std::unique_ptr<SshChannel> channel, const Settings& settings)
      : channel_(std::move(channel)), address_(settings.address()), timeout_(settings.timeout) {}
  Result<void> greet();
  Result<Reply> next_packet(int patience);
  Error break_off(Error why);

  std::unique_ptr<SshChannel> channel_;  // null when broken
  std::string address_;
  milliseconds timeout_;
  std::optional<Error> failure_;
  std::unordered_map<uint32_t, std::optional<Reply>> pending_;
  uint32_t last_id_ = 0;
  std::set<std::string> extensions_;
  uint32_t read_bytes_ = kPortableBytes, write_bytes_ = kPortableBytes;
};

using ClientPtr = std::shared_ptr<Client>;

}  // namespace drom::sftp
