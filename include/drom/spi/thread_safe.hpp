// Marks a C++ function that several threads can call at once, so that its routes can spread
// (EngineOptions::threads): `.process(thread_safe([](Exchange& e) {...}))`. Each thread calls a
// copy, and copies share what the function has captured by reference or pointer.
#pragma once

#include "drom/spi/processor.hpp"

namespace drom {

struct ThreadSafeFunction {
  void operator()(Exchange& exchange) const { function(exchange); }
  CheckedFunction function;
};

inline CheckedFunction thread_safe(CheckedFunction function) {
  return ThreadSafeFunction{std::move(function)};
}
template <WaitingFunction F>
CheckedFunction thread_safe(F function) {
  return ThreadSafeFunction{as_process_function(std::move(function))};
}

inline bool is_thread_safe(const CheckedFunction& function) {
  return function.target<ThreadSafeFunction>() != nullptr;
}

}  // namespace drom
