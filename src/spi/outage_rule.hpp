// A failure that can be the target's is no verdict on the message. If the source can deliver the
// message again, no step and no handler may drop it for such a failure, unless the route names that
// failure. Event loop thread only.
#pragma once

#include <span>

#include "spi/deliveries.hpp"

namespace drom {

// True if the exchange has failed so, and waits at its source unless something absorbs the error.
bool waits_out_outage(const Exchange& exchange);

// True if one of the names takes this error for its kind, and would not take a bad message as well.
bool names_outage(std::span<const std::string> exceptions, const Error& error);

// For RouteGraph::Route::only_shows, only_sends and sends_body.
bool only_show(std::span<const StepSpec> steps, const Registry& registry);
bool only_send(std::span<const StepSpec> steps, const Registry& registry);
bool can_keep_body(std::span<const StepSpec> steps, BuildContext& context);

// What the steps of a handler do with a message that they take.
class HandlerEffect {
 public:
  HandlerEffect() = default;  // of no steps
  // Call it right after `steps` were built; `first_call` is the first of theirs.
  HandlerEffect(std::span<const StepSpec> steps, size_t first_call, BuildContext& context);

  // True if nothing keeps the message, and no `stop` says that this is meant. Needs all routes.
  bool drops() const;
  // The same for a handler of a block. Unless that ends the message, the later steps can do without it,
  // if the handler gives them a substitute.
  bool drops_at(const Delivering& block) const {
    return (block.ends_message || only_shows_) && drops();
  }
  // Call it if the handler would drop the failed exchange. True if the failure has to pass it.
  bool lets_pass(const Exchange& exchange) const;
  // Its other half: a message that is dropped in an outage is work that a job has not done.
  void note_dropped(const Exchange& exchange) const;
  bool stops() const { return stops_; }  // the last step is `stop`

 private:
  const RouteGraph* graph_ = nullptr;
  uint64_t* unseen_failures_ = nullptr;
  RouteGraph::Range calls_;
  bool decides_ = false;  // by `stop`, or by code that the engine cannot see into
  bool stops_ = false;
  bool only_shows_ = true;
  bool sends_body_ = true;  // false: its sends only tell of the failure
};

}  // namespace drom
