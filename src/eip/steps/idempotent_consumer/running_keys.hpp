// The keys for which the steps of one idempotentConsumer run outside of a transaction. A copy of such
// a message awaits the outcome, since its acknowledgement could stand for a first one that then fails.
// Event loop thread only.
#pragma once

#include <map>

#include "drom/model/exchange.hpp"
#include "rt/wait_list.hpp"

namespace drom {

class RunningKeys {
 public:
  using Entry = std::shared_ptr<void>;  // the key is taken while it lives

  // The parts of one message share its outcome, so they do not wait for each other.
  bool is_taken(const std::string& key, const Exchange& exchange) const {
    const auto found = owners_.find(key);
    return found != owners_.end() && found->second != exchange.serial;
  }
  async<bool> await_change(Clock& clock) { return changed_.wait(clock, milliseconds::max()); }
  Entry enter(const std::string& key, const Exchange& exchange) {
    const auto [at, is_new] = owners_.try_emplace(key, exchange.serial);
    if (!is_new) return nullptr;
    return {this, [this, at](void*) {
              owners_.erase(at);
              changed_.ring_all();
            }};
  }

 private:
  std::map<std::string, uint64_t> owners_;  // Exchange::serial
  WaitList changed_;
};

}  // namespace drom
