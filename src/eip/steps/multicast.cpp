// Multicast (Recipient List with fixed recipients): every child step is a branch and gets its own
// copy of the message; the replies are merged by a strategy, by default the last one wins.
// Error rules and transactions: fan_out.hpp.
#include "eip/fan_out.hpp"
#include "spi/load/call_sites.hpp"
#include "spi/step_support.hpp"
#include "spi/trace/places.hpp"

namespace drom {
namespace {

struct NamedBranches {
  std::vector<std::unique_ptr<Pipeline>> steps;
  std::vector<std::string> names;
};

class Copies final : public PartSource {
 public:
  Copies(const Exchange& original, const NamedBranches& branches, const EvalEnv& env)
      : original_(original), branches_(branches), env_(env) {}
  std::optional<size_t> size() const override { return branches_.steps.size(); }
  std::vector<std::string> names() const override { return branches_.names; }
  AsyncProcessor* next(Exchange& part) override {
    if (next_ == branches_.steps.size()) return nullptr;
    part = branch_copy(original_, next_, branches_.steps.size(), env_);
    return branches_.steps[next_++].get();
  }

 private:
  const Exchange& original_;
  const NamedBranches& branches_;
  const EvalEnv& env_;
  size_t next_ = 0;
};

class Multicast final : public AsyncProcessor {
 public:
  Multicast(NamedBranches branches, FanOut fan_out)
      : branches_(std::move(branches)), fan_out_(std::move(fan_out)) {}
  async<> run(Batch& batch, Scope& scope) override {
    for (Exchange& exchange : batch) {
      Copies copies(exchange, branches_, scope.env);
      co_await fan_out_.run(exchange, copies, scope);
    }
  }

 private:
  NamedBranches branches_;
  FanOut fan_out_;
};

ConfigSpec multicast_spec() {
  ConfigSpec spec;
  spec.name = "multicast";
  spec.title = "Multicast";
  spec.doc =
      "Sends a copy of the message through each of its child steps and merges the replies, by "
      "default by keeping the last. A branch that fails fails the whole step after the others had "
      "their turn; with stopOnException, or inside a transaction, the first failure ends it. Put "
      "several steps of one branch into `pipeline`.";
  FanOut::add_options(spec, FanOut::Parts::branches);
  spec.steps = StepsRule::required;
  spec.example =
      "- multicast:\n    parallelProcessing: true\n    steps:\n      - to: \"direct:stock\"\n"
      "      - to: \"direct:billing\"\n";
  return spec;
}

Step make_multicast(const StepSpec& spec, const Config& config, BuildContext& context) {
  std::optional<FanOut> fan_out = FanOut::make(spec, config, FanOut::Parts::branches, context);
  const bool by_name = fan_out && fan_out->rules.by_name;
  NamedBranches branches;
  bool complete = fan_out.has_value();
  for (const StepSpec& child : spec.steps) {
    if (by_name && is_disabled(child, context)) continue;
    const std::vector<StepSpec> branch = {child};
    const CallSites::Uncertain fails_alone(context);
    const Places::Branch shown(context, "branch " + std::to_string(branches.steps.size() + 1));
    branches.steps.push_back(context.build_pipeline(branch));
    branches.names.emplace_back(child.text("id"));
    complete = complete && branches.steps.back();
  }
  const Result<void> named = by_name ? MergeByName::check(branches.names) : Result<void>();
  if (!named)
    context.diagnostics().error("E0505", spec.where, named.error().what, named.error().hint);
  if (!complete || !named) return Step();
  return Step(std::make_unique<Multicast>(std::move(branches), std::move(*fan_out)));
}

}  // namespace

void register_multicast_step(Registry& registry) {
  registry.add(StepInfo{"multicast",
                        multicast_spec,
                        make_multicast,
                        {.has_span = true, .copies = true, .never_waits = true}});
}

}  // namespace drom
