// Sends exchanges through one connection and waits for their confirms and replies. Shared by all
// producers with the same settings, so that `to` and `toD` need not have a connection per routing
// key. Event loop thread.
#pragma once

#include <deque>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "connectors/rabbitmq/producer_link.hpp"
#include "drom/spi/build_context.hpp"
#include "machines/silence.hpp"
#include "rt/outside.hpp"

namespace drom::rabbitmq {

class Sender {
 public:
  Sender(BuildContext& context, SenderOptions options);

  bool serves(const SenderOptions& options) const { return !closed_ && options_ == options; }
  void join() { ++users_; }
  // Only the first call connects; after that the sender connects on use.
  async<Result<void>> open();
  // Each exchange of the batch fails or succeeds by its own confirm.
  async<> send(Batch& batch, const ProducerOptions& options, const Scope& scope);
  // Call once per join. The last call closes the connection.
  async<> leave();

 private:
  struct Flight;
  struct Slot {
    Flight* flight = nullptr;
    Exchange* exchange = nullptr;
    bool request = false;
  };

  void begin(Exchange& exchange, Flight& flight, const Scope& scope);
  void hand_over();
  void refuse_waiting();
  void take_answers();
  void note_answer();
  void take(Answer& answer);
  static void finish(const Slot& slot);
  void note_state();
  void time_out(Flight& flight);
  // True if the broker has not responded to any send since `flight` began.
  bool is_silent(const Flight& flight) const;
  Error no_confirm(const Flight& flight) const;
  Error no_reply(milliseconds waited) const;
  void give_up(uint64_t id);

  SenderOptions options_;
  Clock& clock_;
  Log& log_;
  Outside& outside_;
  UnroutedTally& tally_;
  size_t users_ = 0;
  bool opened_ = false;
  bool closed_ = false;
  uint64_t last_id_ = 0;
  std::deque<Send> queue_;                    // waits for room in the window
  std::unordered_map<uint64_t, Slot> slots_;  // waiters by send id
  size_t unconfirmed_ = 0;                    // passed to the link
  uint64_t answers_ = 0;
  Silence silence_;
  std::string blocked_;
  uint64_t losses_ = 0;
  int failures_ = 0;  // consecutive connection losses
  SteadyTime not_before_{};
  Error refusal_;
  ProducerLink link_;
};

// An engine's senders. Unused senders are dropped.
class Senders {
 public:
  explicit Senders(BuildContext& context) : context_(context) {}
  // Joins the sender with these settings. The caller must call leave().
  std::shared_ptr<Sender> join(const SenderOptions& options);

 private:
  BuildContext& context_;
  std::vector<std::weak_ptr<Sender>> all_;
};

}  // namespace drom::rabbitmq
