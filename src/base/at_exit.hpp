// Runs an action at the end of a scope, also when a coroutine is destroyed while it waits.
#pragma once

#include <utility>

namespace drom {

template <class F>
struct AtExit {
  F action;
  explicit AtExit(F given) : action(std::move(given)) {}
  AtExit(const AtExit&) = delete;
  AtExit& operator=(const AtExit&) = delete;
  ~AtExit() { action(); }
};

}  // namespace drom
