// Warns at load time about an SQL inbox that can skip a message whose work has not happened. Inboxes
// record themselves while they are made; the planner asks for the report after the last route.
#pragma once

#include <list>
#include <set>
#include <string>
#include <vector>

#include "spi/route_graph.hpp"

namespace drom {

class InboxChecks {
 public:
  struct Inbox {
    Location where;
    std::string data_source;
    bool captures_sends = false;
    bool eager_by_default = false;
    // Set by add().
    bool in_unit = false;
    RouteGraph::Range calls = {};
  };

  static InboxChecks& of(BuildContext& context);

  // Call it after the steps of the inbox are built; `first_call` is the first of theirs.
  void add(Inbox inbox, size_t first_call, BuildContext& context);
  void report(BuildContext& context);

 private:
  // A route with what its caller has opened.
  struct Visit {
    const RouteGraph::Route* route;
    bool in_unit;
    const Inbox* inbox;  // whose key is in the open transaction
    bool has_source = true;
    auto operator<=>(const Visit&) const = default;
  };

  void warn_of_eager_keys(const Visit& visit, Diagnostics& diagnostics);
  void warn_of_send(const Inbox& inbox, const std::string& uri, Diagnostics& diagnostics);

  std::map<const RouteGraph::Route*, std::list<Inbox>> inboxes_;  // inner ones first
  std::set<const Inbox*> reported_;
};

}  // namespace drom
