// One onCompletion of one route. Event loop thread only.
#pragma once

#include "engine/around/hook.hpp"
#include "spi/background_work.hpp"

namespace drom {

class OnCompletion {
 public:
  OnCompletion(Hook& hook, const Config& config, BuildContext& context);

  bool wants_original() const { return original_; }
  // The exchange leaves the route, in any state.
  async<> leave(Exchange& exchange, Scope& scope);

 private:
  bool wants(const Exchange& exchange) const {
    return exchange.failed() ? on_failure_ : on_success_;
  }
  async<> start_copy(const Exchange& exchange, Scope scope);
  async<> run_copy(Exchange copy, Scope scope);
  async<> run_in_background(Exchange copy, Scope scope);

  Hook& hook_;
  BackgroundWork& background_;
  bool before_, on_success_, on_failure_, parallel_, original_;
  size_t running_ = 0;  // in the background
};

}  // namespace drom
