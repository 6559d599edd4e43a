// Two proxies before one broker stand for the nodes of a cluster.
#include "connectors/rabbitmq/rabbitmq_fixture.hpp"

namespace drom::testing {
namespace {

class RabbitNodesTest : public RabbitQueueTest {
 protected:
  void SetUp() override {
    RabbitQueueTest::SetUp();
    first = std::make_unique<FaultProxy>(place.port);
    second = std::make_unique<FaultProxy>(place.port);
  }
  Options both(Options options = {}) const {
    options.emplace_back("addresses", address_of(*first) + "," + address_of(*second));
    options.emplace_back("routingKey", queue_);
    return options;
  }
  std::unique_ptr<Error> send_one(Producer& to) { return sent(to, exchange_of(Value("x"))).error; }
  bool waits(Producer& to) {
    const std::unique_ptr<Error> error = send_one(to);
    return error && error->retryable() && error->blame == Blame::nobody;
  }
  void reopen(Consumer& from) {
    EXPECT_FALSE(harness.run(from.poll(1)).ok());
    harness.run(from.close());
    EXPECT_TRUE(harness.run(from.open()).ok());
  }

  std::unique_ptr<FaultProxy> first;
  std::unique_ptr<FaultProxy> second;
};

TEST_F(RabbitNodesTest, AnUnroutableMessageWaitsWhileANodeIsAway) {
  second->set({ProxyMode::down});
  const auto to = producer("amq.topic", both());
  EXPECT_TRUE(waits(*to));
  second->heal();
  EXPECT_TRUE(until([&] { return !waits(*to); }));
  close(*to);
}

TEST_F(RabbitNodesTest, AKeyThatHadAQueueWaitsAndIsNotDroppedWhileANodeIsAway) {
  second->set({ProxyMode::down});
  const auto fails = producer("amq.topic", {{"routingKey", queue_}});
  const auto drops = producer("amq.topic", both({{"unroutable", "drop"}}));
  EXPECT_FALSE(send_one(*drops));
  peer->queue(queue_);
  peer->bind(queue_, "amq.topic", queue_);
  EXPECT_FALSE(send_one(*fails) || send_one(*drops));
  peer->remove(queue_);
  EXPECT_TRUE(waits(*fails));
  EXPECT_TRUE(waits(*drops));
  close(*fails);
  close(*drops);
}

TEST_F(RabbitNodesTest, ANodeThatConfirmsNothingIsLeft) {
  peer->queue(queue_);
  const auto to = producer("default", both({{"confirmTimeout", "300ms"}, {"heartbeat", "0"}}));
  first->set({ProxyMode::mute});
  EXPECT_TRUE(waits(*to));
  first->heal();
  EXPECT_TRUE(until([&] { return !send_one(*to); }));
  EXPECT_GT(second->connections(), 0U);
  close(*to);
}

TEST_F(RabbitNodesTest, AChannelThatOnlyRefusesIsMadeAnewOnTheNextNode) {
  Headers arguments;
  arguments.set("x-max-length", Value(0));
  arguments.set("x-overflow", Value("reject-publish"));
  peer->queue(queue_, arguments);
  const auto to = producer("default", both());
  EXPECT_TRUE(until([&] { return waits(*to) && second->connections() > 0; }));
  close(*to);
}

TEST_F(RabbitNodesTest, ASilentNodeIsLeftBeforeTheTimeLimitsAndTheSourceWarnsOfTheOrder) {
  const auto from = simple_consumer(both({{"heartbeat", "10m"}}));
  const auto to = producer("default", both({{"heartbeat", "10m"}, {"confirmTimeout", "10m"}}));
  first->set({ProxyMode::blackhole});
  const std::string error = error_of(sent(*to, exchange_of(Value("x"))));
  EXPECT_NE(error.find("has stopped answering"), std::string::npos) << error;
  EXPECT_FALSE(send_one(*to));
  EXPECT_FALSE(harness.captured.contains("x-single-active-consumer"));
  reopen(*from);
  EXPECT_TRUE(harness.captured.contains("x-single-active-consumer"));
  close(*to);
  close(*from);
}

TEST_F(RabbitNodesTest, AfterAPlainLossTheFirstAddressIsUsedAndASingleActiveConsumerDoesNotWarn) {
  const auto from = simple_consumer(both({{"arg.queue.x-single-active-consumer", "true"}}));
  first->cut();
  reopen(*from);
  EXPECT_EQ(second->connections(), 0U);
  EXPECT_FALSE(harness.captured.contains("overtake"));
  close(*from);
}

}  // namespace
}  // namespace drom::testing
