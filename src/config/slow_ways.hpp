// While it lives, collects why the expressions that this thread compiles will run slowly.
#pragma once

#include <set>
#include <string>
#include <utility>

#include "drom/config/config.hpp"

namespace drom {

class SlowWays {
 public:
  SlowWays() : outer_(std::exchange(current(), this)) {}
  SlowWays(const SlowWays&) = delete;
  ~SlowWays() { current() = outer_; }

  static void compiling(const Location& where) {
    if (current()) current()->place_ = where.text();
  }
  // About the expression that is being compiled.
  static void note(const std::string& why) {
    if (!current()) return;
    std::string line = current()->place_ + ": " + why;
    if (current()->seen_.insert(line).second) current()->text += line + "\n";
  }

  std::string text;

 private:
  static SlowWays*& current() {
    thread_local SlowWays* one = nullptr;
    return one;
  }

  SlowWays* outer_;
  std::string place_;
  std::set<std::string> seen_;
};

}  // namespace drom
