#include "spi/route_origins.hpp"

#include <algorithm>

#include "spi/capabilities.hpp"

namespace drom {

RouteOrigins& RouteOrigins::of(BuildContext& context) {
  return context.shared<RouteOrigins>([] { return std::make_shared<RouteOrigins>(); });
}

void RouteOrigins::add(BuildContext& context, Endpoint& source, bool has_own_id) {
  Route& route = of(context).routes_[std::string(context.route_id())];
  route.has_own_id = has_own_id;
  route.sends = &Holders::current_route(context);
  if (const NamedSource* const named = interface_of<NamedSource>(source)) {
    route.name = named->stable_name();
    route.has_subscriber = named->has_subscriber();
    return;
  }
  route.name = source.uri();
  const ComponentInfo* const component = context.registry().component_of(route.name);
  if (!route.sends->channel.empty() || (component && component->in_process != InProcess::no))
    route.channel = source.source();
}

RouteOrigins::Route* RouteOrigins::find(std::string_view route) {
  const auto at = routes_.find(route);
  return at == routes_.end() ? nullptr : &at->second;
}

// The routes with an outside source that lead to `route`, those with a subscriber first. With
// `computed`, every route that computes a target counts as a caller.
std::vector<const RouteOrigins::Route*> RouteOrigins::sources_of(const Route& route,
                                                                 bool computed) const {
  std::vector<const Route*> found = {&route};
  for (size_t i = 0; i < found.size(); ++i) {
    const std::string& channel = found[i]->channel;
    if (channel.empty()) continue;
    for (const auto& [id, caller] : routes_) {
      const bool calls =
          caller.sends->calls.contains(channel) || (computed && caller.sends->calls_any);
      if (calls && std::ranges::count(found, &caller) == 0) found.push_back(&caller);
    }
  }
  std::erase_if(found, [&](const Route* one) { return one == &route || !one->channel.empty(); });
  std::ranges::sort(found, {}, [](const Route* one) {
    return std::pair(!one->has_subscriber, std::string_view(one->name));
  });
  return found;
}

std::vector<std::string> RouteOrigins::names_of(const std::string& route) const {
  const Route& own = routes_.at(route);
  std::vector<std::string> out;
  for (const bool computed : {false, true}) {
    for (const Route* const source : sources_of(own, computed)) {
      std::string name = source->name + ">" + own.name;
      if (std::ranges::count(out, name) == 0) out.push_back(std::move(name));
    }
  }
  out.push_back(own.name);
  return out;
}

}  // namespace drom
