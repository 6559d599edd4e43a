// Drives one pull source: opens, polls, runs, settles, and reconnects. The mode is that of the route's
// plan (route_plan.hpp). Concurrent exchanges run in a pool of long-lived workers. In a pipelined route
// one worker takes a whole poll, and failed exchanges are redelivered singly while the others continue.
// Owned by the engine; event loop thread only.
#pragma once

#include <atomic>
#include <deque>
#include <functional>
#include <memory>
#include <vector>

#include "drom/spi/endpoint.hpp"
#include "engine/run/held_messages.hpp"
#include "engine/run/route_runner.hpp"
#include "engine/run/share_limit.hpp"
#include "engine/run/source_progress.hpp"
#include "machines/keyed_window.hpp"
#include "rt/limit_board.hpp"
#include "rt/task_group.hpp"
#include "spi/attachments/exchange_transactions.hpp"
#include "spi/destinations.hpp"

namespace drom {

struct LoopServices {
  Clock& clock;
  Log& log;
  Rng& rng;
  TaskGroup& tasks;
  StopSource& stop;
  uint64_t& serial;                         // the engine's counter of exchanges
  std::function<void(const Error&)> fatal;  // the source can never work: the engine must end
  const TransactionTable* transactions = nullptr;
  // Called once: the source has been opened, or a first failure to open it has been logged.
  std::function<void()> source_known{};
  bool limit_written = false;  // see BuiltRoute
  // How many more messages the sources of all shards may deliver. Null: there is no limit.
  std::shared_ptr<std::atomic<int64_t>> intake{};
};

class RouteLoop {
 public:
  RouteLoop(LoopServices services, RouteRunner& runner, std::unique_ptr<Consumer> consumer,
            std::string uri, std::unique_ptr<HeldMessages> held = nullptr);

  RouteLoop(const RouteLoop&) = delete;
  ~RouteLoop() {
    if (destinations_) destinations_->close();
  }

  // Until stop() and everything in flight is settled; then the consumer is closed.
  async<> run();
  void stop();
  bool done() const { return done_; }
  bool internal() const { return consumer_->traits().internal; }
  size_t in_flight() const { return window_.in_flight(); }
  bool has_unacknowledged() const { return progress_.has_unacknowledged(); }
  // The source is opening, or expects work that it has not delivered yet.
  bool awaits_source() const;
  // Why work waits in the source that it cannot deliver, such as an unreadable file; else empty.
  std::string left_work() const;
  // True while a message waits for a group or a queue that ends without further input.
  bool awaits_copies() const { return held_ && held_->moves(); }
  // The source's answer to the question `number` whether it is drained. The first call asks it.
  const Result<void>& drained(uint64_t number);
  const std::string& route_id() const { return runner_.id(); }
  // Whether the exchange, or the one that it is a copy of, came from a recent poll.
  bool delivered(const Exchange& exchange) const;

 private:
  struct Serials {
    uint64_t first, last;
    SteadyTime polled_at;
  };
  struct Worker {
    std::unique_ptr<Alarm> alarm;
    bool idle = false;
  };

  async<> poll_until_stopped();
  async<> await_quiet();
  async<> ask_drained(uint64_t number);
  void note_success();
  void note_failure(const std::string& what, const Error& error);
  async<bool> open_consumer();
  void source_known();
  async<> backoff();
  async<> run_in_turn(Batch batch);
  async<> run_together(Batch batch);
  bool sends_in_transactions() const;
  bool shares_transactions() const;
  async<> work(Worker* worker);
  async<> run_next();
  async<> run_next_recovery();
  async<> run_next_late();
  void follow_up(std::vector<RouteRunner::FailedSend> sends);
  bool gives_back(const Exchange& exchange) const;
  void finish(Exchange&& exchange, Outcome outcome);
  async<bool> settle(std::vector<Receipt> receipts);  // true: all were done
  SteadyTime polled_at(const Exchange& exchange, SteadyTime now) const;
  async<> settle_pending();
  async<> settle_held();
  async<> return_held();
  void wake_worker();
  bool may_work() const;
  void review_stalled();
  void add_reached_limit(std::vector<ReachedLimit>& out) const;
  bool together() const { return plan_.mode == RoutePlan::Mode::together; }
  void prepare(Batch& batch);

  LoopServices s_;
  RouteRunner& runner_;
  std::unique_ptr<Consumer> consumer_;
  std::string uri_;
  ConsumerTraits traits_;
  SourceProgress progress_{*consumer_};
  std::shared_ptr<void> watched_;  // by the rule for stalls, while it runs
  RoutePlan plan_;
  bool stopping_ = false;
  bool is_open_ = false, asks_drained_ = false;
  uint64_t drained_number_ = 0;
  Result<void> drained_;
  bool done_ = false;
  int failures_ = 0;              // opens and polls in a row that failed
  bool poll_failed_ = false;      // and no read has worked since
  std::unique_ptr<Alarm> quiet_;  // set while await_quiet() waits; the end of a poll rings it
  KeyedWindow<Exchange> window_;
  ShareLimit share_;
  std::unique_ptr<Alarm> changed_;  // something was settled
  std::deque<Serials> polls_;
  std::unique_ptr<HeldMessages> held_;  // null unless messages wait in groups
  bool settling_held_ = false;
  std::shared_ptr<Destinations> destinations_;  // null: all messages go the same way
  size_t stalled_ = 0;
  bool backlog_ = false;  // the last poll had messages at once

  // Worker pool.
  std::deque<RouteRunner::FailedSend> to_recover_;
  std::deque<std::vector<RouteRunner::FailedSend>> late_;  // by batch
  std::vector<std::unique_ptr<Worker>> workers_;
  std::vector<Receipt> finished_;
  bool settling_ = false;
  size_t workers_running_ = 0;
  size_t workers_busy_ = 0;
  bool closing_ = false;
};

}  // namespace drom
