#include "eip/send/target_runs.hpp"

#include "rt/task_group.hpp"
#include "spi/attachments/late_send.hpp"

namespace drom {
namespace {

constexpr milliseconds kRunIsLateAfter{250};

}  // namespace

TargetRuns::TargetRuns(Batch& batch, const Scope& scope)
    : scope_(scope),
      began_(scope.clock.steady()),
      takes_late_(attached<TakesLateSends>(batch.front()) != nullptr),
      all_ended_(scope.clock.make_alarm()),
      states_(batch.size()),
      results_(batch.size()) {
  if (takes_late_) detach<TakesLateSends>(batch.front());
}

void TargetRuns::start(ProducerLease producer, const std::vector<size_t>& positions, Batch& batch,
                       TaskGroup& tasks) {
  Batch run;
  run.reserve(positions.size());
  for (const size_t at : positions) {
    run.push_back(std::move(batch[at]));
    batch[at].attachments = run.back().attachments;
    states_[at] = State::under_way;
  }
  under_way_ += positions.size();
  tasks.spawn("sends",
              send_run(shared_from_this(), std::move(producer), positions, std::move(run)));
}

async<> TargetRuns::send_run(std::shared_ptr<TargetRuns> self, ProducerLease producer,
                             std::vector<size_t> positions, Batch run) {
  Scope scope = self->scope_;
  co_await producer->run(run, scope);
  for (size_t i = 0; i < positions.size(); ++i) {
    self->results_[positions[i]] = &run[i];
    self->states_[positions[i]] = State::ended;
  }
  self->ended_.push_back(std::move(run));
  self->under_way_ -= positions.size();
  if (self->under_way_ == 0) self->all_ended_->ring();
}

async<> TargetRuns::resume(Batch& late) {
  return collect(std::static_pointer_cast<TargetRuns>(attached<LateSend>(late.front())->flight),
                 late);
}

async<> TargetRuns::collect(std::shared_ptr<TargetRuns> self, Batch& batch) {
  while (self->under_way_ > 0) {
    const milliseconds period = self->takes_late_ ? kRunIsLateAfter : milliseconds::max();
    const bool rung = co_await self->all_ended_->wait(period);
    if (!rung && self->under_way_ < batch.size()) break;
  }
  for (size_t i = 0; i < batch.size(); ++i) {
    const auto late = attached<LateSend>(batch[i]);
    const size_t at = late ? late->index : i;
    if (self->states_[at] == State::under_way && !late)
      attach(batch[i], std::make_shared<LateSend>(LateSend{self->began_, self, at}));
    if (self->states_[at] != State::ended) continue;
    // The spans that wait for it are among the caller's attachments.
    if (late) self->results_[at]->attachments = without(batch[i].attachments, typeid(LateSend));
    batch[i] = std::move(*self->results_[at]);
  }
}

}  // namespace drom
