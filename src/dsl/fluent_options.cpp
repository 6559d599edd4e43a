// The typed options of steps in the fluent DSL.
#include <algorithm>
#include <array>

#include "drom/dsl/steps.hpp"
#include "eip/own_merge.hpp"

namespace drom {
namespace {

std::string text_of_time(milliseconds time) { return std::to_string(time.count()); }

}  // namespace

Steps& Steps::merge(const Expr& expression, Named options, Here here) {
  clause("merge", options, "body", expression, here);
  // No step looks for foreign clauses, but each reports an unknown option.
  constexpr std::array kMerging{"aggregate",  "enrich",        "multicast",
                                "pollEnrich", "recipientList", "split"};
  const bool merges = std::ranges::find(kMerging, steps_->back().name) != kMerging.end();
  return merges ? *this : with("merge", "");
}

Steps& Steps::merge(Merge function, Named options, Here here) {
  merge(Expr("native", ""), options, here);
  steps_->back().clauses.back().options.back().expression.native =
      std::make_shared<NativeMerge>(std::move(function));
  return *this;
}

Steps& Steps::merge_by_name() { return aggregation_strategy("MergeByName"); }
Steps& Steps::parallel() { return with("parallelProcessing", "true"); }

Steps& Steps::aggregation_strategy(std::string name) {
  return with("aggregationStrategy", std::move(name));
}
Steps& Steps::timeout(milliseconds time) { return with("timeout", text_of_time(time)); }
Steps& Steps::fail_on_timeout(const cpp_detail::Switch& on) {
  return with("failOnTimeout", on.text);
}
Steps& Steps::stop_on_exception(const cpp_detail::Switch& on) {
  return with("stopOnException", on.text);
}
Steps& Steps::share_unit_of_work(const cpp_detail::Switch& on) {
  return with("shareUnitOfWork", on.text);
}
Steps& Steps::streaming(const cpp_detail::Switch& on) { return with("streaming", on.text); }
Steps& Steps::delimiter(std::string text) { return with("delimiter", std::move(text)); }
Steps& Steps::max_failed_records(int64_t count) {
  return with("maxFailedRecords", std::to_string(count));
}
Steps& Steps::completion_size(int64_t count) {
  return with("completionSize", std::to_string(count));
}
Steps& Steps::completion_size(const Expr& count) { return with("completionSizeExpression", count); }
Steps& Steps::completion_timeout(milliseconds time) {
  return with("completionTimeout", text_of_time(time));
}
Steps& Steps::completion_interval(milliseconds time) {
  return with("completionInterval", text_of_time(time));
}
Steps& Steps::completion_predicate(const Expr& predicate) {
  return with("completionPredicate", predicate);
}
Steps& Steps::force_completion_on_stop(const cpp_detail::Switch& on) {
  return with("forceCompletionOnStop", on.text);
}
Steps& Steps::aggregation_repository(std::string name) {
  return with("aggregationRepository", std::move(name));
}
Steps& Steps::time_period(milliseconds time) {
  return with("timePeriodMillis", text_of_time(time));
}
Steps& Steps::correlation_expression(const Expr& key) { return with("correlationExpression", key); }
Steps& Steps::reject_execution(const cpp_detail::Switch& on) {
  return with("rejectExecution", on.text);
}
Steps& Steps::compensation(std::string uri) { return with("compensation", std::move(uri)); }
Steps& Steps::completion(std::string uri) { return with("completion", std::move(uri)); }
Steps& Steps::variable_receive(std::string name) {
  return with("variableReceive", std::move(name));
}
Steps& Steps::on_when(const Expr& predicate) { return with("onWhen", predicate); }
Steps& Steps::message(std::string text) { return with("message", std::move(text)); }

}  // namespace drom
