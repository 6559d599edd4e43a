// Builds and owns the interceptors and onCompletion of all routes, and weaves them into the steps and
// producers that the planner makes. What none applies to is returned as it is. Load time, except for
// dynamic targets.
#pragma once

#include <deque>

#include "engine/around/interceptors.hpp"
#include "engine/around/on_completion.hpp"

namespace drom {

class Arounds {
 public:
  explicit Arounds(BuildContext& context) : context_(context) {}

  // Precedes the route's error policy, whose sends are intercepted too. `uri` is the route's source.
  void begin_route(const RouteSpec& route, const std::string& uri, const ContextSpec& all,
                   const std::vector<const RouteConfigurationSpec*>& configurations);
  std::unique_ptr<Pipeline> build_body(const std::vector<StepSpec>& steps);
  std::vector<OnCompletion*> end_route() { return std::exchange(route_, Route()).completions; }

  Step wrap(Step step, const StepSpec& spec) const;
  Producer* wrap(Producer& producer, const std::string& uri,
                 const std::vector<OptionText>& parameters);
  void wrap(DynamicTarget& target, const std::string& uri);

 private:
  struct Written {
    const StepSpec* spec;
    std::string mark;
  };
  struct Route {
    std::string source;  // its normal URI
    std::vector<Hook*> at_entry, at_steps;
    std::vector<const SendHook*> at_sends;
    std::vector<OnCompletion*> completions;
  };

  void collect(const std::vector<StepSpec>& specs, const std::string& owner,
               std::vector<Written>& out);
  void build(const Written& written);
  Hook& make_hook(const std::string& mark, const std::vector<StepSpec>& steps);

  BuildContext& context_;
  Route route_;  // being built
  bool wraps_steps_ = false;
  std::deque<Hook> hooks_;
  std::deque<SendHook> send_hooks_;
  std::deque<OnCompletion> completions_;
  std::vector<std::unique_ptr<Producer>> producers_;
};

}  // namespace drom
