#include "engine/prepare/route_settings.hpp"

#include <algorithm>

#include "config/option_value.hpp"
#include "config/properties.hpp"
#include "config/uri_text.hpp"
#include "engine/around/uri_pattern.hpp"
#include "engine/prepare/walk.hpp"
#include "spi/specs/route_template.hpp"

namespace drom {
namespace {

// Empty if it is not set.
std::string main_setting(const std::string& name, BuildContext& context) {
  for (const char* const group : {"camel.main.", "camel.springboot."})
    if (context.properties().property(group + name))
      return resolve_placeholders("{{" + (group + name) + "}}", context.properties(), {},
                                  context.diagnostics())
          .value_or("");
  return {};
}

// Patterns for the id or the source of a route.
class RoutePatterns {
 public:
  RoutePatterns(const std::string& setting, BuildContext& context) : context_(context) {
    for (const std::string& text : split_list(main_setting(setting, context)))
      patterns_.emplace_back(text, context);
  }
  bool empty() const { return patterns_.empty(); }

  bool match(const RouteSpec& route) const {
    if (empty()) return false;
    Diagnostics ignored;  // a route that is left out may lack its properties
    const PropertySource& properties = context_.properties();
    const std::string id = resolve_placeholders(route.id, properties, {}, ignored).value_or("");
    const std::string written(route.from.text("uri"));
    const std::string uri = resolve_uri(written, properties, {}, ignored).value_or(written);
    std::vector<std::string> names = {normal_uri(uri, route.from.parameters, context_)};
    if (!id.empty()) names.insert(names.end(), {id, normal_uri(id, {}, context_)});
    return std::ranges::any_of(patterns_, [&](const UriPattern& pattern) {
      return std::ranges::any_of(names, [&](const auto& name) { return pattern.matches(name); });
    });
  }

 private:
  BuildContext& context_;
  std::vector<UriPattern> patterns_;
};

}  // namespace

void add_templated_routes_of_settings(ContextSpec& spec, const EngineProperties& properties,
                                      BuildContext& context) {
  std::map<std::string, StepSpec> uses;
  for (const std::string& setting : properties.settings()) {
    std::string_view rest = setting_below(setting, "camel.route-template").value_or("");
    rest = setting_below(rest, "config").value_or(rest);  // as Spring Boot writes it
    const size_t close = rest.find("].");
    if (!rest.starts_with('[') || close == std::string_view::npos) continue;
    const std::string id(rest.substr(1, close - 1));
    const std::string name(rest.substr(close + 2));
    const std::string value = properties.property(setting).value_or("");
    const Location where = properties.where(setting);
    const auto [use, added] = uses.try_emplace(id);
    StepSpec& node = use->second;
    if (added) set_text(node.options, "routeId", id, node.where = where);
    if (same_option(name, "templateId")) {
      set_text(node.options, "routeTemplateRef", value, node.where = where);
    } else if (same_option(name, "routeId")) {
      set_text(node.options, "routeId", value, where);
    } else {
      node.clauses.emplace_back().set("name", name).set("value", value).where = where;
    }
  }
  for (auto& [id, node] : uses) {
    if (node.find("routeTemplateRef"))
      spec.templated_routes.push_back(
          std::make_shared<TemplatedRouteSpec>(TemplatedRouteSpec{std::move(node), {}}));
    else
      context.diagnostics().error("E0202", node.where, "the route '" + id + "' names no template",
                                  "set camel.route-template[" + id + "].template-id");
  }
}

void select_routes(ContextSpec& spec, BuildContext& context) {
  const RoutePatterns included("routeFilterIncludePattern", context);
  const RoutePatterns excluded("routeFilterExcludePattern", context);
  const size_t left_out = std::erase_if(spec.routes, [&](const RouteSpec& route) {
    return excluded.match(route) || (!included.empty() && !included.match(route));
  });
  if (left_out > 0 && spec.routes.empty())
    context.diagnostics().warning("E0511", {}, "the route filter leaves no route",
                                  "its patterns are matched against route ids and source URIs");
  const bool none = parse_boolean(main_setting("autoStartup", context)) == false;
  const RoutePatterns stopped("autoStartupExcludePattern", context);
  for (RouteSpec& route : spec.routes)
    if (none || stopped.match(route)) set_text(route.options, "autoStartup", "false", route.where);
}

}  // namespace drom
