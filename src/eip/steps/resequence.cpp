// Resequencer: runs the children for copies of the messages in the order of an expression. The
// message itself continues after the step.
#include "eip/holding_step.hpp"
#include "expr/compare.hpp"
#include "machines/resequencer.hpp"
#include "spi/step_support.hpp"

namespace drom {
namespace {

// Numbers, also in text form, sort before times, and times before texts. Comparing a number with a
// text as texts would not be a consistent order.
struct Position {
  Value value;  // as sortable() returns it
  bool reverse = false;

  static Value sortable(const Value& given) {
    if (given.is_int() || given.as_time() || given.is_null()) return given;
    std::string text = given.to_text();
    if (!expr::is_numeric(text)) return text;
    return Decimal{std::move(text)};
  }
  int rank() const { return value.is_number() ? 0 : value.as_time() ? 1 : 2; }
  bool operator<(const Position& other) const {
    const int order = rank() != other.rank() ? rank() - other.rank()
                                             : expr::compare_values(value, other.value).value_or(0);
    return reverse ? order > 0 : order < 0;
  }
  bool follows(const Position& previous) const {
    return *value.as_int() != INT64_MIN && *value.as_int() - 1 == *previous.value.as_int();
  }
};

struct Options {
  ResequencerRules rules;
  ExpressionPtr position;
  bool reverse, ignores_invalid;
  bool may_acknowledge = false;
};

class Resequence final : public HoldingStep {
 public:
  Resequence(Options options, const StepSpec& spec, BuildContext& context)
      : HoldingStep({.size = options.rules.stream ? 0 : options.rules.size,
                     .timed = true,
                     .may_acknowledge = options.may_acknowledge},
                    1, spec, context),
        o_(std::move(options)),
        machine_(o_.rules) {}

  // Messages that their sources deliver again are sorted after the restart. Others leave at once.
  bool flush(const HoldSource* source) override {
    const auto at_risk = [source](const auto& entry) {
      const AckHold& hold = *entry.second.item.claim.hold;
      return hold.from(source) && !hold.returnable();
    };
    if (std::ranges::none_of(machine_.waiting(), at_risk)) return false;
    send_due(SteadyTime::max());
    return true;
  }

 private:
  Result<Value> key_of(Exchange& exchange, const Scope& scope) override {
    Result<Value> key = position_of(exchange, scope);
    if (!key && o_.ignores_invalid) return Value();
    return key;
  }

  Result<Value> position_of(const Exchange& exchange, const Scope& scope) const {
    Result<Value> given = o_.position->evaluate(exchange, scope.eval());
    if (!given) return given;
    if (!o_.rules.stream && !given->is_null()) return Position::sortable(*given);
    const std::optional<int64_t> number = given->to_int();
    if (number && machine_.rejects({*number})) return too_late(*number);
    if (number) return Value(*number);
    Error error(ErrorKind::data,
                "the position of the message is " + std::string(to_string(given->kind())) +
                    (o_.rules.stream ? ", not a whole number" : ""),
                "ignoreInvalidExchanges lets such messages pass");
    error.type = "org.apache.camel.CamelExchangeException";
    return error;
  }

  static Error too_late(int64_t number) {
    Error error(ErrorKind::rejected,
                "message " + std::to_string(number) + " is too late: a later one has left",
                "raise the timeout, or turn rejectOld off");
    error.type = "org.apache.camel.processor.resequencer.MessageRejectedException";
    return error;
  }

  Result<void> keep(const Value& key, Exchange& exchange, const Scope&) override {
    const Position position{key, o_.reverse};
    // The message might have waited for room or a commit since key_of().
    if (machine_.rejects(position))
      return o_.ignores_invalid ? Result<void>() : too_late(*key.as_int());
    const SteadyTime time = now();
    Parcel& parcel =
        machine_.add(position, time, [&] { return Parcel{exchange.detached(), {}, key, 1}; });
    parcel.claim.add(exchange);
    parcel.claim.set_moving();
    send_due(time);
    return {};
  }

  void send_due(SteadyTime time) {
    machine_.tick(time);
    for (Parcel& parcel : machine_.left) send(std::move(parcel));
    machine_.left.clear();
  }

  bool full() const override { return machine_.full(); }
  SteadyTime next_tick() const override { return machine_.next_tick(); }
  void tick() override { send_due(now()); }

  bool return_waiting() override {
    const auto returns = [](const Parcel& parcel) {
      if (!parcel.claim.must_return()) return false;
      parcel.claim.end(returned_error());
      return true;
    };
    return machine_.remove_if(returns) > 0;
  }
  void comes_again(const Value& key) override { machine_.expect_again({key}); }

  Pending pending() const override {
    Pending out{.groups = machine_.waiting().size(), .messages = machine_.waiting().size()};
    for (const auto& [position, waiting] : machine_.waiting())
      out.since = std::min<SteadyTime>(out.since, waiting.due - o_.rules.timeout);
    return out;
  }

  Options o_;
  Resequencer<Position, Parcel> machine_;
};

OptionSpec duplicates_option() {
  return {.name = "allowDuplicates",
          .type = OptionType::boolean,
          .doc = "Keeps all messages of one position; otherwise only the first.",
          .fallback = "true"};
}

ConfigSpec batch_spec() {
  ConfigSpec spec;
  spec.name = "batchConfig";
  spec.title = "Batch";
  spec.doc = "Collects messages and sorts each batch; the default.";
  spec.options = {{.name = "batchSize",
                   .type = OptionType::integer,
                   .doc = "Ends a batch with this many messages.",
                   .fallback = "100",
                   .minimum = 1,
                   .maximum = 1'000'000},
                  {.name = "batchTimeout",
                   .type = OptionType::duration,
                   .doc = "Ends a batch that has received nothing for this long.",
                   .fallback = "1s",
                   .minimum = 0,
                   .maximum = kHoldMsMax},
                  duplicates_option(),
                  {.name = "reverse",
                   .type = OptionType::boolean,
                   .doc = "Sorts in descending order.",
                   .fallback = "false"},
                  {.name = "ignoreInvalidExchanges",
                   .type = OptionType::boolean,
                   .doc = "Skips a message without a position instead of failing it.",
                   .fallback = "false"}};
  return spec;
}

ConfigSpec stream_spec() {
  ConfigSpec spec;
  spec.name = "streamConfig";
  spec.title = "Stream";
  spec.doc = "Sends consecutively numbered messages on as soon as there is no gap before them.";
  spec.options = {
      {.name = "capacity",
       .type = OptionType::integer,
       .doc = "How many messages can wait; further ones block their route.",
       .fallback = "1000",
       .minimum = 1,
       .maximum = 1'000'000},
      {.name = "timeout",
       .type = OptionType::duration,
       .doc = "How long a message waits for its predecessor.",
       .fallback = "1s",
       .minimum = 0,
       .maximum = kHoldMsMax},
      duplicates_option(),
      {.name = "rejectOld",
       .type = OptionType::boolean,
       .doc = "Fails a message that arrives after a later one has left.",
       .fallback = "false"},
      {.name = "ignoreInvalidExchanges",
       .type = OptionType::boolean,
       .doc = "Skips a message without a number, or a rejected one, instead of failing it.",
       .fallback = "false"},
      {.name = "deliveryAttemptInterval",
       .type = OptionType::duration,
       .doc = "Ignored: a message leaves as soon as it can."}};
  spec.foreign = {{"comparator", "let the expression compute consecutive whole numbers"}};
  return spec;
}

ConfigSpec resequence_spec() {
  ConfigSpec spec;
  spec.name = "resequence";
  spec.title = "Resequence";
  spec.doc =
      "Runs its steps for copies of the messages in the order of an expression, one at a time in the background. The source is acknowledged when the copy has passed the steps. Without `steps` it takes the rest of the route.";
  spec.options = {
      {.name = "expression",
       .type = OptionType::expression,
       .doc = "The position of a message.",
       .required = true},
      {.name = "whenSourceIsFull",
       .type = OptionType::enumeration,
       .doc = "With acknowledge, a source that cannot wait for the messages is acknowledged "
              "early, so that a crash loses them.",
       .fallback = "wait",
       .values = {"wait", "acknowledge"}}};
  spec.inline_expression = "expression";
  spec.clauses = {batch_spec(), stream_spec()};
  spec.steps = StepsRule::optional;
  spec.example =
      "- resequence:\n"
      "    header: number\n"
      "    streamConfig: {timeout: 5s}\n"
      "    steps:\n"
      "      - to: log:ordered\n";
  return spec;
}

Step make_resequence(const StepSpec& spec, const Config& config, BuildContext& context) {
  if (spec.clauses.size() > 1)
    context.diagnostics().error("E0505", spec.clauses.back().where,
                                "resequence takes batchConfig or streamConfig, not both",
                                "remove one of them");
  const StepSpec clause = spec.clauses.empty() ? StepSpec() : spec.clauses.front();
  const bool stream = clause.name == "streamConfig";
  const Config mode = clause_config(stream ? stream_spec() : batch_spec(), clause, context);
  Options options{
      .rules = {.stream = stream,
                .size = static_cast<size_t>(mode.integer(stream ? "capacity" : "batchSize")),
                .timeout = mode.duration(stream ? "timeout" : "batchTimeout"),
                .duplicates = mode.flag("allowDuplicates"),
                .reject_old = stream && mode.flag("rejectOld")},
      .position = config.expression("expression"),
      .reverse = !stream && mode.flag("reverse"),
      .ignores_invalid = mode.flag("ignoreInvalidExchanges"),
      .may_acknowledge = config.text("whenSourceIsFull") != "wait"};
  return Step(std::make_unique<Resequence>(std::move(options), spec, context));
}

}  // namespace

void register_resequence_step(Registry& registry) {
  registry.add(StepInfo{"resequence",
                        resequence_spec,
                        make_resequence,
                        {.takes_rest = true, .has_span = true, .role = StepRole::holds}});
}

}  // namespace drom
