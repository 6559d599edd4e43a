// Finds the message that kills the process, at a source that keeps no count itself, by the rule of
// machines/crash_verdict.hpp. After a crash, each message has a note from its poll to its outcome.
// A message that is set aside fails without running, so it goes where the route puts failures, or
// stays in the source. Event loop thread only.
#pragma once

#include <unordered_map>

#include "drom/spi/build_context.hpp"
#include "machines/crash_verdict.hpp"
#include "observe/counters.hpp"
#include "rt/files/crash_notes.hpp"
#include "spi/capabilities.hpp"

namespace drom {

class CrashCounter final : public ForwardingConsumer, public HoldAware {
 public:
  struct Services {
    Clock& clock;
    Log& log;
    CrashGate& gate;
    RouteCounters& counters;
    std::string route;
    std::string source;  // the same in each process
  };
  // `consumer` is Redelivering.
  CrashCounter(std::unique_ptr<Consumer> consumer, Services services);
  ~CrashCounter() override { end_in_order(); }

  async<Result<void>> open() override;
  async<Result<Batch>> poll(size_t max) override;
  async<Result<void>> settle(std::vector<Receipt> receipts) override;
  void stop() override;
  async<> close() override;

  void held(const Exchange& exchange) override;
  bool stalled() const override { return aware_ && aware_->stalled(); }
  bool needs_time_limit() const override { return aware_ && aware_->needs_time_limit(); }

 private:
  struct Running {
    uint64_t message = 0;
    bool aside = false;
    CrashGate::Held turn{};
    int64_t crashes = 0;  // before this run, if it has the turn
  };

  async<Result<Batch>> poll_noting(size_t max);
  async<CrashGate::Held> await_turn(int64_t crashes);
  async<> note_suspect(uint64_t delivery, bool counts);
  void set_aside(Exchange& exchange, const std::string& name, int64_t crashes);
  void end(uint64_t delivery, Outcome outcome);
  void save();
  void end_in_order();
  bool seeks() const;

  Services s_;
  Redelivering& source_;
  HoldAware* aware_;
  std::optional<file::CrashNotes> notes_;
  file::CrashNotes::Counts found_;                 // of earlier processes, until the message comes
  file::CrashNotes::Counts counts_;                // of the messages that have come
  std::unordered_map<uint64_t, Running> running_;  // by delivery
  std::map<uint64_t, std::string> aside_;
  std::unique_ptr<Alarm> changed_;
  size_t notes_left_ = 0;
  size_t repeats_left_ = 0;  // the first messages after a crash can have run before it
  size_t suspects_ = 0;      // in found_
  std::optional<SteadyTime> seek_until_;
  bool stopped_ = false;
  bool warned_ = false;
};

// Wraps the consumer of a route if it is Redelivering.
std::unique_ptr<Consumer> count_crashes(std::unique_ptr<Consumer> consumer,
                                        const std::string& route, const StepSpec& from,
                                        BuildContext& context);

}  // namespace drom
