// Keeps the keys of messages that stay in their source, such as files, from the retention of their
// repository. Owned by the consumer; event loop thread only.
#pragma once

#include "drom/rt/clock.hpp"
#include "drom/rt/log.hpp"
#include "spi/stored_keys.hpp"

namespace drom {

class KeyRenewal {
 public:
  // `repository` can be null. It, `clock` and `log` outlive this object.
  KeyRenewal(IdempotentRepository* repository, std::string consumer, Clock& clock, Log& log)
      : stored_(dynamic_cast<StoredKeys*>(repository)),
        consumer_(std::move(consumer)),
        clock_(clock),
        log_(log) {
    if (stored_) stored_->await_renewal();
  }

  // For each listed message: its key if the repository has known it, else nothing.
  async<> note(std::string key, bool is_last) {
    if (!stored_ || clock_.steady() < next_at_) co_return;
    if (!key.empty()) keys_.push_back(std::move(key));
    if (keys_.size() < kKeysMax && !is_last) co_return;
    const Result<std::optional<milliseconds>> again =
        co_await stored_->renew(consumer_, std::exchange(keys_, {}), is_last);
    if (!again)
      co_return log_.warn(consumer_, "known keys are not renewed: " + again.error().message());
    if (is_last) next_at_ = *again ? clock_.steady() + **again : SteadyTime::max();
  }

 private:
  static constexpr size_t kKeysMax = 1000;

  StoredKeys* stored_;
  std::string consumer_;
  Clock& clock_;
  Log& log_;
  StoredKeys::Names keys_;
  SteadyTime next_at_ = SteadyTime::min();
};

}  // namespace drom
