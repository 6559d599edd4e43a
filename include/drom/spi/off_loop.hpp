// Runs code that blocks on a worker thread, so that other messages go on. Each event loop has up to 32
// workers, and several can be in one function at a time. A stop of the engine does not interrupt them.
#pragma once

#include "drom/spi/process_function.hpp"

#pragma GCC diagnostic push
#ifndef __clang__  // g++ objects to a lambda in the frame of a coroutine
#pragma GCC diagnostic ignored "-Wsubobject-linkage"
#endif

namespace drom {

// For process(), handle() and the step of a saga. The function gets the message, but is not part of the route's transaction.
CheckedFunction blocking(CheckedFunction function);
template <cpp_detail::Typed F>
typename cpp_detail::TypesOf<F>::type blocking(
    F function, std::source_location at = std::source_location::current()) {
  return blocking(CheckedFunction(std::move(function), at));
}

namespace cpp_detail {
async<> await_worker(const std::function<void()>& work);
}  // namespace cpp_detail

// For a coroutine of a route. Returns what `function` returns, or throws what it throws. The error of a
// Result is raised, since no compiler would warn if it were dropped.
template <class F, class T = std::decay_t<cpp_detail::CheckedResult<F>>>
async<T> off_loop(F function) {
  if constexpr (std::is_void_v<T>) {
    const std::function<void()> work = [&] { cpp_detail::call_checked(function); };
    co_await cpp_detail::await_worker(work);
  } else {
    std::optional<T> out;
    const std::function<void()> work = [&] { out.emplace(cpp_detail::call_checked(function)); };
    co_await cpp_detail::await_worker(work);
    co_return std::move(*out);
  }
}

}  // namespace drom

#pragma GCC diagnostic pop
