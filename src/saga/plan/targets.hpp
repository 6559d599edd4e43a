// Finds what the keys in a stored definition stand for. A key is the URI of a route, or the place of
// a target in the route files. So a table can only name what these files declare. Event loop thread.
#pragma once

#include "drom/spi/build_context.hpp"
#include "saga/plan/definition.hpp"
#include "sql/block_plan.hpp"

namespace drom::saga {

class Targets {
 public:
  explicit Targets(BuildContext& context) : context_(context) {}

  // Returns the key to store. `uri` is empty for inline steps. `target` outlives all calls.
  std::string add(const std::string& place, const std::string& uri, AsyncProcessor* target);
  void add_plan(const AsyncProcessor* target, sql::BlockPlan plan) {
    plans_.emplace(target, std::move(plan));
  }
  // `place` is SAGA/STEP/ROLE.
  void add_probe(std::string place, Probe& probe) { probes_.emplace(std::move(place), &probe); }
  // Null for a step that only older definitions have.
  Probe* probe_of(const std::string& place) const {
    const auto found = probes_.find(place);
    return found == probes_.end() ? nullptr : found->second;
  }
  // True if a call of the target waits for nothing but its SQL.
  bool only_sql(const AsyncProcessor& target, const Exchange& exchange) {
    const auto found = plans_.find(&target);
    return found != plans_.end() && found->second.for_unit(exchange).only_sql;
  }
  // Fails with `config` unless this program has all targets. Call it after the routes are built.
  Result<void> check(const Definition& definition);
  // For a key of a checked definition.
  AsyncProcessor& at(const std::string& key) const { return *known_.at(key); }
  // The actions of the first `count` steps of a checked definition.
  std::vector<const AsyncProcessor*> actions(const Definition& definition, size_t count) const;
  // Adds the ids that the actions inherit to the first message of a saga.
  void pass_ids(Exchange& first, const Scope& scope, const Definition& definition) const;
  bool has(const std::string& key) const { return known_.contains(key); }
  // The URI of a key for an operator, without options and secrets; else the key.
  std::string shown(const std::string& key) const;
  bool is_route(const std::string& uri) const;
  bool finds(const std::string& key) { return known_.contains(key) || adopt(key); }

 private:
  bool adopt(const std::string& uri);

  BuildContext& context_;
  std::map<std::string, AsyncProcessor*> known_;
  std::map<std::string, std::string> shown_;
  std::map<const AsyncProcessor*, sql::BlockPlan> plans_;
  std::map<std::string, Probe*> probes_;
  std::vector<DynamicTarget> adopted_;  // routes that only older definitions call
};

}  // namespace drom::saga
