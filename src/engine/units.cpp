#include "engine/units.hpp"

#include <algorithm>
#include <set>

#include "engine/endpoint_options.hpp"
#include "engine/uri.hpp"
#include "spi/streaming.hpp"

namespace drom {
namespace {

class Search {
 public:
  using Wanted = std::function<bool(const StepSpec&)>;
  Search(const ContextSpec& context, const Registry& registry, Wanted wanted)
      : context_(context), registry_(registry), wanted_(std::move(wanted)) {}

  bool in(const std::vector<StepSpec>& steps) {
    return std::ranges::any_of(steps, [this](const StepSpec& step) {
      if (wanted_(step) || in(step.steps) || in(step.clauses)) return true;
      const std::string uri = channel_of(step);
      return !uri.empty() && seen_.emplace(uri).second && behind(uri);
    });
  }

 private:
  // "scheme:path" of an endpoint that calls a route, however it is written; else empty.
  std::string channel_of(const StepSpec& step) const {
    EndpointUri uri = split_uri(step.text("uri"));
    const ComponentInfo* const component = registry_.component(uri.scheme);
    if (!component || !component->calls_route) return {};
    for (const OptionText& parameter : step.parameters)
      if (parameter.name == path_option(component->spec())) uri.path = parameter.text;
    return uri.scheme + ':' + uri.path;
  }

  bool behind(std::string_view uri) {
    return std::ranges::any_of(context_.routes, [&](const RouteSpec& route) {
      return channel_of(route.from) == uri && in(route.steps);
    });
  }

  const ContextSpec& context_;
  const Registry& registry_;
  Wanted wanted_;
  std::set<std::string, std::less<>> seen_;
};

}  // namespace

bool has_unit(const RouteSpec& route, const ContextSpec& context, const Registry& registry) {
  const auto opens_unit = [&](const StepSpec& step) {
    const StepInfo* const info = registry.step(step.name);
    return info && info->traits.opens_unit;
  };
  return Search(context, registry, opens_unit).in(route.steps);
}

bool splits_streams(const RouteSpec& route, const ContextSpec& context, const Registry& registry) {
  return Search(context, registry, is_streaming_split).in(route.steps);
}

}  // namespace drom
