#include <gtest/gtest.h>

#include "drom/connectors/mock.hpp"
#include "drom/drom.hpp"
#include "drom/endpoints/direct.hpp"
#include "drom/endpoints/http.hpp"
#include "drom/endpoints/mock.hpp"
#include "drom/endpoints/outbox.hpp"
#include "drom/endpoints/seda.hpp"
#include "drom/endpoints/sql.hpp"
#include "drom/endpoints/timer.hpp"
#include "support/harness.hpp"

namespace drom {
namespace {

template <class B>
concept HasRepeatCount = requires(B builder) { builder.repeat_count(1); };
static_assert(HasRepeatCount<timer::Builder> && !HasRepeatCount<seda::Builder>);

template <class V, OptionType T>
constexpr bool kFits = std::convertible_to<V, OptionArgument<T>>;
static_assert(kFits<bool, OptionType::boolean> && !kFits<const char*, OptionType::boolean>);
static_assert(kFits<size_t, OptionType::integer> && !kFits<double, OptionType::integer>);
static_assert(kFits<std::chrono::hours, OptionType::duration> && !kFits<int, OptionType::duration>);
static_assert(kFits<Expr, OptionType::expression> && !kFits<Expr, OptionType::text>);

class EndpointBuilders : public ::testing::Test {
 protected:
  static EngineOptions options() {
    Diagnostics problems;
    EngineOptions out;
    out.properties = load_properties({{"kind", "from-property"}}, {}, problems);
    out.log = std::make_shared<testing::CapturedLog>();
    out.manual_time = true;
    return out;
  }
  bool build() {
    register_builtin(engine.registry());
    engine.add(routes.take());
    return engine.build();
  }
  // The keys of the rows that one message leaves in the outbox `events`.
  std::string keys_after(Steps& route) {
    routes.bean("db", "drom.sqlite", {{"file", ":memory:"}});
    route.to(sql::query("SELECT key FROM outbox_events ORDER BY id"));
    if (!build()) return engine.diagnostics().items().front().what;
    EXPECT_TRUE(engine.start_now().ok());
    Exchange exchange;
    exchange.message.body = Value("text");
    exchange.message.headers.set("a", "one");
    exchange.message.headers.set("b", "two");
    return to_json(engine.send_now("direct:in", std::move(exchange)).message.body);
  }

  Engine engine{options()};
  Routes routes;
};

TEST_F(EndpointBuilders, AStringIsTakenLiterally) {
  Route& route = routes.from(direct::name("in"));
  route.to(outbox::name("events").key("a&type=b?%41+{{kind}}${body}"));
  EXPECT_EQ(keys_after(route), R"([{"key":"a&type=b?%41+{{kind}}${body}"}])");
}

TEST_F(EndpointBuilders, EndpointsThatDifferOnlyInAnExpressionAreNotShared) {
  outbox::Builder events = outbox::name("events");
  Route& route = routes.from(direct::name("in"));
  route.to(events.key(header("a"))).to(events.key(header("b")));
  route.to(events.key(body())).to(events.key([](const Exchange&) { return 7; }));
  route.to(events.key("{{kind}}")).to(events.key(expanded("{{kind}}")));
  EXPECT_EQ(keys_after(route), R"([{"key":"one"},{"key":"two"},{"key":"text"},{"key":"7"},)"
                               R"({"key":"{{kind}}"},{"key":"from-property"}])");
}

TEST_F(EndpointBuilders, NumbersDurationsAndFlagsArrive) {
  using std::chrono::hours;
  int fired = 0;
  routes.from(timer::timer_name("t").period(hours(1)).repeat_count(size_t{3}).fixed_rate(true))
      .wire_tap("direct:count");
  routes.from(direct::name("count")).process([&](Exchange&) { ++fired; }).to(mock::name("out"));
  ASSERT_TRUE(build());
  ASSERT_TRUE(engine.start_now().ok());
  engine.drive_until([] { return false; }, std::chrono::minutes(90));
  EXPECT_EQ(fired, 2);
  engine.drive_until([] { return false; }, hours(9));
  EXPECT_EQ(fired, 3);
}

TEST_F(EndpointBuilders, AWrongValueIsReportedAtItsLine) {
  const uint32_t line = Here::current().line() + 1;
  routes.from("direct:in").to(http::http_uri("http://127.0.0.1:1/a").http_method("GOT"));
  ASSERT_FALSE(build());
  const Diagnostic& problem = engine.diagnostics().items().front();
  EXPECT_NE(problem.what.find("GOT"), std::string::npos) << problem.what;
  EXPECT_EQ(problem.where.line, line);
}

}  // namespace
}  // namespace drom
