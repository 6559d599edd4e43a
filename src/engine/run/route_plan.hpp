// How a route runs its messages, and what keeps it from running faster (docs/guide/execution.md). The
// loop, the warnings, `drom validate --explain` and `drom status` read this plan. Pure.
#pragma once

#include "eip/batch/batch_plan.hpp"

namespace drom {

// Larger batches gain nothing: a batch should stay in the CPU cache between steps.
inline constexpr size_t kTogetherMax = 256;

// What the steps, handlers and targets of a route declare.
struct RouteFacts {
  BatchPlan batches;
  bool fast = true;               // drom.fastPaths
  bool wants_batches = false;     // it leads to a block with `batch`
  bool takes_batches = false;     // each of its steps would, by itself
  bool pipelines = false;         // only its last step waits, and that takes overlapping calls
  bool keeps_send_order = false;  // that step, also for the messages of one key
  bool computes_target = false;   // that step
  bool chooses_destinations = false;
  bool waits_for_scripts = false;
  bool handlers_wait = false;
  bool stays_in_database = false;  // it waits for no other server
};

struct RoutePlan {
  enum class Mode : uint8_t {
    in_turn,     // one message after another
    concurrent,  // as many at once as the source allows; those of one key in turn
    pipelined,   // the next message begins while the last step waits
    together,    // a poll passes the steps as a batch
  };

  Mode mode = Mode::in_turn;
  size_t in_flight_max = 1;
  size_t poll_max = 1;
  bool keyless_in_turn = false;  // although keys overlap
  bool overlaps_keys = false;    // if the source asks for it
  bool keeps_line =
      false;  // when pipelined: keyless messages wait for the handler of an earlier one
  bool can_share_source_transaction = false;
  bool can_isolate_destinations = false;
  Obstacle obstacle;  // to the next faster mode, or to larger batches
};

// `limit_written`: the source has its option ConsumerTraits::in_flight_option.
RoutePlan plan_route(const RouteFacts& route, const ConsumerTraits& source, bool limit_written);

// For people: a line with the mode, and indented ones with the obstacles and the plans of the splits.
std::string explain(const RoutePlan& plan, const RouteFacts& route, const ConsumerTraits& source);
std::string explain_called(const RouteFacts& route);

}  // namespace drom
