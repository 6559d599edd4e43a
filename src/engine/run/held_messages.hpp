// The messages of one source that have passed their route but still wait in a group. Keeps their
// receipts until the groups have left. Owned by the route loop; event loop thread only.
#pragma once

#include "spi/capabilities.hpp"
#include "spi/load/holders.hpp"

namespace drom {

class HeldMessages final : public HoldSource {
 public:
  struct Services {
    Holders& holders;
    Consumer& consumer;
    Clock& clock;
    Log& log;
    std::string route;
    std::string uri;
  };
  // Null if the route holds nothing or its source cannot wait. Warns of what a crash can lose.
  static std::unique_ptr<HeldMessages> make(Services services);
  explicit HeldMessages(Services services);
  ~HeldMessages() override;
  HeldMessages(const HeldMessages&) = delete;
  HeldMessages& operator=(const HeldMessages&) = delete;

  // Gives each polled exchange its AckHold.
  void admit(Batch& batch);
  // Removes the receipts that must wait, and adds those whose wait is over.
  async<> swap(std::vector<Receipt>& receipts);
  // Waits until swap() or review() can have work.
  async<> wait();
  void wake() { alarm_->ring(); }
  // Returns what the source has revoked, and prevents a deadlock. `idle`: no exchange is running.
  void review(bool idle);
  // Returns all messages to the source. With `graceful`, complete groups leave first.
  async<> withdraw(bool graceful);

  size_t size() const { return parked_; }
  bool has_ready() const { return !ready_.empty(); }
  bool full() const { return parked_ >= traits_.unsettled_max; }

  void ended(uint64_t number) override;
  void moved(int delta) override;
  void keep_order() override;

 private:
  struct Entry {
    std::shared_ptr<AckHold> hold;
    std::string key;                   // empty: unordered
    std::unique_ptr<Receipt> receipt;  // set while parked
    bool follows_failure = false;      // of an earlier message of its key
  };

  bool park(Receipt& receipt);
  void return_revoked();

  Services s_;
  ConsumerTraits traits_;
  HoldAware* aware_;
  std::unique_ptr<Alarm> alarm_;
  std::map<uint64_t, Entry> entries_;  // from poll to settlement, in poll order
  std::vector<uint64_t> ready_;        // can repeat a number
  uint64_t last_number_ = 0;
  size_t parked_ = 0;
  int64_t moving_ = 0;
  SteadyTime review_at_{};
  SteadyTime full_since_ = SteadyTime::max();
  bool has_failures_ = false;
  bool warned_of_wait_ = false;
  bool warned_of_loss_ = false;
};

}  // namespace drom
