// Hands each event of an outbox to its subscribers: a relay of the table that copies what it marks
// as sent to the tables of all of them, in one transaction. The routes of one engine that subscribe
// to an outbox share one, which works as long as one of them does. Shard thread.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "outbox/relay/relay.hpp"
#include "rt/task_group.hpp"

namespace drom::outbox {

class Distributor {
 public:
  // `options` of one of the subscribers: they say how the events' own table is read.
  Distributor(const OutboxServices& services, OutboxOptions options);

  // Of this engine, before it starts: none may miss the first events.
  void expect(std::string subscriber);

  async<Result<void>> join();
  async<> leave();

 private:
  async<Result<void>> prepare();
  async<> run();
  async<bool> open();
  async<> hand_on(Batch batch);
  async<Result<void>> copy(const Batch& batch);

  OutboxServices s_;
  OutboxOptions options_;
  std::vector<std::string> expected_;
  std::unique_ptr<Consumer> source_;
  std::unique_ptr<Alarm> again_;
  int members_ = 0;
  bool closing_ = false;
  TaskGroup tasks_;  // last: its coroutine uses the members above
};

// The relay of one subscriber.
std::unique_ptr<Consumer> make_subscriber(const OutboxServices& services,
                                          const OutboxOptions& options,
                                          std::shared_ptr<Distributor> distributor);

}  // namespace drom::outbox
