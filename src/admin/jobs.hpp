// Operators' actions. A job first collects the ids of its items, and then acts on exactly those in
// chunks, so it can be previewed, watched and cancelled. Jobs live in the memory of this process;
// the stores and the log keep the record. Home thread only.
#pragma once

#include <deque>

#include "admin/work_pages.hpp"
#include "rt/task_group.hpp"
#include "rt/wait_list.hpp"

namespace drom::admin {

// Who has given an order, and why.
struct Signature {
  static Signature of(const Arguments& given, const std::string& caller);
  std::string actor, reason;
};

class Jobs {
 public:
  static constexpr size_t kItemsMax = 100'000;

  Jobs(Engine& engine, const WorkPages& pages, const Presenter& show);

  async<Result<Value>> add(Arguments given, Signature by);
  async<Result<Value>> start(Arguments given, Signature by);
  async<Result<Value>> cancel(Arguments given, Signature by);
  Result<Value> read(const Arguments& given) const;
  // Records an order that has been carried out elsewhere.
  void record(std::string subject, std::string action, Signature by);
  async<> stop();

 private:
  enum class State : uint8_t { counting, planned, running, done, cancelled, failed };
  struct Job;
  using Shared = std::shared_ptr<Job>;

  Shared make(std::string subject, std::string action, Signature by) const;
  void keep(const Shared& job);
  Result<void> make_room();
  Result<Shared> find(const std::string& id) const;
  async<Result<void>> prepare_edit(Job& job, Arguments replacement) const;
  async<Result<void>> collect(Job& job, Filter filter) const;
  async<Result<void>> preview(Job& job) const;
  async<> warn_of_repeats(Job& job) const;
  async<> plan(Shared job, std::optional<Filter> filter, bool dry_run);
  async<> run(Shared job);
  void end(Job& job, State state);
  void log(const Job& job, const std::string& news) const;
  async<Result<Value>> at_rest(Shared job);
  Value to_value(const Job& job) const;

  Engine& engine_;
  const WorkPages& pages_;
  const Presenter& show_;
  TaskGroup tasks_;
  WaitList changed_;
  std::deque<Shared> jobs_;  // newest first
};

}  // namespace drom::admin
