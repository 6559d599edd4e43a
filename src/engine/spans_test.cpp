// The places of routes, and the spans that exchanges make in memory.
#include "engine/spans_fixture.hpp"
#include "observe/all_shards.hpp"
#include "observe/stderr_log.hpp"
#include "spi/trace_context.hpp"

namespace drom {
namespace {

using testing::SpanRecorder;
using testing::SpansTest;

std::string outline(const ObserverBoard& board) {
  std::string out;
  for (const StepPlace& place : board.places()) {
    for (const StepPlace* above = place.parent; above; above = above->parent) out += ' ';
    if (!place.branch.empty()) out += "[" + place.branch + "] ";
    out += place.level == SpanLevel::send ? "send" : place.name;
    if (!place.label.empty()) out += " " + place.label;
    for (const std::string& called : place.calls) out += " -> " + called;
    out += '\n';
  }
  return out;
}

TEST_F(SpansTest, PlacesDescribeTheFlow) {
  yaml = "- onException: {exception: [java.io.IOException], steps: [{log: sorry}]}\n";
  route("a", "direct:a",
        "{choice: {when: [{simple: '${body} > 1', steps: [{to: {uri: direct, parameters: {name: "
        "b}}}]}], otherwise: {steps: [{marshal: {json: {}}}]}}}, {doTry: {steps: [{toD: "
        "'mock:${body}'}], doCatch: [{exception: [java.lang.Exception], steps: [{stop: {}}]}], "
        "doFinally: {steps: [{setHeader: {name: n, constant: 1}}]}}}, {multicast: {steps: [{log: "
        "l}, {log: r}]}}",
        "errorHandler: {deadLetterChannel: {deadLetterUri: 'mock:dead'}},");
  route("b", "direct:b", "{circuitBreaker: {steps: [{log: in}], onFallback: {steps: [{log: f}]}}}",
        "errorHandler: {noErrorHandler: {}},");
  build();
  EXPECT_EQ(outline(board()), R"(from direct:a
 [deadLetterChannel] send mock:dead
 [onException java.io.IOException] log sorry
 choice
  [when ${body} > 1] to direct:b -> b
   send direct:b -> b
  [otherwise] marshal json
 doTry
  toD mock:${body}
   send mock:${body}
  [doCatch java.lang.Exception] stop
  [doFinally] setHeader n
 multicast
  [branch 1] log l
  [branch 2] log r
from direct:b
 circuitBreaker
  log in
  [onFallback] log f
)");
  EXPECT_EQ(board().places()[4].route, "a");
  EXPECT_EQ(board().places()[4].where.line, 2);
}

TEST_F(SpansTest, LabelsHaveNoSecrets) {
  properties->properties["hook.token"] = "hunter2hunter2";
  route("a", "direct:a",
        "{to: 'http://127.0.0.1:1/{{hook.token}}?password=hunter2'}, {toD: "
        "'http://127.0.0.1:1/${body}?apiKey=hunter2'}, {setHeader: {name: "
        "Authorization, constant: hunter2}}, {filter: {simple: \"${header.token} == 'hunter2'\", "
        "steps: [{setBody: {constant: '{\"password\": \"hunter2\"}'}}]}}");
  build();
  for (const StepPlace& place : board().places())
    EXPECT_EQ((place.label + place.endpoint + place.branch).find("hunter2"), std::string::npos)
        << place.label;
}

TEST_F(SpansTest, AllShardsHaveTheSamePlaces) {
  properties->properties["drom.http.port"] = "0";
  database("", "outbox: sends,");
  route("a", "platform-http:/a", "{toD: 'log:${body}'}, {transacted: {steps: [{to: 'outbox:o'}]}}");
  route("b", "timer:b", "{to: 'seda:c'}");
  route("c", "platform-http:/c", "{to: 'log:c'}");
  build(3);
  ASSERT_TRUE(engine->start_now().ok());
  const std::vector<BuildContext*> shards = shard_contexts(engine->context());
  ASSERT_EQ(shards.size(), 3U);
  for (BuildContext* const shard : shards)
    EXPECT_EQ(outline(ObserverBoard::of(*shard)), outline(board()));
}

TEST_F(SpansTest, CallsPartsTapsAndQueuesStayInTheTrace) {
  route("a", "direct:a",
        "{split: {tokenize: ',', steps: [{toD: 'direct:${body}'}]}}, {wireTap: 'seda:q'}");
  route("b", "direct:b", "{filter: {constant: true, steps: [{setBody: {constant: y}}]}}");
  route("c", "direct:c", "{recipientList: {constant: 'mock:r'}}");
  route("q", "seda:q", "{stop: {}}");
  start();
  EXPECT_FALSE(trace_of(send("direct:a", "b,c")));
  pass();
  EXPECT_EQ(seen.tree(), R"(route:a
 step:split1
  step:toD1
   send:direct:b
    route:b
     step:filter1
      step:setBody1
  step:toD1
   send:direct:c
    route:c
     step:recipientList1
      send:mock:r
 step:wireTap1
  send:seda:q
   route:q stopped
    step:stop1 stopped
)");
  EXPECT_FALSE(mock("r").received(0).message.headers.find("traceparent"));
}

TEST_F(SpansTest, EachAttemptAndTheDeadLetterHaveASpan) {
  route("a", "direct:a", "{to: 'mock:out'}",
        "errorHandler: {deadLetterChannel: {deadLetterUri: 'mock:dead', redeliveryPolicy: "
        "{maximumRedeliveries: 1}}},");
  start();
  mock("out").fail_next(2, Error(ErrorKind::transient, "down"));
  send("direct:a");
  EXPECT_EQ(seen.tree(), R"(route:a stopped
 step:to1 failed
  send:mock:out failed
 step:to1 failed #2
  send:mock:out failed #2
 send:mock:dead
)");
}

TEST_F(SpansTest, ABlockThatDoesNotCommitIsRolledBack) {
  database();
  route("a", "direct:a",
        "{transacted: {redeliveryPolicy: {maximumRedeliveries: 1}, steps: [{to: 'mock:out'}]}}");
  route("b", "direct:b", "{transacted: {steps: [{rollback: {markRollbackOnly: true}}]}}");
  start();
  mock("out").fail_next(1, Error(ErrorKind::transient, "down"));
  send("direct:a");
  send("direct:b");
  const std::vector<SpanRecorder::Seen> blocks = seen.named("step:transacted1");
  ASSERT_EQ(blocks.size(), 3U);
  EXPECT_EQ(blocks[0].outcome, SpanEnd::rolled_back);
  EXPECT_EQ(blocks[1].outcome, SpanEnd::ok);
  EXPECT_EQ(blocks[1].attempt, 2);
  EXPECT_EQ(seen.named("send:mock:out").at(1).attempt, 2);
  EXPECT_EQ(blocks[2].outcome, SpanEnd::rolled_back);
}

// Refuses the body "bad" once.
class Overlapping final : public Producer {
 public:
  bool pipelines() const override { return true; }
  async<> run(Batch& batch, Scope& scope) override {
    co_await scope.clock.sleep(milliseconds(10));
    for (Exchange& exchange : batch)
      if (exchange.message.body == Value("bad") && !std::exchange(refused_, true))
        exchange.fail(Error(ErrorKind::transient, "not now"));
  }

 private:
  bool refused_ = false;
};

// Gives three messages in one poll.
class ThreeAtOnce final : public Consumer {
 public:
  explicit ThreeAtOnce(Clock& clock) : stopped_(clock.make_alarm()) {}
  ConsumerTraits traits() const override { return {.poll_max = 8, .window = 8, .together_max = 8}; }
  async<Result<void>> open() override { co_return Result<void>(); }
  async<Result<Batch>> poll(size_t /*max*/) override {
    Batch out;
    if (std::exchange(given_, true)) {
      co_await stopped_->wait(milliseconds::max());
      co_return out;
    }
    for (const char* body : {"one", "bad", "two"}) out.emplace_back(Message{Value(body), {}});
    co_return out;
  }
  async<Result<void>> settle(std::vector<Receipt> /*receipts*/) override {
    co_return Result<void>();
  }
  void stop() override { stopped_->ring(); }
  async<> close() override { co_return; }

 private:
  std::unique_ptr<Alarm> stopped_;
  bool given_ = false;
};

class Bulk final : public Endpoint {
 public:
  explicit Bulk(Clock& clock) : clock_(clock) {}
  static void add_to(Registry& registry) {
    const auto spec = [] {
      ConfigSpec out;
      out.name = "bulk";
      out.options = {{.name = "name", .path = true}};
      return out;
    };
    const auto make = [](const Config&,
                         BuildContext& context) -> Result<std::unique_ptr<Endpoint>> {
      return std::unique_ptr<Endpoint>(std::make_unique<Bulk>(context.clock()));
    };
    registry.add(ComponentInfo{"bulk", spec, make});
  }
  std::string uri() const override { return "bulk:x"; }
  Result<std::unique_ptr<Consumer>> make_consumer() override {
    return std::unique_ptr<Consumer>(std::make_unique<ThreeAtOnce>(clock_));
  }
  Result<std::unique_ptr<Producer>> make_producer() override {
    return std::unique_ptr<Producer>(std::make_unique<Overlapping>());
  }

 private:
  Clock& clock_;
};

TEST_F(SpansTest, APipelinedSendThatFailsKeepsItsRouteSpanForTheRedelivery) {
  add_parts = Bulk::add_to;
  without_steps();
  route("a", "bulk:x", "{setHeader: {name: h, constant: 1}}, {to: 'bulk:x'}",
        "errorHandler: {defaultErrorHandler: {redeliveryPolicy: {maximumRedeliveries: 1}}},");
  start();
  pass();
  EXPECT_EQ(seen.tree(), R"(route:a
 send:bulk:x
route:a
 send:bulk:x
route:a
 send:bulk:x failed
 send:bulk:x #2
)");
  EXPECT_EQ(seen.spans.front().batch, 3U);
  EXPECT_EQ(seen.spans.back().body, "bad");
}

TEST_F(SpansTest, ASharedTransactionShowsItsRollback) {
  add_parts = Bulk::add_to;
  database();
  route("a", "bulk:x",
        "{transacted: {batch: 8, steps: [{validate: {simple: \"${body} != 'bad'\"}}]}}");
  start();
  pass();
  std::string ends;
  for (const SpanRecorder::Seen& span : seen.named("step:transacted1"))
    ends += span.body + (span.outcome == SpanEnd::rolled_back ? "- " : "+ ");
  EXPECT_EQ(ends, "one- bad- two- one+ bad- two+ ");
}

TEST_F(SpansTest, ALateBranchEndsAsCancelled) {
  route("a", "direct:a",
        "{multicast: {parallelProcessing: true, timeout: 100, steps: [{to: 'direct:slow'}]}}");
  route("slow", "direct:slow", "{delay: {constant: 1000}}, {log: never}");
  start();
  send("direct:a");
  pass();
  ASSERT_EQ(seen.named("route:slow").size(), 1U);
  EXPECT_EQ(seen.named("route:slow")[0].outcome, SpanEnd::cancelled);
}

TEST_F(SpansTest, TheShutdownEndsOpenSpans) {
  route("a", "seda:a", "{log: x}, {to: 'direct:b'}");
  route("b", "direct:b", "{log: y}, {to: 'mock:slow'}");
  start();
  mock("slow").delay_next(1, std::chrono::hours(1));
  send("seda:a");
  pass();
  engine->stop_now();
  EXPECT_EQ(seen.tree(), R"(route:a cancelled
 step:log1
 step:to1 cancelled
  send:direct:b cancelled
   route:b cancelled
    step:log1
    step:to1 cancelled
     send:mock:slow cancelled
)");
}

TEST_F(SpansTest, APostponedScriptHasOneSpan) {
  route("a", "direct:a",
        "{filter: {constant: true, steps: [{setHeader: {name: h, constant: 1}}, {filter: "
        "{constant: true, steps: [{setBody: {jq: 'last(range(400000))'}}]}}, {removeHeader: h}]}}");
  start();
  const Exchange result = send("direct:a", "1");
  EXPECT_EQ(result.message.body.to_text(), "399999");
  EXPECT_FALSE(result.attachments);
  EXPECT_EQ(seen.tree(), R"(route:a
 step:filter1
  step:setHeader1
  step:filter2
   step:setBody1
  step:removeHeader1
)");
}

TEST_F(SpansTest, AGroupLinksItsMembers) {
  without_steps();
  route("a", "seda:a",
        "{split: {tokenize: ',', steps: [{aggregate: {correlationExpression: {constant: k}, "
        "aggregationStrategy: GroupedBody, completionSize: 2, steps: [{to: 'mock:out'}]}}]}}");
  start();
  for (const char* body : {"1", "2", "3,4"}) send("seda:a", body);
  pass();
  const auto groups = seen.named("group:aggregate1");
  const auto members = seen.named("route:a");
  ASSERT_EQ(groups.size(), 2U);
  ASSERT_EQ(groups[0].links.size(), 2U);
  EXPECT_EQ(groups[0].links[0].id, members.at(0).context.id);
  EXPECT_EQ(groups[0].links[1].id, members.at(1).context.id);
  EXPECT_EQ(groups[0].parent, 0U);
  EXPECT_EQ(groups[1].parent, members.at(2).context.id);
  EXPECT_EQ(seen.named("send:mock:out").at(0).parent, groups[0].context.id);
}

TEST_F(SpansTest, ACompensationInMemoryStaysInTheTrace) {
  without_steps();
  route("a", "direct:a",
        "{saga: {compensation: 'mock:undo', steps: [{throwException: {exceptionType: data, "
        "message: no}}]}}");
  start();
  send("direct:a");
  pass();
  EXPECT_EQ(seen.tree(), "route:a failed\n send:mock:undo\n");
}

TEST_F(SpansTest, EachObserverGetsParentsThatItKnows) {
  SpanRecorder steps;
  without_steps();
  route("a", "direct:a", "{pipeline: {steps: [{to: 'mock:out'}]}}");
  start();
  board().add(steps);
  send("direct:a");
  EXPECT_EQ(seen.tree(), "route:a\n send:mock:out\n");
  EXPECT_EQ(steps.tree(), "route:a\n step:pipeline1\n  step:to1\n   send:mock:out\n");
  board().remove(steps);
}

TEST_F(SpansTest, AnObserverWithoutIdsLeavesTheExchangeAlone) {
  seen.needs_ids = false;
  route("a", "direct:a", "{log: x}, {to: 'mock:out'}");
  start();
  send("direct:a");
  EXPECT_EQ(seen.tree(), "step:log1\nsend:mock:out\nstep:to1\nroute:a\n");
  for (const SpanRecorder::Seen& span : seen.spans) {
    EXPECT_EQ(span.context.id, 0U);
    EXPECT_FALSE(span.has_attachments);
  }
}

TEST_F(SpansTest, ObserversComeAndGoWhileExchangesRun) {
  SpanRecorder once;
  once.then = [&] { board().remove(once); };
  route("a", "seda:a", "{delay: {constant: 1000}}, {log: x}, {log: y}");
  start(false);
  send("seda:a");
  pass(milliseconds(500));
  board().add(once);
  board().add(seen);
  pass();
  EXPECT_EQ(once.tree(), "step:log1\n");
  EXPECT_EQ(seen.tree(), "step:log1\nstep:log2\n");
  send("seda:a");
  pass(milliseconds(500));
  board().remove(seen);
  pass();
  EXPECT_EQ(seen.spans.size(), 2U);
}

TEST_F(SpansTest, IdsDoNotDisturbSeededRoutes) {
  route("a", "direct:a", "{setBody: {simple: '${random(1000000)}'}}");
  start(false);
  const Value plain = send("direct:a").message.body;
  start();
  EXPECT_EQ(send("direct:a").message.body, plain);
}

TEST_F(SpansTest, LogLinesNameTheTraceIfThereIsOne) {
  route("a", "direct:a",
        "{log: hello}, {to: 'log:out'}, {throwException: {exceptionType: data, message: no}}");
  const auto lines = [&](LogFormat format, bool observed) {
    log = make_log(LogLevel::info, format);
    ::testing::internal::CaptureStderr();
    start(observed);
    send("direct:a");
    engine->stop_now();
    return ::testing::internal::GetCapturedStderr();
  };
  const auto count = [](const std::string& text, const std::string& part) {
    size_t found = 0;
    for (size_t at = 0; (at = text.find(part, at)) != std::string::npos; ++at) ++found;
    return found;
  };
  EXPECT_EQ(count(lines(LogFormat::text, false), "trace"), 0U);
  const std::string text = lines(LogFormat::text, true);
  EXPECT_EQ(count(text, " trace_id=" + to_hex(seen.spans.back().context.trace) + "\n"), 3U) << text;
  const std::string json = lines(LogFormat::json, true);
  const std::string id = to_hex(seen.spans.back().context.trace);
  EXPECT_EQ(count(json, R"("trace_id":")" + id + R"(","span_id":")"), 3U) << json;
}

}  // namespace
}  // namespace drom
