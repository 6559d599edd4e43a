// Aggregator: merges messages with the same key into a group, and runs the children once for each
// complete group. The message itself continues after the step.
#include "durable/group_store.hpp"
#include "eip/batch/step_facts.hpp"
#include "eip/holding_step.hpp"
#include "eip/own_merge.hpp"
#include "eip/steps/aggregate/aggregate_options.hpp"
#include "eip/steps/aggregate/group_content.hpp"
#include "machines/aggregator.hpp"
#include "spi/deliveries.hpp"
#include "spi/envelope.hpp"
#include "spi/step_support.hpp"

namespace drom::aggregate {
namespace {

constexpr size_t kClosedMax = 1'000'000;

size_t bytes_of(const Value& value) {
  size_t sum = value.raw().size();
  if (const List* const list = value.as_list())
    for (const Value& item : *list) sum += sizeof(Value) + bytes_of(item);
  if (const Object* const object = value.as_object())
    for (const auto& [name, item] : *object) sum += sizeof(Value) + name.size() + bytes_of(item);
  return sum;
}

class Aggregate final : public HoldingStep {
 public:
  Aggregate(Options options, HolderFacts facts, const StepSpec& spec, BuildContext& context)
      : HoldingStep(std::move(facts), options.parallel ? kWorkersMax : 1, spec, context),
        o_(std::move(options)),
        machine_(o_.rules) {
    if (o_.controller) o_.controller->steps[this] = std::bind_front(&Aggregate::control, this);
  }
  ~Aggregate() override {
    if (o_.controller) o_.controller->steps.erase(this);
  }

  void start() override {
    machine_.start(now());
    HoldingStep::start();
  }

  bool flush(const HoldSource* source) override {
    // Unless the route has chosen, only the groups that no source delivers again must leave.
    const bool rescues =
        !o_.forces_on_stop && !source && engine_stops() && !(o_.waits_on_stop && o_.timed());
    if (!o_.forces_on_stop.value_or(rescues)) return false;
    const auto keys = machine_.keys([&](const Open& open) {
      return open.claim.hold->from(source) && !(rescues && open.claim.hold->returnable());
    });
    for (const std::string& key : keys) machine_.complete(key, CompletedBy::force);
    send_completed(rescues && !o_.ends_incomplete());
    return !keys.empty();
  }

  bool busy(const HoldSource* source) const override {
    const auto ends = [&](const auto& entry) {
      const Group& group = entry.second;
      return (has_timer() || group.count.idle_at != SteadyTime::max()) &&
             group.content.claim.hold->from(source);
    };
    return HoldingStep::busy(source) ||
           (o_.waits_on_stop && std::ranges::any_of(machine_.groups(), ends));
  }

 private:
  struct Open {
    GroupContent merged;
    GroupClaim claim;
  };
  using Group = Aggregator<Open>::Group;

  Result<Value> key_of(Exchange& exchange, const Scope& scope) override {
    Result<Value> key = o_.key_of(exchange, scope);
    if (!exchange.unit || !key) return key;
    // Refuse while the transaction can still roll back.
    const List* const signal = key->as_list();
    if (const std::string* const text =
            (signal && !signal->empty() ? signal->front() : *key).as_text()) {
      const GroupRefusal refusal = machine_.refusal(*text, machine_.find(*text), weight(exchange));
      if (refusal != GroupRefusal::none) return error_of(refusal, o_.rules);
    }
    return key;
  }

  Result<void> keep(const Value& key, Exchange& exchange, const Scope& scope) override {
    std::optional<SteadyTime> time;  // without timers, only a new group reads the clock
    if (has_timer() || o_.timeout) machine_.tick(time.emplace(now()));
    const List* const signal = key.as_list();
    Result<void> out;
    if (!signal || !signal->empty())
      out = join(*(signal ? signal->front() : key).as_text(), exchange, scope, time);
    if (signal && out) complete_all_of(exchange);
    if (o_.from_batch && ends_batch(exchange, batch_count_))
      machine_.complete_all(CompletedBy::consumer);
    if (!machine_.completed.empty()) send_completed();
    return out;
  }

  size_t weight(const Exchange& exchange) const {
    return o_.merge.grows ? bytes_of(exchange.message.body) : 0;
  }

  Result<void> join(const std::string& key, Exchange& exchange, const Scope& scope,
                    std::optional<SteadyTime> time) {
    Group* group = machine_.find(key);
    if (!time) time = group ? group->count.opened_at : now();
    GroupArrival arrival{.bytes = group ? weight(exchange)
                                        : key.size() + bytes_of(exchange.message.body)};
    const GroupRefusal refusal = machine_.refusal(key, group, arrival.bytes);
    if (refusal != GroupRefusal::none) return error_of(refusal, o_.rules);
    const Result<int64_t> timeout = o_.timeout_of(exchange, scope);
    if (!timeout) return timeout.error();
    arrival.timeout = milliseconds(*timeout);

    GroupContent fresh;
    GroupContent& content = group ? group->content.merged : fresh;
    const size_t size = group ? group->count.size : 0;
    take_flag(exchange.properties, kCompleteCurrent);  // only a strategy gives this signal
    Result<void> done = content.add(o_.merge, exchange, size);
    if (!done) {
      if (!o_.discards_on_failure) return done;
      control(AggregateController::Action::discard, &key, "");
      return {};
    }
    if (o_.predicate || o_.size) {
      Exchange incoming = o_.eager ? exchange.copy() : Exchange();
      done = o_.judge(o_.eager ? incoming : content.exchange(), key, size + 1, scope, arrival);
      if (!done) content.undo(o_.merge);
      if (!done) return done;
    }
    Properties& properties = content.exchange().properties;
    const milliseconds wait = *timeout > 0 ? arrival.timeout : o_.rules.timeout;
    if (!group || !o_.merge.collector) {
      if (wait.count() > 0) properties.set(kTimeout, int64_t{wait.count()});
      properties.set(kSize, static_cast<int64_t>(size + 1));
    }
    const bool all = !o_.merge.collector && take_flag(properties, kCompleteAll);
    if (!o_.merge.collector && take_flag(properties, kCompleteCurrent))
      arrival.completes = CompletedBy::strategy;

    // The signal of a strategy completes the groups that were open before this message.
    const bool is_new = !group;
    if (all && is_new) complete_all_of(exchange);
    if (is_new) group = &machine_.open(key, Open{std::move(fresh), {}});
    add_to(group->content.claim, exchange);
    if (facts().timed && (has_timer() || *timeout > 0)) group->content.claim.set_moving();
    machine_.add(key, *group, arrival, *time);
    if (all && !is_new) complete_all_of(exchange);
    return {};
  }

  void send_completed(bool as_failures = false) {
    for (auto& [key, open, size, by] : machine_.completed) {
      if (by == CompletedBy::timeout && o_.discards_on_timeout) {
        discard(open.claim);
        continue;
      }
      Exchange exchange = take_group(open.merged, o_.merge, key);
      exchange.properties.set(kSize, static_cast<int64_t>(size));
      exchange.properties.set(kCompletedBy, name_of(by));
      if (as_failures) exchange.fail(incomplete_group_error());
      send({std::move(exchange), std::move(open.claim), std::move(key), size});
    }
    machine_.completed.clear();
  }

  std::vector<std::string> keys_with(const std::string& prefix) const {
    std::vector<std::string> out = machine_.keys();
    std::erase_if(out, [&](const std::string& key) { return !key.starts_with(prefix); });
    return out;
  }

  void complete_all_of(const Exchange& sender) {
    for (const std::string& key : keys_with(tenant_prefix(sender)))
      machine_.complete(key, CompletedBy::force);
  }

  size_t control(AggregateController::Action action, const std::string* only,
                 const std::string& prefix) {
    if (only && !machine_.find(*only)) return 0;
    const std::vector<std::string> keys = only ? std::vector{*only} : keys_with(prefix);
    for (const std::string& key : keys) {
      if (action == AggregateController::Action::complete) {
        machine_.complete(key, CompletedBy::force);
      } else {
        discard(machine_.remove(key).content.claim);
        machine_.close(key);
      }
    }
    send_completed();
    return keys.size();
  }

  bool has_timer() const {
    return (o_.rules.timeout + o_.rules.interval + o_.rules.age_max).count() > 0;
  }
  SteadyTime next_tick() const override { return machine_.next_tick(); }
  void tick() override {
    machine_.tick(now());
    send_completed();
  }

  bool return_waiting() override {
    const auto keys = machine_.keys([](const Open& open) { return open.claim.must_return(); });
    for (const std::string& key : keys) machine_.remove(key).content.claim.end(returned_error());
    return !keys.empty();
  }
  void comes_again(const Value& key) override { machine_.reopen(*key.as_text()); }

  Pending pending() const override {
    Pending out{.groups = machine_.groups().size()};
    for (const auto& [key, group] : machine_.groups()) {
      out.messages += group.count.size;
      out.since = std::min(out.since, group.count.opened_at);
    }
    return out;
  }

  Options o_;
  Aggregator<Open> machine_;
  int64_t batch_count_ = 0;
};

AggregatorRules rules_of(const Config& config) {
  const auto count = [&](const char* name) {
    return config.has(name) ? static_cast<size_t>(std::max<int64_t>(0, config.integer(name))) : 0;
  };
  const auto time = [&](const char* name) {
    return config.has(name) ? std::max(milliseconds(0), config.duration(name)) : milliseconds(0);
  };
  const char* const closes = "closeCorrelationKeyOnCompletion";
  return {.size = count("completionSize"),
          .timeout = time("completionTimeout"),
          .interval = time("completionInterval"),
          .age_max = time("maxGroupAge"),
          .on_new_group = config.flag("completionOnNewCorrelationGroup"),
          .closed_max = config.has(closes) && count(closes) == 0 ? kClosedMax : count(closes),
          .groups_max = count("maxGroups"),
          .size_max = std::max(count("maxGroupSize"), count("completionSize")),
          .bytes_max = count("maxPendingBytes")};
}

// Null if the option is unset, or after reporting an error.
template <class Bean>
Bean* bean_of(const Config& config, const std::string& option, BuildContext& context,
              std::vector<std::string> known = {}) {
  if (!config.has(option)) return nullptr;
  const std::string name(bean_name(config.text(option)));
  if (Bean* const bean = context.registry().find<Bean>(name)) return bean;
  std::ranges::copy(context.registry().names<Bean>(), std::back_inserter(known));
  const std::string hint = did_you_mean(name, known);
  context.diagnostics().error(
      "E0502", config.where(option), "no " + option + " '" + name + "'",
      hint.empty() ? "declare it under `beans`, or leave the option out" : hint);
  return nullptr;
}

Step make_aggregate(const StepSpec& spec, const Config& config, BuildContext& context) {
  Options o{.rules = rules_of(config),
            .merge = merge_rule(config, {}, context),
            .correlation = config.expression("correlationExpression"),
            .predicate = config.expression("completionPredicate"),
            .size = config.expression("completionSizeExpression"),
            .timeout = config.expression("completionTimeoutExpression"),
            .controller = bean_of<AggregateController>(config, "aggregateController", context),
            .eager = config.flag("eagerCheckCompletion"),
            .from_batch = config.flag("completionFromBatchConsumer"),
            .ignores_invalid = config.flag("ignoreInvalidCorrelationKeys"),
            .discards_on_timeout = config.flag("discardOnCompletionTimeout"),
            .discards_on_failure = config.flag("discardOnAggregationFailure"),
            .forces_on_stop = config.has("forceCompletionOnStop")
                                  ? std::optional(config.flag("forceCompletionOnStop"))
                                  : std::nullopt,
            .waits_on_stop = config.flag("completeAllOnStop"),
            .parallel = config.flag("parallelProcessing")};
  o.merge.keeps_envelopes = config.flag("keepEnvelope");
  const std::string& repository = config.text("aggregationRepository");
  const auto* const stored =
      context.registry().find<durable::AggregationRepository>(bean_name(repository));
  if (!stored && !repository.ends_with(".MemoryAggregationRepository"))
    bean_of<MemoryAggregationRepository>(
        config, "aggregationRepository", context,
        context.registry().names<durable::AggregationRepository>());
  if (!stored && !o.merge.keeps_one)
    Declarations::of(context).current().regroups =
        o.merge.keeps_envelopes || (o.merge.collector && o.merge.collector->keeps_headers())
            ? StepFacts::Regroups::messages
            : StepFacts::Regroups::bodies;
  Diagnostics& problems = context.diagnostics();
  if (use_own_merge(o.merge, spec, config, MergeOf::parts, context) && !o.merge.strategy &&
      !config.has("aggregationStrategy"))
    problems.error("E0202", spec.where, "aggregate needs 'aggregationStrategy'",
                   "name one, such as GroupedBody, or write an expression under `merge`");
  const AggregatorRules& rules = o.rules;
  const bool timed = o.timed();
  if (!timed && rules.size == 0 && !o.size && !o.predicate && !o.from_batch)
    problems.error("E0503", spec.where, "aggregate has no condition that completes a group",
                   "add completionSize, completionTimeout, completionInterval, "
                   "completionPredicate or completionFromBatchConsumer");
  if (rules.timeout.count() > 0 && rules.interval.count() > 0)
    problems.error("E0505", config.where("completionInterval"),
                   "aggregate takes completionInterval or completionTimeout, not both",
                   "maxGroupAge limits the age of a group beside completionTimeout");
  if (o.merge.keeps_original)
    problems.error("E0505", config.where("aggregationStrategy"),
                   "a group has no original message that this strategy could keep",
                   "use UseLatestAggregationStrategy or GroupedBodyAggregationStrategy");
  const bool sees_first = o.predicate && o.merge.collector && !o.eager;
  o.counts_first_body = sees_first && o.predicate->reads().body_parts.contains("size()");
  // Of a C++ function it is not known.
  if (sees_first && o.predicate->reads_body() && o.predicate->reads() != Reads::everything())
    problems.warning(
        "E0505", config.where("completionPredicate"),
        "with this strategy, the predicate sees the body of the first message only",
        "set eagerCheckCompletion for the arriving message, or read the collected bodies from ${exchangeProperty.CamelGroupedExchange}");
  // A group leaves by the steps of this block alone.
  const Deliveries::At group(
      context,
      {.block = stored ? StepPosition::Block::group : RouteGraph::current(context).position.block});
  if (stored) return make_durable(std::move(o), *stored, spec, config, context);
  const bool constant = spec.find("correlationExpression")->expression.language == "constant";
  HolderFacts facts{.size = o.size ? 0 : rules.size,
                    .one_group = constant || rules.on_new_group,
                    .timed = timed && config.text("whenSourceIsFull") == "wait",
                    .may_acknowledge = config.text("whenSourceIsFull") != "wait",
                    .drops_at_stop = !o.forces_on_stop && !o.ends_incomplete() &&
                                     !(o.waits_on_stop && timed) && (o.size || rules.size != 1),
                    .cure = "add an aggregationRepository of type drom.sqlAggregationRepository"};
  return Step(std::make_unique<Aggregate>(std::move(o), std::move(facts), spec, context));
}

}  // namespace
}  // namespace drom::aggregate

namespace drom {

void register_aggregate_step(Registry& registry) {
  registry.add(StepInfo{"aggregate",
                        aggregate_spec,
                        aggregate::make_aggregate,
                        {.takes_rest = true,
                         .has_span = true,
                         .in_history = true,
                         .role = StepRole::groups,
                         .store_option = "aggregationRepository"}});
  register_aggregate_beans(registry);
  register_strategy_beans(registry);
}

}  // namespace drom
