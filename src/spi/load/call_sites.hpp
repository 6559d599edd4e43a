// Which receivers of ids the routes and their steps can reach. The planner marks the steps
// and blocks in the route graph at load time; call_id.hpp asks on the event loop thread.
#pragma once

#include <map>
#include <set>
#include <unordered_map>

#include "spi/route_graph.hpp"

namespace drom {

// The values are part of ids that receivers have stored, so this function must never change.
uint64_t call_hash(uint64_t seed, std::string_view text);
// 32 hex digits.
std::string call_digest(std::string_view head, std::string_view tail = {});

class CallSites {
 public:
  // Hashes of endpoints (even) and of services (odd).
  using Targets = std::set<uint64_t>;
  // Stand for whatever a computed URI names.
  static constexpr uint64_t kAnyEndpoint = 2, kAnyService = 3;
  // What the sends of a route lead to, also through other routes.
  struct Receivers {
    bool any = false;
    bool message_ids = false;
    bool third_party = false;
    bool outbox = false;
    bool written_outbox = false;  // and not only a computed target that can be one
  };

  // While it lives, the sends that are built may run late or be skipped in a later attempt: a
  // branch, a tap, the block of an inbox, steps whose failure the route outlives. Later steps leave
  // the first id to them.
  class Uncertain {
   public:
    explicit Uncertain(BuildContext& context) : sites_(of(context)), begin_(sites_.next()) {}
    Uncertain(const Uncertain&) = delete;
    Uncertain& operator=(const Uncertain&) = delete;
    ~Uncertain();

   private:
    CallSites& sites_;
    size_t begin_;
  };

  // Branches of which only one runs, so none leaves the first id to another.
  class Alternatives {
   public:
    explicit Alternatives(BuildContext& context) : sites_(of(context)) {
      sites_.excluded_.push_back({sites_.next(), sites_.next()});
    }
    Alternatives(const Alternatives&) = delete;
    Alternatives& operator=(const Alternatives&) = delete;
    ~Alternatives() { sites_.excluded_.pop_back(); }
    void begin_branch() { sites_.excluded_.back().end = sites_.next(); }

   private:
    CallSites& sites_;
  };

  static CallSites& of(BuildContext& context);
  explicit CallSites(RouteGraph& graph) : graph_(graph) {}
  static uint64_t step_key(std::string_view route, std::string_view step);

  void begin_step(const RouteGraph::Route& route);
  void add_header(std::string_view route, std::string_view name);  // that a step sets
  size_t next() const { return graph_.next_call(); }
  // The sends since `begin` are those of `block`.
  void add_block(const AsyncProcessor& block, size_t begin) { blocks_[&block] = {begin, next()}; }

  // The rest needs all routes.
  Receivers of_route(const std::string& id);
  const Targets& of_block(const AsyncProcessor* block);
  // What the queue's readers reach. It has the queue's own endpoint only if they lead back to it.
  const Targets& behind(const std::string& queue);
  // What the uncertain sends before this step reach.
  const Targets& before(uint64_t step_key);
  // True if a route that leads to the endpoint has a step that sets this header.
  bool sets_header(uint64_t endpoint, std::string_view name);
  bool any_sets_header(std::string_view name) const;

 private:
  using Range = RouteGraph::Range;
  struct Reach {
    Targets targets;
    bool ends_at_stores = false;  // set by the caller
    bool computed = false;        // a URI that a message decides
  };
  struct Earlier {
    Range sends;                  // from the route's body to the step
    std::vector<Range> excluded;  // those of other alternatives
  };
  using Visited = std::set<std::pair<size_t, bool>>;

  // Without `all`, only uncertain sends count.
  void follow(size_t send, bool all, Reach& out, Visited& visited) const;
  Reach reach(Range range, bool ends_at_stores = false) const;

  RouteGraph& graph_;
  std::map<std::string, std::set<uint64_t>> set_headers_;  // by route
  RouteGraph::Bits receivers_;
  std::vector<Range> excluded_;
  std::unordered_map<uint64_t, Earlier> steps_;
  std::map<const AsyncProcessor*, Range> blocks_;
  std::map<const AsyncProcessor*, Targets> of_block_;
  std::map<std::string, Targets> behind_;
  std::unordered_map<uint64_t, Targets> before_;
  std::map<uint64_t, std::set<uint64_t>> headers_;  // by endpoint; 0: all computed ones
};

uint64_t header_key(std::string_view name);  // ignores case
// The hash under which `name` is a target.
inline uint64_t endpoint_target(std::string_view name) { return call_hash(0, name) & ~uint64_t{1}; }
inline uint64_t service_target(std::string_view name) { return call_hash(0, name) | 1; }
inline bool is_service(uint64_t target) { return (target & 1) != 0; }

}  // namespace drom
