// The common part of steps that keep a copy of each message and run their children later: entry
// after the commit, the timer, the queue of leaving groups, their outcome and the metrics. The
// subclass decides what leaves when. Event loop thread only.
#pragma once

#include <deque>

#include "observe/samples.hpp"
#include "spi/background_work.hpp"
#include "spi/load/holders.hpp"

namespace drom {

// Longer waits would overflow a SteadyTime.
inline constexpr int64_t kHoldMsMax = int64_t{10} * 365 * 24 * 3600 * 1000;

struct GroupFigures {
  size_t open, messages;
  milliseconds oldest;
  size_t leaving;
  uint64_t completed, failed, discarded;

  void add_to(Samples& out, const Labels& labels) const;
};

// One exchange for the children.
struct Parcel {
  Exchange exchange;
  GroupClaim claim;
  Value key;
  size_t messages;
};

class HoldingStep : public AsyncProcessor, public Holder {
 public:
  HoldingStep(HolderFacts facts, size_t workers_max, const StepSpec& spec, BuildContext& context);
  ~HoldingStep() override;
  HoldingStep(const HoldingStep&) = delete;
  HoldingStep& operator=(const HoldingStep&) = delete;

  async<> run(Batch& batch, Scope& scope) final;
  bool takes_batches() const final { return true; }
  const HolderFacts& facts() const final { return facts_; }
  void start() override;
  bool busy(const HoldSource* source) const override;
  bool return_stale() final;
  void close() final;

 protected:
  struct Pending {
    size_t groups = 0;
    size_t messages = 0;
    SteadyTime since = SteadyTime::max();
  };

  // What the message is filed under; null if it only passes by. Runs before the commit.
  virtual Result<Value> key_of(Exchange& exchange, const Scope& scope) = 0;
  // Keeps a copy. An error leaves the step as it was.
  virtual Result<void> keep(const Value& key, Exchange& exchange, const Scope& scope) = 0;
  virtual bool full() const { return false; }  // arrivals wait until something has left
  virtual SteadyTime next_tick() const = 0;
  virtual void tick() = 0;
  virtual bool return_waiting() = 0;               // return_stale() for what has not left yet
  virtual void comes_again(const Value& key) = 0;  // a parcel has left and was returned
  virtual Pending pending() const = 0;

  // Queues the parcel. The children never run inside this call.
  void send(Parcel parcel);
  void discard(const GroupClaim& claim);
  void add_to(const GroupClaim& claim, const Exchange& exchange) const;
  bool engine_stops() const { return holders_.engine_stops; }
  SteadyTime now() const { return shard_.clock.steady(); }

 private:
  class AfterCommit;

  bool must_wait(const Exchange& exchange) const;
  async<> wait_for_room(const Exchange& exchange);
  bool must_return(const Exchange& exchange);
  bool has_checked_hold(const Exchange& exchange) const;
  Result<void> enter(const Value& key, Exchange& exchange, const Scope& scope);
  async<> run_timer();
  async<> work();
  void ended(const Parcel& parcel, const Exchange& result);
  void read(Samples& out, Labels labels, int nth) const;

  Shard shard_;
  Holders& holders_;
  const RouteGraph::Route& route_;
  BackgroundWork& background_;
  SampleBoard& board_;
  HolderFacts facts_;
  size_t workers_max_;
  std::unique_ptr<Alarm> alarm_;
  std::unique_ptr<Pipeline> children_;
  Probe* probe_ = nullptr;  // of the parcels
  std::deque<Parcel> queue_;
  std::vector<std::shared_ptr<AckHold>> running_;
  std::shared_ptr<AckHold> checked_;  // by must_return()
  WaitList room_;
  SteadyTime alarm_at_ = SteadyTime::max();
  size_t queued_messages_ = 0;
  size_t workers_ = 0;
  uint64_t completed_ = 0, failed_ = 0, discarded_ = 0;
  bool handles_errors_ = false;  // false inside doTry
  bool keeps_original_ = false;
  bool closed_ = false;
};

}  // namespace drom
