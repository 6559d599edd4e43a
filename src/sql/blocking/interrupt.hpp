// Cancels the statements of one job from another thread. The request can
// arrive late, so the job's session must be closed afterwards.
#pragma once

#include <condition_variable>
#include <mutex>

#include "sql/blocking/session.hpp"

namespace drom::sql {

class Interrupt {
 public:
  // On the job's lane: runs the statement unless the job is cancelled.
  Result<Rows> execute(BlockingSession& connection, const Command& command);
  // Any thread. True if a statement is running, so that send() is needed.
  bool request();
  bool requested();
  // True if request() has met a running statement.
  bool may_arrive();
  // Blocks, so it runs on another lane. After a failure statementTimeout ends the statement.
  void send(const credentials::Credential& login);

 private:
  std::mutex mutex_;
  std::condition_variable ended_;
  bool requested_ = false;
  bool running_ = false;
  bool may_arrive_ = false;
  BlockingSession::Canceller target_;
};

}  // namespace drom::sql
