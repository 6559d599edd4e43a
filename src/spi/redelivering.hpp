// An optional interface of a Consumer that delivers a message again after a crash, and has no exact
// count of crashes. The engine keeps one for it (engine/run/crash_counter.hpp). Event loop thread.
#pragma once

#include "drom/model/exchange.hpp"

namespace drom {

class Redelivering {
 public:
  virtual ~Redelivering() = default;
  // The same for a message in each delivery and process, and short enough for a log line.
  // Empty: its crashes are not counted.
  virtual std::string name_of(const Exchange&) const { return {}; }
  // True if a message that fails for good leaves the source.
  virtual bool gives_up() const { return false; }
  // Too few processes have crashed for a broker's count of deliveries to say anything.
  virtual void restarts_were_clean() {}
};

}  // namespace drom
