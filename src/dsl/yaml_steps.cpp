#include "dsl/yaml_steps.hpp"

#include <algorithm>

#include "dsl/yaml_hints.hpp"
#include "dsl/yaml_node_reader.hpp"
#include "dsl/yaml_reader.hpp"
#include "engine/stand_ins.hpp"

namespace drom {
namespace {

struct Misplaced {
  std::string_view name;
  std::string_view place;
};
constexpr Misplaced kMisplaced[] = {
    {"from", "at the top level of the file, or in `route:`"},
    {"onException",
     "at the top level of the file, of the steps of a route, or in `routeConfiguration:`"},
    {"errorHandler", "at the top level of the file, or in `route:`"},
    {"steps", "inside a step"},
    {"parameters", "inside `to:` or `from:`, beside `uri:`"},
    {"uri", "inside `to:`"},
};

// Where a name that is no step belongs; empty: nowhere.
std::string place_of(const std::string& name, YamlContext& context) {
  if (const std::string step = catalog::step_with_clause(context.registry, name); !step.empty()) {
    const bool has_steps = context.step_spec(step)->steps != StepsRule::none;
    return "inside `" + step + (has_steps ? ":`, beside its `steps:`" : ":`");
  }
  for (const Misplaced& known : kMisplaced)
    if (known.name == name) return std::string(known.place);
  return {};
}

void unknown_step(const YamlEntry& entry, const std::string& name, YamlContext& context) {
  const std::string handling = error_handling_hint(name, nullptr);
  if (const std::string place = place_of(name, context); !place.empty()) {
    context.error("E0308", entry.name_where, "'" + name + "' is no step",
                  "it stands " + place +
                      (handling.empty() ? "; check the indentation"
                                        : "; one `transacted` block takes `redeliveryPolicy` and "
                                          "`deadLetterUri` beside its `steps:`"));
    return;
  }
  if (!handling.empty() && !catalog::find(catalog::Kind::other, name))
    return context.error("E0308", entry.name_where, "'" + name + "' is no step", handling);
  const auto item = catalog::find(catalog::Kind::item, name);
  if (item && std::ranges::count(route_file_items(), name)) {
    context.error("E0308", entry.name_where, "'" + name + "' is no step",
                  "it stands at the top level of the file; check the indentation");
  } else if (item) {
    context.not_supported(entry.name_where, "the item", name, item);
  } else {
    catalog::Report report = catalog::unknown(context.registry, catalog::Kind::step, name);
    context.error(report.code, entry.name_where, std::move(report.what), std::move(report.hint),
                  report.cause);
  }
  // Check its children too, so that all errors are reported at once.
  if (!entry.value.is_map()) return;
  if (const YamlNode* const steps = entry.value.find("steps")) read_steps(*steps, context);
}

void read_step(const YamlNode& item, std::vector<StepSpec>& out, YamlContext& context) {
  if (item.is_scalar() && context.registry.step(item.text)) {
    context.error("E0310", item.where, "a step is a map", "write `- " + item.text + ": {}`");
    return;
  }
  if (!item.is_map() || item.entries.empty()) {
    context.wrong_kind(item, "a step", "a map", "write `- NAME: ...`, such as `- log: hello`");
    return;
  }
  const YamlEntry& entry = item.entries.front();
  for (size_t i = 1; i < item.entries.size(); ++i)
    context.error(
        "E0310", item.entries[i].name_where,
        "'" + item.entries[i].name + "' stands beside the step '" + entry.name + "'",
        "indent it under '" + entry.name + "' if it belongs there, or start a step with '- '");
  const std::string name =
      entry.name == "tod" ? "toD" : context.modern_name(entry, [&](const std::string& n) {
        return context.step_spec(n) || catalog::find(catalog::Kind::step, n);
      });
  const ConfigSpec* const spec = context.step_spec(name);
  if (!spec) {
    unknown_step(entry, name, context);
    return;
  }
  StepSpec step;
  step.name = name;
  step.where = entry.name_where;
  Trial trial(context.registry, context.diagnostics);
  read_node(*spec, entry.value, step, context);
  if (trial.excuse(StandIn::failure)) {
    std::erase_if(step.options, [](const OptionText& option) {
      return option.name != "id" && option.name != "disabled";
    });
    step = {"process", step.where, step.options, {}, {}, {}, false, trial.failure()};
  }
  out.push_back(std::move(step));
}

}  // namespace

std::vector<StepSpec> read_steps(const YamlNode& list, YamlContext& context) {
  std::vector<StepSpec> out;
  if (list.is_null()) return out;
  if (!list.is_list()) {
    context.wrong_kind(list, "'steps'", "a list", "start each step with '- '");
    return out;
  }
  for (const YamlNode& item : list.items) read_step(item, out, context);
  return out;
}

}  // namespace drom
