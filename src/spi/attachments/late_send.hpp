// Lets a producer that pipelines answer for a part of a batch, so that one slow partition does not
// hold up the others. The engine runs the step again with the late exchanges, and the producer then
// only waits for their outcomes. Event loop thread only.
#pragma once

#include "drom/base/time.hpp"
#include "model/attachment.hpp"

namespace drom {

// On the first exchange of a batch whose caller looks for LateSend afterwards.
struct TakesLateSends {};

// On an exchange that was sent and has no outcome yet.
struct LateSend {
  SteadyTime began;
  std::shared_ptr<void> flight;  // the producer's state, shared by the batch
  size_t index = 0;              // in the first batch
};

// On an exchange whose first send has failed, so that later ones can have overtaken it.
struct RetriedSend {};

inline bool is_late(const Exchange& exchange) {
  return exchange.attachments && attached<LateSend>(exchange);
}

}  // namespace drom
