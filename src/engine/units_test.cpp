#include "engine/units.hpp"

#include <gtest/gtest.h>

#include "drom/app.hpp"

namespace drom {
namespace {

StepSpec step(const std::string& name, std::vector<StepSpec> children = {}) {
  StepSpec out;
  out.name = name;
  out.steps = std::move(children);
  return out;
}

StepSpec to(const std::string& uri) {
  StepSpec out = step("to");
  out.set("uri", uri);
  return out;
}

RouteSpec route(const std::string& from, std::vector<StepSpec> steps) {
  RouteSpec out;
  out.from.set("uri", from);
  out.steps = std::move(steps);
  return out;
}

TEST(Units, AreFoundInAllStepsAndInCalledRoutes) {
  Registry registry;
  register_builtin(registry);
  ContextSpec context;
  context.routes = {
      route("kafka:plain", {step("log"), to("direct:plain")}),
      route("kafka:own", {step("filter", {step("transacted", {to("sql:select 1")})})}),
      route("kafka:calls", {to("direct:middle?failIfNoConsumers=false")}),
      route("direct:middle", {to("direct:middle"), to("direct:end")}),
      route("direct:end", {step("transacted")}),
      route("direct:plain", {to("direct:plain"), to("direct:nobody"), to("seda:end")}),
      route("seda:end", {step("transacted")}),
  };
  std::vector<std::string> found;
  for (const RouteSpec& one : context.routes)
    if (has_unit(one, context, registry)) found.emplace_back(one.from.text("uri"));
  EXPECT_EQ(found, (std::vector<std::string>{"kafka:own", "kafka:calls", "direct:middle",
                                             "direct:end", "seda:end"}));
}

TEST(Units, AreFoundWhereTheChannelIsAParameter) {
  Registry registry;
  register_builtin(registry);
  Routes routes;
  routes.from("seda:a").to("direct", {{"name", "unit"}});
  routes.from("seda:b").to("direct", {{"name", "other"}});
  routes.from("direct://unit").transacted([](Steps&) {});
  const ContextSpec context = routes.take();
  EXPECT_TRUE(has_unit(context.routes[0], context, registry));
  EXPECT_FALSE(has_unit(context.routes[1], context, registry));
}

}  // namespace
}  // namespace drom
