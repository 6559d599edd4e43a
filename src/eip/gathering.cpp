#include "eip/gathering.hpp"

#include "eip/grouped_messages.hpp"

namespace drom {
namespace {

constexpr size_t kListedFailuresMax = 100;

// A part's split properties must not overwrite those of the original, which can be a part too.
bool is_of_part(std::string_view property) {
  return property.starts_with("CamelSplit") || property == "CamelCorrelationId";
}

void copy_results(Exchange& original, Exchange& merged) {
  original.message = std::move(merged.message);
  original.sent_to = merged.sent_to;
  for (auto& [name, value] : merged.properties)
    if (!is_of_part(name)) original.properties.set(name, value);
  for (auto& [name, value] : merged.variables) original.variables.set(name, value);
}

}  // namespace

Gathering::Gathering(const GatherRules& rules, bool in_transaction, std::optional<size_t> size,
                     std::vector<std::string> names)
    : rules_(rules),
      stop_on_error_(rules.stop_on_exception || in_transaction),
      size_(size),
      named_(std::move(names)) {}

void Gathering::arrived(size_t index, Exchange& part) {
  if (closed_) return;
  ++arrived_;
  if (part.failed() && !survives(index, part)) {
    merged_ = std::move(part);
    stopped_ = closed_ = true;
    return;
  }
  if (ends_early(part)) stopped_ = true;
  if (index != next_) {
    waiting_.emplace(index, std::move(part));
    return;
  }
  take(next_++, part);
  while (!waiting_.empty() && waiting_.begin()->first == next_) {
    take(next_++, waiting_.begin()->second);
    waiting_.erase(waiting_.begin());
  }
}

// With stopOnException a part that has stopped also ends the step, as in Camel.
bool Gathering::ends_early(const Exchange& part) const {
  return rules_.stop_on_exception && part.flow == Flow::stopped;
}

// Counts the failure. False if it ends the step.
bool Gathering::survives(size_t index, Exchange& failed) {
  ++failed_;
  if (rules_.counts_failures() && failures_.size() < kListedFailuresMax) {
    Object failure;
    failure.set("index", static_cast<int64_t>(index));
    failure.set("message", failed.error->what);
    failures_.emplace_back(std::move(failure));
  }
  if (stop_on_error_ || failed.error->kind == ErrorKind::cancelled) return false;
  if (!rules_.counts_failures()) return true;
  if (failed_ == rules_.failures_max) return false;
  // Failures often arrive first, so the parts that run before this one count too.
  const double share =
      static_cast<double>(failed_) / static_cast<double>(std::max(arrived_, index + 1));
  if (rules_.failure_share_max > 0 && share >= rules_.failure_share_max) return false;
  failed.catch_error();
  return true;
}

void Gathering::take(size_t index, Exchange& part) {
  if (closed_) return;
  handled_ = handled_ || (part.flow == Flow::stopped && part.handled);
  if (ends_early(part)) {
    ended_early_ = closed_ = true;
    merged_ = std::move(part);
    return;
  }
  if (rules_.by_name) return named_.add(index, part);
  if (rules_.merge.keeps_original && !part.failed()) return;  // only errors are merged
  if (rules_.merge.collector && rules_.merge.collector->keeps_headers())
    headers_.push_back(part.message.headers);
  Result<Exchange> merged = merge(*rules_.merge.strategy, std::move(merged_), std::move(part));
  if (!merged) return fail(std::move(merged.error()));
  merged_ = std::move(*merged);
}

void Gathering::fail(Error error, bool exhausted) {
  if (closed_) return;
  error_ = std::make_unique<Error>(std::move(error));
  exhausted_ = exhausted;
  stopped_ = closed_ = true;
}

void Gathering::close() {
  for (auto& [index, part] : waiting_) take(index, part);
  stopped_ = closed_ = true;
}

void Gathering::finish(Exchange& original) {
  if (rules_.counts_failures()) original.properties.set("CamelSplitResult", account());
  if (error_) {
    original.fail(std::move(*error_));
    original.error_exhausted = exhausted_;
  } else if (merged_ && merged_->failed()) {
    if (rules_.keeps_failed_result) copy_results(original, *merged_);
    original.fail(std::move(*merged_->error));
    original.error_exhausted = merged_->error_exhausted;
  } else if (merged_ && (ended_early_ || !rules_.merge.keeps_original)) {
    copy_results(original, *merged_);
    original.stop_like(*merged_);
    if (!headers_.empty() && !ended_early_)
      attach(original, std::make_shared<GroupedMessages>(
                           GroupedMessages{original.message.body, std::move(headers_)}));
  } else if (rules_.by_name) {
    named_.finish(original);
  }
  if (handled_ && rules_.shares_unit_of_work && !original.failed()) original.stop_handled();
}

std::string Gathering::progress() const {
  return std::to_string(arrived_) + (size_ ? " of " + std::to_string(*size_) : "") + " replies";
}

Value Gathering::account() const {
  Object out;
  out.set("totalItems", static_cast<int64_t>(size_.value_or(arrived_)));
  out.set("processedItems", static_cast<int64_t>(arrived_));
  out.set("successCount", static_cast<int64_t>(arrived_ - failed_));
  out.set("failureCount", static_cast<int64_t>(failed_));
  out.set("aborted", stopped_);
  out.set("failures", failures_);
  return out;
}

}  // namespace drom
