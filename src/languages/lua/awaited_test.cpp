// Steps that wait for a script in a child process. collectgarbage() sends a script there.
#include "support/engine_fixture.hpp"

namespace drom {
namespace {

std::string in_child(const std::string& statements) {
  return "lua: \"collectgarbage() " + statements + "\"";
}

struct AwaitedScript : testing::EngineTest {
  static async<> call_route(Engine* engine, std::string uri, Value body, std::string* replies) {
    Exchange request(Message{std::move(body), {}});
    const Exchange reply = co_await engine->send(std::move(uri), std::move(request));
    *replies += (reply.failed() ? reply.error->what : reply.message.body.to_text()) + ";";
  }
  void begin(const std::string& uri, Value body) {
    boost::asio::co_spawn(engine.io(), call_route(&engine, uri, std::move(body), &replies),
                          [](const std::exception_ptr&) {});
  }
  std::string replies;
};

TEST_F(AwaitedScript, LetsOtherRoutesRunInEachKindOfStep) {
  const std::string yes = in_child("return true");
  const std::vector<std::string> steps = {
      "{setHeader: {name: a, " + yes + "}}",
      "{setVariable: {name: 'global:a', " + yes + "}}",
      "{script: {" + yes + "}}",
      "{validate: {" + yes + "}}",
      "{filter: {" + yes + ", steps: [{setHeader: {name: a, constant: b}}]}}",
      "{filter: {" + yes + ", steps: [{to: 'mock:a'}]}}",
      "{filter: {simple: 'true', steps: [{pipeline: {steps: [{setHeader: {name: a, " + yes +
          "}}]}}]}}",
      "{split: {" + yes + "}}",
      "{log: '${ref:yes}'}"};
  yaml =
      "- beans: [{name: 'yes', type: drom.expression, properties: {language: lua, expression: 'collectgarbage()'}}]\n";
  for (size_t i = 0; i < steps.size(); ++i)
    route("r" + std::to_string(i), "direct:" + std::to_string(i), steps[i]);
  route("other", "direct:other", "{setBody: {constant: other}}");
  start();
  for (size_t i = 0; i < steps.size(); ++i) {
    send("direct:" + std::to_string(i));
    send("direct:other");
    replies.clear();
    begin("direct:" + std::to_string(i), "slow");
    begin("direct:other", "other");
    pass();
    EXPECT_EQ(replies, "other;slow;") << steps[i];
  }
}

TEST_F(AwaitedScript, RepeatsNothingThatAStepHasDone) {
  const std::string grow = "{name: trail, simple: '${header.trail}+'}";
  const std::string mark = "{name: trail, " + in_child("return headers.trail .. 'c'") + "}";
  route("a", "direct:a",
        "{choice: {when: [{" + in_child("return false") + ", steps: []}, {" +
            in_child("return not headers.trail") + ", steps: [{setHeader: " + grow +
            "}, {setHeaders: {headers: [" + grow + ", " + mark + ", " + grow + ", " + mark +
            "]}}, {setHeader: " + mark + "}]}]}}, {script: {" +
            in_child("body = body .. headers.trail") + "}}");
  start();
  EXPECT_EQ(send("direct:a").message.body, Value("x++c+cc"));
}

TEST_F(AwaitedScript, KeepsAnUpdateOfASharedVariableAtomic) {
  route("a", "direct:a",
        "{script: {" + in_child("variables['global:n'] = (variables['global:n'] or 0) + 1") + "}}");
  route("b", "direct:b",
        "{setVariable: {name: 'global:n', " +
            in_child("return (variables['global:n'] or 0) + 100") + "}}");
  route("n", "direct:n", "{setBody: {variable: 'global:n'}}");
  start();
  for (int i = 0; i < 40; ++i) begin(i % 2 == 0 ? "direct:a" : "direct:b", i);
  pass();
  EXPECT_EQ(send("direct:n").message.body, Value(2020));
}

TEST_F(AwaitedScript, IsRedeliveredAndBuriedLikeAnyStep) {
  yaml =
      "- errorHandler: {deadLetterChannel: {deadLetterUri: 'mock:dead', redeliveryPolicy: {maximumRedeliveries: 2}}}\n";
  route("a", "direct:a",
        "{setBody: {" +
            in_child("assert(body == 'ok' and headers.CamelRedeliveryCounter == 2) return 'done'") +
            "}}");
  start();
  EXPECT_EQ(send("direct:a", "ok").message.body, Value("done"));
  send("direct:a", "bad");
  EXPECT_EQ(bodies("dead"), "bad");
}

// Batches of a route that pipelines.
struct OverlappingScripts : ::testing::Test {
  struct Send final : AsyncProcessor {
    explicit Send(std::string& into) : sent(into) {}
    bool pipelines() const override { return true; }
    async<> run(Batch& batch, Scope&) override {
      for (const Exchange& exchange : batch) sent += exchange.message.body.to_text();
      sent += '|';
      co_return;
    }
    std::string& sent;
  };

  static async<> submit(Pipeline* pipeline, Scope scope, std::string bodies) {
    Batch batch, before;
    for (const char body : bodies) batch.emplace_back(Message{std::string(1, body), {}});
    co_await pipeline->run_to_send(batch, before, scope);
  }
  Step step(const std::string& name, const std::string& script) {
    StepSpec spec;
    spec.name = name;
    spec.set("expression", ExpressionSpec{"lua", script, {}, nullptr});
    return harness.make_step(spec);
  }

  testing::Harness harness;
  std::string sent;
};

TEST_F(OverlappingScripts, ReachTheSendWholeAndInOrder) {
  register_builtin(harness.registry());
  std::vector<Step> steps;
  steps.push_back(step("script", "if body < 'd' then collectgarbage() end variables.was = body"));
  steps.push_back(step("setBody", R"(
      if body == 'e' then collectgarbage() end
      if body == 'b' then while true do end end
      return variables.was:upper())"));
  steps.emplace_back(std::make_unique<Send>(sent));
  Pipeline pipeline(std::move(steps));
  ASSERT_TRUE(pipeline.pipelines());
  for (const char* const bodies : {"xabyc", "d", "ze", "f"})
    harness.spawn(submit(&pipeline, harness.scope(), bodies));
  harness.settle();
  EXPECT_EQ(sent, "XAYC|D|ZE|F|");
}

TEST_F(OverlappingScripts, AreNotAllowedIfOneCanWriteASharedVariable) {
  register_builtin(harness.registry());
  for (const char* const script : {"variables['global:n'] = 1", "_G['vari' .. 'ables'].n = 1"})
    EXPECT_FALSE(step("script", script).plain) << script;
}

}  // namespace
}  // namespace drom
