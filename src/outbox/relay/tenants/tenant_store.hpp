// Shows the tables of all tenants to one relay machine as if they were one. They share one set of
// leases, so an idle tenant costs only its part of a sweep. Event loop thread.
//
// A request starts a visit, with marks and then a read, for each tenant that has work. It waits only
// briefly: the rows of a late visit go with a later request, and marks stay here until they are
// stored. A tenant has one visit at a time, so no read passes a mark.
#pragma once

#include "outbox/operate/admin.hpp"
#include "outbox/relay/sql_store.hpp"
#include "outbox/relay/tenants/tenants.hpp"
#include "rt/periodic_task.hpp"
#include "rt/wait_list.hpp"
#include "sql/lease/leases.hpp"

namespace drom::outbox {

class TenantStore final : public RelayStore {
 public:
  struct Relay {
    std::function<void(async<>)> spawn;  // the task has ended before close()
    std::function<void()> wake;
  };
  // `model` is for the store of each tenant.
  TenantStore(const OutboxServices& services, const OutboxOptions& options, StoreOptions model,
              Relay relay);

  async<Result<void>> open() override;
  void start();
  void stop();
  void close() override;
  bool guarded() const override { return false; }
  void set_lease(milliseconds lease) override { model_.lease = lease; }
  async<LeaseAnswer> lease(LeaseRequest request, Error* failure) override;
  async<relay::DataAnswer> data(DataTrip trip, Error* failure) override;
  async<LeaseAnswer> leave(Error* failure) override;

  Result<Exchange> restore(RelayRow row) const;
  // The sums over the tenants that can be read.
  async<Result<Backlog>> backlog(GivenUp& lost);

 private:
  struct Served {
    TenantPtr tenant;
    std::unique_ptr<RelayStore> store{};
    DataTrip marks{};
    std::string server{};          // at the begin of the visit
    std::vector<RelayRow> rows{};  // read, and not yet handed on
    bool visited = false;          // now
    int failures = 0;              // in a row
    bool purges = false;
    SteadyTime due_at = SteadyTime::max();
    SteadyTime visit_at{};  // the last visit's begin, or after a failure the next one's
    SteadyTime purge_at{};
  };
  using ServedPtr = std::shared_ptr<Served>;

  async<Result<milliseconds>> find_work();
  async<Result<milliseconds>> find_tenants();
  async<Result<void>> note_changes();
  template <class Mark>
  void hand_out(std::vector<Mark> marks, std::vector<Mark> DataTrip::* list);
  std::vector<ServedPtr> choose_readers(const ReadRequest& read);
  void begin_visit(const ServedPtr& served, std::optional<ReadRequest> read);
  async<> visit(ServedPtr served, DataTrip trip);
  async<Result<void>> prepare(Served& served);
  async<> await_visits(SteadyTime since, milliseconds patience);
  async<> store_marks(milliseconds patience);
  bool can_visit(const Served& served) const;

  OutboxServices s_;
  OutboxOptions options_;
  Tenants& tenants_ = *s_.tenants;
  StoreOptions model_;
  Relay relay_;
  sql::Leases leases_;
  std::string server_;  // see StoreOptions
  std::array<int64_t, kLeaseBuckets> tokens_{};
  std::map<int64_t, ServedPtr> served_;         // by number
  std::optional<std::set<std::string>> noted_;  // see noted_tenants.hpp
  PeriodicTask work_, listing_, checks_;
  WaitList visit_ended_;
  bool awaiting_ = false;
  size_t refused_ = 0, purged_ = 0;  // since the last answer
  size_t handed_ = 0;                // rows of the last answer
  SteadyTime handed_at_{};
  SteadyTime purge_at_{};
};

}  // namespace drom::outbox
