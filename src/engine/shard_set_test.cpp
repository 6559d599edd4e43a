// Engines with four shards: where routes are placed, and that results are those of one shard.
#include <gtest/gtest.h>

#include <atomic>
#include <fstream>
#include <sstream>
#include <thread>

#include "drom/app.hpp"
#include "drom/config/language.hpp"
#include "drom/spi/thread_safe.hpp"
#include "dsl/yaml_reader.hpp"
#include "observe/samples.hpp"
#include "observe/stderr_log.hpp"
#include "rt/files/text_file.hpp"
#include "spi/placement.hpp"
#include "sql/wait_hub.hpp"

namespace drom {
namespace {

// What the routes of a test have done, on any thread.
struct Seen {
  void add(const Exchange& exchange, SteadyTime now = {}) {
    const std::lock_guard lock(mutex);
    bodies.push_back(exchange.message.body.to_text());
    times.push_back(now);
    threads.insert(std::this_thread::get_id());
  }
  size_t count() {
    const std::lock_guard lock(mutex);
    return bodies.size();
  }

  std::mutex mutex;
  std::vector<std::string> bodies;
  std::vector<SteadyTime> times;
  std::set<std::thread::id> threads;
  std::atomic<size_t> open = 0, settled = 0, steps_made = 0;
  size_t each = 5;                 // messages of each consumer
  size_t broken_shard = SIZE_MAX;  // its source can never open
};

// Gives the bodies 0, 1, 2 and so on; each shard's consumer the same.
class FeedConsumer final : public Consumer {
 public:
  FeedConsumer(Seen& seen, BuildContext& context)
      : seen_(seen),
        shard_(Placement::of(context).seat().index),
        stopped_(context.clock().make_alarm()) {}

  ConsumerTraits traits() const override { return {.in_flight_max = 8, .poll_max = 8}; }
  async<Result<void>> open() override {
    if (shard_ == seen_.broken_shard) co_return Error(ErrorKind::config, "no such feed");
    seen_.open += std::exchange(open_, true) ? 0 : 1;
    co_return Result<void>();
  }
  async<Result<Batch>> poll(size_t max) override {
    Batch out;
    while (out.size() < max && next_ < seen_.each)
      out.emplace_back(Message{Value(std::to_string(next_++)), {}});
    if (out.empty()) co_await stopped_->wait(milliseconds::max());
    co_return out;
  }
  async<Result<void>> settle(std::vector<Receipt> receipts) override {
    seen_.settled += receipts.size();
    co_return Result<void>();
  }
  void stop() override { stopped_->ring(); }
  async<> close() override {
    seen_.open -= std::exchange(open_, false) ? 1 : 0;
    co_return;
  }

 private:
  Seen& seen_;
  size_t shard_;
  std::unique_ptr<Alarm> stopped_;
  size_t next_ = 0;
  bool open_ = false;
};

class FeedEndpoint final : public Endpoint {
 public:
  explicit FeedEndpoint(BuildContext& context) : context_(context) {}
  std::string uri() const override { return "feed:numbers"; }
  Result<std::unique_ptr<Consumer>> make_consumer() override {
    Placement::of(context_).shares_source();
    return std::unique_ptr<Consumer>(
        std::make_unique<FeedConsumer>(*context_.registry().find<Seen>("seen"), context_));
  }

 private:
  BuildContext& context_;
};

ConfigSpec feed_spec() {
  ConfigSpec spec;
  spec.name = "feed";
  spec.consumes = true;
  spec.options = {{.name = "name", .path = true}};
  return spec;
}

Result<std::unique_ptr<Endpoint>> make_feed(const Config&, BuildContext& context) {
  return std::unique_ptr<Endpoint>(std::make_unique<FeedEndpoint>(context));
}

class FourShards : public ::testing::Test {
 protected:
  void make(bool manual_time) {
    EngineOptions options;
    options.log = make_log(LogLevel::off, LogFormat::text);
    options.manual_time = manual_time;
    options.threads = 4;
    engine = std::make_unique<Engine>(options);
    register_builtin(engine->registry());
    engine->registry().per_thread([this](Registry& registry) {
      registry.add(ComponentInfo{"feed", feed_spec, make_feed});
      registry.allow_copies(PartKind::component, "feed");
      registry.bind("seen", seen);
      registry.bind_processor(
          "note", [this](Exchange& exchange) { seen->add(exchange, engine->clock().steady()); });
    });
  }
  // `steps` is the inside of a YAML flow list.
  static std::string route(const std::string& id, const std::string& from,
                           const std::string& steps) {
    return "- route: {id: " + id + ", from: {uri: '" + from + "', steps: [" + steps + "]}}\n";
  }
  static std::string fed(const std::string& steps) { return route("a", "feed:numbers", steps); }
  void build(const std::string& yaml) {
    ContextSpec spec;
    read_yaml(yaml, "t.yaml", engine->registry(), spec, engine->diagnostics());
    engine->add(std::move(spec));
    ASSERT_TRUE(engine->build()) << engine->diagnostics().render();
  }
  std::string placed(const std::string& yaml) {
    if (!engine) make(true);
    build(yaml);
    std::string out;
    for (const RoutePlacement& one : engine->placement())
      out += (out.empty() ? "" : "; ") + one.text();
    engine.reset();
    return out;
  }
  void start(const std::string& yaml, bool manual_time) {
    make(manual_time);
    build(yaml);
    ASSERT_TRUE(engine->start_now().ok());
  }
  bool until(const std::function<bool()>& ready) {
    return engine->drive_until(ready, milliseconds(60'000));
  }
  bool until_settled(size_t count) {
    return until([&] { return seen->settled >= count; });
  }

  static constexpr const char* kNote = "{process: {ref: note}}";
  std::shared_ptr<Seen> seen = std::make_shared<Seen>();
  std::unique_ptr<Engine> engine;
};

TEST_F(FourShards, EachRunsTheRouteOnItsOwnThreadWithItsOwnIds) {
  start(fed("{to: 'direct:b'}") +
            route("b", "direct:b",
                  "{setBody: {simple: '${exchangeId} ${uuid}'}}, " + std::string(kNote)),
        false);
  ASSERT_TRUE(until_settled(20));
  engine->stop_now();
  EXPECT_EQ(seen->threads.size(), 4U);
  EXPECT_EQ(seen->open, 0U);
  std::set<std::string> words;
  for (const std::string& body : seen->bodies)
    words.insert({body.substr(0, body.find(' ')), body.substr(body.find(' '))});
  EXPECT_EQ(words.size(), 40U);
}

TEST_F(FourShards, ATimerFiresOnce) {
  start(fed("{log: x}") + route("t", "timer:t?repeatCount=1&delay=0", kNote), false);
  ASSERT_TRUE(until([&] { return seen->settled == 20 && seen->count() > 0; }));
  engine->stop_now();
  EXPECT_EQ(seen->count(), 1U);
  EXPECT_EQ(seen->threads, std::set{std::this_thread::get_id()});
}

TEST_F(FourShards, AThrottleAdmitsItsRate) {
  start(fed("{throttle: {constant: 3, timePeriodMillis: 1s}}, " + std::string(kNote)), true);
  ASSERT_TRUE(until_settled(20));
  for (size_t i = 3; i < seen->times.size(); ++i)
    EXPECT_EQ(seen->times[i] - seen->times[i - 3], milliseconds(1000)) << i;
}

TEST_F(FourShards, APermitThatOneThreadReturnsWakesAnother) {
  seen->each = 50;
  std::atomic<int> inside = 0, most = 0;
  make(false);
  engine->registry().bind_processor("enter", thread_safe([&](Exchange&) {
                                      if (const int now = ++inside; now > most) most = now;
                                    }));
  engine->registry().bind_processor("leave", thread_safe([&](Exchange&) { --inside; }));
  build(
      fed("{throttle: {constant: 1, mode: ConcurrentRequests}}, {bean: enter}, "
          "{delay: {constant: 1}}, {bean: leave}, " +
          std::string(kNote)));
  ASSERT_TRUE(engine->start_now().ok());
  ASSERT_TRUE(until_settled(200));
  engine->stop_now();
  EXPECT_EQ(seen->threads.size(), 4U);
  EXPECT_EQ(most, 1);
}

TEST_F(FourShards, ADuplicateIsSkipped) {
  start(
      "- beans: [{name: keys, type: drom.memoryIdempotentRepository}]\n" +
          fed("{idempotentConsumer: {constant: k, suppressWarnings: constant-key, idempotentRepository: keys, steps: [" +
              std::string(kNote) + "]}}") +
          route("b", "feed:other", "{log: x}"),
      false);
  ASSERT_TRUE(until_settled(25));
  EXPECT_EQ(seen->count(), 1U);
}

TEST_F(FourShards, AGroupIsComplete) {
  start(
      fed("{to: 'direct:g'}") + route("b", "feed:other", "{log: x}") +
          route(
              "g", "direct:g",
              "{aggregate: {correlationExpression: {constant: k}, completionSize: 5, "
              "aggregationStrategy: GroupedBody, steps: [{setBody: {simple: '${body.size()}'}}, " +
                  std::string(kNote) + "]}}"),
      false);
  ASSERT_TRUE(until([&] { return seen->settled == 25 && seen->count() > 0; }));
  engine->stop_now();
  EXPECT_EQ(seen->bodies, std::vector<std::string>{"5"});
}

TEST_F(FourShards, BreakersCountTheFailuresOfAll) {
  const std::string steps = "steps: [" + std::string(kNote) +
                            ", {throwException: {exceptionType: "
                            "transient, message: down}}], onFallback: {steps: [{log: x}]}}}";
  start(fed("{circuitBreaker: {resilience4jConfiguration: {minimumNumberOfCalls: 6}, " + steps),
        true);
  ASSERT_TRUE(until_settled(20));
  EXPECT_EQ(seen->count(), 6U);
}

TEST_F(FourShards, APolicyHasOneRateLimit) {
  start("- beans: [{name: p, type: drom.resilience, properties: {rateLimit: 7, queueLimit: 0}}]\n" +
            fed("{to: 'direct:b?resilience=p'}") + route("b", "direct:b", kNote),
        true);
  ASSERT_TRUE(until_settled(20));
  EXPECT_EQ(engine->placement().at(0).threads, 4U);
  EXPECT_EQ(seen->count(), 7U);
}

TEST_F(FourShards, ACommandForARouteReachesAll) {
  start(fed("{log: x}"), false);
  ASSERT_TRUE(until([&] { return seen->open == 4; }));
  EXPECT_FALSE(engine->send_now("controlbus:route?routeId=a&action=stop", Exchange()).failed());
  ASSERT_TRUE(until([&] { return seen->open == 0; }));
  EXPECT_FALSE(engine->send_now("controlbus:route?routeId=a&action=start", Exchange()).failed());
  EXPECT_TRUE(until([&] { return seen->open == 4; }));
}

TEST_F(FourShards, AFatalErrorOfOneStopsAll) {
  seen->broken_shard = 2;
  make(false);
  build(fed("{log: x}"));
  EXPECT_EQ(engine->run(), 78);
  EXPECT_EQ(seen->open, 0U);
}

TEST_F(FourShards, ThePartsOfAProgramPinAndAreMadeOnce) {
  make(false);
  const auto spec = [] {
    ConfigSpec out;
    out.name = "own";
    return out;
  };
  const auto make_own = [](const StepSpec&, const Config&, BuildContext& context) {
    Seen& all = *context.registry().find<Seen>("seen");
    ++all.steps_made;
    return make_process_step([&all](Exchange& exchange) { all.add(exchange); });
  };
  engine->registry().add(StepInfo{"own", spec, make_own});
  engine->registry().bind_processor("plain", [this](Exchange& exchange) { seen->add(exchange); });
  build(fed("{own: {}}") + route("b", "feed:b", "{bean: plain}") +
        route("c", "feed:c", "{log: x}"));
  EXPECT_EQ(engine->placement().at(0).text(), "a: 1 thread, because of own at t.yaml:1");
  EXPECT_EQ(engine->placement().at(1).because, "the C++ function 'plain' at t.yaml:2");
  ASSERT_TRUE(engine->start_now().ok());
  ASSERT_TRUE(until_settled(30));
  engine->stop_now();
  EXPECT_EQ(seen->steps_made, 1U);
  EXPECT_EQ(seen->threads, std::set{std::this_thread::get_id()});
}

TEST_F(FourShards, ALambdaPinsUnlessItIsMarked) {
  make(true);
  Routes routes;
  routes.from("feed:a").process([](Exchange&) {});
  routes.from("feed:b").process(thread_safe([](Exchange&) {}));
  routes.from("feed:c").process(thread_safe([](Exchange&) -> async<> { co_return; }));
  routes.from("feed:d").set_body([](const Exchange&) { return Value(1); });
  engine->add(routes.take());
  ASSERT_TRUE(engine->build());
  std::vector<size_t> threads;
  for (const RoutePlacement& one : engine->placement()) threads.push_back(one.threads);
  EXPECT_EQ(threads, (std::vector<size_t>{1, 4, 4, 1}));
  ASSERT_TRUE(engine->start_now().ok());
  EXPECT_TRUE(until_settled(50));
}

TEST_F(FourShards, WhatARouteReachesPinsIt) {
  const std::string sample = route("s", "direct:s", "{sample: {}}");
  const std::string pinned = "a: 1 thread, because of sample at t.yaml:2";
  for (const char* const step :
       {"{to: 'direct:s'}", "{toD: 'direct:${body}'}", "{toD: 'direct:s'}", "{wireTap: 'direct:s'}",
        "{recipientList: {constant: 'log:a,direct:s'}}", "{enrich: {constant: 'direct:s'}}"})
    EXPECT_EQ(placed(fed(step) + sample), pinned) << step;
  for (const char* const item :
       {"- errorHandler: {deadLetterChannel: {deadLetterUri: 'direct:s'}}\n",
        "- onException: {exception: [java.lang.Exception], steps: [{to: 'direct:s'}]}\n",
        "- intercept: {steps: [{to: 'direct:s'}]}\n",
        "- onCompletion: {steps: [{to: 'direct:s'}]}\n"})
    EXPECT_EQ(placed(fed("{log: x}") + sample + item), pinned) << item;
  EXPECT_EQ(
      placed(fed("{to: 'log:a?resilience=p'}") + sample +
             "- beans: [{name: p, type: drom.resilience, properties: {fallback: 'direct:s'}}]\n"),
      pinned);
  EXPECT_EQ(placed(fed("{toD: 'direct:x${body}'}, {toD: 'log:${body}'}") + sample), "a: 4 threads");
}

TEST_F(FourShards, TheReasonNamesThePart) {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"{to: 'mock:a'}", "mock"},
      {"{toD: 'seda:${body}'}", "seda"},
      {"{to: 'log:a?groupSize=5'}", "a throughput log"},
      {"{toD: 'log:${body}?groupSize=5'}", "a throughput log"},
      {"{recipientList: {simple: '${body}'}}", "a target that the message chooses"},
      {"{setVariable: {name: 'global:n', constant: 1}}", "a shared variable"},
      {"{log: '${variable.route:n}'}", "a shared variable"},
      {"{setVariable: {name: '${body}', constant: 1}}", "a computed name of a variable"},
      {"{script: {lua: 'variables[body] = 1'}}", "a script that can set a shared variable"}};
  for (const auto& [step, reason] : cases)
    EXPECT_EQ(placed(fed(step)), "a: 1 thread, because of " + reason + " at t.yaml:1");
  EXPECT_EQ(placed(fed("{log: 'route: ${variable.n}'}, {setBody: {jq: .a}}")), "a: 4 threads");
  EXPECT_EQ(placed(fed("{setBody: {jq: 'variable(.a)'}}") +
                   route("w", "direct:w", "{setVariable: {name: 'global:n', constant: 1}}")),
            "a: 1 thread, because of an expression that can read a shared variable at t.yaml:1");
  EXPECT_EQ(placed(fed("{log: x}") +
                   route("w", "direct:w", "{to: 'controlbus:route?routeId=a&action=stop'}")),
            "a: 1 thread, because of controlbus");
  EXPECT_EQ(placed(fed("{to: 'sql:select 1'}") +
                   "- beans: [{name: db, type: drom.sqlite, properties: {file: ':memory:'}}]\n"),
            "a: 1 thread, because of the SQLite data source 'db' at t.yaml:2");
}

async<> wait_for_hint(sql::WaitHub& hub, Clock& clock, std::string channel) {
  co_await hub.wait(clock, std::move(channel), milliseconds(1000));
}

TEST_F(FourShards, ASignalReachesTheSameDatabaseOnOtherShards) {
  start(fed("{log: x}"), true);
  const Seat& home = Placement::of(engine->context()).seat();
  sql::WaitHub writer, relay, stranger;
  writer.join(home.of_shard(1), "db");
  relay.join(home, "db");
  stranger.join(home.of_shard(2), "other");
  const auto waited = [&](sql::WaitHub& hub) {
    const SteadyTime began = engine->clock().steady();
    engine->run_now(wait_for_hint(hub, engine->clock(), "orders"));
    return engine->clock().steady() - began;
  };
  for (int round = 0; round < 2; ++round) {
    writer.announce("orders");
    EXPECT_EQ(waited(relay), milliseconds(0));
  }
  EXPECT_EQ(waited(stranger), milliseconds(1000));
}

TEST(SamplesOfShards, AreMergedByTheirRules) {
  const auto shard = [](int value) {
    Samples out;
    out.add({{"route", "a"}}, {{"sent_total", "", value},
                               {"due", "", value},
                               {"up", "", value, Figure::Merge::minimum},
                               {"in_flight", "", value, Figure::Merge::sum}});
    out.add({{"partition", std::to_string(value)}}, {{"lag", "", 1}});
    return out;
  };
  Samples all = shard(3);
  all.merge(shard(5));
  all.merge(shard(2));
  EXPECT_EQ(all.named("sent_total").at(0).value, 10);
  EXPECT_EQ(all.named("due").at(0).value, 5);
  EXPECT_EQ(all.named("up").at(0).value, 2);
  EXPECT_EQ(all.named("in_flight").at(0).value, 10);
  EXPECT_EQ(all.named("lag").size(), 3U);
}

// DROM_GOLDEN_UPDATE=1 writes the file anew. A new part pins until it is declared.
TEST(PlacementGolden, ListsEveryRegisteredPart) {
  Registry registry;
  register_builtin(registry);
  const std::string path = DROM_SOURCE_DIR "/tests/golden/placement.txt";
  std::string all;
  const auto list = [&](const char* title, PartKind kind, const std::vector<std::string>& names) {
    for (const std::string& name : names)
      all += title + name + (registry.allows_copies(kind, name) ? ": copied\n" : ": pins\n");
  };
  list("component ", PartKind::component, registry.component_names());
  list("step ", PartKind::step, registry.step_names());
  list("format ", PartKind::format, registry.format_names());
  list("language ", PartKind::language, registry.languages().names());
  list("bean ", PartKind::bean_type, registry.bean_types());
  if (std::getenv("DROM_GOLDEN_UPDATE")) std::ofstream(path) << all;
  // A build can lack plugins.
  const std::string golden = "\n" + file::read_text(path).value_or("");
  std::istringstream lines(all);
  for (std::string line; std::getline(lines, line);)
    EXPECT_NE(golden.find("\n" + line + "\n"), std::string::npos) << line;
}

TEST(UsableCores, AQuotaIsRoundedUp) {
  EXPECT_EQ(cores_of_quota("150000 100000\n"), 2U);
  EXPECT_EQ(cores_of_quota("20000 100000"), 1U);
  EXPECT_EQ(cores_of_quota("max 100000"), SIZE_MAX);
  EXPECT_EQ(cores_of_quota("-1\n 100000\n"), SIZE_MAX);
  EXPECT_EQ(cores_of_quota(""), SIZE_MAX);
}

}  // namespace
}  // namespace drom
