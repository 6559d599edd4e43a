// Actions that run when an exchange ends, whatever the outcome: e.g. idempotentConsumer confirms or
// releases its key. Redelivery copies share the list; each branch, such as a part of a split, has a
// separate one. Event loop thread only.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "drom/model/exchange.hpp"
#include "drom/rt/async.hpp"

namespace drom {

class AckHold;
class TaskGroup;

class Completions {
 public:
  using Work = std::function<async<>(Exchange&)>;
  using Ptr = std::shared_ptr<Completions>;

  // `work` sees the outcome of the exchange and can still fail it.
  static void add(Exchange& exchange, Work work) {
    if (!exchange.completions) exchange.completions = std::make_shared<Completions>();
    exchange.completions->works_.push_back(std::move(work));
  }

  // For work that destroys data which the exchange has taken, e.g. acknowledges a polled message.
  // It waits for the whole of which the exchange is a branch, and then, in `tasks`, for the groups
  // that the data has joined. It is dropped unrun with an attempt or a branch that is discarded.
  static void add_final(Exchange& exchange, Work work, TaskGroup& tasks);
  // What a group must claim for the exchange, besides its attached AckHold.
  static std::vector<std::shared_ptr<AckHold>> holds(const Exchange& exchange);

  // Gives a copy its own, empty list.
  static void begin_branch(Exchange& copy);
  // As run(), but a successful branch keeps its final work, which the caller appends to the whole.
  static async<> end_branch(Exchange& branch);
  // Earlier copies that share `whole` do not get the work, so a redelivery drops it.
  static void append(Ptr& whole, const Ptr& branch);
  // For a branch that replaces its original, whose list is `earlier`.
  static void inherit(Exchange& branch, Ptr earlier) {
    append(earlier, branch.completions);
    branch.completions = std::move(earlier);
  }

  // Called by the code that started the exchange, before it is settled with the source.
  static async<> run(Exchange& exchange);
  static async<> run(Batch& batch);

 private:
  struct Tie;
  struct Ending;

  static Completions& unshared(Ptr& list);
  void tie(TaskGroup& tasks);
  async<> run_finals(Exchange& exchange);

  std::vector<Work> works_;
  std::vector<Work> finals_;
  std::vector<std::shared_ptr<Tie>> ties_;       // its own, then those of its ended branches
  std::vector<std::shared_ptr<AckHold>> holds_;  // of its own tie and those of enclosing exchanges
};

}  // namespace drom
