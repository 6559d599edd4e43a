// The aggregation strategies that every engine has, by Camel's names, and the lookup of those that
// users register. An error of a part is never lost: the built-in strategies carry the latest one
// over to the merged exchange.
#pragma once

#include <memory>

#include "drom/spi/aggregation_strategy.hpp"
#include "drom/spi/build_context.hpp"

namespace drom {

// A strategy that appends each part to one list or text, in place. Null bodies are skipped.
struct Collector {
  enum class Kind : uint8_t { bodies, messages, exchanges, text };
  Kind kind = Kind::bodies;
  std::string delimiter = {};

  bool keeps_headers() const { return kind == Kind::messages || kind == Kind::exchanges; }
  Value empty() const { return kind == Kind::text ? Value("") : Value(List()); }
  Result<void> add(Value& all, const Exchange& part) const;
  // Makes `all` the body of the first part.
  void put(Value all, Exchange& first) const;
};

struct MergeRule {
  std::shared_ptr<const AggregationStrategy> strategy;
  // The merged exchange only carries errors; the original message stays.
  bool keeps_original = false;
  std::optional<Collector> collector = {};  // does the same as `strategy` without copying parts
  bool grows = false;                       // the result is known to contain every body
  bool keeps_one = false;                   // the result is one of the parts
  // These are of the clause `merge`.
  bool only_replies = false;          // a handled or tolerated failure has no reply to merge
  bool skips_failed = false;          // nor does any other failure fail the step
  std::optional<Value> of_none = {};  // the body if nothing was merged
  bool keeps_envelopes = false;       // the option of `aggregate`
};

// The last reply wins.
MergeRule use_latest();
// Nothing is kept but the latest error.
MergeRule use_original();

// Resolves the option `aggregationStrategy` to a registered bean, or to a built-in by class name
// ("#class:..." or the simple name). Returns `fallback` if the option is unset. A result without a
// strategy means that an error was reported.
MergeRule merge_rule(const Config& config, MergeRule fallback, BuildContext& context);

// True if the strategy of this name makes a list.
bool collects_a_list(std::string_view written, const Registry& registry);

// Fails `to` if `from` has failed. The latest error wins, as in Camel.
void carry_error(Exchange& to, Exchange& from);
// Without credentials, because a body is logged, stored and sent without a filter.
Object visible_headers(const Message& message);

// The built-in strategies as bean types.
void register_strategy_beans(Registry& registry);

// Calls the strategy and converts an exception to an error.
Result<Exchange> merge(const AggregationStrategy& strategy, std::optional<Exchange> merged,
                       Exchange part);

}  // namespace drom
