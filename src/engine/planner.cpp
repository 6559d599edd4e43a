#include "engine/planner.hpp"

#include <algorithm>

#include "config/option_value.hpp"
#include "config/secrets.hpp"
#include "drom/spi/route_specs.hpp"
#include "eip/batch/batch_plan.hpp"
#include "eip/consumer_names.hpp"
#include "eip/from_variable.hpp"
#include "eip/merged_lists.hpp"
#include "eip/send/read_replies.hpp"
#include "eip/statement_order.hpp"
#include "eip/step_reads.hpp"
#include "eip/unbatched.hpp"
#include "engine/around/arounds.hpp"
#include "engine/catalog/catalog.hpp"
#include "engine/context.hpp"
#include "engine/endpoint_options.hpp"
#include "engine/engine_env.hpp"
#include "engine/original_messages.hpp"
#include "engine/prepare/file_handlers.hpp"
#include "engine/run/block_handler.hpp"
#include "engine/run/crash_counter.hpp"
#include "engine/stand_ins.hpp"
#include "spi/capabilities.hpp"
#include "spi/checkup.hpp"
#include "spi/deliveries.hpp"
#include "spi/load/send_targets.hpp"
#include "spi/placement.hpp"
#include "spi/route_graph.hpp"
#include "spi/sandboxed_expression.hpp"
#include "spi/span_names.hpp"
#include "spi/specs/block_handler_spec.hpp"
#include "spi/step_support.hpp"
#include "spi/trace/history_choices.hpp"
#include "spi/trace/places.hpp"
#include "spi/trace/trail.hpp"
#include "sql/block_plan.hpp"

namespace drom {
namespace {

bool disabled(const StepSpec& spec) { return spec.text("disabled") == "true"; }

void describe_source(Endpoint& source, StepPlace& place, RouteRunner& runner,
                     const Registry& registry) {
  place.label = place.endpoint = source.uri();
  place.describer = interface_of<EndpointSpans>(source);
  if (const ComponentInfo* const component = registry.component_of(place.endpoint))
    runner.set_attempt_header(component->attempts);
}

bool keeps_messages(const RouteGraph::Route& route, const Consumer& consumer) {
  const EndpointTraits traits = route.endpoint->traits();
  if (traits.semantics && traits.semantics->source != DeliverySemantics::Source::redelivers)
    return false;
  return (reads_store(route) && !traits.only_looks) || consumer.traits().unsettled_max > 0;
}

void place_source(const BuiltRoute& route, BuildContext& context) {
  Placement& placement = Placement::of(context);
  if (!placement.recording()) return;
  placement.add_source(route.runner->id());
  if (!placement.source_is_shared())
    return placement.pin("its source " + route.uri.substr(0, route.uri.find(':')));
  const size_t at_once = route.consumer->traits().in_flight_max;
  placement.limit(at_once, "its source (" + std::to_string(at_once) + " at a time)");
}

}  // namespace

std::vector<BuiltRoute> Planner::build(const ContextSpec& spec) {
  for (const RouteSpec& route : spec.routes) {
    if (route.id.empty() || route_ids_.insert(route.id).second) continue;
    context_.diagnostics().error("E0404", route.where,
                                 "the route id '" + route.id + "' is used twice",
                                 "route ids name routes in logs and metrics; choose another");
  }
  FastPaths::of(context_);  // a wrong value is reported once, and for no step
  find_read_replies(spec.routes, context_);
  std::vector<BuiltRoute> routes;
  for (const RouteSpec& route : spec.routes) routes.push_back(build_route(route, spec));
  SendTargets::of(context_).plan(context_);
  for (const RouteSpec& route : added_routes_) {
    const std::string uri(route.from.text("uri"));
    const Endpoint* const source = context_.endpoint(uri, route.from.parameters, route.where);
    if (source && RouteGraph::of(context_).consumers(source->source()).empty())
      routes.push_back(build_route(route, ContextSpec()));
  }
  RouteGraph::of(context_).finish();
  plan_splits(context_);
  Places::of(context_).finish();
  keep_originals(routes, original_users_, context_);
  warn_of_scattered_lists(spec.routes, context_);
  Deliveries::of(context_).finish(context_);
  for (BuiltRoute& route : routes)
    if (route.runner && Deliveries::of(context_).chooses())
      route.runner->set_chooses_destinations();
  for (const BuiltRoute& route : routes)
    route.runner->set_origins(
        CallOrigins::of_route(route.runner->id(), route.uri, route.runner->pipelines(), context_));
  return routes;
}

std::string Planner::name_route(const RouteSpec& spec) {
  if (!spec.id.empty()) return spec.id;
  while (true) {
    std::string id = "route" + std::to_string(++route_number_);
    if (route_ids_.insert(id).second) return id;
  }
}

BuiltRoute Planner::build_route(const RouteSpec& spec, const ContextSpec& context) {
  Diagnostics& problems = context_.diagnostics();
  BuiltRoute out;
  const std::string id = name_route(spec);
  const Placement::Building building(context_, Placement::Kind::route, id,
                                     spec.from.where.file ? spec.from.where : spec.where);
  step_place_ = spec.where;
  Guesses::of(context_.env()).add_step(id, "", spec.from.where, false);
  ConsumerNames::of(context_);  // its start must precede that of a server, which takes requests
  step_ids_.clear();
  step_numbers_.clear();
  route_redelivery_ = {};
  RouteCounters& counters = counters_.route(id);
  out.runner = std::make_unique<RouteRunner>(id, context_, counters);
  const EngineContext::Visit visit(context_, {.route_id = out.runner->id()});

  const Places::Inside inside(
      context_, {.level = SpanLevel::route, .route = id, .name = "from", .where = spec.where});
  out.runner->set_probe(inside.probe());

  const Config options = node_config(route_spec(), spec.options, spec.where, context_);
  out.auto_startup = options.flag("autoStartup");
  if (options.has("history")) HistoryChoices::of(context_).routes[id] = options.flag("history");
  const Config from = clause_config(from_spec(), spec.from, context_);
  out.uri = from.text("uri");
  if (const auto* const env = dynamic_cast<const EngineEnv*>(&context_.env()))
    env->route_groups.set(id, options.text("group"));
  Endpoint* source = out.uri.empty()
                         ? nullptr
                         : context_.endpoint(out.uri, spec.from.parameters, from.where("uri"));
  if (source) {
    out.uri = source->uri();
    out.inline_consumer = source->make_inline_consumer();
    describe_source(*source, inside.probe().place, *out.runner, context_.registry());
  }
  RouteGraph& graph = RouteGraph::of(context_);
  RouteGraph::Route& node =
      graph.add_route({.id = id,
                       .has_own_id = !spec.id.empty(),
                       .endpoint = source,
                       .component = source ? context_.registry().component_of(out.uri) : nullptr,
                       .is_inline = out.inline_consumer != nullptr,
                       .only_rewrites = Deliveries::only_rewrite(spec.steps, context_.registry()),
                       .only_shows = only_show(spec.steps, context_.registry()),
                       .only_sends = only_send(spec.steps, context_.registry())});
  if (node.is_inline || (node.component && node.component->in_process != InProcess::no))
    node.sends_body = can_keep_body(spec.steps, context_);
  if (source && !out.inline_consumer) {
    Result<std::unique_ptr<Consumer>> consumer = source->make_consumer();
    if (consumer) {
      out.consumer = std::move(*consumer);
      node.keeps_messages = keeps_messages(node, *out.consumer);
      if (node.keeps_messages) out.runner->set_keeps_messages();
      place_source(out, context_);
      const char* const limit = out.consumer->traits().in_flight_option;
      for (const auto& [name, value] :
           written_options(spec.from.text("uri"), spec.from.parameters, context_.properties()))
        out.limit_written |= limit && same_option(name, limit);
      out.consumer = count_crashes(std::move(out.consumer), id, spec.from, context_);
      add_check(context_, *source, EndpointUse::source, from.where("uri"));
    } else {
      problems.error("E0403", from.where("uri"), consumer.error().what,
                     catalog::direction_hint(context_.registry(), catalog::Kind::source, out.uri,
                                             consumer.error()));
    }
  }
  // Error handlers and interceptors run beside the route's own sends.
  const Deliveries::At beside(context_, {.first = false, .last = false, .fresh = false});
  const Configurations configurations = configurations_of(spec, context, problems);
  Arounds& arounds = context_.arounds();
  arounds.begin_route(spec, from.text("uri"), context, configurations);
  std::unique_ptr<RoutePolicy> policy = build_policy(spec, context, configurations, counters);
  node.errors = policy.get();
  graph.begin_body(node);
  sql::BlockPlan::add_route(node.id, spec.steps, context_);
  const auto build_steps = [&] {
    const Deliveries::At body(context_, {});
    std::unique_ptr<Pipeline> steps = arounds.build_body(spec.steps);
    FromVariable::prepend(*steps, from);
    return steps;
  };
  RouteFrame* const frame = source ? interface_of<RouteFrame>(*source) : nullptr;
  const size_t scripts_before = scripts_loaded();
  std::unique_ptr<Pipeline> pipeline = frame ? frame->frame(build_steps) : build_steps();
  if (scripts_loaded() > scripts_before && pipeline->plain()) out.runner->set_waits_for_scripts();
  if (out.consumer && !frame)
    out.runner->set_batch_advice(BatchAdvice::of(spec.steps, out.consumer->traits(), context_));
  out.runner->set_completions(arounds.end_route());
  Declarations::Route& declared = Declarations::of(context_).routes[id];
  declared.steps = pipeline.get();
  declared.has_completions = out.runner->has_completions();
  out.runner->set_body(std::move(pipeline), std::move(policy));
  if (FastPaths::of(context_).on && out.consumer && out.runner->pipelines())
    node.concurrency = out.consumer->traits().in_flight_max;
  return out;
}

std::unique_ptr<RoutePolicy> Planner::build_policy(const RouteSpec& spec,
                                                   const ContextSpec& context,
                                                   const Configurations& configurations,
                                                   RouteCounters& counters) {
  auto policy = std::make_unique<RoutePolicy>(stop_, counters, Stalls::of(context_));
  // The nearest error handler wins: the route's, a configuration's, the file's, the context's,
  // Camel's default.
  const StepSpec* handler = &context.error_handler;
  std::vector<StepSpec> shared;
  const RouteConfigurationSpec* of_file = nullptr;
  for (const RouteConfigurationSpec* configuration : configurations)
    if (FileHandlers::is_of_file(*configuration)) of_file = configuration;
  if (of_file && !of_file->error_handler.name.empty()) handler = &of_file->error_handler;
  for (const RouteConfigurationSpec* configuration : configurations) {
    if (configuration == of_file) continue;
    if (!configuration->error_handler.name.empty()) handler = &configuration->error_handler;
    shared.insert(shared.end(), configuration->on_exceptions.begin(),
                  configuration->on_exceptions.end());
  }
  if (!spec.error_handler.name.empty()) handler = &spec.error_handler;
  // Without an error handler no onException acts either: errors go to the caller.
  if (!handler->name.empty() && !build_error_handler(*handler, *policy)) return nullptr;

  build_clauses(spec.on_exceptions, *policy);
  build_clauses(shared, *policy);
  if (of_file) build_clauses(of_file->on_exceptions, *policy);
  build_clauses(context.on_exceptions, *policy);
  return policy;
}

// False for noErrorHandler.
bool Planner::build_error_handler(const StepSpec& spec, RoutePolicy& policy) {
  if (spec.name == "noErrorHandler") return false;
  Diagnostics& problems = context_.diagnostics();
  const bool dead_letter = spec.name == "deadLetterChannel";
  const Config config = clause_config(
      dead_letter ? dead_letter_channel_spec() : default_error_handler_spec(), spec, context_);
  policy.redelivery = redelivery_policy(config, {}, problems);
  route_redelivery_ = policy.redelivery;
  if (!dead_letter || !config.has("deadLetterUri")) return true;
  RoutePolicy::DeadLetter letter = build_dead_letter(spec, config);
  letter.use_original_body = config.flag("useOriginalBody");
  if (letter.producer) policy.dead_letter = std::move(letter);
  return true;
}

RoutePolicy::DeadLetter Planner::build_dead_letter(const StepSpec& spec, const Config& config) {
  const std::string& uri = config.text("deadLetterUri");
  const Location where = config.where("deadLetterUri");
  RoutePolicy::DeadLetter letter;
  const Places::Branch branch(context_, "deadLetterChannel");
  const size_t first_call = RouteGraph::of(context_).next_call();
  letter.producer = context_.producer(uri, spec.parameters, where);
  letter.effect = HandlerEffect({}, first_call, context_);
  if (letter.producer) {
    letter.uri = mask_secrets(context_.endpoint(uri, spec.parameters, where)->uri());
    letter.sent_to = camel_uri(letter.uri);
  }
  letter.use_original_message = config.flag("useOriginalMessage");
  letter.routes = &RouteGraph::of(context_);
  const ComponentInfo* const component = context_.registry().component_of(uri);
  letter.limits_size =
      component && (component->limits_size || !component->message_id_headers.empty());
  return letter;
}

Step Planner::build_with_handler(const StepInfo& info, const StepSpec& spec, const Config& config,
                                 const std::string& id) {
  RouteGraph::Route& route = RouteGraph::current(context_);
  auto policy =
      std::make_unique<RoutePolicy>(stop_, counters_.route(route.id), Stalls::of(context_));
  policy->redelivery = redelivery_policy(config, route_redelivery_, context_.diagnostics());
  // The steps inside ask whether they are redelivered.
  ErrorPolicy* const outer = std::exchange(route.errors, policy.get());
  Step block = info.make(spec, config, context_);
  route.errors = outer;
  block.probe = Places::of(context_).innermost();  // each attempt has its span
  if (config.has("deadLetterUri")) {
    const Deliveries::At beside(context_, {.first = false, .last = false, .fresh = false});
    RoutePolicy::DeadLetter letter = build_dead_letter(spec, config);
    if (letter.producer) policy->dead_letter = std::move(letter);
  }
  if (!block.waiting) return block;
  if (policy->wants_original()) original_users_.insert(route.id);
  block.id = id;
  return with_error_handler(std::move(block), std::move(policy));
}

// The last of several clauses for one exception wins, as in Camel. Clauses with onWhen are kept
// too.
void Planner::build_clauses(const std::vector<StepSpec>& specs, RoutePolicy& policy) {
  const size_t first = policy.clauses.size();
  for (const StepSpec& spec : specs) build_clause(spec, policy);
  for (size_t later = first; later < policy.clauses.size(); ++later) {
    if (policy.clauses[later].on_when) continue;
    for (size_t i = first; i < later; ++i) {
      if (policy.clauses[i].on_when) continue;
      for (const std::string& name : policy.clauses[later].exceptions)
        std::erase(policy.clauses[i].exceptions, name);
    }
  }
}

void Planner::build_clause(const StepSpec& spec, RoutePolicy& policy) {
  if (disabled(spec)) return;
  Diagnostics& problems = context_.diagnostics();
  const Config config = clause_config(on_exception_spec(), spec, context_);
  RoutePolicy::Clause clause;
  clause.exceptions = config.list("exception");
  clause.on_when = config.expression("onWhen");
  clause.handled = config.expression("handled");
  clause.continued = config.expression("continued");
  clause.retry_while = config.expression("retryWhile");
  clause.use_original_message = config.flag("useOriginalMessage");
  clause.use_original_body = config.flag("useOriginalBody");
  clause.redelivery = redelivery_policy(config, policy.redelivery, problems);
  const Places::Branch branch(context_, branch_of(spec));
  const size_t first_call = RouteGraph::of(context_).next_call();
  if (!spec.steps.empty()) clause.steps = build_pipeline(spec.steps);
  clause.effect = HandlerEffect(spec.steps, first_call, context_);
  policy.clauses.push_back(std::move(clause));
}

std::unique_ptr<Pipeline> Planner::build_pipeline(const std::vector<StepSpec>& specs) {
  const Places::Branch branch(context_, Places::of(context_).branch_with(specs));
  CallSites& sites = CallSites::of(context_);
  const size_t first_send = sites.next();
  const Deliveries& deliveries = Deliveries::of(context_);
  const size_t sends_before = deliveries.sends();
  const RouteGraph& graph = RouteGraph::of(context_);
  const size_t first_call = graph.next_call();
  const size_t acting_before = acting_steps_;
  const auto looks_up = [](const RouteGraph::Call& call) {
    return call.producer && call.producer->only_reads();
  };
  size_t effects_end = specs.size();
  while (effects_end > 0 &&
         Deliveries::only_rewrite({&specs[effects_end - 1], 1}, context_.registry()))
    --effects_end;
  std::vector<Step> steps;
  std::vector<size_t> starts;
  for (size_t i = 0; i < specs.size(); ++i) {
    if (disabled(specs[i])) continue;
    starts.push_back(graph.next_call());
    StepPosition position = RouteGraph::current(context_).position;
    position.first = position.first && deliveries.sends() == sends_before;
    position.fresh = position.fresh && acting_steps_ == acting_before &&
                     std::ranges::all_of(graph.calls().subspan(first_call), looks_up);
    // `- transacted: {}` without steps takes all that follows, as in Camel.
    if (traits_of(specs[i], context_.registry()).takes_rest && !specs[i].has_steps &&
        i + 1 < specs.size()) {
      StepSpec whole = specs[i];
      whole.steps.assign(specs.begin() + static_cast<std::ptrdiff_t>(i) + 1, specs.end());
      whole.has_steps = true;
      const Deliveries::At at(context_, position);
      steps.push_back(build_or_stand_in(whole));
      break;
    }
    position.last = position.last && i + 1 >= effects_end;
    const Deliveries::At at(context_, position);
    steps.push_back(build_or_stand_in(specs[i]));
  }
  // A step that could not be made has been reported; the pipeline will not run.
  std::erase_if(steps, [](const Step& step) { return !step.plain && !step.waiting; });
  auto out = keeping_statement_order(std::make_unique<Pipeline>(std::move(steps)), specs, starts,
                                     context_);
  sites.add_block(*out, first_send);
  return out;
}

Step Planner::build_or_stand_in(const StepSpec& spec) {
  Trial trial(context_.registry(), context_.diagnostics());
  Placement& placement = Placement::of(context_);
  const Location outer = std::exchange(step_place_, spec.where);
  placement.set_place(step_place_);
  const Places::Inside inside(context_, {.name = spec.name, .where = spec.where}, &spec);
  Declarations& declared = Declarations::of(context_);
  const auto facts =
      std::make_shared<StepFacts>(StepFacts{.name = spec.name,
                                            .where = spec.where,
                                            .traits = traits_of(spec, context_.registry()),
                                            .runs_code = spec.function != nullptr,
                                            .calls = {RouteGraph::of(context_).next_call()}});
  if (!declared.open.empty()) declared.open.back()->children.push_back(facts);
  declared.open.push_back(facts);
  Step step = build_step(spec, inside.probe());
  declared.open.pop_back();
  facts->calls.end = RouteGraph::of(context_).next_call();
  facts->plain = step.plain != nullptr;
  facts->takes_batches = step.waiting && step.waiting->takes_batches();
  step.facts = facts;
  placement.set_place(step_place_ = outer);
  if (!trial.excuse(StandIn::failure)) return step;
  step = make_process_step(trial.failure());
  step.id = spec.find("id") ? spec.find("id")->text : spec.name;
  step.where = spec.where;
  step.probe = &inside.probe();
  step.probe->place.id = step.id;
  return step;
}

Step Planner::build_step(const StepSpec& spec, Probe& probe) {
  Diagnostics& problems = context_.diagnostics();
  const StepInfo* info = context_.registry().step(spec.name);
  if (!info) {
    catalog::Report report = catalog::unknown(context_.registry(), catalog::Kind::step, spec.name);
    problems.error(report.code, spec.where, std::move(report.what), std::move(report.hint),
                   report.cause);
    return Step();
  }
  Placement::of(context_).uses(context_.registry(), PartKind::step, info->name);
  std::string id = name_step(spec);
  RouteGraph::Route& route = RouteGraph::current(context_);
  route.step = id;
  Guesses::of(context_.env()).add_step(route.id, id, spec.where, spec.find("uri") != nullptr);
  if (info->traits.chooses) route.position.chosen = true;
  Deliveries::of(context_).begins_fresh = route.position.fresh;
  if (info->traits.has_span || info->traits.opens_unit) {
    route.position.fresh = false;
    ++acting_steps_;
  }
  CallSites::of(context_).begin_step(route);
  if (info->traits.opens_unit) route.downstream.opens_unit = true;
  if (info->traits.streams && info->traits.streams(spec)) route.downstream.splits_stream = true;
  const size_t before = problems.items().size();
  const ConfigSpec declared = info->spec();
  const Config config = clause_config(declared, spec, context_);
  probe.place.id = id;
  probe.place.label = label_of(spec, declared.scalar);
  probe.place.traits = info->traits;
  probe.owns_unit = info->traits.opens_unit;
  bool wrong = std::any_of(spec.options.begin(), spec.options.end(),
                           [](const OptionText& o) { return o.reported; });
  for (size_t i = before; i < problems.items().size(); ++i)
    wrong = wrong || problems.items()[i].severity == Severity::error;
  if (wrong) {
    build_children_for_errors(spec);
    return Step();
  }
  const bool has_handler = info->traits.opens_unit && find_block_handler(spec);
  Step step = has_handler
                  ? build_with_handler(*info, spec, config, id)
                  : unbatched_if_sharing(spec, info->make(spec, config, context_), context_);
  const auto added = std::span(problems.items()).subspan(before);
  if (std::ranges::all_of(added, Guesses::is_code, &Diagnostic::code))
    context_.endpoints().check_dynamic_scheme(spec);
  step.id = std::move(id);
  step.where = spec.where;
  StepFacts& facts = Declarations::of(context_).current();
  facts.reads_shared =
      (step.plain || info->traits.only_sends) && reads_of(spec, context_).shared_variables;
  const AsyncProcessor* const own = step.waiting.get();
  step = context_.arounds().wrap(std::move(step), spec);
  facts.intercepted = step.waiting.get() != own;
  if (!has_handler) step.probe = &probe;
  return step;
}

// Builds the children of an invalid step, so that all errors are reported at once.
void Planner::build_children_for_errors(const StepSpec& spec) {
  build_pipeline(spec.steps);
  for (const StepSpec& clause : spec.clauses) build_pipeline(clause.steps);
}

std::string Planner::name_step(const StepSpec& spec) {
  std::string id(spec.text("id"));
  if (id.empty()) {
    do id = spec.name + std::to_string(++step_numbers_[spec.name]);
    while (!step_ids_.insert(id).second);
    return id;
  }
  if (!step_ids_.insert(id).second)
    context_.diagnostics().error("E0405", spec.find("id")->where,
                                 "the step id '" + id + "' is used twice in route '" +
                                     std::string(context_.route_id()) + "'",
                                 "step ids name steps in logs and metrics; choose another");
  return id;
}

}  // namespace drom
