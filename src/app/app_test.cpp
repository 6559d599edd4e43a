// The fluent DSL and the engine behind it: what is written in C++ runs like its YAML, and what is
// wrong is reported with the place in the C++ source.
#include "drom/app.hpp"

#include <gtest/gtest.h>

#include <csignal>
#include <filesystem>
#include <fstream>

#include "config/test_support.hpp"
#include "drom/drom.hpp"
#include "drom/rt/unit_of_work.hpp"
#include "support/harness.hpp"

namespace drom {
namespace {

EngineOptions quiet() {
  EngineOptions options;
  options.log = std::make_shared<testing::CapturedLog>();
  options.manual_time = true;
  options.seed = 1;
  const auto properties = std::make_shared<testing::MapProperties>();
  properties->variables["DROM_APP_TEST"] = "seen";
  options.properties = properties;
  return options;
}

Exchange with_body(Value body) {
  Message message;
  message.body = std::move(body);
  return Exchange(std::move(message), ExchangePattern::in_out);
}

std::string problems(Engine& engine) {
  std::string out;
  for (const Diagnostic& problem : engine.diagnostics().items())
    out += problem.code + " " + problem.where.text() + ": " + problem.what + "\n";
  return out;
}

class Fluent : public ::testing::Test {
 protected:
  void start() {
    ASSERT_TRUE(app.build()) << problems(app.engine());
    ASSERT_TRUE(app.engine().start_now().ok());
  }
  std::string reply(std::string uri, Value body) {
    const Exchange out = app.engine().send_now(std::move(uri), with_body(std::move(body)));
    return out.error ? "error: " + out.error->what : out.message.body.to_text();
  }
  App app{quiet()};
};

TEST_F(Fluent, LambdasAreProcessorsPredicatesAndExpressions) {
  app.routes()
      .from("direct:in")
      .process([](Exchange& e) { e.message.headers.set("seen", "1"); })
      .filter([](const Exchange& e) { return e.message.body.to_text() == "tea"; },
              [](Steps& s) { s.set_body(constant("hot tea")); })
      .set_body([](const Exchange& e) {
        return e.message.body.to_text() + std::string(e.message.headers.text("seen"));
      });
  start();
  EXPECT_EQ(reply("direct:in", "tea"), "hot tea1");
  EXPECT_EQ(reply("direct:in", "milk"), "milk1");
}

TEST_F(Fluent, ALambdaThatThrowsFailsItsExchangeOnly) {
  app.routes().from("direct:in").process([](Exchange& e) {
    if (e.message.body.to_text() == "bad") throw std::runtime_error("no such order");
  });
  start();
  EXPECT_EQ(reply("direct:in", "bad"), "error: the processor threw: no such order");
  EXPECT_EQ(reply("direct:in", "good"), "good");
}

TEST_F(Fluent, ACoroutineSeesTheOpenTransaction) {
  Routes& routes = app.routes();
  routes.bean("shop", "drom.sqlite",
              {{"file", ":memory:"}, {"init", "CREATE TABLE orders (item TEXT)"}});
  routes.from("direct:in").transacted([&](Steps& steps) {
    steps
        .to("sql:INSERT INTO orders (item) VALUES (:#${body})")
        // lint: allow(coroutine-lambda) the route owns it
        .process([&](Exchange& e) -> async<> {
          sql::Database& shop = *app.registry().find<sql::Database>("shop");
          List none;
          const Result<sql::Rows> found =
              co_await sql::execute(e, shop, "SELECT count(*) FROM orders", std::move(none));
          e.message.body = found->rows.at(0).at(0);
          if (e.message.body == Value(2)) throw std::runtime_error("one is enough");
        });
  });
  routes.from("direct:count")
      .to("sql:SELECT count(*) AS n FROM orders", {{"outputType", "SelectOne"}});
  start();
  EXPECT_EQ(reply("direct:in", "tea"), "1");
  EXPECT_EQ(reply("direct:in", "milk"), "error: the processor threw: one is enough");
  EXPECT_EQ(reply("direct:count", Value()), "1");
}

TEST_F(Fluent, ChoiceTryAndExceptionClausesReadLikeTheirYaml) {
  Routes& routes = app.routes();
  routes.on_exception("data").handled().steps(
      [](Steps& s) { s.set_body(simple("refused: ${exception.message}")); });
  routes.from("direct:in").choice([](Choice& c) {
    c.when(simple("${body} == 'a'"), [](Steps& s) { s.set_body(constant("first")); })
        .when(simple("${body} == 'b'"),
              [](Steps& s) { s.throw_exception("data", "not a letter that we know"); })
        .otherwise([](Steps& s) {
          s.do_try([](Try& t) {
            t.steps([](Steps& inner) {
               inner.throw_exception("timeout", "slow");
             }).do_catch("timeout", [](Steps& inner) { inner.set_body(constant("caught")); });
          });
        });
  });
  start();
  EXPECT_EQ(reply("direct:in", "a"), "first");
  EXPECT_EQ(reply("direct:in", "b"), "refused: not a letter that we know");
  EXPECT_EQ(reply("direct:in", "c"), "caught");
}

TEST_F(Fluent, RegisteredFunctionsAreReachedByNameFromYaml) {
  app.registry().bind_processor("double", [](Exchange& e) {
    e.message.body = Value(e.message.body.to_text() + e.message.body.to_text());
  });
  const std::string file = ::testing::TempDir() + "drom_app_test.yaml";
  std::ofstream(file)
      << "- from:\n    uri: direct:yaml\n    steps:\n      - bean: { ref: double }\n";
  ASSERT_TRUE(app.load(file));
  start();
  EXPECT_EQ(reply("direct:yaml", "ab"), "abab");
  std::remove(file.c_str());
}

TEST_F(Fluent, AWrongOptionIsReportedWithThePlaceInTheSource) {
  app.routes().from("timer:tick?perod=1s").log("tick");
  EXPECT_FALSE(app.build());
  ASSERT_EQ(app.engine().diagnostics().items().size(), 1u) << problems(app.engine());
  const Diagnostic& problem = app.engine().diagnostics().items().front();
  EXPECT_NE(problem.what.find("'perod'"), std::string::npos) << problem.what;
  EXPECT_NE(problem.hint.find("period"), std::string::npos) << problem.hint;
  EXPECT_NE(problem.where.text().find("app_test.cpp:"), std::string::npos) << problem.where.text();
}

TEST_F(Fluent, AllErrorsOfAllRoutesComeAtOnce) {
  Routes& routes = app.routes();
  routes.from("direct:a").route_id("same").to("nowhere:x");
  routes.from("direct:b").route_id("same").set_body(simple("${body"));
  EXPECT_FALSE(app.build());
  EXPECT_EQ(app.engine().diagnostics().items().size(), 3u) << problems(app.engine());
}

TEST_F(Fluent, ADisabledStepIsLeftOut) {
  app.routes().from("direct:in").set_body(constant("changed")).with("disabled", "true");
  start();
  EXPECT_EQ(reply("direct:in", "same"), "same");
}

TEST_F(Fluent, DynamicTargetsHaveNoLimit) {
  app.routes().from("direct:in").to_d("mock:${body}");
  start();
  for (int i = 0; i < 2000; ++i) {
    const std::string body = "m" + std::to_string(i);
    ASSERT_EQ(reply("direct:in", body), body);
  }
  EXPECT_EQ(reply("direct:in", "m0"), "m0");  // closed meanwhile, made again
}

// A component of the user's own, as CONTRIBUTING shows it.
class ShoutProducer final : public Producer {
 public:
  explicit ShoutProducer(std::string mark) : mark_(std::move(mark)) {}
  async<> run(Batch& batch, Scope&) override {
    for (Exchange& exchange : batch)
      exchange.message.body = Value(exchange.message.body.to_text() + mark_);
    co_return;
  }

 private:
  std::string mark_;
};

class ShoutEndpoint final : public Endpoint {
 public:
  explicit ShoutEndpoint(std::string mark) : mark_(std::move(mark)) {}
  std::string uri() const override { return "shout:" + mark_; }
  Result<std::unique_ptr<Producer>> make_producer() override {
    return std::unique_ptr<Producer>(std::make_unique<ShoutProducer>(mark_));
  }

 private:
  std::string mark_;
};

ConfigSpec shout_spec() {
  ConfigSpec spec;
  spec.name = "shout";
  spec.title = "Shout";
  spec.doc = "Says it louder.";
  spec.syntax = "shout:mark";
  spec.produces = true;
  spec.options = {
      {.name = "mark", .doc = "What is put behind the body.", .required = true, .path = true}};
  return spec;
}

Result<std::unique_ptr<Endpoint>> make_shout(const Config& config, BuildContext&) {
  return std::unique_ptr<Endpoint>(std::make_unique<ShoutEndpoint>(config.text("mark")));
}

TEST_F(Fluent, AUsersComponentIsLikeAnyOther) {
  app.registry().add(ComponentInfo{"shout", shout_spec, make_shout, {}});
  app.routes().from("direct:in").to("shout:!");
  start();
  EXPECT_EQ(reply("direct:in", "hey"), "hey!");
}

TEST(UsersComponent, IsNeitherRewrittenNorStubbedLikeTheBuiltInOneOfItsName) {
  for (const std::string scheme : {"jdbc", "nats", "once", "rest", "spring-jdbc"}) {
    EngineOptions options;
    options.stub_schemes = {"*"};
    App app(options);
    app.registry().add(ComponentInfo{scheme, shout_spec, make_shout, {}});
    app.routes().from("direct:in").set_body(constant("hey")).to(scheme + ":!");
    ASSERT_TRUE(app.build()) << problems(app.engine());
    ASSERT_TRUE(app.engine().start_now().ok());
    EXPECT_EQ(app.engine().send_now("direct:in", with_body("")).message.body.to_text(), "hey!")
        << scheme;
  }
}

TEST_F(Fluent, AUsersComponentHasItsOptionsChecked) {
  app.registry().add(ComponentInfo{"shout", shout_spec, make_shout, {}});
  app.routes().from("direct:in").to("shout:!?loudly=true");
  EXPECT_FALSE(app.build());
  EXPECT_NE(problems(app.engine()).find("'loudly'"), std::string::npos) << problems(app.engine());
}

class AskedToStop final : public Producer {
 public:
  async<Result<void>> open() override {
    ::raise(SIGTERM);
    co_return Result<void>();
  }
  async<> run(Batch&, Scope&) override { co_return; }
};

class AskedToStopEndpoint final : public Endpoint {
 public:
  std::string uri() const override { return "asked:"; }
  Result<std::unique_ptr<Producer>> make_producer() override {
    return std::unique_ptr<Producer>(std::make_unique<AskedToStop>());
  }
};

Result<std::unique_ptr<Endpoint>> make_asked(const Config&, BuildContext&) {
  return std::unique_ptr<Endpoint>(std::make_unique<AskedToStopEndpoint>());
}

// Routes may serve before the start has ended; by then SIGTERM must mean an orderly stop.
TEST_F(Fluent, ASignalDuringTheStartIsAnOrderlyStop) {
  app.registry().add(ComponentInfo{"shout", shout_spec, make_asked, {}});
  app.routes().from("direct:in").to("shout:!");
  ASSERT_TRUE(app.build()) << problems(app.engine());
  EXPECT_EQ(app.engine().run(), 0);
}

// Its server is away and takes no leave.
class DeafConsumer final : public Consumer {
 public:
  explicit DeafConsumer(Clock& clock) : clock_(clock), stopped_(clock.make_alarm()) {}
  async<Result<void>> open() override { co_return Result<void>(); }
  async<Result<Batch>> poll(size_t) override {
    co_await stopped_->wait(milliseconds::max());
    co_return Batch();
  }
  async<Result<void>> settle(std::vector<Receipt>) override { co_return Result<void>(); }
  void stop() override { stopped_->ring(); }
  async<> close() override { co_await clock_.sleep(std::chrono::hours(1)); }

 private:
  Clock& clock_;
  std::unique_ptr<Alarm> stopped_;
};

class DeafEndpoint final : public Endpoint {
 public:
  explicit DeafEndpoint(Clock& clock) : clock_(clock) {}
  std::string uri() const override { return "deaf:"; }
  Result<std::unique_ptr<Consumer>> make_consumer() override {
    return std::unique_ptr<Consumer>(std::make_unique<DeafConsumer>(clock_));
  }

 private:
  Clock& clock_;
};

ConfigSpec deaf_spec() {
  ConfigSpec spec = shout_spec();
  spec.consumes = true;
  return spec;
}

Result<std::unique_ptr<Endpoint>> make_deaf(const Config&, BuildContext& context) {
  return std::unique_ptr<Endpoint>(std::make_unique<DeafEndpoint>(context.clock()));
}

TEST_F(Fluent, ASourceThatDoesNotCloseInTimeIsNoLostWork) {
  app.registry().add(ComponentInfo{"shout", shout_spec, make_asked, {}});
  app.registry().add(ComponentInfo{"deaf", deaf_spec, make_deaf, {}});
  app.routes().from("deaf:x").to("shout:!");
  ASSERT_TRUE(app.build()) << problems(app.engine());
  EXPECT_EQ(app.engine().run(), 0);
}

// Needs a second to find out that its server is away.
class AbsentConsumer final : public Consumer {
 public:
  explicit AbsentConsumer(Clock& clock) : clock_(clock) {}
  async<Result<void>> open() override {
    co_await clock_.sleep(std::chrono::seconds(1));
    co_return Error(ErrorKind::not_connected, "nobody is there");
  }
  async<Result<Batch>> poll(size_t) override { co_return Batch(); }
  async<Result<void>> settle(std::vector<Receipt>) override { co_return Result<void>(); }
  void stop() override {}
  async<> close() override { co_return; }

 private:
  Clock& clock_;
};

class AbsentEndpoint final : public Endpoint {
 public:
  explicit AbsentEndpoint(Clock& clock) : clock_(clock) {}
  std::string uri() const override { return "absent:x"; }
  Result<std::unique_ptr<Consumer>> make_consumer() override {
    return std::unique_ptr<Consumer>(std::make_unique<AbsentConsumer>(clock_));
  }

 private:
  Clock& clock_;
};

Result<std::unique_ptr<Endpoint>> make_absent(const Config&, BuildContext& context) {
  return std::unique_ptr<Endpoint>(std::make_unique<AbsentEndpoint>(context.clock()));
}

TEST_F(Fluent, ARunLogsOnceWhatRunsWhenEverySourceHasAnswered) {
  app.registry().add(ComponentInfo{"absent", deaf_spec, make_absent, {}});
  app.routes().from("absent:x").route_id("in").log("got it");
  app.routes().from("timer:tick?period=1h").route_id("tick").log("tick");
  app.routes().from("direct:off").route_id("off").auto_startup(false).log("off");
  app.routes().from("direct:called").log("called");
  ASSERT_TRUE(app.build()) << problems(app.engine());
  auto& log = static_cast<testing::CapturedLog&>(app.engine().log());
  int asked = 0;  // twice a second
  EXPECT_EQ(app.engine().run([&] { return ++asked == 20; }), 0);
  std::vector<std::string> lines;
  for (const auto& line : log.lines)
    if (line.message.starts_with("running: ")) lines.push_back(line.message);
  EXPECT_EQ(lines, std::vector<std::string>{"running: tick (timer:tick), route1 (direct:called); "
                                            "not yet: in (absent:x)"});
}

TEST(RealTime, ARouteThatSendsToItselfLeavesTheOthersATurn) {
  EngineOptions options = quiet();
  options.manual_time = false;
  options.shutdown_timeout = milliseconds(10);
  App app(std::move(options));
  app.routes().from("seda:again").to("seda:again");
  app.routes().from("direct:other").set_body(constant("here"));
  ASSERT_TRUE(app.build()) << problems(app.engine());
  ASSERT_TRUE(app.engine().start_now().ok());
  app.engine().send_now("seda:again", Exchange(Message{Value("x"), {}}));
  const Exchange other = app.engine().send_now("direct:other", with_body(Value("x")));
  EXPECT_EQ(other.message.body, Value("here"));
  app.engine().stop_now();
}

// Camel's older form: `transacted` without steps of its own takes the steps after it.
TEST_F(Fluent, TransactedWithoutStepsTakesItsSiblings) {
  bool in_unit = false;
  app.registry().bind_processor("look", [&](Exchange& e) { in_unit = e.unit != nullptr; });
  const std::string file = ::testing::TempDir() + "drom_app_test_tx.yaml";
  std::ofstream(file) << "- from:\n    uri: direct:in\n    steps:\n      - transacted: {}\n"
                         "      - bean: { ref: look }\n";
  ASSERT_TRUE(app.load(file));
  start();
  EXPECT_EQ(reply("direct:in", "x"), "x");
  EXPECT_TRUE(in_unit);
  std::remove(file.c_str());
}

// Whoever writes the header must not read our properties, nor have code of theirs run.
TEST_F(Fluent, WhatAMessageFillsIntoAUriIsData) {
  const std::string folder = ::testing::TempDir() + "drom_app_test_data";
  app.routes()
      .from("direct:in")
      .to_d("file:" + folder + "?fileName=${body}&moveExisting=old-${body}&fileExist=Move");
  start();
  for (const std::string name : {"{{env:DROM_APP_TEST}}", "${env:DROM_APP_TEST}"}) {
    EXPECT_EQ(reply("direct:in", name), name);
    EXPECT_EQ(reply("direct:in", name), name);
    EXPECT_TRUE(std::ifstream(folder + "/" + name).good()) << name;
    EXPECT_TRUE(std::ifstream(folder + "/old-" + name + "/" + name).good()) << name;
  }
  // The program's own URIs are like those of `to`.
  EXPECT_EQ(reply("file:" + folder + "?fileName=by-{{env:DROM_APP_TEST}}-${body}", "x"), "x");
  EXPECT_TRUE(std::ifstream(folder + "/by-seen-x").good());
  std::filesystem::remove_all(folder);
}

}  // namespace
}  // namespace drom
