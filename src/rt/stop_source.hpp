// Wakes sleepers at shutdown. Two stages: `stopping` (finish in-flight work) and `abandoned` (the
// deadline has passed: release the rest). Event loop thread only.
#pragma once

#include <list>

#include "drom/rt/clock.hpp"

namespace drom {

class StopSource {
 public:
  bool stopping() const { return stopping_; }
  bool abandoned() const { return abandoned_; }
  void stop();
  void abandon();

  // Returns false if shutdown ended the sleep early. With `through_stop`, only the `abandoned`
  // stage ends it.
  async<bool> sleep(Clock& clock, milliseconds duration, bool through_stop);

 private:
  struct Sleeper {
    Alarm* alarm;
    bool through_stop;
  };
  std::list<Sleeper> sleepers_;
  bool stopping_ = false;
  bool abandoned_ = false;
};

}  // namespace drom
