// Load Balancer: each child is a target. machines/balancer.hpp decides which one gets a message.
#include <algorithm>

#include "base/thrown.hpp"
#include "config/identifiers.hpp"
#include "config/option_value.hpp"
#include "drom/spi/step_functions.hpp"
#include "eip/named_bean.hpp"
#include "machines/balancer.hpp"
#include "rt/completions.hpp"
#include "spi/attachments/recall.hpp"
#include "spi/exception_match.hpp"
#include "spi/outage_rule.hpp"
#include "spi/trace/places.hpp"

namespace drom {
namespace {

using Targets = std::vector<std::unique_ptr<Pipeline>>;
using Order = Balancer::Order;

constexpr int64_t kWeightMax = 1'000'000;

class ToOne final : public AsyncProcessor {
 public:
  struct Options {
    Balancer::Options balancer;
    ExpressionPtr key = nullptr;
    const LoadBalancer* custom = nullptr;
  };
  ToOne(Targets targets, Options options)
      : targets_(std::move(targets)), options_(std::move(options)), balancer_(options_.balancer) {}

  bool takes_streams() const override {
    return !options_.custom && !(options_.key && options_.key->reads_body());
  }
  async<> run(Batch& batch, Scope& scope) override {
    for (Exchange& exchange : batch) {
      Result<size_t> target = options_.custom ? ask_user(exchange) : choose(exchange, scope);
      if (target) {
        co_await run_one(*targets_[*target], exchange, scope);
      } else {
        exchange.fail(std::move(target.error()));
      }
    }
  }

 private:
  Result<size_t> choose(const Exchange& exchange, Scope& scope) {
    Result<Value> key = options_.key ? options_.key->evaluate(exchange, scope.eval()) : Value();
    if (!key) return std::move(key.error());
    return balancer_.first(key->to_text(), scope.rng.next()).target;
  }
  Result<size_t> ask_user(const Exchange& exchange) const {
    try {
      const size_t target = options_.custom->choose(exchange, targets_.size());
      if (target < targets_.size()) return target;
      return Error(ErrorKind::bug, "the load balancer chose target " + std::to_string(target),
                   "return a number below " + std::to_string(targets_.size()));
    } catch (...) {
      return caught_error("the load balancer threw");
    }
  }

  Targets targets_;
  Options options_;
  Balancer balancer_;
};

class ToAll final : public AsyncProcessor {
 public:
  explicit ToAll(Targets targets) : targets_(std::move(targets)) {}
  async<> run(Batch& batch, Scope& scope) override {
    for (Exchange& exchange : batch) {
      for (size_t i = 0; i < targets_.size() && exchange.running(); ++i) {
        Exchange copy = exchange.copy();
        Completions::begin_branch(copy);
        co_await run_one(*targets_[i], copy, scope);
        co_await Completions::end_branch(copy);
        Completions::append(exchange.completions, copy.completions);
        if (!copy.failed()) continue;
        exchange.fail(std::move(*copy.error));
        exchange.error_exhausted = copy.error_exhausted;
      }
    }
  }

 private:
  Targets targets_;
};

class Failover final : public AsyncProcessor {
 public:
  Failover(Targets targets, std::vector<HandlerEffect> effects, const Config& config)
      : targets_(std::move(targets)),
        effects_(std::move(effects)),
        balancer_(options_of(targets_.size(), config)),
        exceptions_(config.list("exception")),
        inherits_(config.flag("inheritErrorHandler")) {}

  async<> run(Batch& batch, Scope& scope) override {
    Scope inner = scope;
    if (!inherits_) inner.errors = nullptr;
    for (Exchange& exchange : batch) co_await deliver(exchange, inner);
  }

 private:
  static Balancer::Options options_of(size_t targets, const Config& config) {
    Balancer::Options out{.targets = targets, .failovers_max = targets - 1};
    const bool rotates = config.flag("roundRobin");
    if (rotates) out.order = Order::rotating;
    if (config.flag("sticky")) out.order = Order::last_good;
    const int64_t most = config.integer("maximumFailoverAttempts");
    if (most >= 0 && (rotates || std::cmp_less(most, targets)))
      out.failovers_max = static_cast<uint64_t>(most);
    return out;
  }

  bool fails_over(const Exchange& copy) const {
    if (!copy.failed() || copy.error->kind == ErrorKind::cancelled || Recall::reason_for(copy))
      return false;
    return exceptions_.empty() || std::ranges::any_of(exceptions_, [&](const std::string& name) {
             return matches_exception(name, *copy.error);
           });
  }

  bool would_lose(size_t target, const Exchange& failed) const {
    return !names_outage(exceptions_, *failed.error) && effects_[target].drops_at(Delivering()) &&
           effects_[target].lets_pass(failed);
  }

  async<> deliver(Exchange& exchange, Scope& scope) {
    std::optional<Balancer::Attempt> attempt = balancer_.first({}, 0);
    while (true) {
      Exchange copy = exchange.copy();
      Completions::begin_branch(copy);  // those of a failed attempt must see its failure
      co_await run_one(*targets_[attempt->target], copy, scope);
      if (!copy.failed() && !copy.handled) balancer_.succeeded(*attempt);
      attempt = fails_over(copy) ? balancer_.failed(*attempt) : std::nullopt;
      for (size_t left = targets_.size(); attempt && would_lose(attempt->target, copy);)
        attempt = --left > 0 ? balancer_.failed(*attempt) : std::nullopt;
      if (!attempt) {
        Completions::inherit(copy, std::move(exchange.completions));
        exchange = std::move(copy);
        co_return;
      }
      if (!copy.error_exhausted)
        log_about(copy, scope.log)
            ->warn(scope.route,
                   "failing over from " + copy.error->where + ": " + copy.error->message());
      co_await Completions::run(copy);
    }
  }

  Targets targets_;
  std::vector<HandlerEffect> effects_;
  Balancer balancer_;
  std::vector<std::string> exceptions_;
  bool inherits_;
};

ConfigSpec kind(const std::string& name, std::string doc, std::vector<OptionSpec> options = {}) {
  ConfigSpec spec;
  spec.name = spec.title = name + "LoadBalancer";
  spec.doc = std::move(doc);
  spec.options = std::move(options);
  return spec;
}

ConfigSpec failover_kind() {
  return kind(
      "failover", "Gives the unchanged message to the next target when one fails.",
      {{.name = "exception",
        .type = OptionType::list,
        .doc = "The errors that lead to the next target, as in onException; by default all."},
       {.name = "roundRobin",
        .type = OptionType::boolean,
        .doc = "Each message begins at the next target instead of the first.",
        .fallback = "false"},
       {.name = "sticky",
        .type = OptionType::boolean,
        .doc = "Each message begins at the target that succeeded last.",
        .fallback = "false"},
       {.name = "maximumFailoverAttempts",
        .type = OptionType::integer,
        .doc =
            "Attempts after the first; -1 tries each target once. Only roundRobin tries a target twice.",
        .fallback = "-1",
        .minimum = -1,
        .maximum = 10'000},
       {.name = "inheritErrorHandler",
        .type = OptionType::boolean,
        .doc = "False fails over at once; the error handler then acts after the last target.",
        .fallback = "true"}});
}

ConfigSpec load_balance_spec() {
  ConfigSpec spec;
  spec.name = "loadBalance";
  spec.title = "Load Balance";
  spec.doc = "Gives each message to one of its steps. Exactly one clause says how it is chosen.";
  spec.clauses = {kind("roundRobin", "Takes the targets in turn."),
                  kind("random", "Takes a target at random."),
                  kind("weighted", "Gives each target its share of every round.",
                       {{.name = "distributionRatio",
                         .doc = "One whole number per target.",
                         .example = "3,1",
                         .required = true},
                        {.name = "distributionRatioDelimiter",
                         .doc = "The text between the numbers.",
                         .fallback = ","},
                        {.name = "roundRobin",
                         .type = OptionType::boolean,
                         .doc = "Takes the targets of a round in turn instead of at random.",
                         .fallback = "false"}}),
                  kind("sticky", "Gives equal keys to the same target while the process runs.",
                       {{.name = "correlationExpression",
                         .type = OptionType::expression,
                         .doc = "The key.",
                         .required = true}}),
                  kind("topic", "Gives every target a copy, in order, until one fails."),
                  failover_kind(),
                  kind("custom", "Lets a C++ function choose.",
                       {{.name = "ref",
                         .type = OptionType::reference,
                         .doc = "A bean of the type LoadBalancer.",
                         .required = true}})};
  spec.clauses.back().scalar = "ref";
  spec.steps = StepsRule::required;
  spec.foreign = {{"inheritErrorHandler", "write it inside `failoverLoadBalancer`"}};
  for (const std::string old : {"roundRobin", "random", "weighted", "sticky", "topic", "failover"})
    spec.foreign.push_back({old, "write `" + old + "LoadBalancer`"});
  spec.example =
      "- loadBalance:\n    roundRobinLoadBalancer: {}\n    steps:\n      - to: log:a\n"
      "      - to: log:b\n";
  return spec;
}

// Empty if the text is wrong or all weights are zero.
std::vector<uint64_t> parse_weights(std::string_view text, std::string_view delimiter) {
  std::vector<uint64_t> out;
  for (size_t begin = 0; begin <= text.size();) {
    const size_t end = std::min(text.find(delimiter, begin), text.size());
    const std::optional<int64_t> weight = parse_integer(trimmed(text.substr(begin, end - begin)));
    if (!weight || *weight < 0 || *weight > kWeightMax) return {};
    out.push_back(static_cast<uint64_t>(*weight));
    begin = end + delimiter.size();
  }
  if (std::ranges::max(out) == 0) out.clear();
  return out;
}

Step make_to_one(std::string_view kind, Targets targets, const Config& config,
                 BuildContext& context) {
  ToOne::Options options{.balancer = {.targets = targets.size(), .order = Order::rotating}};
  if (kind == "randomLoadBalancer") {
    options.balancer.order = Order::random;
  } else if (kind == "stickyLoadBalancer") {
    options.balancer.order = Order::by_key;
    options.key = expecting_value(config.expression("correlationExpression"),
                                  config.text("correlationExpression"), "the key");
  } else if (kind == "customLoadBalancer") {
    options.custom = named_bean<LoadBalancer>(config, "ref", "load balancer", context);
  } else if (kind == "weightedLoadBalancer") {
    if (!config.flag("roundRobin")) options.balancer.order = Order::random;
    const std::string& ratio = config.text("distributionRatio");
    options.balancer.weights = parse_weights(ratio, config.text("distributionRatioDelimiter"));
    if (options.balancer.weights.size() != targets.size()) {
      context.diagnostics().error(
          "E0505", config.where("distributionRatio"),
          "'" + ratio + "' is no ratio for " + std::to_string(targets.size()) + " targets",
          "write one number from 0 to " + std::to_string(kWeightMax) + " per step, not all 0");
      return Step();
    }
  }
  return Step(std::make_unique<ToOne>(std::move(targets), std::move(options)));
}

Step make_load_balance(const StepSpec& spec, const Config&, BuildContext& context) {
  Targets targets;
  std::vector<HandlerEffect> effects;
  for (const StepSpec& child : spec.steps) {
    if (is_disabled(child, context)) continue;
    const Places::Branch shown(context, "target " + std::to_string(targets.size() + 1));
    const size_t first_call = RouteGraph::of(context).next_call();
    targets.push_back(context.build_pipeline({child}));
    effects.emplace_back(std::span(&child, 1), first_call, context);
  }
  const std::vector<ConfigSpec> kinds = load_balance_spec().clauses;
  const auto found = spec.clauses.size() == 1
                         ? std::ranges::find(kinds, spec.clauses[0].name, &ConfigSpec::name)
                         : kinds.end();
  if (found == kinds.end() || targets.empty()) {
    context.diagnostics().error("E0503", spec.where,
                                "loadBalance needs one kind of balancer and at least one step",
                                "write for example `roundRobinLoadBalancer: {}` beside `steps`");
    return Step();
  }
  const Config config = clause_config(*found, spec.clauses[0], context);
  if (found->name == "topicLoadBalancer") return Step(std::make_unique<ToAll>(std::move(targets)));
  if (found->name == "failoverLoadBalancer")
    return Step(std::make_unique<Failover>(std::move(targets), std::move(effects), config));
  return make_to_one(found->name, std::move(targets), config, context);
}

}  // namespace

void register_load_balance_step(Registry& registry) {
  registry.add(StepInfo{"loadBalance", load_balance_spec, make_load_balance, {.has_span = true}});
}

}  // namespace drom
