// A stream with a consumer group, or a list, as a subscription of the broker kit: entries stay in
// Redis until they are acknowledged. Event loop thread only.
#pragma once

#include "connectors/redis/client.hpp"
#include "connectors/redis/endpoint.hpp"

namespace drom::redis {

// An entry of a stream, or an element of a list, which has no id.
struct Entry final : broker::Delivery {
  explicit Entry(Reply content) : data(std::move(content)) {
    bytes = sizeof(Entry) + data.text.size();
    for (const Reply& word : data.items) bytes += sizeof(Reply) + word.text.size();
  }
  std::string_view identity() const override { return id.empty() ? data.text : id; }
  std::string name() const override { return id.empty() ? "an element" : "the entry " + id; }

  Reply data;  // the fields, or the element
};

inline const Entry& entry_of(const broker::DeliveryPtr& delivery) {
  return static_cast<const Entry&>(*delivery);
}

struct SourceState : broker::SourceState {
  uint64_t claimed = 0;
  uint64_t lost = 0;
};

class Queue : public broker::Subscription {
 public:
  Queue(SourceOptions options, const Shard& shard, std::shared_ptr<SourceState> state);

  async<Result<void>> acknowledge(const broker::Deliveries& done) final;
  async<> dead_letter(std::vector<broker::DeadLetter>& letters) final;
  async<Result<void>> store_crashes(const broker::Deliveries& changed) final;
  void interrupt() final { reader_->close(); }
  void close() final;

 protected:
  virtual CallPtr acknowledgement(const broker::Deliveries& done) const = 0;
  virtual CallPtr copy_to(const std::string& key, const Entry& entry, const Error& why) const = 0;
  virtual CallPtr crash_count(const Entry& entry) const = 0;

  // How long the next read may block. The first one returns at once, to show that the source works.
  milliseconds next_block(milliseconds usual) {
    return std::exchange(has_blocked_, true) ? usual : std::min(usual, milliseconds(10));
  }
  void warn(const std::string& text) const;
  // Where a script moves what is above maxReplySize. In a cluster it reaches only its own slot.
  std::string oversize_key() const;
  std::string oversize_reason() const;
  // Reports the outcome of that script, which returns how many messages it has moved.
  Result<void> note_oversize(const std::string& what, const Result<Reply>& moved) const;

  SourceOptions o_;
  Shard shard_;
  std::shared_ptr<SourceState> state_;
  // Only for open() and fetch().
  std::shared_ptr<Client> reader_ = std::make_shared<Client>(shard_, o_.access.server);
  std::shared_ptr<Client> writer_ = std::make_shared<Client>(shard_, o_.access.server);

 private:
  bool has_blocked_ = false;
};

std::unique_ptr<broker::Subscription> make_stream(SourceOptions options, const Shard& shard,
                                                  std::shared_ptr<SourceState> state);
std::unique_ptr<broker::Subscription> make_list(SourceOptions options, const Shard& shard,
                                                std::shared_ptr<SourceState> state);

}  // namespace drom::redis
