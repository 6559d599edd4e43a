// What the step `aggregate` asks of each message, wherever its groups are kept. Inline, because it
// runs for each message. Event loop thread only.
#pragma once

#include "eip/aggregation.hpp"
#include "eip/holding_step.hpp"
#include "eip/steps/aggregate/aggregate_spec.hpp"
#include "eip/steps/aggregate/group_content.hpp"
#include "machines/aggregator.hpp"
#include "model/record_headers.hpp"
#include "spi/former_key.hpp"

namespace drom::durable {
struct AggregationRepository;
}

namespace drom::aggregate {

inline constexpr size_t kWorkersMax = 10;  // as in Camel's default thread pool
inline constexpr size_t kKeyBytesMax = 65'536;
inline constexpr std::string_view kSize = "CamelAggregatedSize";
inline constexpr std::string_view kKey = "CamelAggregatedCorrelationKey";
inline constexpr std::string_view kCompleteAll = "CamelAggregationCompleteAllGroups";
inline constexpr std::string_view kCompleteAllInclusive =
    "CamelAggregationCompleteAllGroupsInclusive";
inline constexpr std::string_view kCompleteCurrent = "CamelAggregationCompleteCurrentGroup";
inline constexpr std::string_view kTimeout = "CamelAggregatedTimeout";
inline constexpr std::string_view kCompletedBy = "CamelAggregatedCompletedBy";

inline bool is_true(const Value* value) { return value && value->to_bool().value_or(false); }

// Removes a signal. Connectors drop such headers from the wire, so only a route can set them.
template <class Values>
bool take_flag(Values& values, std::string_view name) {
  // Few names are as long as a signal's.
  if (std::ranges::none_of(values,
                           [&](const auto& one) { return one.first.size() == name.size(); }))
    return false;
  const Value* const value = values.find(name);
  const bool set = is_true(value);
  if (value) values.erase(name);
  return set;
}

inline void drop_signals(Properties& properties) {
  take_flag(properties, kCompleteAll);
  take_flag(properties, kCompleteCurrent);
}

// Prefers the source's mark to counting, which a filter or a split before the step would upset.
inline bool ends_batch(const Exchange& exchange, int64_t& seen) {
  const Properties& properties = exchange.properties;
  if (const Value* const last = properties.find("CamelBatchComplete")) {
    const Value* const last_part = properties.find("CamelSplitComplete");
    return is_true(last) && (!last_part || is_true(last_part));
  }
  const Value* const size = properties.find("CamelBatchSize");
  if (!size || ++seen < size->to_int().value_or(INT64_MAX)) return false;
  seen = 0;
  return true;
}

inline Error typed(Error error, const char* type) {
  error.type = type;
  return error;
}

inline Error error_of(GroupRefusal refusal, const AggregatorRules& rules) {
  const auto limit = [](const std::string& option, size_t value) {
    return Error(ErrorKind::transient,
                 "the aggregator has reached its " + option + " of " + std::to_string(value),
                 "raise " + option + ", or let groups end sooner, e.g. by maxGroupAge");
  };
  if (refusal == GroupRefusal::groups) {
    Error full = limit("maxGroups", rules.groups_max);
    full.blame = Blame::nobody;
    return full;
  }
  if (refusal == GroupRefusal::size) return limit("maxGroupSize", rules.size_max);
  if (refusal == GroupRefusal::bytes) return limit("maxPendingBytes", rules.bytes_max);
  return typed(Error(ErrorKind::rejected, "the correlation key has been closed",
                     "its group is complete, and closeCorrelationKeyOnCompletion allows no other"),
               "org.apache.camel.processor.aggregate.ClosedCorrelationKeyException");
}

// Zero if there is no expression, or its value is null or not positive.
inline Result<int64_t> number_of(const ExpressionPtr& expression, const char* option,
                                 const Exchange& exchange, const Scope& scope) {
  if (!expression) return 0;
  const Result<Value> value = expression->evaluate(exchange, scope.eval());
  if (!value) return value.error();
  if (value->is_null()) return 0;
  if (const auto number = value->to_int()) return std::clamp<int64_t>(*number, 0, kHoldMsMax);
  return Error(ErrorKind::data, std::string(option) + " gave " +
                                    std::string(to_string(value->kind())) + ", not a whole number");
}

// Gives a member or a group its key as the route has written it.
inline void set_written_key(Exchange& exchange, const std::string& key) {
  const std::string prefix = tenant_prefix(exchange);
  const Value* const known = prefix.empty() ? nullptr : exchange.properties.find(kKey);
  if (known && known->raw() == key) return;  // the route has begun it with the tenant
  exchange.properties.set(kKey, key.substr(key.starts_with(prefix) ? prefix.size() : 0));
}

// Groups of one correlation key can mix the keys of their messages, and a store or a broker keeps
// them in order only under a key that they all have.
inline Exchange take_group(GroupContent& content, const MergeRule& rule, const std::string& key) {
  Exchange out = content.take(rule);
  set_written_key(out, key);
  if (rule.keeps_one || !content.has_keys()) return out;
  const std::string first = std::exchange(out.key, out.properties.find(kKey)->to_text());
  if (Headers& headers = out.message.headers; first != out.key && !headers.find(kFirstKeyHeader))
    headers.set(kFirstKeyHeader, first);
  return out;
}

struct Options {
  AggregatorRules rules;
  MergeRule merge;
  ExpressionPtr correlation, predicate, size, timeout;
  AggregateController* controller;
  bool eager, from_batch, ignores_invalid, discards_on_timeout, discards_on_failure;
  std::optional<bool> forces_on_stop;
  bool waits_on_stop, parallel;
  bool counts_first_body = false;  // the predicate reads ${body.size} of the first message

  // True if time sends a group on although it is incomplete.
  bool ends_incomplete() const { return timed() && !discards_on_timeout; }
  bool timed() const {
    return (rules.timeout + rules.interval + rules.age_max).count() > 0 || timeout;
  }
  Result<int64_t> timeout_of(const Exchange& exchange, const Scope& scope) const {
    return number_of(timeout, "completionTimeoutExpression", exchange, scope);
  }

  // A text; or for the signal to complete all groups, a list with the key of an included message.
  Result<Value> key_of(Exchange& exchange, const Scope& scope,
                       std::optional<FormerKey>* former = nullptr) const {
    const bool by_header = take_flag(exchange.message.headers, kCompleteAll);
    if (take_flag(exchange.properties, kCompleteAll) || by_header) return Value(List());
    Result<Value> key = correlation->evaluate(exchange, scope.eval());
    if (!key) return key;
    if (!key->is_text()) *key = key->to_text();
    const std::string& text = *key->as_text();
    if (text.size() > kKeyBytesMax)
      return Error(ErrorKind::data, "the correlation key is longer than 64 KB",
                   "use a part or a hash");
    if (std::ranges::all_of(
            text, [](char c) { return c == ' ' || c == '\t' || c == '\r' || c == '\n'; })) {
      if (ignores_invalid) return Value();
      return typed(Error(ErrorKind::data, "Invalid correlation key",
                         "correlationExpression gave nothing; ignoreInvalidCorrelationKeys lets "
                         "such messages pass"),
                   "org.apache.camel.CamelExchangeException");
    }
    if (tenant_of(exchange)) {
      if (former) *former = FormerKey::of(exchange, text);
      if (tenant_key(exchange, text) == text) exchange.properties.set(kKey, text);
      *key = tenant_key(exchange, text);
    }
    if (take_flag(exchange.message.headers, kCompleteAllInclusive)) return Value(List(1, *key));
    return key;
  }

  Result<void> judge(Exchange& exchange, const std::string& key, size_t count, const Scope& scope,
                     GroupArrival& arrival) const {
    exchange.properties.set(kSize, static_cast<int64_t>(count));
    set_written_key(exchange, key);
    if (counts_first_body && (exchange.message.body.is_text() || exchange.message.body.is_bytes()))
      return Error(
          ErrorKind::config,
          "${body.size} in completionPredicate is the length of the first text, not the size of the group",
          "use completionSize, or ${exchangeProperty.CamelAggregatedSize}");
    const Result<bool> matches = predicate ? predicate->matches(exchange, scope.eval()) : false;
    if (!matches) return matches.error();
    if (*matches) arrival.completes = CompletedBy::predicate;
    const Result<int64_t> wanted = number_of(size, "completionSizeExpression", exchange, scope);
    if (!wanted) return wanted.error();
    arrival.size = static_cast<size_t>(*wanted);
    return {};
  }
};

Step make_durable(Options options, const durable::AggregationRepository& repository,
                  const StepSpec& spec, const Config& config, BuildContext& context);

}  // namespace drom::aggregate
