// What every connector must do, by routes as users write them on a real engine and, where there is
// one, a real server. Delivery is at least once: the suite allows a message twice only where it has
// broken something on purpose.
#include <gtest/gtest.h>
#include <malloc.h>

#include <set>

#include "chaos/broker.hpp"
#include "conformance/connectors/running.hpp"
#include "rt/process_stats.hpp"

namespace drom::conformance {
namespace {

class BytesTest : public ConnectorTest {};
class KeepingTest : public ConnectorTest {};
class BacklogTest : public ConnectorTest {};
class AgainTest : public ConnectorTest {};
class HoldingUpTest : public ConnectorTest {};
class CuttableTest : public ConnectorTest {};
class RestartTest : public ConnectorTest {};

TEST_P(ConnectorTest, KeepsTheOrderOfOneSender) {
  Running running(*connector_, queue_);
  const std::vector<std::string> bodies =
      numbered("m", connector_->features().slow_server ? 25 : 200);
  Headers headers;
  headers.set("key", "k");
  for (const std::string& body : bodies) running.send(Value(body), headers);
  ASSERT_TRUE(running.until_out(bodies.size())) << running.said();
  running.look_on();
  const std::vector<std::string> got = texts(running.out());
  if (connector_->features().in_order) {
    EXPECT_EQ(got, bodies);
  } else {
    EXPECT_TRUE(std::ranges::is_permutation(got, bodies));
  }
}

TEST_P(ConnectorTest, CarriesAnEmptyBody) {
  if (!connector_->features().empty_bodies) return;  // its own tests show the refusal
  Running running(*connector_, queue_);
  running.send(Value(""));
  ASSERT_TRUE(running.until_out(1)) << running.said();
  EXPECT_EQ(running.out().received(0).message.body.to_text(), "");
}

TEST_P(ConnectorTest, CarriesALargeBodyAsItIs) {
  Running running(*connector_, queue_);
  Rng random(7);
  std::string body;
  while (body.size() < connector_->features().body_bytes) body += std::to_string(random.next());
  running.send(Value(body));
  ASSERT_TRUE(running.until_out(1)) << running.said();
  EXPECT_TRUE(running.out().received(0).message.body.to_text() == body);
}

TEST_P(ConnectorTest, CarriesTextOfAllLanguages) {
  Running running(*connector_, queue_);
  const std::string text = "grüße, Ωμέγα, 漢字, 🐪, \"quoted\", line\nbreak";
  Headers headers;
  headers.set("greeting", connector_->features().unicode_headers ? text : "hello, camel");
  running.send(Value(text), headers);
  ASSERT_TRUE(running.until_out(1)) << running.said();
  const Exchange got = running.out().received(0);
  EXPECT_EQ(got.message.body.to_text(), text);
  const Value* const greeting = got.message.headers.find("greeting");
  ASSERT_TRUE(greeting);
  EXPECT_EQ(greeting->to_text(), headers.find("greeting")->to_text());
}

TEST_P(BytesTest, CarriesHeadersOfRawBytes) {
  Running running(*connector_, queue_);
  const std::string raw("\xff\x00\x80\x01", 4);
  Headers headers;
  headers.set("raw", Value(Bytes(raw)));
  running.send(Value("x"), headers);
  ASSERT_TRUE(running.until_out(1)) << running.said();
  const Exchange got = running.out().received(0);
  const Value* const header = got.message.headers.find("raw");
  ASSERT_TRUE(header);
  EXPECT_EQ(header->to_text(), raw);
}

TEST_P(ConnectorTest, HasHundredsUnderWayAtOnce) {
  Running running(*connector_, queue_);
  const size_t count = connector_->features().slow_server ? 100 : 500;
  const std::vector<std::string> bodies = numbered("m", count);
  running.send_beside(bodies);
  ASSERT_TRUE(running.until([&] { return running.ended() == count; })) << running.said();
  ASSERT_TRUE(running.until_out(count)) << running.said();
  running.look_on();
  EXPECT_EQ(running.out().count(), count);
  EXPECT_EQ(set_of(texts(running.out())), set_of(bodies));
}

TEST_P(AgainTest, GivesAMessageAgainWhoseRouteFailed) {
  Running running(*connector_, queue_);
  running.out().fail_next(2, Error(ErrorKind::transient, "not now"));
  const std::vector<std::string> bodies = numbered("m", 5);
  Headers headers;
  headers.set("key", "k");
  for (const std::string& body : bodies) running.send(Value(body), headers);
  ASSERT_TRUE(running.until_out(5)) << running.said();
  running.look_on();
  std::vector<std::string> got = texts(running.out());
  if (!connector_->features().again_in_order) std::sort(got.begin(), got.end());
  EXPECT_EQ(got, bodies);
}

TEST_P(ConnectorTest, APoisonMessageGoesToTheDeadLettersAndHoldsUpNobody) {
  Variant setup;
  setup.dead_letters = "mock:dead";
  Running running(*connector_, queue_, setup);
  running.out().fail_when([](const Exchange& e) { return e.message.body.to_text() == "m3"; },
                          Error(ErrorKind::data, "poison"));
  for (const std::string& body : numbered("m", 8)) running.send(Value(body));
  ASSERT_TRUE(running.until_out(7)) << running.said();
  ASSERT_TRUE(running.until([&] { return running.mock("dead").count() >= 1; }));
  running.look_on();
  EXPECT_EQ(texts(running.mock("dead")), (std::vector<std::string>{"m3"}));
  EXPECT_EQ(running.out().count(), 7U);
}

TEST_P(KeepingTest, DrainsOnStopAndGoesOnWhereItStood) {
  std::vector<std::string> got;
  {
    Variant setup;
    setup.steps = [](Steps& steps) { steps.delay(milliseconds(20)); };
    Running first(*connector_, queue_, setup);
    for (const std::string& body : numbered("m", 30)) first.send(Value(body));
    ASSERT_TRUE(first.until_out(5)) << first.said();
    first.engine().stop_now();
    got = texts(first.out());
    if (!connector_->features().spreads) {
      EXPECT_EQ(first.taken().completed, got.size());
    }
  }
  Running second(*connector_, queue_);
  ASSERT_TRUE(second.until_out(30 - got.size())) << second.said();
  second.look_on();
  for (const std::string& body : texts(second.out())) got.push_back(body);
  EXPECT_EQ(got.size(), 30U);  // after a graceful stop nothing comes twice
  EXPECT_EQ(set_of(got), set_of(numbered("m", 30)));
}

TEST_P(BacklogTest, ABusyRouteLeavesTheRestWithItsServer) {
  if (connector_->features().slow_server) return;  // its own tests count what the source fetches
  constexpr size_t kBody = size_t{64} * 1024;
  constexpr size_t kCount = 2000;
  {
    Variant setup;
    setup.only_sends = true;
    Running running(*connector_, queue_, setup);
    running.send_beside(numbered(std::string(kBody, 'x'), kCount));
    ASSERT_TRUE(running.until([&] { return running.ended() == kCount; })) << running.said();
  }
  ::malloc_trim(0);
  const uint64_t before = resident_memory_bytes();
  Running running(*connector_, queue_);
  running.out().delay_next(1, milliseconds(1500));
  uint64_t most = 0;
  ASSERT_TRUE(running.until([&] {
    most = std::max(most, resident_memory_bytes());
    return running.out().count() >= 1;
  })) << running.said();
  EXPECT_LT(most - std::min(most, before), kBody * kCount / 2);
}

TEST_P(HoldingUpTest, ABusyRouteMakesItsSendersWait) {
  Running running(*connector_, queue_);
  running.out().delay_next(1, milliseconds(1500));
  const std::vector<std::string> bodies = numbered(std::string(2000, 'x'), 3000);
  running.send_beside(bodies);
  size_t most = 0;  // sent and not yet through
  ASSERT_TRUE(running.until([&] {
    most = std::max(most, running.ended() - std::min(running.ended(), running.out().count()));
    return running.out().count() >= 3000;
  })) << running.said();
  EXPECT_LE(most, bodies.size() / 2);
  EXPECT_EQ(set_of(texts(running.out())), set_of(bodies));
}

TEST_P(CuttableTest, SettlesAfterTheConnectionWasLostAndMissesNothing) {
  Variant setup;
  setup.steps = [](Steps& steps) { steps.delay(milliseconds(20)); };
  {
    Running running(*connector_, queue_, setup);
    running.send_beside(numbered("m", 40));
    ASSERT_TRUE(running.until_out(5)) << running.said();
    connector_->cut();
    running.look_on();
    connector_->heal();
    ASSERT_TRUE(running.until([&] { return set_of(texts(running.out())).size() == 40; }))
        << running.said();
    // And it works on as before.
    running.send(Value("after"));
    ASSERT_TRUE(running.until([&] { return set_of(texts(running.out())).contains("after"); }))
        << running.said();
  }
  // What was settled after the loss is settled for good.
  Running again(*connector_, queue_);
  again.send(Value("last"));
  ASSERT_TRUE(again.until_out(1)) << again.said();
  again.look_on();
  EXPECT_EQ(texts(again.out()), std::vector<std::string>{"last"});
}

TEST_P(RestartTest, OutlivesAKilledServer) {
  Running running(*connector_, queue_);
  for (const std::string& body : numbered("before", 20)) running.send(Value(body));
  running.send_beside(numbered("during", 20));
  connector_->kill_server();
  ASSERT_TRUE(running.until([&] { return !connector_->server_answers(); }));
  ASSERT_TRUE(running.engine().drive_until([&] { return connector_->server_answers(); },
                                           chaos::Broker::kStartLimit))
      << "the server has not started again";
  for (const std::string& body : numbered("after", 20)) running.send(Value(body));
  std::set<std::string> all = set_of(numbered("before", 20));
  all.merge(set_of(numbered("during", 20)));
  all.merge(set_of(numbered("after", 20)));
  ASSERT_TRUE(running.until([&] { return set_of(texts(running.out())) == all; })) << running.said();
}

// Several connectors in a row, as one.
class Chain final : public Connector {
 public:
  explicit Chain(const std::vector<std::string>& names) {
    for (const std::string& wanted : names)
      for (const auto& [name, make] : connectors())
        if (name == wanted) links_.push_back(make());
    complete_ = links_.size() == names.size();
  }
  std::string name() const override { return "chain"; }
  Features features() const override { return {}; }
  std::optional<std::string> missing() const override {
    if (!complete_) return "this build has not all of the connectors";
    for (const auto& link : links_)
      if (const auto missing = link->missing()) return missing;
    return std::nullopt;
  }
  std::vector<std::pair<std::string, std::string>> properties() const override {
    return links_.back()->properties();
  }
  void create(const std::string& queue) override {
    for (const auto& link : links_) link->create(queue);
  }
  void prepare(Routes& routes, const std::string& queue) override {
    for (const auto& link : links_) link->prepare(routes, queue);
    for (size_t i = 0; i + 1 < links_.size(); ++i)
      routes.from(links_[i]->source(queue)).to(links_[i + 1]->sink(queue));
  }
  std::string source(const std::string& queue) const override {
    return links_.back()->source(queue);
  }
  std::string sink(const std::string& queue) const override { return links_.front()->sink(queue); }

 private:
  std::vector<std::unique_ptr<Connector>> links_;
  bool complete_ = false;
};

TEST(Connectors, C52HeadersStayWhatTheyAreThroughKafkaRabbitMqAndHttp) {
  Chain chain({"kafka", "rabbitmq", "http"});
  if (const auto missing = chain.missing()) {
    if (std::getenv("DROM_CI")) FAIL() << *missing << ", but DROM_CI is";
    GTEST_SKIP() << *missing;
  }
  const std::string queue = "q" + std::to_string(entropy_seed() % 1'000'000'000);
  chain.create(queue);
  Running running(chain, queue);
  Headers headers;
  headers.set("tenant", Value(Bytes("abc")));
  headers.set("bin", Value(Bytes(std::string("\xff\0", 2))));
  headers.set("seven", Value(7));
  headers.set("none", Value());
  running.send(Value("body"), headers);
  ASSERT_TRUE(running.until_out(1)) << running.said();
  const Exchange got = running.out().received(0);
  EXPECT_EQ(got.message.body.to_text(), "body");
  EXPECT_EQ(got.message.headers.text("tenant"), "abc");
  EXPECT_EQ(got.message.headers.text("bin"), "/wA=");  // HTTP needs text
  EXPECT_EQ(got.message.headers.text("seven"), "7");
  EXPECT_FALSE(got.message.headers.find("none"));
}

TEST(Connectors, AllThatCarryMessagesAreInThisSuite) {
  // They keep no messages between a target and a source, or are loaded as other connectors.
  const std::set<std::string> exempt = {"dataset", "direct", "kamelet", "rest", "stream", "stub"};
  Registry registry;
  register_builtin(registry);
  for (const std::string& name : registry.component_names()) {
    const ConfigSpec spec = registry.component(name)->spec();
    if (!spec.consumes || !spec.produces || exempt.contains(name)) continue;
    std::string folder = name;
    std::ranges::replace(folder, '-', '_');
    EXPECT_TRUE(connectors().contains(folder)) << name << " needs a test/conformance.cpp";
  }
}

INSTANTIATE_TEST_SUITE_P(All, ConnectorTest, ::testing::ValuesIn(names(&Features::carries)),
                         name_of);
INSTANTIATE_TEST_SUITE_P(All, BytesTest, ::testing::ValuesIn(names(&Features::bytes)), name_of);
INSTANTIATE_TEST_SUITE_P(All, KeepingTest, ::testing::ValuesIn(names(&Features::keeps)), name_of);
// Each thread fetches ahead, so the bound on memory is one of a single thread.
INSTANTIATE_TEST_SUITE_P(All, BacklogTest, ::testing::ValuesIn(names(&Features::keeps, false)),
                         name_of);
INSTANTIATE_TEST_SUITE_P(All, AgainTest, ::testing::ValuesIn(names(&Features::again)), name_of);
INSTANTIATE_TEST_SUITE_P(All, HoldingUpTest, ::testing::ValuesIn(names(&Features::holds_up)),
                         name_of);
INSTANTIATE_TEST_SUITE_P(All, CuttableTest, ::testing::ValuesIn(names(&Features::cuttable)),
                         name_of);
INSTANTIATE_TEST_SUITE_P(All, RestartTest, ::testing::ValuesIn(names(&Features::restarts)),
                         name_of);
// In a build without a connector whose server can be killed.
GTEST_ALLOW_UNINSTANTIATED_PARAMETERIZED_TEST(RestartTest);

}  // namespace
}  // namespace drom::conformance
