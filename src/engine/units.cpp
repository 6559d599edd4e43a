#include "engine/units.hpp"

#include <algorithm>
#include <set>

namespace drom {
namespace {

std::string_view without_query(std::string_view uri) { return uri.substr(0, uri.find('?')); }

class Search {
 public:
  Search(const ContextSpec& context, const Registry& registry)
      : context_(context), registry_(registry) {}

  bool in(const std::vector<StepSpec>& steps) {
    return std::ranges::any_of(steps, [this](const StepSpec& step) {
      const StepInfo* const info = registry_.step(step.name);
      if ((info && info->traits.opens_unit) || in(step.steps) || in(step.clauses)) return true;
      const std::string_view uri = without_query(step.text("uri"));
      const ComponentInfo* const target = registry_.component(uri.substr(0, uri.find(':')));
      return target && target->calls_route && seen_.emplace(uri).second && behind(uri);
    });
  }

 private:
  bool behind(std::string_view uri) {
    return std::ranges::any_of(context_.routes, [&](const RouteSpec& route) {
      return without_query(route.from.text("uri")) == uri && in(route.steps);
    });
  }

  const ContextSpec& context_;
  const Registry& registry_;
  std::set<std::string, std::less<>> seen_;
};

}  // namespace

bool has_unit(const RouteSpec& route, const ContextSpec& context, const Registry& registry) {
  return Search(context, registry).in(route.steps);
}

}  // namespace drom
