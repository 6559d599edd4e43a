// The routes of a C++ program as the tree of a route file, in which a diagnosis looks up options and beans.
#include "base/thrown.hpp"
#include "drom/app.hpp"
#include "engine/inside.hpp"
#include "prove/route_text.hpp"

namespace drom::prove {
namespace {

YamlNode map_of_options(const std::vector<OptionText>& options) {
  YamlNode out;
  for (const OptionText& option : options)
    put(out, option.name, text_node(option.text + option.expression.text));
  return out;
}

YamlNode item_named(const std::string& name, YamlNode value, const Location& where) {
  YamlNode out;
  put(out, name, std::move(value));
  out.where = where;
  return out;
}

// NOLINTNEXTLINE(misc-no-recursion): as deep as the steps are nested
YamlNode list_of_steps(const std::vector<StepSpec>& steps) {
  YamlNode out;
  out.kind = YamlNode::Kind::list;
  for (const StepSpec& step : steps) {
    YamlNode options = map_of_options(step.options);
    put(options, "parameters", map_of_options(step.parameters));
    put(options, "clauses", list_of_steps(step.clauses));
    put(options, "steps", list_of_steps(step.steps));
    out.items.push_back(item_named(step.name, std::move(options), step.where));
  }
  return out;
}

YamlNode tree_of_program(const ContextSpec& spec) {
  YamlNode out = list_of_steps({}), beans = out;
  for (const BeanSpec& bean : spec.beans) {
    YamlNode& one = beans.items.emplace_back(
        item_named("properties", map_of_options(bean.properties), bean.where));
    put(one, "name", text_node(bean.name));
    put(one, "type", text_node(bean.type));
  }
  out.items.push_back(item_named("beans", std::move(beans), {}));
  out.items.push_back(list_of_steps(spec.on_exceptions));
  for (const RouteSpec& route : spec.routes)
    for (const auto& steps :
         {std::vector{route.from}, route.steps, route.on_exceptions, route.arounds})
      out.items.push_back(list_of_steps(steps));
  return out;
}

}  // namespace

void add_program(const std::function<void(App&)>& setup, Scenario& scenario,
                 Diagnostics& problems) {
  EngineOptions options;
  options.properties = load_properties(scenario.defines, scenario.folders, problems);
  App app(std::move(options));
  try {
    setup(app);
  } catch (...) {
    const Error error = caught_error("the function that adds the routes threw");
    return problems.error("E0414", {}, error.what, error.hint);
  }
  app.engine().add(app.routes().take());
  scenario.setup = setup;
  scenario.program = tree_of_program(EngineInside{app.engine()}.spec());
  find_engine_tables(scenario);
}

}  // namespace drom::prove
