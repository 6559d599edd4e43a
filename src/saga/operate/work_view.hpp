// Reads the sagas of one service as work items: their phase, their steps, and what they wait for.
// Event loop thread only.
#pragma once

#include "durable/work_support.hpp"
#include "saga/operate/stores.hpp"
#include "saga/store/store.hpp"

namespace drom::saga {

// SQL for the name of the phase of a row of drom_saga.
extern const char* const kPhaseOfRow;

class WorkView {
 public:
  WorkView(Store& store, std::string service, TargetNames targets)
      : store_(store), service_(std::move(service)), targets_(std::move(targets)) {}

  struct Saga {
    work::Item item;
    std::optional<int64_t> step;  // the seq of the step that is due, awaited or given up
    std::string hash;             // of its definition
    Object more;
  };
  // In the order of `ids`, without those that the service does not have.
  async<Result<std::vector<Saga>>> read(std::vector<std::string> ids);
  // The stored input of its step, or else of its last one. Null after the end of the saga.
  async<Result<Value>> input(const Saga& saga, UnitOfWork* unit);
  async<Result<work::Detail>> detail(Saga saga);

 private:
  async<Result<Saga>> describe(const List& row);
  void add_branches(Saga& saga, const Record& record, std::optional<WallTime> deadline);
  async<Result<void>> add_steps(const Saga& saga, work::Detail& detail);

  Store& store_;
  std::string service_;
  TargetNames targets_;
};

// What the history of a saga keeps of an order.
std::string note_of(const work::Order& order);

}  // namespace drom::saga
