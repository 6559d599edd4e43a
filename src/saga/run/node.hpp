// This process's part in one durable saga service. The process that starts a saga, or brings its
// signal, runs it at once; recovery.hpp finds all other work. Event loop thread only.
#pragma once

#include <set>
#include <unordered_map>

#include "durable/bucket_owner.hpp"
#include "machines/saga_site.hpp"
#include "observe/stalls.hpp"
#include "saga/plan/deadline.hpp"
#include "saga/plan/expressions.hpp"
#include "saga/plan/targets.hpp"
#include "saga/run/lost_commits.hpp"
#include "saga/run/ownership.hpp"
#include "saga/run/resting.hpp"
#include "saga/store/store.hpp"
#include "spi/attachments/tenant.hpp"
#include "spi/background_work.hpp"
#include "spi/load/run_services.hpp"
#include "spi/trace_context.hpp"

namespace drom::saga {

// Replaces the id of a runner that has stopped in good order, so that its calls count as no crash.
inline constexpr const char* kStoppedRunner = "stopped";

inline std::string resource_of(const std::string& service) { return "saga:" + service; }

// The columns name, step (without its items) and status of the sagas whose next call is the same.
using SiteKey = std::array<std::string, 3>;
// The columns name and definition.
using SagaKind = std::pair<std::string, std::string>;

struct Options {
  std::string service;
  Policy policy;
  milliseconds lease, retention, keep_signals;
  int64_t steps_max;
  size_t recoveries_max;
  std::vector<std::string> undone_codes;
  bool create_tables;
};

struct Node : std::enable_shared_from_this<Node> {
  Node(Options given, sql::Database& database, BuildContext& context);

  // Makes recovery look for work at this time, or earlier.
  void look_at(SteadyTime time);
  // Call it after each commit of a record.
  void committed(Record& record);
  // Compensates a saga whose deadline has passed. False if it has not.
  bool time_out(Record& record);
  // Fails with `config` for a saga of another program, or one whose targets these routes lack.
  Result<void> can_run(const Record& record);
  Result<void> can_run(const Definition& definition);
  Site& site_of(const Record& record);  // the one that its row names
  Site& site_of(const Record& record, Due due);
  void succeeded(const Record& record, Due due);
  // The time of the database, by which deadlines pass.
  WallTime wall() const { return shard.clock.wall() + clock_lead; }

  Options options;
  Shard shard;
  BackgroundWork& background;
  RunServices& engine;
  Stalls& stalls;
  const TenantSources& tenants;
  Store store;
  Targets targets;
  Expressions expressions;
  Ownership ownership;
  Resting resting;
  LostCommits commits;
  std::set<SagaKind> left;     // to processes with other routes
  durable::BucketOwner owner;  // has the heartbeat, which all programs and versions read
  CrashGate& suspects;
  std::map<SiteKey, Site> sites;
  std::map<std::string, DefinitionPtr> named;            // the definitions for new sagas
  std::unordered_map<std::string, size_t> held;          // the number of Hold objects, by saga id
  std::set<std::pair<std::string, std::string>> events;  // saga and event that routes signal
  std::set<std::string> names;  // for scopes, which late work keeps beyond its call
  bool interrupted = false;     // some work has ended unfinished
  bool backlog = false;         // due sagas wait for a place
  RetryWatch failing;
  std::string last_failure;
  BacklogWatch overdue;
  milliseconds clock_lead{0};
  SteadyTime next_look = SteadyTime::max();
  SteadyTime next_outage_report = SteadyTime::min();
  struct {
    uint64_t completed = 0, compensated = 0, failed = 0, timeouts = 0, retries = 0;
    uint64_t conflicts = 0, recovered = 0, dropped = 0;
  } counts;
};

// Says that work on a saga is under way. A saga that names this process as its runner and has no
// hold was interrupted, by a rollback or a lost connection, and recovery takes it.
class Hold {
 public:
  Hold(Node& node, std::string id);
  ~Hold();
  Hold(const Hold&) = delete;
  Hold& operator=(const Hold&) = delete;

  bool finished = false;  // nothing is left for recovery

 private:
  std::weak_ptr<Node> node_;
  std::string id_;
};
using HoldPtr = std::shared_ptr<Hold>;

// A place at a site, for a saga that recovery runs.
class Place {
 public:
  Place(Node& node, Site& site);
  ~Place();
  Place(const Place&) = delete;
  Place& operator=(const Place&) = delete;

  bool is_at(const Site& site) const { return &site == &site_; }
  // Tells the site how large its sagas are.
  void weigh(const Record& record);

 private:
  std::weak_ptr<Node> node_;
  Site& site_;
};

// The options of a saga or block as a stored message.
Result<Value> store_options(const Object& options, const Exchange& by = Exchange());

// For sagas of the node's own service whose name these routes lack.
void report_undefined(const Node& node, const std::string& name, int64_t count);

// Logs one warning for each other service that has open sagas and no live process. It waits for the
// lease of a process that may have died, and ends when `stop` rings.
async<> report_stranded_services(Node& node, Alarm& stop);

}  // namespace drom::saga
