// One period of a source, from open to close. One coroutine fetches ahead, another one acknowledges
// and renews. Any failure ends the session; the next one starts with what the broker still has as
// unacknowledged. Event loop thread only.
#pragma once

#include <unordered_map>

#include "broker/backlog.hpp"
#include "broker/source.hpp"
#include "machines/crash_verdict.hpp"
#include "machines/due_work.hpp"
#include "machines/target_watch.hpp"
#include "machines/waiting_room.hpp"

namespace drom::broker {

// What a source remembers across its sessions.
struct Source {
  SourceParts parts;
  Shard shard;
  CrashGate& gate;  // of the engine
  TargetWatch target;
  uint64_t last_number = 0;
  std::optional<int64_t> ran_alone{};  // the last suspect that this process has begun
  bool had_suspect = false;
  bool warned = false;
  bool failed = false;  // the engine knows of a failure, and of no read since
  // The identities of messages that went back to the broker, by their fingerprint.
  std::multimap<int64_t, int64_t> returned{};
  RetryWatch retries{};
  RetryWatch acknowledgements{};
  bool unacknowledged = false;  // in the latest session that has opened
  std::string acknowledgement_error{};
};

RetryRules rules_of(const SourceParts& parts);

class Session : public std::enable_shared_from_this<Session> {
 public:
  explicit Session(std::shared_ptr<Source> source);

  async<Result<void>> open();
  async<Result<Batch>> poll(size_t max);
  void settle(std::vector<Receipt>& receipts);
  // A message in a group does not count as buffered: the group can need more to complete.
  void held(uint64_t number);
  // Messages that were polled before the target failed wait for the end of its pause.
  bool wants(uint64_t number) const;
  Delivery* find(uint64_t number) const;  // null: of an earlier session
  async<Result<void>> confirm_drained();  // as in KnowsDueWork
  void stop();
  async<> close();
  void abandon();

 private:
  struct Item {
    DeliveryPtr delivery;
    size_t bytes = 0;
    int64_t attempts = 0;  // failures that counted
    int64_t identity = 0;  // for the verdict; set at the first failure
    bool running = false;
    bool fresh = true;
  };
  // A message that can have killed the process. No other one starts until it has left the route.
  struct Suspect {
    enum class Step : uint8_t { waits, storing, stored, runs };
    uint64_t number = 0;
    Step step = Step::waits;
    CrashGate::Held turn{};
  };

  void warn(const std::string& text) const;
  milliseconds until(SteadyTime time) const;
  Deliveries deliveries() const;
  // How many messages of the present average size have `bytes`; at least one.
  size_t count_for(size_t bytes) const { return bytes * items_.size() / (bytes_ + 1) + 1; }
  Demand demand() const;
  void pace(size_t asked);
  void fail(Error error);

  Backlog::Taken take(size_t max);
  Backlog::Taken admit_suspect();
  void acquit(const DeliveryPtr& delivery);
  bool admit(uint64_t number);
  void hand_back(uint64_t number);
  Batch deliver(const std::vector<uint64_t>& numbers);
  Item* leave_route(uint64_t number, Receipt* receipt);
  void failed(uint64_t number, Item& item, const Error& error);
  void give_up(uint64_t number, DeadLetter letter, const std::string& place);

  void receive(const DeliveryPtr& delivery);
  std::optional<Error> judge_arrival(Delivery& delivery);
  const std::string& crash_place() const;
  void forget(uint64_t number);

  async<> read();
  async<> write();
  async<> bury();
  async<> acknowledge();
  async<> store_crashes();
  async<> measure();
  async<> release();

  std::shared_ptr<Source> source_;
  const SourceParts& parts_ = source_->parts;
  SourceState& state_ = *parts_.state;
  Clock& clock_ = source_->shard.clock;
  std::unique_ptr<Subscription> subscription_;             // null until open()
  std::unique_ptr<Alarm> changed_ = clock_.make_alarm();   // wakes poll()
  std::unique_ptr<Alarm> room_ = clock_.make_alarm();      // wakes read()
  std::unique_ptr<Alarm> work_ = clock_.make_alarm();      // wakes write()
  std::unique_ptr<Alarm> written_ = clock_.make_alarm();   // wakes close()
  std::unique_ptr<Alarm> measured_ = clock_.make_alarm();  // wakes confirm_drained()

  std::unordered_map<uint64_t, Item> items_;  // from the fetch to the acknowledgement
  // With Features::repeats_held. The keys are the ids of the deliveries in items_.
  std::unordered_map<std::string_view, uint64_t> numbers_;
  size_t bytes_ = 0;
  Backlog backlog_;
  WaitingRoom<uint64_t> waiting_;
  std::vector<uint64_t> done_;
  std::vector<DeadLetter> dead_;
  std::vector<uint64_t> dead_numbers_;
  size_t running_ = 0;
  size_t fresh_ = 0;
  size_t asked_ = 0;
  size_t suspects_ = 0;  // that have not run yet, or run
  std::optional<Suspect> suspect_;
  Deliveries crash_counts_;  // to store
  std::optional<Error> failure_;
  std::optional<Result<void>> drained_;  // the answer of measure()
  bool measures_ = false;
  bool has_read_ = false;
  bool stopped_ = false;
  bool closing_ = false;
  bool abandoned_ = false;
  bool reading_ = false;
  bool writing_ = false;
};

}  // namespace drom::broker
