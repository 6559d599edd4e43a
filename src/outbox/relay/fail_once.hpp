// `--fail-once outbox.sent`: a relay does not mark the first event that it has sent, and so sends it
// again, as after a crash at that moment. Event loop thread.
#pragma once

#include "drom/spi/build_context.hpp"

namespace drom::outbox {

// The progress of all relays of an engine.
struct FailOnce {
  static constexpr const char* kProperty = "drom.failOnce";
  static constexpr const char* kSent = "outbox.sent";
  static FailOnce& of(Registry& registry);

  size_t relays = 0;
  size_t begun = 0;  // relays whose first event is on its way or sent
  size_t ended = 0;  // relays whose route has run for the duplicate
};

// Returns `relay` itself unless the property is set.
Result<std::unique_ptr<Consumer>> failing_once(std::unique_ptr<Consumer> relay, std::string uri,
                                               BuildContext& context);

}  // namespace drom::outbox
