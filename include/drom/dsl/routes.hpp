// Routes, beans and error handling in C++: what a YAML file declares at its top level.
// Load time, one thread.
#pragma once

#include <list>
#include <memory>

#include "drom/dsl/steps.hpp"

namespace drom {

// One onException clause.
class OnException {
 public:
  explicit OnException(StepSpec& spec) : spec_(&spec) {}
  OnException& handled(const cpp_detail::Switch& value = true);
  OnException& continued(const cpp_detail::Switch& value = true);
  template <std::convertible_to<Expr> P>
  OnException& handled(P predicate) {
    return with_predicate("handled", std::move(predicate));
  }
  template <std::convertible_to<Expr> P>
  OnException& continued(P predicate) {
    return with_predicate("continued", std::move(predicate));
  }
  OnException& on_when(Expr predicate);
  OnException& maximum_redeliveries(int64_t count);  // -1: unlimited
  OnException& redelivery_delay(milliseconds delay);
  OnException& use_original_message();
  // Any other option: "redeliveryPolicy.useExponentialBackOff".
  OnException& with(std::string option, std::string value);
  template <class F>
  OnException& steps(F body) {
    spec_->has_steps = true;
    Steps::fill(*spec_, body, Steps(spec_->steps));
    return *this;
  }

 private:
  OnException& with_predicate(std::string option, const Expr& predicate);

  StepSpec* spec_;
};

// Builder for a route's steps and route-level settings.
class Route : public Steps {
 public:
  Route(RouteSpec& spec, Steps steps) : Steps(steps), spec_(&spec) {}
  // Call it right after from(); after a step, id() names that step.
  Route& route_id(std::string name);
  Steps& id(std::string name) {
    return spec_->steps.empty() ? route_id(std::move(name)) : Steps::id(std::move(name));
  }
  Route& suppress_warnings(std::string rules);  // for the whole route, with its source and handlers
  Route& auto_startup(const cpp_detail::Switch& value);
  OnException on_exception(std::string exceptions, Here here = Here::current());
  Route& dead_letter_channel(std::string uri, Named options = {}, Here here = Here::current());
  // onCompletion and interceptors of this route: `around().then("onCompletion", {}, body)`.
  Steps around() { return Steps(spec_->arounds); }

 private:
  RouteSpec* spec_;
};

class Routes {
 public:
  Route& from(std::string uri, Named parameters = {}, Here here = Here::current());
  Route& from(const EndpointBuilder& endpoint, Here here = Here::current());
  // A data source or another bean: bean("orders", "drom.sqlite", {{"file", "orders.db"}}).
  Routes& bean(std::string name, std::string type, Named properties = {},
               Here here = Here::current());
  // For all routes.
  OnException on_exception(std::string exceptions, Here here = Here::current());
  Routes& default_error_handler(Named options, Here here = Here::current());
  Routes& dead_letter_channel(std::string uri, Named options = {}, Here here = Here::current());
  // onCompletion and interceptors: `around().then("interceptFrom", {}, body)`.
  Steps around() { return Steps(rest_.arounds); }

  // Moves out everything declared so far, for Engine::add().
  ContextSpec take();

 private:
  struct Written {
    RouteSpec spec;
    std::unique_ptr<Route> route;
  };
  std::list<Written> routes_;
  std::list<StepSpec> on_exceptions_;
  ContextSpec rest_;
};

}  // namespace drom
