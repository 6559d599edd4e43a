// Starts and stops single routes while the engine runs. A command sets the state that a route is to
// reach, and the latest command wins. The engine implements and owns it. Shard thread only.
#pragma once

#include "drom/spi/build_context.hpp"

namespace drom {

// A suspended route is a stopped one under another name. A failed one also makes the process not
// ready.
enum class RouteStatus : uint8_t { starting, started, stopping, stopped, suspended, failed };

class RouteControl {
 public:
  // The context must be that of an engine.
  static RouteControl& of(BuildContext& context) {
    return context.shared<RouteControl>([]() -> std::shared_ptr<RouteControl> {
      DROM_ASSERT(false);
      return nullptr;
    });
  }
  virtual ~RouteControl() = default;

  // A config error: no route has this id. Routes are known from Endpoint::verify() on.
  virtual Result<RouteStatus> status(std::string_view id) const = 0;

  // Commands do not wait, and need an id that status() knows. During the shutdown they do nothing.
  // A route that is stopping starts when its source has closed and `delay` has passed.
  virtual void start(std::string_view id, milliseconds delay) = 0;
  // Intake ends at once. Exchanges that have begun finish, the others stay with the source.
  // `as` is stopped, suspended or failed.
  virtual void stop(std::string_view id, RouteStatus as) = 0;

  // Waits until the route has stopped, or has tried once to open its source. Returns early when the
  // route that `caller` came from is stopping, because that route waits for `caller`.
  // Errors: timeout (the engine's shutdown timeout), config (the source can never work).
  virtual async<Result<void>> wait(std::string_view id, const Exchange& caller) = 0;

  // Runs the batch through a route that status() knows, as if its source had delivered it.
  virtual async<> run_again(std::string_view id, Batch& batch) = 0;
};

}  // namespace drom
