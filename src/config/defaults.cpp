#include "config/defaults.hpp"

#include <algorithm>

#include "base/text.hpp"
#include "config/option_value.hpp"
#include "config/renewal.hpp"
#include "drom/base/assert.hpp"

namespace drom {
namespace {

constexpr LaterDefault kOwnHandlers{
    {0, 5},
    "file",
    "The handlers of a file that has routes cover only these routes. A file without routes shares its handlers."};
constexpr LaterDefault kExtendedBatches{
    {0, 5}, "true", "Batches also pass through `direct:` routes and further steps."};
constexpr LaterDefault kTransientErrors{
    {0, 5},
    "transient",
    "Handlers and HTTP callers get an error that no table knows as one to try again."};
constexpr LaterDefault kMaskedTokens{
    {0, 5}, "true", "A token in the path of a URL is masked in metrics and traces."};
constexpr LaterDefault kCamelDuration{
    {0, 5}, "true", "The properties `camel.main.durationMax*` end the run."};
constexpr LaterDefault kProvedEvents{
    {0, 5}, "true", "A proof fails if none of its events reaches its end without a fault."};

}  // namespace

bool LaterDefault::fits(const std::function<bool(std::string_view)>& is_written) const {
  return std::ranges::none_of(split_list(unless), is_written) &&
         (only_with.empty() || std::ranges::any_of(split_list(only_with), is_written));
}

std::string LaterDefault::described() const {
  const auto as_code = [](const std::string& name) { return "`" + name + "`"; };
  if (unless.empty()) return std::string(effect);
  return std::string(effect) + " The first default stays beside " +
         separated(split_list(unless), " or ", as_code) + ".";
}

Release defaults_of(const PropertySource& properties) {
  Diagnostics reported_by_the_engine;
  return read_release(properties, kDefaultsProperty, reported_by_the_engine);
}

const ConfigSpec& project_spec() {
  static const ConfigSpec kSpec = [] {
    ConfigSpec spec;
    spec.name = "the project";
    spec.options = {
        {.name = "drom.handlerScope", .fallback = "project", .later = &kOwnHandlers},
        {.name = "drom.extendedBatches", .fallback = "false", .later = &kExtendedBatches},
        {.name = "drom.unknownErrors", .fallback = "rejected", .later = &kTransientErrors},
        {.name = "drom.maskUrlTokens", .fallback = "false", .later = &kMaskedTokens},
        {.name = "drom.obeyCamelDuration", .fallback = "false", .later = &kCamelDuration},
        {.name = "drom.proofNeedsEvents", .fallback = "false", .later = &kProvedEvents}};
    return spec;
  }();
  return kSpec;
}

std::string project_option(const PropertySource& properties, std::string_view name) {
  if (std::optional<std::string> written = properties.property(name))
    return std::string(trimmed(resolved_property(properties, name).value_or(*written)));
  const ConfigSpec& spec = project_spec();
  const auto option = std::ranges::find(spec.options, name, &OptionSpec::name);
  DROM_ASSERT(option != spec.options.end());
  KeptDefaults::note(properties, spec.name, *option, {});
  return defaults_of(properties) >= option->later->since ? std::string(option->later->value)
                                                         : option->fallback;
}

void KeptDefaults::note(const PropertySource& properties, std::string_view owner,
                        const OptionSpec& option, const Location& where) {
  const Renewable* const of_engine = Renewable::of(properties);
  KeptDefaults* const kept = of_engine ? of_engine->kept_defaults() : nullptr;
  if (!kept || defaults_of(properties) >= option.later->since) return;
  const std::lock_guard lock(kept->mutex_);
  Kept& one = kept->kept_[option.name + " of " + std::string(owner)];
  one.first = option.fallback.empty() ? "unset" : option.fallback;
  one.later = option.later;
  if (where.file) one.places.emplace(*where.file, where.line);
}

std::vector<std::string> KeptDefaults::paragraphs() const {
  const std::lock_guard lock(mutex_);
  std::vector<std::string> out;
  for (const auto& [name, one] : kept_) {
    std::string& text = out.emplace_back(
        name + " changes from " + one.first + " to " + std::string(one.later->value) + " with " +
        std::string(kDefaultsProperty) + "=" + release_text(one.later->since) + "\n  " +
        one.later->described() + "\n");
    for (const auto& [file, line] : one.places)
      text += "  at " + file + ":" + std::to_string(line) + "\n";
  }
  return out;
}

}  // namespace drom
