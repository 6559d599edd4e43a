// Shared by split and multicast: runs the parts of an exchange through child steps, sequentially or
// concurrently, and merges the replies in part order. Event loop thread.
// - Each part has its own error handling; an error that remains fails the whole step. Without
//   stopOnException all other parts are tried first, and the latest error wins.
// - In a transaction the first failure ends the step, because nothing could commit. The parts run
//   sequentially because they share one connection.
// - A part that stops, or whose error is handled, ends only itself. If its message is the result
//   or the parts share their unit of work, the original exchange ends in the same way.
#pragma once

#include <optional>

#include "drom/spi/processor.hpp"
#include "eip/aggregation.hpp"

namespace drom {

// Limit on parts in flight with parallelProcessing; Camel's maximum pool size.
inline constexpr size_t kParallelMax = 20;

struct Part {
  Exchange exchange;
  AsyncProcessor* children = nullptr;
};

class PartSource {
 public:
  virtual ~PartSource() = default;
  virtual size_t size() const = 0;
  // nullopt at the end, after size() parts.
  virtual std::optional<Part> next() = 0;
};

struct FanOutOptions {
  MergeRule merge;
  bool parallel = false;
  bool stop_on_exception = false;
  // If set, a handled error in one part also ends the original exchange, and useOriginalMessage
  // restores the whole message.
  bool shares_unit_of_work = false;
};

// Sends the parts through their children; `original` receives the merged message, properties and
// variables, or the error. On error its message stays as it was.
async<> fan_out(Exchange& original, PartSource& parts, const FanOutOptions& options, Scope& scope);

}  // namespace drom
