// The C++ API, and commits that fail or lose their answer.
#include "drom/dsl/saga.hpp"

#include "rt/failpoint.hpp"
#include "saga/definition.hpp"
#include "support/engine_fixture.hpp"

namespace drom {
namespace {

using Fault = std::tuple<std::string, int>;  // a failpoint, and which of its hits fails

class DurableSaga : public testing::EngineTest, public ::testing::WithParamInterface<Fault> {
 protected:
  ~DurableSaga() override { failpoint_hook() = nullptr; }

  // Runs one saga, which makes three commits of transacted steps, and returns their effects.
  std::string run(const std::string& order) {
    Routes routes;
    routes.bean("db", "drom.sqlite",
                {{"file", ":memory:"}, {"init", "CREATE TABLE t (what TEXT)"}});
    routes.bean("sagas", "drom.sqlSagaService");
    const auto write = [](const std::string& what) {
      return "sql:INSERT INTO t VALUES ('" + what + "')";
    };
    const auto check = [](Exchange& exchange) {
      if (exchange.message.headers.text("order") == "bad") throw std::runtime_error("no");
    };
    named_saga(routes.from("direct:order"), "order", body(), [&](SagaSteps& saga) {
      saga.step("a", write("a")).transacted().compensation(write("-a"));
      saga.sleep("pause", std::chrono::hours(1));
      saga.step("b", write("b")).transacted().compensation(write("-b"));
      saga.step("check", [&](Steps& steps) { steps.process(check); }).completion("mock:done");
      saga.step("c", write("c")).transacted().forward_only();
    }).clause("option", {{"key", "order"}}, "expression", body());
    routes.from("direct:rows").to("sql:SELECT group_concat(what) FROM t?outputType=SelectOne");
    engine.add(routes.take());
    route("unused", "direct:unused", "stop: {}");
    start();
    hits = 0;
    failpoint_hook() = [](const char* name) {
      return name == std::get<0>(GetParam()) && ++hits == std::get<1>(GetParam());
    };
    EXPECT_FALSE(send("direct:order", order).failed());
    pass(std::chrono::hours(2));
    EXPECT_GE(hits, std::get<1>(GetParam()));
    return send("direct:rows").message.body.to_text();
  }

  static inline int hits = 0;
};

TEST_P(DurableSaga, CommitsEachActionOnce) {
  EXPECT_EQ(run("good"), "a,b,c");
  EXPECT_EQ(mock("done").bodies().size(), 1U);
}

TEST_P(DurableSaga, CommitsEachCompensationOnce) {
  EXPECT_EQ(run("bad"), "a,b,-b,-a");
  EXPECT_TRUE(mock("done").bodies().empty());
}

INSTANTIATE_TEST_SUITE_P(Faults, DurableSaga,
                         ::testing::Combine(::testing::Values("uow.before_commit",
                                                              "uow.after_commit"),
                                            ::testing::Range(1, 4)));

TEST(SagaDefinition, ReadsItsStoredFormAndRefusesOthers) {
  const std::string text =
      R"([{"name":"a","action":"x","compensation":"y","completion":"z","transacted":true,)"
      R"("singleCall":true,"forwardOnly":true,"maxAttempts":3},)"
      R"({"name":"b","continues":true,"count":2,"timeout":5}])";
  saga::Definition definition;
  ASSERT_TRUE(definition.read(text).ok());
  EXPECT_EQ(definition.text(), text);
  for (const char* other : {"", "{}", "[1]", R"([{"name":"a","parallel":true}])"})
    EXPECT_FALSE(definition.read(other).ok()) << other;
}

}  // namespace
}  // namespace drom
