// Saga: enlists a compensation and a completion, then runs its steps. The step that began the saga
// ends it. A SagaService keeps the state and makes the calls.
#include <algorithm>
#include <array>

#include "durable/bucket_owner.hpp"
#include "eip/rollback_mark.hpp"
#include "eip/steps/saga/memory_saga_service.hpp"
#include "saga/named.hpp"
#include "saga/plan/call_target.hpp"
#include "saga/plan/deadline.hpp"
#include "saga/plan/plan_specs.hpp"
#include "saga/service.hpp"
#include "saga/unnamed.hpp"
#include "spi/attachments/handling.hpp"
#include "spi/attachments/recall.hpp"
#include "spi/load/late_checks.hpp"
#include "spi/route_graph.hpp"
#include "spi/saga_service.hpp"
#include "spi/step_support.hpp"
#include "spi/trace/places.hpp"
#include "spi/traits.hpp"

namespace drom {
namespace {

enum class SagaPropagation : uint8_t {
  required,
  requires_new,
  mandatory,
  supports,
  not_supported,
  never
};
constexpr std::array kPropagations = {"REQUIRED", "REQUIRES_NEW",  "MANDATORY",
                                      "SUPPORTS", "NOT_SUPPORTED", "NEVER"};

struct Parts {
  SagaStep step;
  SagaService* service = nullptr;
  SagaPropagation propagation = SagaPropagation::required;
  bool manual = false;
  bool lists_steps = false;  // it has sagaSteps, whose calls get messages
  saga::OptionExpressions options;
  ExpressionPtr join_id;  // null: ids in messages are ignored
  std::vector<std::string> join_routes;
  std::unique_ptr<Pipeline> children;
  std::vector<std::unique_ptr<AsyncProcessor>> computed;  // `step` points to these

  bool begins() const {
    return propagation == SagaPropagation::required || propagation == SagaPropagation::requires_new;
  }
  bool suspends() const {
    return propagation == SagaPropagation::requires_new ||
           propagation == SagaPropagation::not_supported;
  }
};

// An error that a handler has handled has skipped the remaining actions, like any other error.
bool went_wrong(const Exchange& exchange) {
  if (exchange.flow != Flow::stopped) return exchange.failed();
  return exchange.handled || exchange.properties.find(kRollbackAsked) != nullptr;
}

Error wrong_context(std::string what, std::string hint) {
  Error out = saga_error(std::move(what), std::move(hint));
  out.type = "org.apache.camel.CamelExchangeException";
  return out;
}

class SagaBlock final : public AsyncProcessor {
 public:
  SagaBlock(Parts parts, const Registry& registry) : p_(std::move(parts)), registry_(registry) {}

  async<> run(Batch& batch, Scope& scope) override {
    if (p_.step.id.empty()) p_.step.id = scope.step;  // the planner names a step after it is made
    for (Exchange& exchange : batch) {
      Result<void> done = co_await run_block(exchange, scope);
      // A redelivery of the block for an error of one child would repeat the other actions.
      Handling::leave_to_caller(exchange, scope);
      if (!done) exchange.fail(std::move(done.error()));
    }
  }

 private:
  async<Result<void>> run_block(Exchange& exchange, Scope& scope) {
    Result<SagaPtr> current = co_await saga_of(exchange, registry_);
    const SagaPtr outer = current ? *current : nullptr;
    Result<SagaPtr> chosen = co_await to_join(std::move(current), exchange, scope);
    const bool owns = chosen && !*chosen && p_.begins();
    if (owns) chosen = co_await p_.service->begin(p_.step, exchange);
    if (!chosen) co_return std::move(chosen.error());
    const SagaPtr saga = *chosen;

    set_saga(exchange, saga);
    Result<void> result;
    const auto options = p_.lists_steps ? std::make_shared<saga::SavedOptions>() : nullptr;
    if (options) attach(exchange, options);
    if (saga) result = co_await enlist(*saga, options.get(), exchange, scope);
    if (result) co_await run_one(*p_.children, exchange, scope);
    if (options) detach<saga::SavedOptions>(exchange);
    if (owns) Recall::obey(exchange);
    if (owns && (!result || (!p_.manual && went_wrong(exchange)))) {
      // The exchange keeps the error that caused the compensation.
      const Result<void> undone = co_await saga->end(SagaOutcome::compensate, exchange);
      if (!undone)
        log_about(exchange, scope.log)
            ->warn(scope.route, "saga " + saga->id() + ": " + undone.error().what);
    } else if (owns && !p_.manual) {
      result = co_await saga->end(SagaOutcome::complete, exchange);
    } else if (owns) {
      const Result<void> left = co_await saga->leave(exchange);
      if (!exchange.failed()) result = left;
    }
    // The caller of a manual saga learns its id and can end it.
    const bool stays = owns && p_.manual && !outer;
    set_saga(exchange, stays && !saga->decided() ? saga : outer);
    if (stays) exchange.message.headers.set(kSagaHeader, saga->id());
    co_return result;
  }

  // Null: none.
  async<Result<SagaPtr>> to_join(Result<SagaPtr> saga, const Exchange& exchange, Scope& scope) {
    if (p_.suspends()) co_return SagaPtr();
    if (p_.join_id) {
      Result<Value> id = p_.join_id->evaluate(exchange, scope.eval());
      if (!id) co_return std::move(id.error());
      const std::string text = id->to_text();
      if (!text.empty()) saga = co_await find_allowed(text);
    }
    if (saga && *saga && p_.propagation == SagaPropagation::never)
      co_return wrong_context("Route cannot handle exchanges that are joining a saga",
                              "its propagation is NEVER");
    if (saga && !*saga && p_.propagation == SagaPropagation::mandatory)
      co_return wrong_context(
          "Exchange is not part of a saga",
          "call this route inside a saga; an id in a message counts only with joinId");
    co_return saga;
  }

  async<Result<SagaPtr>> find_allowed(std::string id) {
    Result<SagaPtr> found = co_await p_.service->find(std::move(id));
    if (!found || (*found && std::ranges::count(p_.join_routes, (*found)->route()) > 0))
      co_return found;
    co_return saga_error("joinId names no open saga that this step may join",
                         "the saga has ended, or joinRoutes lacks the route that began it");
  }

  async<Result<void>> enlist(Saga& saga, saga::SavedOptions* saved, Exchange& exchange,
                             Scope& scope) {
    Result<Object> options = saga::evaluate(p_.options, exchange, scope);
    if (!options) co_return std::move(options.error());
    if (!saved) co_return co_await saga.enlist(p_.step, std::move(*options), exchange);
    saved->values = std::move(*options);
    const auto input = co_await saga::enlist_with_message(saga, p_.step, exchange);
    if (!input) co_return input.error();
    co_return Result<void>();
  }

  Parts p_;
  const Registry& registry_;
};

ConfigSpec option_spec() {
  ConfigSpec spec;
  spec.name = "option";
  spec.title = "Option";
  spec.doc = "A value that is saved before the steps run, for the compensation and the completion.";
  spec.options = {{.name = "key", .doc = "The header in which they get it.", .required = true},
                  {.name = "expression",
                   .type = OptionType::expression,
                   .doc = "The value.",
                   .required = true}};
  spec.inline_expression = "expression";
  spec.repeat = true;
  return spec;
}

ConfigSpec saga_spec() {
  using enum OptionType;
  ConfigSpec spec;
  spec.name = "saga";
  spec.title = "Saga";
  spec.doc =
      "Groups actions that cannot share a transaction. If one fails, the compensations of all that "
      "began are called in reverse order; otherwise their completions. A list of sagaSteps runs "
      "in memory; with a `name` it is stored, and goes on after a crash. Any other saga includes "
      "the steps that follow it, if it stands directly in a route or has no `steps`.";
  spec.options = {
      {.name = "compensation",
       .doc = "The endpoint that undoes the steps.",
       .example = "direct:refund"},
      {.name = "completion",
       .doc = "The endpoint that is called when the whole saga has succeeded."},
      {.name = "propagation",
       .type = enumeration,
       .doc = "Whether the step joins the saga of the message, begins one, or runs without.",
       .fallback = "REQUIRED",
       .values = {kPropagations.begin(), kPropagations.end()}},
      {.name = "completionMode",
       .type = enumeration,
       .doc = "MANUAL leaves the end to saga:complete, saga:compensate or the timeout.",
       .fallback = "AUTO",
       .values = {"AUTO", "MANUAL"}},
      {.name = "timeout",
       .type = duration,
       .doc = "Compensates the saga if it has not ended this long after the step began.",
       .minimum = 0,
       .maximum = int64_t{3660} * 86'400'000},
      {.name = "sagaService",
       .type = reference,
       .doc = "The bean that keeps the sagas; by default the only one, else one in memory."},
      {.name = "joinId",
       .type = expression,
       .doc = "The id of a saga to join, from a message that came from outside."},
      {.name = "joinRoutes",
       .type = list,
       .doc = "The routes whose sagas joinId may name; required with it."},
      {.name = "name",
       .doc = "Stores its sagaSteps and sagaWaits, which needs drom.sqlSagaService."},
      {.name = "correlation",
       .type = expression,
       .doc =
           "The key of a named saga. Signals find it by this key, and duplicates start nothing."},
      {.name = "deadline",
       .type = expression,
       .doc =
           "The timeout of a named saga as a duration or a point in time. With `timeout` the earlier one counts, and this one can be missing."},
      saga::zone_option(),
      {.name = "result",
       .type = expression,
       .doc = "The body that a named saga completes with. It is kept for saga:status."}};
  spec.steps = StepsRule::optional;
  spec.clauses = {option_spec(), saga::saga_event_spec()};
  spec.example =
      "- saga:\n    compensation: mock:refund\n    option:\n      - key: order\n"
      "        simple: ${body}\n    steps:\n      - to: mock:charge\n";
  return spec;
}

void check_combination(const Parts& parts, const Config& config, Diagnostics& problems) {
  const auto refuse = [&](const std::string& name) {
    problems.error("E0505",
                   name == "option" || name == "sagaStep" ? config.where() : config.where(name),
                   "'" + name + "' has no effect with propagation " + config.text("propagation"),
                   "remove it, or use propagation REQUIRED");
  };
  const bool outside = parts.propagation == SagaPropagation::not_supported ||
                       parts.propagation == SagaPropagation::never;
  for (const char* name : {"compensation", "completion", "timeout"})
    if (outside && config.has(name)) refuse(name);
  if (outside && !parts.options.empty()) refuse("option");
  if (parts.manual && (outside || parts.propagation == SagaPropagation::supports))
    refuse("completionMode");
  if (parts.join_id && (outside || parts.suspends())) refuse("joinId");
  if (parts.lists_steps && (outside || parts.propagation == SagaPropagation::supports))
    refuse("sagaStep");
  if (config.has("correlation"))
    problems.error("E0503", config.where("correlation"), "correlation needs a saga with a name",
                   "set `name` to store a saga of sagaSteps; a saga in memory has no correlation");
  for (const std::string name : {"deadline", "timeZone", "result"})
    if (config.has(name))
      problems.error("E0503", config.where(name), name + " needs a saga with a name",
                     "set `name` and `correlation` to store a saga of sagaSteps");
  if ((parts.join_id == nullptr) != parts.join_routes.empty())
    problems.error("E0503", config.where(), "joinId and joinRoutes need each other",
                   "list the routes whose sagas a message may join");
}

Result<SagaService*> service_of(const Config& config, BuildContext& context) {
  if (context.registry().names<SagaService>().empty())
    add_default_memory_sagas(config.where(), context);
  return named_or_only<SagaService>(context.registry(), config.text("sagaService"), "saga service",
                                    "sagaService");
}

// A list of sagaSteps without a name stays in memory, also beside a durable service.
Result<SagaService*> memory_service_of(const Config& config, BuildContext& context) {
  const Registry& registry = context.registry();
  const std::string& wanted = config.text("sagaService");
  if (registry.find<SagaService>(wanted) && !registry.find<SagasInMemory>(wanted))
    return Error(ErrorKind::config, "'" + wanted + "' stores sagaSteps only in a saga with a name",
                 "give the saga `name` and `correlation`, or remove sagaService");
  if (registry.names<SagasInMemory>().empty()) add_default_memory_sagas(config.where(), context);
  const Result<SagasInMemory*> service =
      named_or_only<SagasInMemory>(registry, wanted, "saga service in memory", "sagaService");
  if (!service) return service.error();
  if (wanted.empty() && registry.names<SagaService>() != registry.names<SagasInMemory>())
    context.diagnostics().warning(
        "E0511", config.where(),
        "this saga has no name, so the durable saga service does not keep it, and a crash loses it",
        "give it `name` and `correlation`, or write `sagaService: " +
            registry.names<SagasInMemory>().front() + "`");
  return *service;
}

AsyncProcessor* target_of(const StepSpec& spec, const Config& config, std::string_view role,
                          Parts& parts, BuildContext& context) {
  if (!config.has(role)) return nullptr;
  const Places::Branch branch(context, std::string(role));
  context.begin_unit(BuildContext::Unit::none);
  AsyncProcessor* const target =
      saga::is_computed(config, role, context.registry())
          ? parts.computed.emplace_back(saga::build_call(spec, config, role, context)).get()
          : context.producer(config.text(role), {}, config.where(role));
  context.end_unit();
  return target;
}

// A block directly in a route lasts until the route ends, as in Camel, also if it has `steps`.
bool is_saga_block(const StepSpec& spec) {
  return !spec.find("name") && !saga::has_saga_steps(spec);
}

// NOLINTNEXTLINE(misc-no-recursion): as deep as the route file
bool has_compensation(const StepSpec& spec) {
  return spec.find("compensation") || std::ranges::any_of(spec.steps, has_compensation) ||
         std::ranges::any_of(spec.clauses, has_compensation);
}

// Refuses a saga with compensations that is kept in memory only because no service is declared for it.
void check_memory(const StepSpec& spec, const Config& config, bool lists_steps,
                  BuildContext& context) {
  struct Declared {
    bool any, in_memory;
  };
  const Registry& registry = context.registry();
  // The first saga adds the default service.
  const Declared& declared = context.shared<Declared>([&] {
    return std::make_shared<Declared>(!registry.names<SagaService>().empty(),
                                      !registry.names<SagasInMemory>().empty());
  });
  if ((lists_steps ? declared.in_memory : declared.any) || !has_compensation(spec)) return;
  const auto refuse = [where = config.where(), lists_steps](Diagnostics& out) {
    out.error(
        "E0517", where,
        "this saga is kept in memory, so after a crash nothing would be compensated",
        std::string(lists_steps ? "give it `name` and `correlation`, and " : "") +
            "declare a bean of type drom.sqlSagaService; one of type drom.memorySagaService accepts the risk");
  };
  if (lists_steps) return refuse(context.diagnostics());
  // Camel's block is refused only where messages from outside can reach it.
  const RouteGraph& graph = RouteGraph::of(context);
  LateChecks::of(context).all.emplace_back([refuse, &graph, own = std::string(context.route_id())](
                                               const LateChecks::Callable&, Diagnostics& out) {
    for (const auto& [id, route] : graph.routes())
      if (route.endpoint && !route.is_inline && !route.endpoint->traits().only_clock &&
          graph.reach(id, false).contains(own))
        return refuse(out);
  });
}

Step make_saga(const StepSpec& spec, const Config& config, BuildContext& context) {
  Parts parts;
  for (const StepSpec& clause : spec.clauses) {
    if (is_disabled(clause, context)) continue;
    if (clause.name == "event" && !config.has("name"))
      context.diagnostics().error("E0503", clause.where, "event needs a saga with a name",
                                  "set `name` and `correlation` to store a saga of sagaSteps");
    if (clause.name == "event") continue;
    const Config option = clause_config(option_spec(), clause, context);
    parts.options.emplace_back(option.text("key"), option.expression("expression"));
  }
  if (config.has("name"))
    return saga::make_named_saga(spec, config, std::move(parts.options), context);
  parts.lists_steps = saga::has_saga_steps(spec);
  if (parts.lists_steps && spec.find("name"))
    context.diagnostics().error("E0202", spec.find("name")->where,
                                "the name of the saga has no value, so it would not be stored",
                                "define the property, or remove `name` to run the saga in memory");
  parts.step.route = context.route_id();
  parts.step.compensation = target_of(spec, config, "compensation", parts, context);
  parts.step.completion = target_of(spec, config, "completion", parts, context);
  if (config.has("timeout")) parts.step.timeout = config.duration("timeout");
  parts.propagation = static_cast<SagaPropagation>(
      std::ranges::find(kPropagations, config.text("propagation")) - kPropagations.begin());
  parts.manual = config.text("completionMode") == "MANUAL";
  parts.join_id = config.expression("joinId");
  parts.join_routes = config.list("joinRoutes");
  check_combination(parts, config, context.diagnostics());
  if (Probe* const own = Places::of(context).innermost())
    own->place.uncompensated = !parts.lists_steps && !parts.step.compensation &&
                               parts.propagation < SagaPropagation::not_supported;
  parts.children = parts.lists_steps ? saga::build_unnamed_steps(spec, context)
                                     : context.build_pipeline(spec.steps);
  check_memory(spec, config, parts.lists_steps, context);
  const Result<SagaService*> service =
      parts.lists_steps ? memory_service_of(config, context) : service_of(config, context);
  if (!service) {
    context.diagnostics().error("E0502", config.where("sagaService"), service.error().what,
                                service.error().hint);
    return Step();
  }
  parts.service = *service;
  // A generated step id changes with the route, and could then name another block's target.
  const auto key_of = [&](const std::string& role, AsyncProcessor* target) {
    const std::string block =
        spec.find("id") ? std::string(spec.text("id"))
                        : std::to_string(durable::stable_hash(spec.text(role)) % 1'000'000'000);
    return parts.service->key_of(parts.step.route + "#" + block + "/" + role, config.text(role),
                                 target);
  };
  parts.step.compensation_key = key_of("compensation", parts.step.compensation);
  parts.step.completion_key = key_of("completion", parts.step.completion);
  parts.service->declare(parts.step);
  return Step(std::make_unique<SagaBlock>(std::move(parts), context.registry()));
}

}  // namespace

void register_saga_step(Registry& registry) {
  registry.add(StepInfo{"saga",
                        saga_spec,
                        make_saga,
                        {.takes_rest = true,
                         .takes_rest_of_route = is_saga_block,
                         .has_span = true,
                         .in_history = true,
                         .role = StepRole::saga,
                         .store_option = "name"}});
  registry.add(memory_saga_service_bean());
  registry.add(saga::sql_service_bean());
  saga::register_plan_steps(registry);
}

}  // namespace drom
