#include "rt/completions.hpp"

#include <algorithm>

#include "rt/hold.hpp"
#include "rt/task_group.hpp"

namespace drom {

// The final work of an exchange that has succeeded while its data still waits in groups.
struct Completions::Ending {
  std::vector<Work> finals;
  std::vector<std::weak_ptr<Tie>> ties;
  std::vector<AckHold::Sequel> sequels;
  Exchange outcome;
  size_t open = 0;  // ties

  static async<> run(std::shared_ptr<Ending> self) {
    for (const AckHold::Sequel& sequel : self->sequels) co_await sequel(!self->outcome.failed());
    for (const Work& work : self->finals) co_await work(self->outcome);
  }
};

// Groups claim its hold as they claim a message of the route's source, and so keep it alive.
struct Completions::Tie final : HoldSource {
  explicit Tie(TaskGroup& group) : tasks(group), hold(*this, 0) {}

  void ended(uint64_t) override {
    const std::shared_ptr<Ending> own = std::exchange(ending, nullptr);
    if (!own) return;
    leave(*own);
    if (!hold.error() && --own->open > 0) return;
    if (hold.error()) {
      own->outcome.fail(*hold.error());
      for (const std::weak_ptr<Tie>& weak : own->ties)
        if (const std::shared_ptr<Tie> tie = weak.lock()) tie->leave(*own);
    }
    tasks.spawn("completions", Ending::run(own));
  }
  void leave(Ending& own) {
    ending = nullptr;
    std::ranges::move(hold.take_sequels(), std::back_inserter(own.sequels));
  }
  void moved(int) override {}
  void keep_order() override {}

  TaskGroup& tasks;
  AckHold hold;
  std::shared_ptr<Ending> ending;
};

Completions& Completions::unshared(Ptr& list) {
  if (!list) list = std::make_shared<Completions>();
  if (list.use_count() > 1) list = std::make_shared<Completions>(*list);
  return *list;
}

void Completions::tie(TaskGroup& tasks) {
  if (!ties_.empty()) return;
  const std::shared_ptr<Tie>& own = ties_.emplace_back(std::make_shared<Tie>(tasks));
  holds_.emplace_back(own, &own->hold);
}

void Completions::add_final(Exchange& exchange, Work work, TaskGroup& tasks) {
  Completions& own = unshared(exchange.completions);
  own.tie(tasks);
  own.finals_.push_back(std::move(work));
}

std::vector<std::shared_ptr<AckHold>> Completions::holds(const Exchange& exchange) {
  if (!exchange.completions) return {};
  return exchange.completions->holds_;
}

void Completions::begin_branch(Exchange& copy) {
  const Ptr outer = std::exchange(copy.completions, nullptr);
  if (outer && !outer->holds_.empty()) unshared(copy.completions).holds_ = outer->holds_;
}

async<> Completions::end_branch(Exchange& branch) {
  const Ptr own = std::exchange(branch.completions, nullptr);
  if (!own) co_return;
  const std::vector<Work> works = std::exchange(own->works_, {});
  for (const Work& work : works) co_await work(branch);
  if (own->finals_.empty()) co_return;
  if (branch.failed() || branch.handled) co_return co_await own->run_finals(branch);
  branch.completions = own;
}

void Completions::append(Ptr& whole, const Ptr& branch) {
  if (!branch || (branch->works_.empty() && branch->finals_.empty())) return;
  Completions& own = unshared(whole);
  if (!branch->ties_.empty()) own.tie(branch->ties_.front()->tasks);
  std::ranges::copy(branch->works_, std::back_inserter(own.works_));
  std::ranges::copy(branch->finals_, std::back_inserter(own.finals_));
  std::ranges::copy(branch->ties_, std::back_inserter(own.ties_));
}

async<> Completions::run_finals(Exchange& exchange) {
  const auto ending = std::make_shared<Ending>();
  ending->finals = std::exchange(finals_, {});
  ending->outcome.handled = exchange.handled;
  ending->outcome.unit = exchange.unit;
  const std::vector<std::shared_ptr<Tie>> ties = std::exchange(ties_, {});
  const Error* error = exchange.failed() ? exchange.error.get() : nullptr;
  for (const std::shared_ptr<Tie>& one : ties) {
    one->hold.release();
    if (!error) error = one->hold.error();
  }
  if (error) ending->outcome.fail(*error);
  for (const std::shared_ptr<Tie>& one : ties) {
    if (error || !one->hold.claimed()) {
      one->leave(*ending);
      continue;
    }
    one->ending = ending;
    ending->ties.push_back(one);
    ++ending->open;
  }
  if (ending->open == 0) co_return co_await Ending::run(ending);
  ending->outcome.unit = nullptr;  // the groups outlive it
}

async<> Completions::run(Exchange& exchange) {
  if (exchange.completions) co_await end_branch(exchange);
  const Ptr own = std::exchange(exchange.completions, nullptr);
  if (own) co_await own->run_finals(exchange);
}

async<> Completions::run(Batch& batch) {
  for (Exchange& exchange : batch)
    if (exchange.completions) co_await run(exchange);
}

}  // namespace drom
