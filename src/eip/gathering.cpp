#include "eip/gathering.hpp"

#include "drom/rt/unit_of_work.hpp"
#include "eip/rollback_mark.hpp"
#include "machines/verdict.hpp"
#include "spi/attachments/caller.hpp"
#include "spi/attachments/handling.hpp"
#include "spi/destinations.hpp"
#include "spi/grouped_messages.hpp"
#include "spi/outage_rule.hpp"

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

Error rollback_of_all(size_t index) {
  return Error(ErrorKind::rejected,
               "part " + std::to_string(index + 1) +
                   " asked for a rollback, which also undoes the other parts of the split",
               "put `transacted` inside the split, or `rollback` behind it");
}

}  // namespace

Gathering::Gathering(const GatherRules& rules, const Exchange& whole, std::optional<size_t> size,
                     std::vector<std::string> names)
    : rules_(rules),
      unit_(whole.unit),
      has_caller_(has_caller(whole)),
      original_(whole.original),
      size_(size),
      named_(std::move(names)) {}

void Gathering::arrived(size_t index, Exchange& part) {
  if (closed_) return;
  ++arrived_;
  if (asks_rollback(part) && size_ != 1U) part.fail(rollback_of_all(index));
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

// True if nothing is lost when the whole ends as this part did. A dead letter is no answer: its
// caller is told that all went well.
bool Gathering::speaks_for_all(const Exchange& stopped) const {
  const std::shared_ptr<Handling> handling = Handling::of_stopped(stopped);
  if (!rules_.pieces) return !handling || !handling->partial;
  if (!handling) return has_caller_;
  if (handling->original && handling->original == original_) return true;
  return has_caller_ && handling->by == Handling::By::clause;
}

bool Gathering::asks_rollback(const Exchange& part) const {
  return part.flow == Flow::stopped && rules_.pieces && !has_caller_ && unit_ &&
         unit_->rollback_only() && part.properties.find(kRollbackAsked);
}

// With stopOnException a part that has stopped also ends the step, as in Camel.
bool Gathering::ends_early(const Exchange& part) const {
  if (part.flow != Flow::stopped) return false;
  return asks_rollback(part) || (rules_.stop_on_exception && speaks_for_all(part));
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
  if (rules_.stop_on_exception || unit_) return false;
  // Neither an outage nor a part that should have become a dead letter is a tolerated failure.
  const bool tolerant =
      rules_.counts_failures() || ((rules_.by_name || rules_.merge.skips_failed) && !has_caller_);
  if (failed.error->kind == ErrorKind::cancelled)
    return was_turned_back(*failed.error) && !tolerant;
  if (tolerant && Handling::lacks_dead_letter(failed)) return false;
  if (rules_.counts_failures() && may_be_outage(*failed.error)) return false;
  // No later step learns that a branch is missing.
  if (rules_.delivering && rules_.delivering->ends_message && waits_out_outage(failed))
    return false;
  // The later pieces would overtake it, and come again with the whole message.
  if (rules_.pieces && waits_out_outage(failed) && !failed.error->destination &&
      (failed.error->kind == ErrorKind::not_connected || !failed.key.empty()))
    return false;
  if (!rules_.counts_failures()) return true;
  if (failed_ == rules_.failures_max) return false;
  // Failures often arrive first, so the parts that run before this one count too.
  const double share =
      static_cast<double>(failed_) / static_cast<double>(std::max(arrived_, index + 1));
  if (rules_.failure_share_max > 0 && share >= rules_.failure_share_max) return false;
  failed.catch_error();
  if (rules_.merge.only_replies) tolerated_.insert(index);
  return true;
}

void Gathering::note_stop(const Exchange& part) {
  ++ended_;
  handled_ = handled_ || part.handled;
  const std::shared_ptr<Handling> handling = Handling::of_stopped(part);
  if (!handling || !rules_.ends_when_handled() || (handling_ && !handling_->partial)) return;
  handling_ = std::make_shared<Handling>(*handling);
  handling_->partial = !speaks_for_all(part);
}

// The body of such a part is the request, or half of the work.
bool Gathering::leaves_out(size_t index, const Exchange& part) {
  if (part.failed() && !rules_.merge.skips_failed) return false;
  std::optional<std::string> why = why_no_reply(part);
  if (tolerated_.erase(index) > 0) why = part.caught->what;
  if (why && left_out_.size() < kListedFailuresMax)
    left_out_.append(std::to_string(index), std::move(*why));
  return why.has_value();
}

void Gathering::take(size_t index, Exchange& part) {
  if (closed_) return;
  if (part.flow == Flow::stopped) note_stop(part);
  if (ends_early(part)) {
    ended_early_ = closed_ = true;
    merged_ = std::move(part);
    return;
  }
  if (rules_.by_name) return named_.add(index, part);
  if (rules_.merge.only_replies && leaves_out(index, part)) return;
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
  } else if (!leaves_whole_to_handler()) {
    take_result(original);
  }
  if (rules_.merge.only_replies) original.properties.set("CamelBranchErrors", std::move(left_out_));
  if (handled_ && rules_.ends_when_handled() && !original.failed()) end_shared(original);
}

// True if the handled error of a piece ends the message, though other pieces have passed their
// steps and wait for the later ones.
bool Gathering::leaves_whole_to_handler() const {
  return rules_.pieces && handling_ && handling_->partial && ended_ < arrived_;
}

void Gathering::take_result(Exchange& original) {
  if (!merged_ || (rules_.merge.keeps_original && !ended_early_)) {
    if (rules_.by_name) named_.finish(original);
    if (rules_.merge.of_none) {
      original.message.body = *rules_.merge.of_none;
      original.message.stream = nullptr;
    }
    return;
  }
  copy_results(original, *merged_);
  // Strategies collect the pieces in the exchange of the first, which can have stopped.
  const bool holds_others =
      rules_.pieces && !ended_early_ && !rules_.merge.keeps_one && ended_ > 0 && ended_ < arrived_;
  const bool goes_on = rules_.merge.only_replies && !ended_early_ && ended_ < arrived_;
  if (!goes_on && (!holds_others || speaks_for_all(*merged_)))
    Handling::stop_like(original, *merged_);
  if (!headers_.empty() && !ended_early_)
    attach(original, std::make_shared<GroupedMessages>(
                         GroupedMessages{original.message.body, std::move(headers_)}));
}

void Gathering::end_shared(Exchange& original) {
  original.stop_handled();
  if (handling_ && rules_.pieces) handling_->partial = leaves_whole_to_handler();
  attach(original, std::move(handling_));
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
