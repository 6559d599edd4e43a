// Which route calls which. The planner adds the routes, and steps and endpoints add their calls and
// facts while they are made. Questions about other routes need all routes. Event loop thread.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <span>

#include "drom/spi/build_context.hpp"

namespace drom {

// Facts that also hold in the routes that a route calls.
struct Upstream {
  bool splits = false;       // one message can fill a group
  bool stores_keys = false;  // a redelivery after a crash is skipped as a duplicate

  Upstream operator|(Upstream other) const {
    return {splits || other.splits, stores_keys || other.stores_keys};
  }
};

// Facts that also hold for the callers of a route. Error handlers and interceptors do not count.
struct Downstream {
  bool opens_unit = false;
  bool splits_stream = false;
  bool shares_unit = false;  // several messages can run in one
};

// Where a step stands among the sends of its route.
struct StepPosition {
  enum class Block : uint8_t { route, group, saga };  // the last two read a table
  Block block = Block::route;
  bool first = true;    // no send before it
  bool last = true;     // only steps without an effect follow
  bool chosen = false;  // only some messages come here
  bool fresh = true;    // no step with an effect is before or around it
};

class RouteGraph {
 public:
  // Indexes of calls(). Those of a route or a block are consecutive.
  struct Range {
    size_t begin = 0, end = 0;
    bool contains(size_t call) const { return begin <= call && call < end; }
  };
  struct Route {
    std::string id = {};
    bool has_own_id = false;
    Endpoint* endpoint = nullptr;              // its source; null after an error
    const ComponentInfo* component = nullptr;  // of the endpoint
    std::string source = {}, uri = {};         // of the endpoint
    bool is_inline = false;                    // it runs inside its caller, without a queue
    bool only_rewrites = false;                // no step has an effect outside the exchange
    bool only_shows = false;  // the same but for sends to a log, and no step ends the message
    bool only_sends = false;  // the same but for any sends
    bool sends_body = true;   // false only for a route inside the process that passes no body on
    bool keeps_messages = false;  // its source has each message until the route acknowledges it
    bool computes_targets = false;
    bool relays_sends = false;  // it makes the sends that transactions have stored
    // The data sources that it writes in its own transactions, or in those of its callers.
    std::set<std::string> writes = {};
    Range calls = {};
    size_t body = 0;  // its first call after those of error handlers and interceptors
    Upstream upstream = {};
    Downstream downstream = {};  // after finish(), also of the routes that it calls
    ErrorPolicy* errors = nullptr;
    std::string step = {};       // the id of the step that is being made
    StepPosition position = {};  // of that step
    std::string alias = {};      // the steps from here on also run under this name, as in a saga
    // If its steps pipeline: how many messages its source would run at once otherwise. Else 0.
    size_t concurrency = 0;
  };
  struct Call {
    enum class Kind : uint8_t {
      written,   // by a producer that is made at load time
      fallback,  // of a resilience policy
      computed,  // the URI is evaluated for each message
      listed,    // a possible target of a computed call
    };
    Kind kind = Kind::written;
    std::string source = {};  // Endpoint::source() of the target; empty if a message decides
    Producer* producer = nullptr;
    bool joins = false;         // a called route runs in the transaction of the step
    std::string deferred = {};  // the URI of a send that waits for the commit
    size_t uncertain_end = 0;   // the end of the innermost CallSites::Uncertain around it; 0: none
    bool captured = false;      // a transaction stores it, and a relay makes it
    bool tapped = false;        // nothing waits for it
    // Set by add_call().
    const Route* caller = nullptr;
    StepPosition position = {};
    std::string step = {};
    bool in_unit = false;
    bool stores_keys = false;  // as in Upstream

    // True if it makes its target a route that a step names.
    bool is_fixed() const { return kind == Kind::written || kind == Kind::fallback; }
  };

  static RouteGraph& of(BuildContext& context);
  // The route that is being built. Parts outside of routes share the one with an empty id.
  static Route& current(BuildContext& context);
  static void add_call(BuildContext& context, Call call);
  // Null if the current route has made none. Valid until the next call is added.
  static Call* last_call(BuildContext& context);

  // The result lives as long as the graph.
  Route& add_route(Route route);
  void begin_body(Route& route) const;
  // Indexes the calls, and passes the downstream facts on to the callers.
  void finish();

  const std::map<std::string, Route, std::less<>>& routes() const { return routes_; }
  std::span<Call> calls() { return calls_; }
  std::span<const Call> calls() const { return calls_; }
  size_t next_call() const { return calls_.size(); }
  // The routes that consume `source`, inline or from a queue.
  std::span<const Route* const> consumers(std::string_view source) const;
  // The indexes of the calls to `source`. They are known after finish(), as are the next two.
  std::span<const size_t> calls_to(std::string_view source) const;
  // The routes that compute a target.
  std::span<const Route* const> computing() const { return computing_; }
  // Gives each route its `own` bits, and those of all routes that it reaches by calls that `pass`.
  using Bits = std::map<const Route*, unsigned>;
  Bits pass_to_callers(const std::function<unsigned(const Route&)>& own,
                       const std::function<bool(size_t call, const Route& called)>& pass) const;
  // The route and those that it calls inline, each with the facts of its callers. A computed call
  // reaches the routes that no step names, and with `computed` all.
  std::map<std::string, Upstream> reach(const std::string& route, bool computed) const;
  // The same, but a computed call can reach only `candidates`. Without `taps`, no copy counts.
  std::map<std::string, Upstream> reach(const std::string& route, bool computed,
                                        std::span<const Route* const> candidates, bool taps) const;
  // Names a route by where its messages come from, for stored state that must keep its owner when
  // routes are reordered or move to another host. The best name is first. A called route has one
  // for each source that leads to it, so a further caller leaves the earlier names in the list.
  std::vector<std::string> origin_names(const std::string& route) const;

 private:
  std::map<std::string, Route, std::less<>> routes_;
  std::map<std::string, std::vector<const Route*>, std::less<>> consumers_;
  std::vector<Call> calls_;
  std::map<std::string, std::vector<size_t>, std::less<>> calls_to_;
  std::vector<const Route*> computing_, inline_;
  std::set<std::string> named_;  // the sources of all fixed calls
};

}  // namespace drom
