// A batch whose exchanges go to several targets at once, as with `toD` to a broker. Each target's run is
// a task of its own, so that a slow one holds up no other (spi/attachments/late_send.hpp).
// Event loop thread only.
#pragma once

#include "spi/producer_cache.hpp"

namespace drom {

class TaskGroup;

class TargetRuns : public std::enable_shared_from_this<TargetRuns> {
 public:
  // Takes TakesLateSends off the batch.
  TargetRuns(Batch& batch, const Scope& scope);

  // Takes these exchanges out of the batch, and begins to send them before it returns.
  void start(ProducerLease producer, const std::vector<size_t>& positions, Batch& batch,
             TaskGroup& tasks);
  // Puts the exchanges back. Those that are late have only their attachments until resume() returns them.
  async<> finish(Batch& batch) { return collect(shared_from_this(), batch); }
  static async<> resume(Batch& late);

 private:
  static async<> send_run(std::shared_ptr<TargetRuns> self, ProducerLease producer,
                          std::vector<size_t> positions, Batch run);
  static async<> collect(std::shared_ptr<TargetRuns> self, Batch& batch);

  enum class State : uint8_t { with_caller, under_way, ended };

  const Scope scope_;
  const SteadyTime began_;
  const bool takes_late_;
  std::unique_ptr<Alarm> all_ended_;
  std::vector<State> states_;       // by position in the first batch
  std::vector<Exchange*> results_;  // the same; they point into ended_
  std::vector<Batch> ended_;
  size_t under_way_ = 0;  // exchanges
};

}  // namespace drom
