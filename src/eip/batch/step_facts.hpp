// What a built step does, for the plan of its route. The planner notes what the registry and the route
// graph tell, and a step adds what only it knows. Load time.
#pragma once

#include "machines/batch_pace.hpp"
#include "spi/route_graph.hpp"

namespace drom {

struct PartPlan;

struct StepFacts {
  // Of a block that asks for batches.
  struct Block {
    size_t size = 1;
    Location where = {};        // of the option
    bool fails_later = false;   // a send that waits for the commit can fail although that stands
    std::string obstacle = {};  // why its own steps cannot share a transaction
    mutable BatchPace pace = {};
  };

  std::string name;
  Location where;
  StepTraits traits;
  bool plain = false;
  bool takes_batches = false;
  bool runs_code = false;      // of the user, in C++
  bool only_rewrites = false;  // although its traits do not say so
  bool intercepted = false;
  bool reads_shared = false;  // variables that outlive the exchange
  bool writes_shared = false;
  // Its children get groups from memory, whose members can differ when they come again.
  enum class Regroups : uint8_t { no, bodies, messages } regroups = Regroups::no;
  RouteGraph::Range calls = {};  // with those of its children
  Block block = {};
  std::weak_ptr<const PartPlan> parts = {};  // of a split
  std::vector<std::shared_ptr<const StepFacts>> children = {};
};

// The facts of all routes of one shard.
struct Declarations {
  struct Route {
    Pipeline* steps = nullptr;
    bool has_completions = false;
  };

  static Declarations& of(BuildContext& context) {
    return context.shared<Declarations>(std::make_shared<Declarations>);
  }
  // Of the step that is being built. One that is built without the planner gets a spare one.
  StepFacts& current() { return open.empty() ? spare : *open.back(); }

  std::vector<std::shared_ptr<StepFacts>>
      open;  // the step that is being built, and those around it
  std::map<std::string, Route, std::less<>> routes;
  std::vector<std::weak_ptr<PartPlan>> splits;
  bool writes_shared = false;  // any step does
  StepFacts spare;
};

}  // namespace drom
