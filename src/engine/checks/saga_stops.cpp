#include "base/text.hpp"
#include "config/uri_text.hpp"
#include "engine/checks/checks.hpp"
#include "expr/guess.hpp"
#include "spi/route_graph.hpp"
#include "spi/step_support.hpp"

namespace drom {
namespace {

constexpr Hazard kInCalledRoute{Guess::no_effect, "stop-in-called-route", {0, 5}};
constexpr const char* kCure =
    "to end the saga, put sagaComplete or sagaReject behind the sagaStep, in a filter if need be";

// NOLINTBEGIN(misc-no-recursion): as deep as the route files; each route is visited once
class StopFinder {
 public:
  StopFinder(const ContextSpec& spec, std::span<const BuiltRoute> routes, BuildContext& context)
      : context_(context) {
    const auto& graph = RouteGraph::of(context).routes();
    for (size_t i = 0; i < spec.routes.size(); ++i)
      if (const auto route = graph.find(routes[i].runner->id());
          route != graph.end() && route->second.is_inline)
        inline_[route->second.source] = &spec.routes[i];
  }

  // Calls found() for each `stop`, and for each call of a route that can end in one.
  void visit(const StepSpec& node,
             const std::function<void(const Location&, const std::string& route)>& found) {
    // In these, `stop` ends one part.
    if (is_among(node.name, {"split", "multicast"}) || is_disabled(node, context_)) return;
    if (node.name == "stop") found(node.where, "");
    if (const OptionText* const uri = node.find(node.name == "to" ? "uri" : "action"))
      if (const std::string source = source_of(*uri); can_stop(source)) found(uri->where, source);
    for (const std::vector<StepSpec>* const nodes : {&node.steps, &node.clauses})
      for (const StepSpec& inner : *nodes) visit(inner, found);
  }

 private:
  std::string source_of(const OptionText& uri) const {
    Diagnostics reported;
    const EndpointUri parts =
        split_uri(resolve_uri(uri.text, context_.properties(), {}, reported).value_or(""));
    return parts.scheme + ":" + parts.path;
  }

  bool can_stop(const std::string& source) {
    const auto route = inline_.find(source);
    if (route == inline_.end()) return false;
    const auto [known, is_new] = stops_.emplace(source, false);
    bool& stops = known->second;
    if (!is_new) return stops;
    for (const StepSpec& step : route->second->steps)
      visit(step, [&stops](const Location&, const std::string&) { stops = true; });
    return stops;
  }

  BuildContext& context_;
  std::map<std::string, const RouteSpec*> inline_;  // by source
  std::map<std::string, bool> stops_;
};
// NOLINTEND(misc-no-recursion)

}  // namespace

void check_saga_stops(const ContextSpec& spec, std::span<const BuiltRoute> routes,
                      BuildContext& context, Diagnostics& out) {
  StopFinder finder(spec, routes, context);
  const auto warn = [&out](const Location& where, const std::string& route) {
    out.warning(code_of(route.empty() ? Hazard(Guess::no_effect) : kInCalledRoute), where,
                (route.empty() ? "`stop`" : "the `stop` in " + route) +
                    " ends only the action of this step, and the saga goes on with its next step",
                kCure);
  };
  for (const StepSpec* const saga : enabled_nodes(spec)) {
    if (saga->name != "saga" || !saga->find("name")) continue;
    for (const std::vector<StepSpec>* const nodes : {&saga->steps, &saga->clauses})
      for (const StepSpec* const node : enabled_nodes(*nodes))
        if (is_among(node->name, {"sagaStep", "reminder"})) finder.visit(*node, warn);
  }
}

}  // namespace drom
