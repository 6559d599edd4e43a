// The fluent DSL: the same routes as in YAML, written in C++. Everything here only fills RouteSpec,
// plain data with the source location (std::source_location), so that errors read `main.cpp:14:7`.
// Load time, one thread.
//
//   routes.from("direct:orders").route_id("orders")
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

#include "drom/dsl/arguments.hpp"
#include "drom/spi/event_mapping.hpp"
#include "drom/spi/merge_function.hpp"
#include "drom/spi/route_spec.hpp"

namespace drom {

using namespace std::chrono_literals;  // NOLINT: `30s` comes with `using namespace drom`

using Here = std::source_location;

namespace cpp_detail {
// A Here that `{}` cannot stand for.
struct CallSite {
  template <std::same_as<Here> T>
  CallSite(T at) : here(at) {}  // NOLINT(google-explicit-constructor)
  Here here;
};
}  // namespace cpp_detail

class Choice;
class EndpointBuilder;  // drom/dsl/endpoint_builder.hpp
class Try;

// Builder for a sequence of steps. The vector that it fills must outlive it.
class Steps {
  using Text = cpp_detail::PlacedText;  // stands for std::string

 public:
  explicit Steps(std::vector<StepSpec>& steps) : steps_(&steps) {}

  Steps& to(Text uri, Named parameters = {}, Here here = Here::current());
  Steps& to(const EndpointBuilder& endpoint, Here here = Here::current());
  Steps& to_d(Text uri, Here here = Here::current());
  Steps& wire_tap(Text uri, Here here = Here::current());
  Steps& set_body(Expr expression, Here here = Here::current());
  Steps& transform(Expr expression, Here here = Here::current());
  Steps& set_header(Text name, Expr expression, Here here = Here::current());
  Steps& set_property(Text name, Expr expression, Here here = Here::current());
  Steps& set_variable(Text name, Expr expression, Here here = Here::current());
  Steps& remove_header(std::string name, Here here = Here::current());
  Steps& remove_headers(std::string pattern, Here here = Here::current());
  Steps& remove_property(std::string name, Here here = Here::current());
  Steps& log(Text message, Here here = Here::current());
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
  // C++ code as a step, in the forms of spi/process_function.hpp. It must not block.
  Steps& process(CheckedFunction function, Here here = Here::current());
  // A function bound with Registry::bind_processor.
  Steps& bean(Text name, Here here = Here::current());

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
  Steps& idempotent_consumer(Expr key, Text repository, F body, Here here = Here::current()) {
    here = repository.place.of(here);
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
  using Body = cpp_detail::Callback<void(Steps&)>;
  using Block = Body;  // the name for programs
  Steps& aggregate(const Expr& correlation, Text strategy, const Body& body,
                   Here here = Here::current());
  Steps& aggregate(const Expr& correlation, Merge function, const Body& body,
                   Here here = Here::current());
  Steps& loop(const Expr& count, const Body& body, Here here = Here::current());
  Steps& resequence(const Expr& position, const Body& body, Here here = Here::current());
  Steps& load_balance(const Body& targets, Here here = Here::current());
  Steps& saga(const Body& body, Here here = Here::current());
  Steps& circuit_breaker(const Body& body, const Body& fallback = {}, Here here = Here::current());
  // Any registered step by its name in YAML: `then("sample", {{"samplePeriod", "1s"}})`.
  Steps& then(std::string name, Named options = {}, const Body& body = {},
              Here here = Here::current());
  // Adds a clause to the most recently added step: `clause("randomLoadBalancer")`.
  Steps& clause(std::string name, Named options = {}, const Body& body = {},
                Here here = Here::current());
  // A clause with an expression as its option `option`.
  Steps& clause(std::string name, Named options, std::string option, const Expr& expression,
                Here here = Here::current());

  // Adds the event that `make` returns to `outbox` ("outbox:orders"), in the open transaction. `make` is a
  // function as for process(); an empty std::optional adds nothing. The body stays as it is.
  template <class F>
  Steps& publish(Text outbox, F make, Here here = Here::current()) {
    static_assert(
        requires { typename cpp_detail::OutputOf<F>; },
        "publish() takes a function of (const T&) or (Exchange&) that returns the event");
    here = outbox.place.of(here);
    using Made = std::remove_cvref_t<cpp_detail::OutputOf<F>>;
    using Event = typename decltype(std::optional(std::declval<Made>()))::value_type;
    process(cpp_detail::adapt<cpp_detail::IntoEvent>(std::move(make)), here);
    return send_event(outbox, cpp_detail::event_type<Event>(), cpp_detail::HasKey<Event>,
                      !std::same_as<Made, Event>, here);
  }
  // Calls `handler` once for each event of the type that it takes, and then runs `body`, in one transaction with
  // the idempotent repository `inbox`. Events of other types pass by.
  template <class F>
  Steps& handle(Text inbox, F handler, const Body& body, Here here = Here::current()) {
    static_assert(
        cpp_detail::OverType<F>,
        "a handler takes (const Event&) or (const Event&, Exchange&), and names that type");
    using Event = typename cpp_detail::TypesOf<F>::type::TypedInput;
    here = inbox.place.of(here);
    return handle_event(inbox, cpp_detail::event_type<Event>(), std::move(handler), body, here);
  }
  template <class F>
  Steps& handle(Text inbox, F handler, cpp_detail::CallSite site = Here::current()) {
    return handle(std::move(inbox), std::move(handler), Body(), site.here);
  }
  template <class F>
    requires(!std::is_void_v<typename cpp_detail::TypesOf<F>::type::TypedOutput>)
  Steps& handle(Text, F) = delete;  // its result is dropped: return void or Result<void>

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
  Steps& fail_on_timeout(const cpp_detail::Switch& on = true);
  Steps& stop_on_exception(const cpp_detail::Switch& on = true);
  Steps& share_unit_of_work(const cpp_detail::Switch& on = true);
  Steps& streaming(const cpp_detail::Switch& on = true);
  Steps& delimiter(std::string text);
  Steps& max_failed_records(int64_t count);
  // Of aggregate.
  Steps& completion_size(int64_t count);
  Steps& completion_size(const Expr& count);
  Steps& completion_timeout(milliseconds time);
  Steps& completion_interval(milliseconds time);
  Steps& completion_predicate(const Expr& predicate);
  Steps& force_completion_on_stop(const cpp_detail::Switch& on = true);
  Steps& aggregation_repository(std::string name);
  // Of throttle.
  Steps& time_period(milliseconds time);
  Steps& correlation_expression(const Expr& key);
  Steps& reject_execution(const cpp_detail::Switch& on = true);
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
  friend class OnException;
  friend class Try;
  Steps& send_event(const std::string& outbox, const std::string& type, bool has_key,
                    bool is_optional, Here here);
  Steps& handle_event(const std::string& inbox, const std::string& type, CheckedFunction handler,
                      const Body& body, Here here);
  // An error that `body` returns fails the build.
  template <class F, class Builder>
  static void fill(StepSpec& step, F& body, Builder inner) {
    try {
      cpp_detail::call_checked(body, inner);
    } catch (const Error::Exception& raised) {
      step.error = std::make_shared<const Error>(raised.error);
    }
  }
  static void set(StepSpec& step, std::string option, std::string text, Here here);
  static void set_expression(StepSpec& step, const Expr& expression, Here here);
  Steps& named_value(std::string step, std::string name, const Expr& expression, Here here);
  template <class F>
  Steps& children(StepSpec& step, F& body) {
    step.has_steps = true;
    fill(step, body, Steps(step.steps));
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
    Steps::fill(*step_, body, Steps(clause.steps));
    return *this;
  }
  template <class F>
  Choice& otherwise(F body, Here here = Here::current()) {
    Steps::fill(*step_, body, Steps(add("otherwise", here).steps));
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
    Steps::fill(*step_, body, Steps(step_->steps));
    return *this;
  }
  // `exceptions`: error kinds or Camel's class names, comma separated.
  template <class F>
  Try& do_catch(std::string exceptions, F body, Here here = Here::current()) {
    StepSpec& clause = add("doCatch", here);
    Steps::set(clause, "exception", std::move(exceptions), here);
    Steps::fill(*step_, body, Steps(clause.steps));
    return *this;
  }
  template <class F>
  Try& do_finally(F body, Here here = Here::current()) {
    Steps::fill(*step_, body, Steps(add("doFinally", here).steps));
    return *this;
  }

 private:
  StepSpec& add(std::string name, Here here);
  StepSpec* step_;
};

template <class F>
Steps& Steps::choice(F body, Here here) {
  StepSpec& step = add("choice", here);
  fill(step, body, Choice(step));
  return *this;
}

template <class F>
Steps& Steps::do_try(F body, Here here) {
  StepSpec& step = add("doTry", here);
  step.has_steps = true;
  fill(step, body, Try(step));
  return *this;
}

}  // namespace drom
