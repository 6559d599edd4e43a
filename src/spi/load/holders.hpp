// The steps of an engine that hold messages back, and the routes that lead to them. The engine uses
// it to decide which sources delay acknowledgements, and to empty the steps when a source stops.
// Event loop thread only.
#pragma once

#include <algorithm>

#include "drom/spi/build_context.hpp"
#include "rt/hold.hpp"
#include "rt/task_group.hpp"
#include "rt/wait_list.hpp"
#include "spi/route_graph.hpp"

namespace drom {

struct HolderFacts {
  std::string name = {};  // "aggregate"
  size_t size = 0;        // of a complete group; 0: unknown
  bool one_group = false;
  bool timed = false;  // groups end by time, and a full source waits for that
  std::string route = {};
  Upstream upstream = {};
  Location where = {};
  bool may_acknowledge = false;  // the route accepts that a crash loses open groups
  bool drops_at_stop = false;    // nothing completes its open groups, and the route has not said so
  bool durable = false;          // it stores messages, so no source waits for it
  std::string_view cure = {};    // for refusals: how its groups can survive a crash
};

// What the error handler gets with a group that a stop has ended.
inline Error incomplete_group_error() {
  return Error(ErrorKind::data, "the group is incomplete, and the engine stops",
               "add completionTimeout, or an aggregationRepository");
}

// In each function, `source` selects the groups with a message from it; null selects all.
class Holder {
 public:
  virtual ~Holder() = default;
  virtual const HolderFacts& facts() const = 0;
  virtual void start() = 0;
  // Completes the groups that must leave at a stop. True if there were any.
  virtual bool flush(const HoldSource* source) = 0;
  // True if a stop must wait for a group.
  virtual bool busy(const HoldSource* source) const = 0;
  // Returns the groups with a stale member to their sources. True if there were any.
  virtual bool return_stale() = 0;
  // Ends the timer and reports what is lost.
  virtual void close() = 0;
};

class Holders {
 public:
  static Holders& of(BuildContext& context);
  Holders(const Shard& shard, const RouteGraph& graph)
      : timers(shard.io, shard.clock, shard.log), clock_(shard.clock), graph_(graph) {}

  // The holders that messages of the route reach; with `computed`, those that they might reach.
  std::vector<HolderFacts> behind(const std::string& route, bool computed) const;
  // The same for those that they reach through queues in memory too.
  struct Reached {
    std::vector<HolderFacts> steps;
    bool has_queue = false;
  };
  Reached held_for(const std::string& route, bool computed) const;
  bool any_behind(RouteGraph::Range calls) const;
  // Returns all stale groups, including those that become stale in consequence.
  void return_stale();
  // True while a route works off copies that messages of the source have left in a queue.
  bool works_for(const HoldSource* source) const {
    return source &&
           std::ranges::any_of(queues, [source](const auto& queue) { return queue(source); });
  }
  // Flushes the holders, upstream first, and waits for their groups. False: the deadline passed.
  async<bool> finish(const HoldSource* source, SteadyTime deadline);
  void route_stopped(std::string_view route);
  async<> close();

  std::vector<Holder*> steps;
  std::vector<HoldSource*> sources;
  // For each queue in memory: whether a stop must wait for its copies of messages from a source.
  std::vector<std::function<bool(const HoldSource*)>> queues;
  bool engine_stops = false;
  TaskGroup timers;
  WaitList changed;  // a group has ended
  uint64_t groups_ended = 0;

 private:
  void index() const;
  // Indexes of `steps`.
  std::span<const size_t> steps_of(std::string_view route) const;

  Clock& clock_;
  const RouteGraph& graph_;
  mutable std::map<std::string, std::vector<size_t>, std::less<>> by_route_;
  mutable std::vector<const RouteGraph::Route*> leading_;  // inline routes that lead to a step
  mutable size_t indexed_ = 0;
};

}  // namespace drom
