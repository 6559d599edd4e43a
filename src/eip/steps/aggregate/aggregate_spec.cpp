#include "eip/steps/aggregate/aggregate_spec.hpp"

#include "eip/holding_step.hpp"
#include "eip/own_merge.hpp"
#include "spi/envelope.hpp"

namespace drom {

ConfigSpec aggregate_spec() {
  ConfigSpec spec;
  spec.name = "aggregate";
  spec.title = "Aggregate";
  spec.doc =
      "Merges messages with the same key into a group and runs its steps once for each complete group, in the background. The message itself continues after the step; its source is acknowledged when the group has passed the steps. Inside `transacted` a message joins its group after the commit. With a durable aggregationRepository it joins in the transaction, and is acknowledged once it is stored. Without `steps` it takes the rest of the route.";
  spec.options = {
      {.name = "correlationExpression",
       .type = OptionType::expression,
       .doc = "The key of the group, compared as text.",
       .required = true},
      {.name = "aggregationStrategy",
       .type = OptionType::reference,
       .doc =
           "How messages are merged: a bean, or the name of a built-in strategy. Required without `merge`.",
       .example = "GroupedBody"},
      {.name = "completionSize",
       .type = OptionType::integer,
       .doc = "Completes a group with this many messages."},
      {.name = "completionSizeExpression",
       .type = OptionType::expression,
       .doc =
           "Computes completionSize from the merged message; null or 0 falls back to that option."},
      {.name = "completionTimeout",
       .type = OptionType::duration,
       .doc = "Completes a group that has received nothing for this long.",
       .maximum = kHoldMsMax},
      {.name = "completionTimeoutExpression",
       .type = OptionType::expression,
       .doc = "Computes completionTimeout, in milliseconds, from each arriving message."},
      {.name = "completionInterval",
       .type = OptionType::duration,
       .doc = "Completes all groups at this period.",
       .maximum = kHoldMsMax},
      {.name = "completionPredicate",
       .type = OptionType::predicate,
       .doc = "Completes a group when its merged message matches."},
      {.name = "eagerCheckCompletion",
       .type = OptionType::boolean,
       .doc =
           "Evaluates completionPredicate and completionSizeExpression on the arriving message instead.",
       .fallback = "false"},
      {.name = "completionFromBatchConsumer",
       .type = OptionType::boolean,
       .doc = "Completes all groups with the last file or row of a poll.",
       .fallback = "false"},
      {.name = "completionOnNewCorrelationGroup",
       .type = OptionType::boolean,
       .doc = "Completes the open group when another key arrives.",
       .fallback = "false"},
      {.name = "forceCompletionOnStop",
       .type = OptionType::boolean,
       .doc =
           "True completes the open groups when the route or their source stops, and false drops "
           "those that no source keeps. Unset, these complete if they have a time limit, and "
           "otherwise go to the error handler."},
      {.name = "completeAllOnStop",
       .type = OptionType::boolean,
       .doc = "Lets a stop wait for the groups that end by time, up to the shutdown timeout.",
       .fallback = "false"},
      {.name = "closeCorrelationKeyOnCompletion",
       .type = OptionType::integer,
       .doc =
           "Remembers this many keys of completed groups and rejects their late messages; 0 means a million."},
      {.name = "ignoreInvalidCorrelationKeys",
       .type = OptionType::boolean,
       .doc = "Lets a message with an empty key pass without joining a group; otherwise it fails.",
       .fallback = "false"},
      envelope::keep_option(
          "With GroupedBody: the list includes tombstones, and a split of it gives each part the headers and properties of its own message."),
      {.name = "discardOnCompletionTimeout",
       .type = OptionType::boolean,
       .doc = "Drops a group that times out, and acknowledges its messages.",
       .fallback = "false"},
      {.name = "discardOnAggregationFailure",
       .type = OptionType::boolean,
       .doc =
           "Drops the group and the message when the strategy fails; otherwise only the message fails.",
       .fallback = "false"},
      {.name = "parallelProcessing",
       .type = OptionType::boolean,
       .doc = "Runs up to 10 complete groups at once, in no fixed order.",
       .fallback = "false"},
      {.name = "aggregateController",
       .type = OptionType::reference,
       .doc = "A bean of type drom.aggregateController that ends groups on request."},
      {.name = "aggregationRepository",
       .type = OptionType::reference,
       .doc =
           "Where the groups are kept: in memory, or in a bean such as drom.sqlAggregationRepository."},
      {.name = "maxGroupAge",
       .type = OptionType::duration,
       .doc = "Completes a group this long after its first message.",
       .minimum = 1,
       .maximum = kHoldMsMax},
      {.name = "maxGroups",
       .type = OptionType::integer,
       .doc = "A message that would open more groups fails.",
       .fallback = "100000",
       .minimum = 1},
      {.name = "maxGroupSize",
       .type = OptionType::integer,
       .doc = "A message that would make its group larger fails; at least completionSize.",
       .fallback = "1000000",
       .minimum = 1},
      {.name = "maxPendingBytes",
       .type = OptionType::size,
       .doc = "A message that would make the bodies in open groups larger fails.",
       .fallback = "1024MB",
       .minimum = 1},
      {.name = "whenSourceIsFull",
       .type = OptionType::enumeration,
       .doc =
           "When the source cannot wait for open groups, or they fill its window: wait, or acknowledge the oldest messages early, which a crash then loses.",
       .fallback = "wait",
       .values = {"wait", "acknowledge"}},
      {.name = "completionTimeoutCheckerInterval",
       .type = OptionType::duration,
       .doc = "Ignored: each timeout has its own timer."},
      {.name = "optimisticLocking",
       .type = OptionType::boolean,
       .doc = "Ignored: changes of a group never overlap."},
      {.name = "optimisticLockingSyncRetry",
       .type = OptionType::boolean,
       .doc = "Ignored: changes of a group never overlap."}};
  spec.foreign = {{"optimisticLockRetryPolicy", "leave it out: one thread owns the groups"},
                  {"timeoutCheckerExecutorService", "leave it out: waiting blocks no thread"},
                  {"strategyRef", "write aggregationStrategy"}};
  add_merge_clause(spec, MergeOf::parts);
  spec.steps = StepsRule::optional;
  spec.example =
      "- aggregate:\n"
      "    correlationExpression: {header: customer}\n"
      "    aggregationStrategy: GroupedBody\n"
      "    completionSize: 100\n"
      "    completionTimeout: 1s\n"
      "    steps:\n"
      "      - to: log:batches\n";
  return spec;
}

}  // namespace drom
