// Decides when a run with limits ends, and whether it has succeeded (docs/guide/jobs.md). Pure.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "drom/base/time.hpp"

namespace drom {

// 0: no limit.
struct RunLimits {
  int64_t messages = 0;
  std::chrono::seconds duration{0}, idle{0};

  bool any() const { return messages > 0 || duration.count() > 0 || idle.count() > 0; }
};

// What the routes have done since the start, on all threads.
struct RunProgress {
  struct Route {
    uint64_t received = 0, done = 0, failed = 0, dead_letters = 0;
    std::string source_error;  // why its source cannot be read
  };
  std::map<std::string, Route> routes;
  std::string left;         // why a source has work that it cannot deliver
  uint64_t question = 0;    // RunEnd::question(), which the next two answer
  std::string unconfirmed;  // a source that has not confirmed yet that it is drained
  std::string undone;       // one that has denied it
  uint64_t failed_copies = 0;
  size_t in_flight = 0;
  bool awaits_source = false;  // one has not been read yet, or has work that is not ready
  bool has_taken_all = false;  // as many messages as the limit allows

  Route sum() const;
};

class RunEnd {
 public:
  enum class Reason : uint8_t { none, messages, duration, idle };

  RunEnd(RunLimits limits, SteadyTime start) : limits_(limits), start_(start), active_at_(start) {}

  // Call it several times a second. True: the run ends.
  bool review(const RunProgress& progress, SteadyTime now);
  // Not 0 while the sources have to confirm that they are drained. New work makes it a new number.
  uint64_t question() const { return asked_at_ ? questions_ : 0; }
  // The next three take the progress after the stop, or so far.
  bool has_succeeded(const RunProgress& progress) const;
  std::string summary(const RunProgress& progress, SteadyTime now) const;
  std::string short_line(const RunProgress& progress, SteadyTime now) const;

 private:
  bool is_answered(const RunProgress& progress, SteadyTime now);

  RunLimits limits_;
  SteadyTime start_, active_at_;
  std::optional<SteadyTime> asked_at_;
  uint64_t questions_ = 0;
  RunProgress::Route before_;
  std::string left_;  // unless the time was up
  Reason reason_ = Reason::none;
};

}  // namespace drom
