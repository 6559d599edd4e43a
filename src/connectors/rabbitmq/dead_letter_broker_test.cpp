// What becomes of messages that cannot succeed, against a real broker.
#include "connectors/rabbitmq/rabbitmq_fixture.hpp"

namespace drom::testing {
namespace {

class RabbitDeadLetterTest : public RabbitQueueTest {};

TEST_F(RabbitDeadLetterTest, WhatCannotSucceedGoesToTheDeadLetters) {
  const std::string dead = fresh("dead");
  const auto from = simple_consumer({{"deadLetterExchange", dead},
                                     {"deadLetterQueue", dead},
                                     {"deadLetterRoutingKey", "gone"},
                                     {"requeueDelay", "10ms"}});
  peer->publish("", queue_, "poison");
  Batch batch = polled(*from, 1);
  settle(*from, failed(std::move(batch[0]), ErrorKind::data), Outcome::failed);
  const std::optional<Got> got = get(dead);
  ASSERT_TRUE(got);
  EXPECT_EQ(got->message.body.raw(), "poison");
  EXPECT_NE(got->message.headers.find("x-death"), nullptr);
  // What may succeed later comes again.
  peer->publish("", queue_, "later");
  Batch later = polled(*from, 1);
  settle(*from, failed(std::move(later[0]), ErrorKind::transient), Outcome::failed);
  Batch again = polled(*from, 1);
  EXPECT_EQ(body_of(again[0]), "later");
  settle(*from, std::move(again));
  close(*from);
  peer->remove(dead);
}

TEST_F(RabbitDeadLetterTest, ADeletedQueueOfDeadLettersIsMadeAgainBeforeOneIsSentThere) {
  const std::string dead = fresh("dead");
  const auto from = simple_consumer({{"deadLetterExchange", dead}, {"deadLetterQueue", dead}});
  peer->publish("", queue_, "poison");
  Batch batch = polled(*from, 1);
  peer->remove(dead);
  settle(*from, failed(std::move(batch[0]), ErrorKind::data), Outcome::failed);
  close(*from);  // has settled all: to look for a queue that is not there would end the channel
  const std::optional<Got> got = get(dead);
  ASSERT_TRUE(got);
  EXPECT_EQ(got->message.body.raw(), "poison");
  peer->remove(dead);
}

TEST_F(RabbitDeadLetterTest, RejectAndDontRequeueSparesAMessageDuringAnOutage) {
  const auto from = simple_consumer({{"rejectAndDontRequeue", "true"}, {"requeueDelay", "1ms"}});
  peer->publish("", queue_, "x");
  for (const ErrorKind kind :
       {ErrorKind::not_connected, ErrorKind::transient, ErrorKind::denied, ErrorKind::data})
    settle(*from, failed(std::move(polled(*from, 1)[0]), kind), Outcome::failed);
  close(*from);
  EXPECT_EQ(peer->count(queue_), 0U);
}

TEST_F(RabbitDeadLetterTest, AMessageThatEndsTheProcessIsSetAsideAndItsNeighbourIsNot) {
  const Options quorum = {{"arg.queue.x-queue-type", "quorum"}};
  for (int start = 0; start <= 10; ++start) {
    const auto from = simple_consumer(quorum);
    if (start == 0)
      for (const char* body : {"killer", "neighbour"}) peer->publish("", queue_, body);
    const Batch batch = polled(*from, 2);
    EXPECT_EQ(body_of(batch[0]), "killer");
    EXPECT_EQ(batch[0].failed(), start == 10) << start;
    EXPECT_FALSE(batch[1].failed());
    close(*from);
  }
}

TEST_F(RabbitDeadLetterTest, WithoutDeadLettersNothingIsLost) {
  const auto from = simple_consumer({{"requeueDelay", "10ms"}});
  peer->publish("", queue_, "poison");
  Batch batch = polled(*from, 1);
  settle(*from, failed(std::move(batch[0]), ErrorKind::data), Outcome::failed);
  Batch again = polled(*from, 1);
  EXPECT_EQ(body_of(again[0]), "poison");
  EXPECT_TRUE(harness.captured.contains("deadLetterExchange"));
  close(*from);
  EXPECT_TRUE(until([&] { return peer->count(queue_) == 1; }));
}

TEST_F(RabbitDeadLetterTest, TheyReachTheirQueueWhateverTheTypesOfTheExchanges) {
  for (const char* type : {"topic", "direct", "fanout", "headers"}) {
    SCOPED_TRACE(type);
    const std::string exchange = fresh("ev"), queue = fresh("q"), dead = fresh("dead");
    const auto from = consumer(exchange, {{"queues", queue},
                                          {"exchangeType", type},
                                          {"arg.exchange.autoDelete", "true"},
                                          {"routingKey", type == std::string("topic") ? "a.*" : ""},
                                          {"deadLetterExchange", dead},
                                          {"deadLetterExchangeType", type},
                                          {"deadLetterQueue", dead}});
    peer->publish(exchange, type == std::string("topic") ? "a.b" : "", "poison");
    settle(*from, failed(std::move(polled(*from, 1)[0]), ErrorKind::data), Outcome::failed);
    const std::optional<Got> got = get(dead);
    ASSERT_TRUE(got);
    EXPECT_EQ(got->message.body.raw(), "poison");
    close(*from);
    peer->remove(queue);
    peer->remove(dead);
  }
}

TEST_F(RabbitDeadLetterTest, AQueueThatWeDidNotDeclareIsNotTrustedToHaveThem) {
  peer->queue(queue_);
  for (const char* left_alone : {"autoDeclare", "skipDeclareQueue"}) {
    const auto from = simple_consumer(
        {{"deadLetterExchange", "dead"},
         {"requeueDelay", "10ms"},
         {left_alone, left_alone == std::string("autoDeclare") ? "false" : "true"}});
    peer->publish("", queue_, "poison");
    settle(*from, failed(std::move(polled(*from, 1)[0]), ErrorKind::data), Outcome::failed);
    Batch again = polled(*from, 1);
    EXPECT_EQ(body_of(again[0]), "poison");
    settle(*from, std::move(again));
    EXPECT_TRUE(harness.captured.contains("rejectAndDontRequeue"));
    close(*from);
  }
}

TEST_F(RabbitDeadLetterTest, TheirQueueMayHaveArgumentsOfItsOwn) {
  const std::string dead = fresh("dead");
  const auto from = simple_consumer({{"deadLetterExchange", dead},
                                     {"deadLetterQueue", dead},
                                     {"arg.dlq.x-queue-type", "quorum"}});
  Headers arguments;
  arguments.set("x-queue-type", Value("quorum"));
  peer->queue(dead, arguments);  // good only when it is the same
  close(*from);
  peer->remove(dead);
}

TEST_F(RabbitDeadLetterTest, ANewQuorumQueueWithoutThemKeepsAMessageThroughManyRestarts) {
  for (int restart = 0; restart < 23; ++restart) {
    const auto from = simple_consumer({{"arg.queue.x-queue-type", "quorum"}});
    if (restart == 0) peer->publish("", queue_, "kept");
    EXPECT_EQ(body_of(polled(*from, 1).at(0)), "kept");
    close(*from);
  }
}

TEST_F(RabbitDeadLetterTest, AQuorumQueueThatExistsKeepsItsArguments) {
  Headers arguments;
  arguments.set("x-queue-type", Value("quorum"));
  peer->queue(queue_, arguments);
  peer->publish("", queue_, "old");
  const auto from = simple_consumer({{"arg.queue.x-queue-type", "quorum"}});
  EXPECT_EQ(body_of(polled(*from, 1).at(0)), "old");
  close(*from);
}

}  // namespace
}  // namespace drom::testing
