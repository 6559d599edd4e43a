// A batch passes one step after the other, so its second message takes the first step before its first
// message takes the second. A trigger, a foreign key or lastval() can make that change the result. Inside a
// block with `batch`, this gives such steps one message at a time. Event loop thread only.
#pragma once

#include <span>

#include "drom/spi/build_context.hpp"

namespace drom {

enum class Keyless : uint8_t { meets_none, meets_all };
// The number of exchanges before the first that repeats a key.
size_t count_distinct_keys(std::span<const Exchange> next, Keyless keyless);

// `starts` has RouteGraph::next_call() from before each of the steps, which were just built.
std::unique_ptr<Pipeline> keeping_statement_order(std::unique_ptr<Pipeline> steps,
                                                  std::span<const StepSpec> specs,
                                                  std::span<const size_t> starts,
                                                  BuildContext& context);

}  // namespace drom
