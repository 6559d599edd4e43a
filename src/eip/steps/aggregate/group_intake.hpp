// Writes messages and completions into the groups of a durable repository. Callers outside of a
// transaction take turns, and those that wait together share one commit. Event loop thread only.
#pragma once

#include <deque>

#include "durable/group_store.hpp"
#include "eip/steps/aggregate/aggregate_options.hpp"
#include "eip/steps/aggregate/group_content.hpp"
#include "machines/group_ledger.hpp"
#include "rt/gate.hpp"

namespace drom::aggregate {

// Merges a stored message into a group that has `size` members. An error leaves it as it was.
Result<void> merge_member(const Options& options, GroupContent& content, const Exchange& part,
                          size_t size, const Scope& scope);

class Intake {
 public:
  struct Request {
    enum class Kind : uint8_t { add, end, expire };
    Kind kind = Kind::add;
    std::string key;
    std::string message = {};
    milliseconds timeout{0};
    std::optional<CompletedBy> by = {};    // of `end`; none discards
    bool one_of_many = false;              // further requests of its transaction can follow
    std::optional<FormerKey> former = {};  // an open group of the tenant under it takes the request
    Result<void> result = {};
    bool had_group = false;
    bool completes_all = false;  // the strategy has asked for it
    bool queued = true;
  };
  using Requests = std::vector<std::shared_ptr<Request>>;
  struct Committed {
    bool completed;
    size_t discarded;
    milliseconds alarm;  // until the earliest wake_at; max(): none
  };

  // `options` and `store` outlive this object.
  Intake(const Options& options, durable::GroupStore& store, const Scope& scope,
         std::function<void(const Committed&)> committed);
  void start() { started_at_ = scope_.clock.steady(); }

  // Applies the requests in order and sets their results.
  async<> submit(Requests requests, UnitOfWork* unit);
  // A request to end the group of a key, as the route of `sender` has written it.
  static std::shared_ptr<Request> ending(const std::string& key, std::optional<CompletedBy> by,
                                         const Exchange& sender);
  // These three return how many of the keys had an open group.
  async<Result<size_t>> submit(Request::Kind kind, std::vector<std::string> keys,
                               std::optional<CompletedBy> by, UnitOfWork* unit);
  async<Result<size_t>> count_groups(Requests requests, UnitOfWork* unit);
  // The groups of the tenant of `sender`, and without one all.
  async<Result<size_t>> end_all(std::optional<CompletedBy> by, const Exchange& sender,
                                std::string except);

  size_t open_groups = 0;  // as last counted, with the own changes since

 private:
  // What a message is merged with on arrival, to find errors and to judge completion.
  enum class Trial : uint8_t { none, alone, group };
  // A merged open group, which saves reading its members for each arrival.
  struct Merged {
    GroupContent content;
    GroupHead head;
    std::optional<Error> damage;
  };
  struct Line {
    std::shared_ptr<Gate> gate;
    std::deque<std::shared_ptr<Request>> waiting;
  };

  static Trial trial_of(const Options& options);
  async<> write(Requests requests, UnitOfWork* unit);
  async<Result<bool>> attempt(const Requests& requests, std::vector<Result<void>>& results,
                              UnitOfWork* unit);
  static async<Result<bool>> owns_group(const FormerKey& former, durable::GroupUpdate& update,
                                        const GroupHead& head);
  GroupLedger::Facts facts_at(int64_t now);
  async<Result<void>> load(durable::GroupUpdate& update, const GroupHead& head, Merged& merged);
  Result<void> apply(Request& request, GroupLedger& ledger, size_t at, Merged* merged);
  Merged forget(const std::string& key);
  void remember(Merged merged);

  const Options& o_;
  durable::GroupStore& store_;
  Scope scope_;
  std::function<void(const Committed&)> committed_;
  Trial trial_;
  Rng ids_{entropy_seed()};  // a seeded engine must not repeat the ids of its last run
  SteadyTime started_at_;
  std::optional<int64_t> epoch_;  // the same by the store's clock
  // Parallel branches of one transaction share its row locks, so they need turns as well.
  std::map<const UnitOfWork*, std::weak_ptr<Line>> lines_;
  std::map<std::string, Merged> merged_;
  int64_t merged_bytes_ = 0;
};

}  // namespace drom::aggregate
