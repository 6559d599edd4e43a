#include "engine/checks/written.hpp"

#include <algorithm>

#include "config/option_value.hpp"
#include "config/uri_text.hpp"
#include "engine/endpoint_options.hpp"
#include "engine/prepare/walk.hpp"
#include "spi/option_sides.hpp"
#include "spi/step_support.hpp"

namespace drom {
namespace {

void add_enabled(std::span<const StepSpec> nodes, std::vector<const StepSpec*>& out) {
  for (const StepSpec& node : nodes) {
    if (node.text("disabled") == "true") continue;
    out.push_back(&node);
    add_enabled(node.steps, out);
    add_enabled(node.clauses, out);
  }
}

// Sources, and targets that are made for each message.
std::optional<EndpointMention> mention_in(const StepSpec& node, const Registry& registry) {
  const StepTraits traits = traits_of(node, registry);
  if (!traits.polls && !traits.computes_uri && !traits.lists_targets) return std::nullopt;
  const OptionSide side = traits.polls ? OptionSide::source : OptionSide::target;
  if (const OptionText* const uri = node.find("uri"))
    return EndpointMention{uri->text, node.parameters, uri->where, side, true};
  const OptionText* const option = node.find("expression");
  if (!option || !traits.delimiter_option.empty()) return std::nullopt;
  const ExpressionSpec& uri = option->expression;
  if (uri.language != "simple" && uri.language != "constant") return std::nullopt;
  return EndpointMention{uri.text, {}, option->where, side, true};
}

std::vector<EndpointMention> mentions_in(const ContextSpec& spec, BuildContext& context) {
  std::vector<EndpointMention> out = std::exchange(FixedTargets::of(context).all, {});
  for (const RouteSpec& route : spec.routes)
    if (const OptionText* const uri = route.from.find("uri"))
      out.push_back(
          {uri->text, route.from.parameters, uri->where, OptionSide::source, false, &route});
  for (const StepSpec* const node : enabled_nodes(spec))
    if (std::optional<EndpointMention> one = mention_in(*node, context.registry()))
      out.push_back(std::move(*one));
  return out;
}

void read_written_options(const EndpointUri& uri, const PropertySource& properties,
                          WrittenEndpoint& out) {
  Diagnostics reported;
  const EndpointMention& mention = out.mention;
  for (OptionText& option : endpoint_options(uri, mention.parameters, *out.component, *out.spec,
                                             properties, mention.where)) {
    std::optional<std::string> text = resolve_placeholders(option.text, properties, {}, reported);
    if (!text) continue;
    option.text = std::move(*text);
    const OptionSpec* const declared = out.declared(option.name);
    if (declared) option.name = declared->name;
    const bool is_path = declared && declared->path;
    if (is_path) out.path = option.text;
    const auto same = [&](const std::string& name) { return same_option(name, option.name); };
    if (is_path || std::ranges::any_of(mention.parameters, same, &OptionText::name) ||
        std::ranges::any_of(uri.query, [&](const auto& one) { return same(one.first); }))
      out.own.push_back(option);
    out.all.push_back(std::move(option));
  }
}

}  // namespace

std::vector<const StepSpec*> enabled_nodes(std::span<const StepSpec> nodes) {
  std::vector<const StepSpec*> out;
  add_enabled(nodes, out);
  return out;
}

std::vector<const StepSpec*> enabled_nodes(const ContextSpec& spec) {
  std::vector<const StepSpec*> out;
  const auto add_handlers = [&](const auto& owner) {
    add_enabled(owner.on_exceptions, out);
    add_enabled(owner.arounds, out);
  };
  for (const RouteSpec& route : spec.routes) {
    add_enabled(route.steps, out);
    add_handlers(route);
  }
  for (const RouteConfigurationSpec& one : spec.configurations) add_handlers(one);
  add_handlers(spec);
  return out;
}

const OptionSpec* WrittenEndpoint::declared(std::string_view name) const {
  for (const OptionSpec& option : spec->options)
    if (same_option(option.name, name)) return &option;
  return nullptr;
}

std::vector<WrittenEndpoint> written_endpoints(const ContextSpec& spec, BuildContext& context) {
  std::vector<WrittenEndpoint> out;
  std::map<const ComponentInfo*, std::shared_ptr<const ConfigSpec>> specs;
  for (EndpointMention& mention : mentions_in(spec, context)) {
    Diagnostics reported;
    const EndpointUri uri =
        split_uri(resolve_uri(mention.uri, context.properties(), {}, reported).value_or(""));
    const ComponentInfo* const component = context.registry().component(uri.scheme);
    if (!component || component->stands_in) continue;
    std::shared_ptr<const ConfigSpec>& declared = specs[component];
    if (!declared) declared = std::make_shared<const ConfigSpec>(component->spec());
    out.push_back({std::move(mention), component, declared,
                   context.registry().find<UsageRules>(declared->name)});
    read_written_options(uri, context.properties(), out.back());
  }
  return out;
}

}  // namespace drom
