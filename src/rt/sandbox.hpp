// Runs a library that cannot be interrupted, or that aborts on some inputs, in a child process. The
// kernel limits the processor time and memory of each call. The child starts with the first call,
// and again after a call has ended it. Any thread; calls take turns and block like a computation.
#pragma once

#include <functional>
#include <mutex>

#include "drom/base/value.hpp"

namespace drom {

class Sandbox {
 public:
  struct Limits {
    milliseconds cpu_time;
    int64_t memory_bytes;
  };
  // A question of the child to the caller.
  using Ask = std::function<Value(std::string_view subject, std::string_view name)>;
  // Runs in the child, which has one thread and none of the caller's descriptors or environment.
  using Serve = std::function<Result<Value>(const List& request, const Ask& ask)>;

  // The Error::type of a call that has ended the child.
  static constexpr std::string_view kAborted = "drom.EvaluationAborted";

  Sandbox(std::string name, Serve serve) : name_(std::move(name)), serve_(std::move(serve)) {}
  ~Sandbox() { end_child(); }

  // Errors are of kind data, or transient if the child cannot start or is killed from outside.
  Result<Value> call(List request, const Limits& limits, const Ask& answer);

  // For Serve: ends the call in a way that no script can catch.
  enum class Budget : uint8_t { memory = 100, steps };
  [[noreturn]] static void exceed(Budget budget);

 private:
  Result<void> start_child();
  int end_child();  // returns its wait status
  Error failure(int status, const Limits& limits) const;

  std::string name_;
  Serve serve_;
  std::mutex mutex_;
  int child_ = -1;
  int socket_ = -1;
};

}  // namespace drom
