// Warns of a `stop` in an action, which looks as if it ended the saga.
#include "base/text.hpp"
#include "config/uri_text.hpp"
#include "expr/guess.hpp"
#include "saga/plan/plan_checks.hpp"
#include "spi/load/late_checks.hpp"
#include "spi/step_support.hpp"

namespace drom::saga {
namespace {

constexpr Hazard kInCalledRoute{Guess::no_effect, "stop-in-called-route"};

// NOLINTBEGIN(misc-no-recursion): as deep as the route files; each route is visited once
class StopFinder {
 public:
  using Found = std::function<void(const Location&, const std::string& route)>;
  StopFinder(const LateChecks::Callable& routes, BuildContext& context)
      : routes_(routes), context_(context) {}

  // Reports each `stop`, and each call of a route that can end in one.
  void visit(const StepSpec& node, const Found& found) {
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
    std::string out = resolve_uri(uri.text, context_.properties(), {}, reported).value_or("");
    if (const size_t slashes = out.find("://"); slashes != kNone) out.erase(slashes + 1, 2);
    return out.substr(0, out.find('?'));
  }

  bool can_stop(const std::string& source) {
    const auto route = routes_.find(source);
    if (route == routes_.end()) return false;
    const auto [known, is_new] = stops_.emplace(source, false);
    bool& stops = known->second;
    if (!is_new) return stops;
    for (const StepSpec& step : route->second->steps)
      visit(step, [&stops](const Location&, const std::string&) { stops = true; });
    return stops;
  }

  const LateChecks::Callable& routes_;
  BuildContext& context_;
  std::map<std::string, bool> stops_;  // by source
};
// NOLINTEND(misc-no-recursion)

}  // namespace

void check_stops(const StepSpec& step, BuildContext& context) {
  LateChecks::of(context).all.emplace_back([step, &context](const LateChecks::Callable& routes,
                                                            Diagnostics& out) {
    StopFinder(routes, context).visit(step, [&out](const Location& where, const std::string& route) {
      out.warning(
          code_of(route.empty() ? Hazard(Guess::no_effect) : kInCalledRoute), where,
          (route.empty() ? "`stop`" : "the `stop` in " + route) +
              " ends only the action of this step, and the saga goes on with its next step",
          "to end the saga, put sagaComplete or sagaReject behind the sagaStep, in a filter if need be");
    });
  });
}

}  // namespace drom::saga
