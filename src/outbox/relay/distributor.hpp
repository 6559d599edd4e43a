// Distributes an outbox's events to its subscribers. It is a relay that marks rows as sent and
// copies them to every subscriber's table in one transaction. The subscribing routes of an engine
// share one, which runs while any of them does. Event loop thread.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "machines/due_work.hpp"
#include "outbox/relay/relay.hpp"
#include "rt/task_group.hpp"

namespace drom::outbox {

class Distributor {
 public:
  // `options` are those of one subscriber and specify how the main table is read.
  Distributor(const OutboxServices& services, OutboxOptions options);

  // Registers a subscriber of this engine before the start, so that it misses no event.
  void expect(std::string subscriber);

  // Until a subscriber has its table, that name can lead to the table of another schema's outbox.
  async<Result<void>> prepare_queue(std::string subscriber);
  async<Result<void>> join();
  async<> leave();
  DueWork due_work() const;
  async<Result<void>> confirm_drained();  // as in KnowsDueWork

 private:
  async<Result<void>> prepare();
  async<> run();
  async<bool> open();
  async<> hand_on(Batch batch);

  OutboxServices s_;
  OutboxOptions options_;
  std::vector<std::string> expected_;
  std::unique_ptr<Consumer> source_;
  std::unique_ptr<Alarm> again_;
  DueWork unopened_;
  int members_ = 0;
  bool closing_ = false;
  TaskGroup tasks_;  // last: its coroutine uses the members above
};

// The relay of one subscriber.
std::unique_ptr<Consumer> make_subscriber(const OutboxServices& services,
                                          const OutboxOptions& options,
                                          std::shared_ptr<Distributor> distributor);

}  // namespace drom::outbox
