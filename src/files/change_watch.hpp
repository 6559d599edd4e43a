// For readLock=changed: tells when a file has stopped changing. Owned by the consumer; event loop
// thread only.
#pragma once

#include <unordered_map>

#include "drom/rt/clock.hpp"
#include "files/file_options.hpp"

namespace drom::file {

class ChangeWatch {
 public:
  bool stands_still(const FileInfo& file, const ConsumerOptions& options, const Clock& clock) {
    const SteadyTime now = clock.steady();
    Seen seen{file.size, file.modified_ms, now};
    const auto before = last_scan_.find(file.name);
    if (before != last_scan_.end() && before->second.size == file.size &&
        before->second.modified_ms == file.modified_ms)
      seen.since = before->second.since;
    this_scan_[file.name] = seen;
    if (file.size < options.min_length || now - seen.since < options.check_interval) return false;
    // Without a minimum the two clocks, ours and the file server's, need not agree.
    if (options.min_age == milliseconds(0)) return true;
    const auto wall_ms = std::chrono::floor<milliseconds>(clock.wall().time_since_epoch());
    return wall_ms - milliseconds(file.modified_ms) >= options.min_age;
  }
  // Forgets the files that the scan has not asked about.
  void end_scan() { last_scan_ = std::exchange(this_scan_, {}); }

 private:
  struct Seen {
    int64_t size = 0;
    int64_t modified_ms = 0;
    SteadyTime since{};  // when one of the two last changed
  };
  std::unordered_map<std::string, Seen> last_scan_, this_scan_;
};

}  // namespace drom::file
