// The background writes of a service: notes on endpoints, the purge of the log, and encryption under
// a new key. Applications lock the rows of endpoints too, so no delivery waits for these. Event loop
// thread only.
#pragma once

#include <deque>

#include "connectors/webhook/customers/service.hpp"
#include "rt/periodic_task.hpp"
#include "rt/task_group.hpp"

namespace drom::webhooks {

class Upkeep {
 public:
  explicit Upkeep(Service& service);

  struct Chore {
    std::vector<sql::Command> commands;  // one transaction
    // For the outbox and the log, if the first command has changed a row.
    std::optional<Notice> notice = {};
    std::string warning = {};
    std::function<void()> done = nullptr;
  };
  void add(Chore chore);

  void start();
  async<> stop();

 private:
  async<Result<milliseconds>> do_chores();
  async<Result<void>> run(Chore& chore);
  async<Result<milliseconds>> tidy();
  async<Result<bool>> purge();
  async<Result<bool>> seal();
  async<Result<bool>> sweep();
  async<Result<void>> guard();

  Service& service_;
  const Tables& tables_;
  std::deque<Chore> chores_;
  PeriodicTask writing_, tidying_;
  TaskGroup tasks_;
  std::string sealed_with_;  // Keyring::prefix() of the latest pass over the endpoints
  int64_t sealed_up_to_ = 0, sealed_ = 0;
  SteadyTime seal_at_{}, sweep_at_{};
  int64_t swept_up_to_ = 0;
  std::string objection_;  // as last logged
};

}  // namespace drom::webhooks
