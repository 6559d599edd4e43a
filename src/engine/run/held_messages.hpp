// The messages of one source that have passed their route but still wait in a group or a queue.
// Keeps their receipts until these copies have left. Owned by the route loop; event loop thread only.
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
    bool keeps_messages = false;
  };
  // Why the source cannot keep the messages of this step unacknowledged, and what would let it.
  static std::optional<Error> obstacle(const HolderFacts& step, const Consumer& consumer);
  // Null if the route holds nothing or its source cannot wait.
  static std::unique_ptr<HeldMessages> make(Services services);
  HeldMessages(Services services, const std::vector<HolderFacts>& steps);
  ~HeldMessages() override;
  HeldMessages(const HeldMessages&) = delete;
  HeldMessages& operator=(const HeldMessages&) = delete;

  // Gives each polled exchange its AckHold.
  void admit(Batch& batch);
  // For a source without a window: waits for the copies, and gives the receipts their outcome.
  async<> wait_in_place(std::vector<Receipt>& receipts);
  // Removes the receipts that must wait, and adds those whose wait is over.
  async<> swap(std::vector<Receipt>& receipts);
  // Waits until swap() or review() can have work.
  async<> wait();
  void stop() { stopping_ = true; }
  void wake() { alarm_->ring(); }
  // Returns what the source has revoked, and prevents a deadlock. `idle`: no exchange is running.
  void review(bool idle);
  // Returns all messages to the source. With `graceful`, complete groups leave first.
  async<> withdraw(bool graceful);

  size_t size() const { return parked_; }
  bool has_ready() const { return !ready_.empty(); }
  bool has_window() const { return traits_.unsettled_max > 0; }
  bool full() const { return has_window() && parked_ >= traits_.unsettled_max; }
  // True if a message waits for work that ends without further input.
  bool moves() const { return moving_ > 0 || has_ready(); }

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

  using Sequels = std::vector<std::pair<AckHold::Sequel, bool>>;  // with their argument

  static void conclude(const Entry& entry, Receipt& receipt, Sequels& sequels);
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
  WaitList in_place_;
  bool has_groups_, may_acknowledge_;
  bool stopping_ = false;
  bool has_failures_ = false;
  bool warned_of_wait_ = false;
  bool warned_of_stall_ = false;
};

}  // namespace drom
