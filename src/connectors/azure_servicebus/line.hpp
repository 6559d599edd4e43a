// A first-come, first-served line of coroutines. Event loop thread only.
#pragma once

#include <list>
#include <map>
#include <string>

#include "drom/rt/clock.hpp"

namespace drom::servicebus {

using Lines = std::map<std::string, std::list<Alarm*>>;

// Stands in the line `name` until it is destroyed. The alarm rings when it has become the first.
class Place {
 public:
  Place(Lines& lines, const std::string& name, Alarm& alarm)
      : lines_(lines),
        line_(lines.try_emplace(name).first),
        at_(line_->second.insert(line_->second.end(), &alarm)) {}
  Place(const Place&) = delete;
  Place& operator=(const Place&) = delete;
  ~Place() {
    line_->second.erase(at_);
    if (line_->second.empty())
      lines_.erase(line_);
    else
      line_->second.front()->ring();
  }

  bool first() const { return at_ == line_->second.begin(); }

 private:
  Lines& lines_;
  Lines::iterator line_;
  std::list<Alarm*>::iterator at_;
};

}  // namespace drom::servicebus
