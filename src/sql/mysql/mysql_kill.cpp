#include "sql/mysql/mysql_kill.hpp"

#include "sql/cancellation.hpp"

namespace drom::sql {
namespace {

// A kill that overtakes its statement has no effect, so it is repeated.
constexpr int kTries = 5;
constexpr milliseconds kInterval{200};

}  // namespace

Result<Rows> MysqlKill::execute(MysqlConnection& connection, const Command& command) {
  std::unique_lock lock(mutex_);
  if (requested_) return statement_cancelled();
  running_ = true;
  target_ = connection.identity();
  lock.unlock();
  Result<Rows> rows = connection.execute(command);
  lock.lock();
  running_ = false;
  ended_.notify_all();
  return rows;
}

bool MysqlKill::request() {
  const std::lock_guard lock(mutex_);
  requested_ = true;
  may_arrive_ = running_;
  return may_arrive_;
}

bool MysqlKill::may_arrive() {
  const std::lock_guard lock(mutex_);
  return may_arrive_;
}

bool MysqlKill::requested() {
  const std::lock_guard lock(mutex_);
  return requested_;
}

void MysqlKill::send(const MysqlOptions& options, const credentials::Credential& login) {
  std::unique_lock lock(mutex_);
  const MysqlConnection::Identity target = target_;
  for (int i = 0; i < kTries && running_; ++i) {
    lock.unlock();
    const Result<std::unique_ptr<MysqlConnection>> session =
        MysqlConnection::connect(options, target.place, login);
    if (!session) return;
    // Behind a load balancer the number can be that of a stranger's session on another server.
    const bool same_server = (*session)->identity().server == target.server;
    if (same_server && !(*session)->execute({"KILL QUERY " + std::to_string(target.session), {}}))
      return;
    lock.lock();
    if (same_server) ended_.wait_for(lock, kInterval, [this] { return !running_; });
  }
}

}  // namespace drom::sql
