// The names under which the idempotent consumers of an engine keep their keys. In a route without an
// id the name comes from the route's source, not from the id that the engine makes up by position.
// Keys that are stored under such a position stay valid: the first start records the position as an
// alias in the repository, so later changes of the file do not matter. Event loop thread only.
#pragma once

#include <list>
#include <string>

#include "spi/route_graph.hpp"
#include "spi/stored_keys.hpp"

namespace drom {

class Placement;

struct ConsumerName {
  IdempotentRepository& repository;
  StoredKeys& stored;
  std::string route;
  std::string step;
  std::string name;               // of new keys; empty: route id and step id, known at run time
  StoredKeys::Names former = {};  // their keys count as this consumer's
  bool written = false;
  bool derived = false;
  bool settled = true;  // false: ConsumerNames::settle() must run before the next message
};

class ConsumerNames {
 public:
  static ConsumerNames& of(BuildContext& context);
  explicit ConsumerNames(BuildContext& context);

  // For the step that is being made. `given` is its option `name`. The result lives as long as the
  // engine.
  ConsumerName& add(IdempotentRepository& repository, const RouteGraph::Route& route,
                    std::string given);
  // Finds the former names. Fails while the repository cannot be reached.
  async<Result<void>> settle(ConsumerName& consumer);

 private:
  async<Result<void>> start();
  void derive_names();
  StoredKeys::Names derived_names(const ConsumerName& consumer) const;
  async<Result<StoredKeys::Names>> former_names(const ConsumerName& consumer);
  async<Result<void>> check_source(const ConsumerName& consumer) const;
  async<> report_stranded(const ConsumerName& consumer);
  bool is_used(const IdempotentRepository& repository, const std::string& name) const;

  const RouteGraph& graph_;
  Log& log_;
  const Placement& placement_;
  StoredKeys unknown_;  // for a repository without that interface
  std::list<ConsumerName> consumers_;
  std::list<ConsumerName> others_;                           // whose names do not matter
  std::multimap<std::string, const ConsumerName*> by_name_;  // filled by derive_names()
  std::set<std::string> former_;                             // of all consumers
};

}  // namespace drom
