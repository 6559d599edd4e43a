#include "sql/blocking/interrupt.hpp"

#include "sql/cancellation.hpp"

namespace drom::sql {
namespace {

// A kill that overtakes its statement has no effect, so it is repeated.
constexpr int kTries = 5;
constexpr milliseconds kInterval{200};

}  // namespace

Result<Rows> Interrupt::execute(BlockingSession& connection, const Command& command) {
  std::unique_lock lock(mutex_);
  if (requested_) return statement_cancelled();
  running_ = true;
  target_ = connection.canceller();
  lock.unlock();
  Result<Rows> rows = connection.execute(command);
  lock.lock();
  running_ = false;
  ended_.notify_all();
  return rows;
}

bool Interrupt::request() {
  const std::lock_guard lock(mutex_);
  requested_ = true;
  may_arrive_ = running_;
  return may_arrive_;
}

bool Interrupt::may_arrive() {
  const std::lock_guard lock(mutex_);
  return may_arrive_;
}

bool Interrupt::requested() {
  const std::lock_guard lock(mutex_);
  return requested_;
}

void Interrupt::send(const credentials::Credential& login) {
  std::unique_lock lock(mutex_);
  const BlockingSession::Canceller cancel = target_;
  for (int i = 1; i <= kTries && running_; ++i) {
    lock.unlock();
    if (!cancel(login, i == kTries)) return;
    lock.lock();
    ended_.wait_for(lock, kInterval, [this] { return !running_; });
  }
}

}  // namespace drom::sql
