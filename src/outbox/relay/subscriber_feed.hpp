// The subscribers to which a relay copies the events that it takes from an outbox. A relay without
// a subscriber name copies them too, or it would take events away from the subscribers of other
// processes. Owned by the relay; event loop thread.
#pragma once

#include <string>
#include <vector>

#include "outbox/relay/relay.hpp"

namespace drom::outbox {

class SubscriberFeed {
 public:
  // Both arguments outlive this object.
  SubscriberFeed(const OutboxServices& services, const OutboxOptions& options)
      : s_(services), options_(options) {}

  // Call after reading events, so that tables() includes every subscriber that is older than they
  // are. After an error the events must not be marked.
  async<Result<void>> refresh();
  const std::vector<std::string>& tables() const { return tables_; }
  // Copies rows of log mode, which get no mark. After a crash they are copied again. `guard`
  // fails if the ids can be those of other rows by now.
  async<Result<void>> copy_logged(sql::Command guard, std::vector<int64_t> ids);

 private:
  const OutboxServices& s_;
  const OutboxOptions& options_;
  std::vector<std::string> tables_;
  SteadyTime none_until_ = SteadyTime::min();
};

}  // namespace drom::outbox
