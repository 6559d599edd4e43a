// The routing patterns of the fluent DSL.
#include "drom/dsl/steps.hpp"

namespace drom {

Steps& Steps::then(std::string name, Named options, const Block& body, Here here) {
  StepSpec& step = add(std::move(name), here);
  for (const auto& [option, text] : options) set(step, option, text, here);
  return body ? children(step, body) : *this;
}

Steps& Steps::clause(std::string name, Named options, const Block& body, Here here) {
  DROM_ASSERT(!steps_->empty());
  Steps(steps_->back().clauses).then(std::move(name), options, body, here);
  return *this;
}

Steps& Steps::clause(std::string name, Named options, std::string option, const Expr& expression,
                     Here here) {
  clause(std::move(name), options, {}, here);
  Steps(steps_->back().clauses).with(std::move(option), expression);
  return *this;
}

Steps& Steps::recipient_list(const Expr& expression, Here here) {
  return then("recipientList", {}, {}, here).with("expression", expression);
}

Steps& Steps::routing_slip(const Expr& expression, Here here) {
  return then("routingSlip", {}, {}, here).with("expression", expression);
}

Steps& Steps::dynamic_router(const Expr& expression, Here here) {
  return then("dynamicRouter", {}, {}, here).with("expression", expression);
}

Steps& Steps::enrich(const Expr& expression, Here here) {
  return then("enrich", {}, {}, here).with("expression", expression);
}

Steps& Steps::poll_enrich(const Expr& expression, Here here) {
  return then("pollEnrich", {}, {}, here).with("expression", expression);
}

Steps& Steps::validate(const Expr& expression, Here here) {
  return then("validate", {}, {}, here).with("expression", expression);
}

Steps& Steps::sort(const Expr& expression, Here here) {
  return then("sort", {}, {}, here).with("expression", expression);
}

Steps& Steps::script(const Expr& expression, Here here) {
  return then("script", {}, {}, here).with("expression", expression);
}

Steps& Steps::throttle(const Expr& expression, Here here) {
  return then("throttle", {}, {}, here).with("expression", expression);
}

Steps& Steps::delay(const Expr& time, Here here) {
  return then("delay", {}, {}, here).with("expression", time);
}

Steps& Steps::poll(std::string uri, Here here) {
  return then("poll", {{"uri", std::move(uri)}}, {}, here);
}

Steps& Steps::aggregate(const Expr& correlation, Text strategy, const Block& body, Here here) {
  here = strategy.place.of(here);
  return then("aggregate", {{"aggregationStrategy", std::move(strategy)}}, body, here)
      .with("correlationExpression", correlation);
}

Steps& Steps::aggregate(const Expr& correlation, Merge function, const Block& body, Here here) {
  return then("aggregate", {}, body, here)
      .correlation_expression(correlation)
      .merge(std::move(function), {}, here);
}

Steps& Steps::loop(const Expr& count, const Block& body, Here here) {
  return then("loop", {}, body, here).with("expression", count);
}

Steps& Steps::resequence(const Expr& position, const Block& body, Here here) {
  return then("resequence", {}, body, here).with("expression", position);
}

Steps& Steps::load_balance(const Block& targets, Here here) {
  return then("loadBalance", {}, targets, here);
}

Steps& Steps::saga(const Block& body, Here here) { return then("saga", {}, body, here); }

Steps& Steps::circuit_breaker(const Block& body, const Block& fallback, Here here) {
  then("circuitBreaker", {}, body, here);
  return fallback ? clause("onFallback", {}, fallback, here) : *this;
}

}  // namespace drom
