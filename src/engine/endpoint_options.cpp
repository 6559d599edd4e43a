#include "engine/endpoint_options.hpp"

#include <algorithm>
#include <array>

#include "config/option_value.hpp"
#include "config/properties.hpp"
#include "config/uri_text.hpp"
#include "engine/catalog/catalog.hpp"
#include "engine/engine_properties.hpp"
#include "spi/step_support.hpp"

namespace drom {
namespace {

// A leading property placeholder can hold the whole URL.
void complete_url(const std::string& scheme, const PropertySource& properties, OptionText& url) {
  Diagnostics ignored;
  const auto text = resolve_uri(url.text, properties, url.where, ignored);
  if (text && whole_url(scheme, *text) != *text) url.text = whole_url(scheme, url.text);
}

// The endpoint's own options win over those of its component.
void add_component_options(const std::string& component, const ConfigSpec& spec,
                           const PropertySource& properties, const Location& where,
                           std::vector<OptionText>& options) {
  const auto look = [&](const std::string& name) {
    const auto same = [&](const OptionText& option) { return same_option(option.name, name); };
    if (std::ranges::any_of(options, same)) return;
    // Camel's components have both brokerUrl and brokerURL.
    const std::string capital =
        name.ends_with("Url") ? name.substr(0, name.size() - 2) + "RL" : name;
    const std::array spellings{name, dashed(name), capital};
    for (const std::string& spelling : spellings) {
      if (&spelling != spellings.data() && spelling == name) continue;
      std::optional<std::string> text =
          properties.property("camel.component." + component + "." + spelling);
      if (!text) continue;
      options.push_back(option_text(name, std::move(*text), where));
      return;
    }
  };
  for (const OptionSpec& option : spec.options)
    if (!option.path) look(option.name);
  for (const ForeignOption& option : spec.foreign) look(option.name);
  // Names that only a list of the settings can give: configuration.brokers, arg.queue.x-expires.
  const auto* const listed = dynamic_cast<const EngineProperties*>(&properties);
  if (!listed) return;
  for (const std::string& setting : listed->settings()) {
    const auto written = setting_below(setting, "camel.component." + component);
    const std::string name = written ? component_option(spec, *written) : "";
    const auto same = [&](const OptionText& option) { return same_option(option.name, name); };
    if (name.empty() || std::ranges::any_of(options, same)) continue;
    options.push_back(option_text(name, properties.property(setting).value_or(""), where));
  }
}

}  // namespace

std::string path_option(const ConfigSpec& spec) {
  const auto found = std::ranges::find(spec.options, true, &OptionSpec::path);
  return found == spec.options.end() ? std::string() : found->name;
}

std::string component_option(const ConfigSpec& spec, std::string_view written) {
  written = setting_below(written, "configuration").value_or(written);
  const std::string folded = folded_setting(written);
  for (const OptionSpec& option : spec.options)
    if (!option.path && folded_setting(option.name) == folded) return option.name;
  for (const std::string& prefix : spec.free_prefixes) {
    std::optional<std::string_view> rest = setting_below(written, prefix);
    // The name of a variable has lost its dots and its case.
    if (!rest || rest->empty() || written.find_first_of(".[") == std::string_view::npos) continue;
    if (rest->starts_with('[') && rest->ends_with(']')) rest = rest->substr(1, rest->size() - 2);
    return prefix + std::string(*rest);
  }
  return {};
}

std::vector<OptionText> endpoint_options(const EndpointUri& uri,
                                         const std::vector<OptionText>& parameters,
                                         const ComponentInfo& component, const ConfigSpec& spec,
                                         const PropertySource& properties, const Location& where) {
  std::vector<OptionText> out;
  const std::string path = path_option(spec);
  if (!path.empty() && !uri.path.empty())
    out.push_back(option_text(path, path == "httpUri" ? uri.target : uri.path, where));
  // All parameters after `stub:kafka:orders` belong to the stubbed endpoint.
  const auto is_foreign = [&](const std::string& name) {
    return component.stands_in && !uri.path.empty() && same_option(name, path);
  };
  for (const auto& [name, value] : uri.query)
    if (!is_foreign(name)) out.push_back(option_text(name, value, where));
  for (const OptionText& parameter : parameters) {
    // An unset option leaves its place to the component's. The path has an error of its own.
    const bool unset = !same_option(parameter.name, path) && is_unset(parameter, properties);
    if (unset || is_foreign(parameter.name)) continue;
    out.push_back(parameter);
    if (path == "httpUri" && same_option(parameter.name, path))
      complete_url(uri.scheme, properties, out.back());
  }
  add_component_options(uri.scheme, spec, properties, where, out);
  return out;
}

void add_foreign_options(const Registry& registry, const std::string& scheme,
                         const std::vector<OptionText>& options, ConfigSpec& spec) {
  if (spec.free_parameters) return;  // they are sent as they are
  for (const OptionText& option : options)
    if (const auto known = catalog::find_option(catalog::Kind::endpoint, scheme, option.name))
      spec.foreign.push_back({option.name, catalog::hint(registry, known)});
}

std::vector<OptionText> stub_options(const EndpointUri& uri,
                                     const std::vector<OptionText>& parameters,
                                     const std::string& path_option, const Location& where) {
  std::string name = uri.target;
  if (uri.path.empty()) {
    std::string path;
    for (const auto& [option, value] : uri.query)
      if (same_option(option, path_option)) path = value;
    for (const OptionText& parameter : parameters)
      if (same_option(parameter.name, path_option)) path = parameter.text;
    if (!path.empty()) name = uri.scheme + ":" + path;
  }
  return {option_text("name", std::move(name), where)};
}

std::vector<std::pair<std::string, std::string>> written_options(
    std::string_view uri, const std::vector<OptionText>& parameters,
    const PropertySource& properties) {
  Diagnostics ignored;  // the step reports its placeholders
  auto out = split_uri(resolve_placeholders(uri, properties, {}, ignored).value_or("")).query;
  for (const OptionText& parameter : parameters)
    if (const auto text = resolve_placeholders(parameter.text, properties, {}, ignored))
      out.emplace_back(parameter.name, *text);
  return out;
}

}  // namespace drom
