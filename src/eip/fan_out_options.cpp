// The options that split, multicast and recipientList share.
#include "eip/fan_out.hpp"
#include "eip/named_bean.hpp"
#include "eip/own_merge.hpp"
#include "spi/background_work.hpp"
#include "spi/deliveries.hpp"
#include "spi/step_support.hpp"

namespace drom {
namespace {

constexpr size_t kParallelDefault = 20;  // the size of Camel's thread pool

bool check(const Config& config, BuildContext& context) {
  const auto needs = [&](const std::string& option, const std::string& other) {
    context.diagnostics().error("E0505", config.where(option),
                                "'" + option + "' has no effect without " + other,
                                "set " + other + ", or remove '" + option + "'");
    return false;
  };
  const bool timed = config.duration("timeout").count() > 0;
  if (config.flag("failOnTimeout") && !timed) return needs("failOnTimeout", "timeout");
  if (config.flag("parallelProcessing")) return true;
  if (config.integer("maxDegreeOfParallelism") > 1)
    return needs("maxDegreeOfParallelism", "parallelProcessing");
  return !timed || needs("timeout", "parallelProcessing");
}

// stopOnException reads like "all or nothing", but a timeout is no exception.
void warn_of_half_answers(const Config& config, BuildContext& context) {
  if (!config.flag("stopOnException") || config.duration("timeout").count() == 0 ||
      config.given("failOnTimeout") || context.in_unit())
    return;
  context.diagnostics().warning(
      "E0511", config.where("stopOnException"),
      "stopOnException does not cover the timeout: the step can go on with half an answer",
      "set failOnTimeout: true for all or nothing, or false to accept the replies so far");
}

// A source would acknowledge a one-way message whose late parts went nowhere. Only branches whose
// replies are merged are a query, for which some replies can be enough.
FanOut::OnTimeout timeout_rule(const StepSpec& spec, const Config& config, FanOut::Parts parts) {
  using enum FanOut::OnTimeout;
  if (config.given("failOnTimeout")) return config.flag("failOnTimeout") ? fail : go_on;
  const bool query =
      parts == FanOut::Parts::branches && (config.has("aggregationStrategy") || merge_clause(spec));
  return query ? go_on : fail_one_way;
}

}  // namespace

void FanOut::add_options(ConfigSpec& spec, Parts parts) {
  const bool branches = parts == Parts::branches;
  const std::string part = branches ? "branch" : "part";
  const std::string many = branches ? "branches" : "parts";
  spec.options.insert(
      spec.options.end(),
      {{.name = "aggregationStrategy",
        .type = OptionType::reference,
        .doc =
            std::string("How replies are merged: a registered strategy, or one of Camel's by "
                        "class name.") +
            (branches ? " MergeByName makes one JSON object with a field for each branch." : "")},
       flag("parallelProcessing",
            "Runs several " + many + " at once; replies are still merged in order."),
       {.name = "maxDegreeOfParallelism",
        .type = OptionType::integer,
        .doc = "How many " + many + " of one message run at once. 0 means 20.",
        .fallback = "0",
        .minimum = 0,
        .maximum = 10'000},
       {.name = "timeout",
        .type = OptionType::duration,
        .doc = "The time for all " + many +
               " together, with parallelProcessing. Then the replies so far are merged, and the "
               "rest is cancelled. 0: no limit.",
        .fallback = "0",
        .minimum = 0},
       flag("failOnTimeout",
            std::string("The timeout fails the step. In a transaction it always does. If "
                        "the option is not written, it does for a one-way message") +
                (branches ? " without aggregationStrategy or merge." : ".")),
       flag("stopOnException",
            "Ends at the first " + part + " that fails, and cancels the others." +
                (branches ? "" : " A part that became a dead letter ends alone.")),
       {.name = "onPrepare",
        .type = OptionType::reference,
        .doc = "A registered C++ function that changes the message of each " + part + " first."},
       flag("shareUnitOfWork",
            "When an error handler has dealt with the error of one " + part +
                ", the enclosing message ends as well, and useOriginalMessage restores "
                "the message from before the step."),
       flag("streaming", branches
                             ? "Has no effect: replies are always merged in order."
                             : "Reads a file or an HTTP stream part by part, in constant memory. "
                               "Only the last part has CamelSplitSize."),
       flag("parallelAggregate", "Has no effect: it tunes Java threads."),
       flag("synchronous", "Has no effect: it tunes Java threads.")});
  add_merge_clause(spec, branches ? MergeOf::branches : MergeOf::parts);
  spec.foreign.push_back({"executorService", "use parallelProcessing and maxDegreeOfParallelism"});
}

std::optional<FanOut> FanOut::make(const StepSpec& spec, const Config& config, Parts parts,
                                   BuildContext& context) {
  FanOut out;
  const bool branches = parts == Parts::branches;
  const std::string_view strategy = bean_name(config.text("aggregationStrategy"));
  out.rules.by_name = branches && iequals(strategy, "MergeByName") &&
                      !context.registry().find<AggregationStrategy>(strategy);
  out.rules.merge = out.rules.by_name
                        ? use_original()
                        : merge_rule(config, branches ? use_latest() : use_original(), context);
  if (!use_own_merge(out.rules.merge, spec, config, branches ? MergeOf::branches : MergeOf::parts,
                     context))
    return std::nullopt;
  if (out.rules.by_name || out.rules.merge.skips_failed)
    out.rules.delivering = Deliveries::add_block(context);
  out.rules.pieces = !branches;
  out.rules.stop_on_exception = config.flag("stopOnException");
  out.rules.shares_unit_of_work = config.flag("shareUnitOfWork");
  const auto degree = static_cast<size_t>(config.integer("maxDegreeOfParallelism"));
  if (config.flag("parallelProcessing")) out.at_once = degree > 0 ? degree : kParallelDefault;
  out.timeout = config.duration("timeout");
  out.on_timeout = timeout_rule(spec, config, parts);
  out.background = &BackgroundWork::of(context);
  if (config.has("onPrepare")) {
    const ProcessFunction* const function = named_function(config, "onPrepare", context);
    if (!function) return std::nullopt;
    out.prepare = make_process_step(*function);
    out.prepare->id = "onPrepare";
  }
  if (!check(config, context) || !out.rules.merge.strategy) return std::nullopt;
  warn_of_half_answers(config, context);
  return out;
}

}  // namespace drom
