// A component that stands for other steps and endpoints. Bound in the registry under its scheme, it
// rewrites each `from` and `to` that names it before the routes are built. Stubbed uses, and those
// with invalid options, stay as they are. Load time; problems go to context.diagnostics().
#pragma once

#include "drom/spi/build_context.hpp"
#include "drom/spi/registry.hpp"

namespace drom {

struct AliasUse {
  StepSpec& node;
  const Config& config;  // of the endpoint
  const ContextSpec& spec;
  BuildContext& context;
  // `to`: the expression that has certainly made the body; null if that is not known.
  const ExpressionSpec* body = nullptr;
  // The rewriter adds steps here. `from`: they begin the route. `to`: they run before `body`.
  std::vector<StepSpec> steps = {};

  void set_uri(const std::string& uri) {
    node.parameters.clear();
    for (OptionText& option : node.options)
      if (option.name == "uri") option.text = uri;
  }
  void add_parameter(std::string name, std::string text) {
    OptionText& option = node.parameters.emplace_back();
    option.name = std::move(name);
    option.text = std::move(text);
    option.where = node.where;
  }
  // Adds a step such as setHeader. `name` is empty for setBody.
  void add_step(std::string step, std::string name, ExpressionSpec value) {
    StepSpec& added = steps.emplace_back();
    added.name = std::move(step);
    added.where = value.where = node.where;
    if (!name.empty()) added.set("name", std::move(name));
    added.set("expression", std::move(value));
    for (OptionText& option : added.options) option.where = node.where;
  }
};

enum class BodyEffect : uint8_t {
  unknown,
  keeps,
  passes,  // its first child, and that of each clause, get the body that it got
  sets,    // to its `expression`
};

// Bound under "" by the alias that needs AliasUse::body.
struct BodyFlow {
  BodyEffect (*effect_of)(std::string_view step) = nullptr;
};

struct Alias {
  void (*rewrite)(AliasUse& use) = nullptr;
};

}  // namespace drom
