// The inputs of an engine's expressions: clock, random numbers, properties, environment and
// instance name. Owned by the engine; event loop thread only.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "config/guesses.hpp"
#include "config/option_value.hpp"
#include "config/properties.hpp"
#include "drom/engine/engine.hpp"
#include "expr/node.hpp"
#include "expr/own_code.hpp"
#include "expr/variables.hpp"

namespace drom {

class EngineEnv final : public EvalEnv, public SharedVariables {
 public:
  EngineEnv(Clock& clock, Rng& rng, const PropertySource& properties, std::string instance)
      : clock_(clock), rng_(rng), properties_(properties), instance_(std::move(instance)) {}
  WallTime now() const override { return clock_.wall(); }
  uint64_t random() const override { return rng_.next(); }
  std::optional<std::string> environment(std::string_view name) const override {
    return properties_.environment(name);
  }
  std::optional<std::string> property(std::string_view key) const override {
    return resolved_property(properties_, key);
  }
  std::string_view instance() const override { return instance_; }
  void rename(std::string instance) { instance_ = std::move(instance); }
  Properties* shared_variables() const override { return &values; }
  std::string_view route_group(std::string_view route) const override {
    const Value* const group = route_groups.find(route);
    return group ? group->raw() : std::string_view();
  }

  GuessSink* guess_sink() const override { return guesses.get(); }
  OwnCode* own_code() const override { return functions.get(); }
  void check_properties(Diagnostics& problems) const {
    if (const std::optional<std::string> factor = property(expr::kBudgetProperty);
        factor && Value(*factor).to_int() != static_cast<int64_t>(expr::budget_factor(*this)))
      problems.error("E0212", {}, std::string(expr::kBudgetProperty) + " is '" + *factor + "'",
                     "write a whole number from 1 to 1000");
  }

  std::shared_ptr<OwnCode> functions = std::make_shared<OwnCode>();
  std::shared_ptr<Guesses> guesses;  // of all shards
  mutable Object route_groups;       // by route id; filled by the planner

 private:
  Clock& clock_;
  Rng& rng_;
  const PropertySource& properties_;
  std::string instance_;
};

inline std::string instance_name(const EngineOptions& options, Rng& rng) {
  return options.instance.empty() ? "drom-" + rng.uuid().substr(0, 8) : options.instance;
}

}  // namespace drom
