// The fluent DSL: the same routes as in YAML, written in C++. Everything here only fills RouteSpec,
// plain data with the source location (std::source_location), so that errors read `main.cpp:14:7`.
// Load time, one thread.
//
//   routes.from("direct:orders").id("orders")
//       .unmarshal_json()
//       .choice([](Choice& c) {
//         c.when(simple("${body[total]} > 100"), [](Steps& s) { s.to("direct:large"); });
//         c.otherwise([](Steps& s) { s.to("direct:small"); });
//       });
//
// Names are Camel's in snake_case. Options follow their step: `.multicast(body).timeout(30s)`. Any
// option, also one without a method here, can be given as text: `.with("timeout", "{{patience}}")`.
#pragma once

#include <concepts>
#include <initializer_list>
#include <source_location>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "drom/spi/merge_function.hpp"
#include "drom/spi/route_spec.hpp"

namespace drom {

using namespace std::chrono_literals;  // NOLINT: `30s` comes with `using namespace drom`

using Here = std::source_location;

// Options and endpoint parameters by name.
using Named = std::initializer_list<std::pair<std::string, std::string>>;

// An expression of a step: made by the functions below or from a C++ callable
// `Value(const Exchange&)` (predicates return bool).
class Expr {
 public:
  // Any registered language: `Expr("jsonpath", "$.a", {{"suppressExceptions", "true"}})`.
  Expr(std::string language, std::string text, Named options = {}) {
    spec_.language = std::move(language);
    spec_.text = std::move(text);
    spec_.options = options;
  }
  template <class F>
    requires(std::invocable<const F&, const Exchange&> &&
             !std::same_as<std::remove_cvref_t<F>, Expr>)
  Expr(F function)  // NOLINT: implicit, so that a lambda reads like an expression
      : Expr("native", "") {
    spec_.native = make_expression(
        [f = std::move(function)](const Exchange& exchange) { return Value(f(exchange)); });
  }
  const ExpressionSpec& spec() const { return spec_; }

 private:
  ExpressionSpec spec_;
};

Expr simple(std::string text);
Expr constant(std::string text);
Expr constant(int64_t number);
Expr jsonpath(std::string path);
Expr header(std::string name);
Expr exchange_property(std::string name);
Expr variable(std::string name);
Expr body();

class Choice;
class EndpointBuilder;  // drom/dsl/endpoint_builder.hpp
class Try;

// Builder for a sequence of steps. The vector that it fills must outlive it.
class Steps {
 public:
  explicit Steps(std::vector<StepSpec>& steps) : steps_(&steps) {}

  Steps& to(std::string uri, Named parameters = {}, Here here = Here::current());
  Steps& to(const EndpointBuilder& endpoint, Here here = Here::current());
  Steps& to_d(std::string uri, Here here = Here::current());
  Steps& wire_tap(std::string uri, Here here = Here::current());
  Steps& set_body(Expr expression, Here here = Here::current());
  Steps& transform(Expr expression, Here here = Here::current());
  Steps& set_header(std::string name, Expr expression, Here here = Here::current());
  Steps& set_property(std::string name, Expr expression, Here here = Here::current());
  Steps& set_variable(std::string name, Expr expression, Here here = Here::current());
  Steps& remove_header(std::string name, Here here = Here::current());
  Steps& remove_headers(std::string pattern, Here here = Here::current());
  Steps& remove_property(std::string name, Here here = Here::current());
  Steps& log(std::string message, Here here = Here::current());
  Steps& delay(milliseconds duration, Here here = Here::current());
  Steps& delay(const Expr& time, Here here = Here::current());
  Steps& stop(Here here = Here::current());
  Steps& rollback(Here here = Here::current());
  Steps& throw_exception(std::string type, std::string message, Here here = Here::current());
  // Any registered data format: `marshal("json", {{"prettyPrint", "true"}})`.
  Steps& marshal(std::string format, Named options = {}, Here here = Here::current());
  Steps& unmarshal(std::string format, Named options = {}, Here here = Here::current());
  Steps& marshal_json(Here here = Here::current());
  Steps& unmarshal_json(Here here = Here::current());
  Steps& convert_body_to(std::string type, Here here = Here::current());
  // C++ code as a step. May throw to fail the exchange. Must not wait, unless it is a coroutine:
  // `[](Exchange& exchange) -> async<> { ... }`.
  Steps& process(ProcessFunction function, Here here = Here::current());
  template <WaitingFunction F>
  Steps& process(F function, Here here = Here::current()) {
    return process(as_process_function(std::move(function)), here);
  }
  // A function bound with Registry::bind_processor.
  Steps& bean(std::string name, Here here = Here::current());

  // `body` is called once, with the children: void(Steps&).
  template <class F>
  Steps& filter(Expr predicate, F body, Here here = Here::current()) {
    StepSpec& step = add("filter", here);
    set_expression(step, predicate, here);
    return children(step, body);
  }
  template <class F>
  Steps& split(Expr expression, F body, Here here = Here::current()) {
    StepSpec& step = add("split", here);
    set_expression(step, expression, here);
    return children(step, body);
  }
  template <class F>
  Steps& multicast(F body, Here here = Here::current()) {
    return children(add("multicast", here), body);
  }
  template <class F>
  Steps& pipeline(F body, Here here = Here::current()) {
    return children(add("pipeline", here), body);
  }
  template <class F>
  Steps& step(std::string id, F body, Here here = Here::current()) {
    StepSpec& group = add("step", here);
    set(group, "id", std::move(id), here);
    return children(group, body);
  }
  template <class F>
  Steps& transacted(F body, Here here = Here::current()) {
    return children(add("transacted", here), body);
  }
  // `policy`: required, requiresNew, suppress, mandatory.
  template <class F>
  Steps& transacted(std::string policy, F body, Here here = Here::current()) {
    StepSpec& step = add("transacted", here);
    set(step, "ref", std::move(policy), here);
    return children(step, body);
  }
  template <class F>
  Steps& idempotent_consumer(Expr key, std::string repository, F body,
                             Here here = Here::current()) {
    StepSpec& step = add("idempotentConsumer", here);
    set_expression(step, key, here);
    set(step, "idempotentRepository", std::move(repository), here);
    return children(step, body);
  }
  // `body`: void(Choice&).
  template <class F>
  Steps& choice(F body, Here here = Here::current());
  // `body`: void(Try&).
  template <class F>
  Steps& do_try(F body, Here here = Here::current());

  Steps& recipient_list(const Expr& expression, Here here = Here::current());
  Steps& routing_slip(const Expr& expression, Here here = Here::current());
  Steps& dynamic_router(const Expr& expression, Here here = Here::current());
  Steps& enrich(const Expr& expression, Here here = Here::current());
  Steps& poll_enrich(const Expr& expression, Here here = Here::current());
  Steps& validate(const Expr& expression, Here here = Here::current());
  Steps& sort(const Expr& expression, Here here = Here::current());
  Steps& script(const Expr& expression, Here here = Here::current());
  Steps& throttle(const Expr& expression, Here here = Here::current());
  Steps& poll(std::string uri, Here here = Here::current());
  using Block = std::function<void(Steps&)>;
  Steps& aggregate(const Expr& correlation, std::string strategy, const Block& body,
                   Here here = Here::current());
  Steps& aggregate(const Expr& correlation, Merge function, const Block& body,
                   Here here = Here::current());
  Steps& loop(const Expr& count, const Block& body, Here here = Here::current());
  Steps& resequence(const Expr& position, const Block& body, Here here = Here::current());
  Steps& load_balance(const Block& targets, Here here = Here::current());
  Steps& saga(const Block& body, Here here = Here::current());
  Steps& circuit_breaker(const Block& body, const Block& fallback = {},
                         Here here = Here::current());
  // Any registered step by its name in YAML: `then("sample", {{"samplePeriod", "1s"}})`.
  Steps& then(std::string name, Named options = {}, const Block& body = {},
              Here here = Here::current());
  // Adds a clause to the most recently added step: `clause("randomLoadBalancer")`.
  Steps& clause(std::string name, Named options = {}, const Block& body = {},
                Here here = Here::current());
  // A clause with an expression as its option `option`.
  Steps& clause(std::string name, Named options, std::string option, const Expr& expression,
                Here here = Here::current());

  // Sets the id or another option of the most recently added step.
  Steps& id(std::string name);
  Steps& with(std::string option, std::string value);
  Steps& with(std::string option, Expr expression);

  // Typed options of the most recently added step. A step that lacks one is an error at load time.
  // `options` are those of the clause `merge`: {{"initial", "0"}, {"skipFailed", "true"}}.
  Steps& merge(Merge function, Named options = {}, Here here = Here::current());
  Steps& merge(const Expr& expression, Named options = {}, Here here = Here::current());
  Steps& merge_by_name();
  Steps& parallel();
  template <std::integral N>
    requires(!std::same_as<N, bool>)
  Steps& parallel(N at_once) {
    return parallel().with("maxDegreeOfParallelism", std::to_string(at_once));
  }
  // Of split, multicast and recipient_list; timeout also of poll, poll_enrich and saga.
  Steps& aggregation_strategy(std::string name);
  Steps& timeout(milliseconds time);
  Steps& fail_on_timeout(bool on = true);
  Steps& stop_on_exception(bool on = true);
  Steps& share_unit_of_work(bool on = true);
  Steps& streaming(bool on = true);
  Steps& delimiter(std::string text);
  Steps& max_failed_records(int64_t count);
  // Of aggregate.
  Steps& completion_size(int64_t count);
  Steps& completion_size(const Expr& count);
  Steps& completion_timeout(milliseconds time);
  Steps& completion_interval(milliseconds time);
  Steps& completion_predicate(const Expr& predicate);
  Steps& force_completion_on_stop(bool on = true);
  Steps& aggregation_repository(std::string name);
  // Of throttle.
  Steps& time_period(milliseconds time);
  Steps& correlation_expression(const Expr& key);
  Steps& reject_execution(bool on = true);
  // Of saga.
  Steps& compensation(std::string uri);
  Steps& completion(std::string uri);
  // Of sends and polls, of interceptors, and of validate.
  Steps& variable_receive(std::string name);
  Steps& on_when(const Expr& predicate);
  Steps& message(std::string text);

  // Adds a custom step that was registered with Registry::add(StepInfo).
  StepSpec& add(std::string name, Here here);

 private:
  friend class Choice;
  friend class Try;
  static void set(StepSpec& step, std::string option, std::string text, Here here);
  static void set_expression(StepSpec& step, const Expr& expression, Here here);
  Steps& named_value(std::string step, std::string name, const Expr& expression, Here here);
  template <class F>
  Steps& children(StepSpec& step, F& body) {
    step.has_steps = true;
    Steps inner(step.steps);
    body(inner);
    return *this;
  }

  std::vector<StepSpec>* steps_;
};

class Choice {
 public:
  explicit Choice(StepSpec& step) : step_(&step) {}
  template <class F>
  Choice& when(Expr predicate, F body, Here here = Here::current()) {
    StepSpec& clause = add("when", here);
    Steps::set_expression(clause, predicate, here);
    Steps inner(clause.steps);
    body(inner);
    return *this;
  }
  template <class F>
  Choice& otherwise(F body, Here here = Here::current()) {
    Steps inner(add("otherwise", here).steps);
    body(inner);
    return *this;
  }

 private:
  StepSpec& add(std::string name, Here here);
  StepSpec* step_;
};

class Try {
 public:
  explicit Try(StepSpec& step) : step_(&step) {}
  // The guarded steps.
  template <class F>
  Try& steps(F body) {
    Steps inner(step_->steps);
    body(inner);
    return *this;
  }
  // `exceptions`: error kinds or Camel's class names, comma separated.
  template <class F>
  Try& do_catch(std::string exceptions, F body, Here here = Here::current()) {
    StepSpec& clause = add("doCatch", here);
    Steps::set(clause, "exception", std::move(exceptions), here);
    Steps inner(clause.steps);
    body(inner);
    return *this;
  }
  template <class F>
  Try& do_finally(F body, Here here = Here::current()) {
    Steps inner(add("doFinally", here).steps);
    body(inner);
    return *this;
  }

 private:
  StepSpec& add(std::string name, Here here);
  StepSpec* step_;
};

template <class F>
Steps& Steps::choice(F body, Here here) {
  Choice inner(add("choice", here));
  body(inner);
  return *this;
}

template <class F>
Steps& Steps::do_try(F body, Here here) {
  StepSpec& step = add("doTry", here);
  step.has_steps = true;
  Try inner(step);
  body(inner);
  return *this;
}

}  // namespace drom
