// kafka: reading goes on after what stops other consumers: a partition that rests and moves, a
// record that cannot be worked on, a topic that was made anew, a member that was shut out. On a
// real broker.
#include <set>

#include "connectors/kafka/test/kafka_fixture.hpp"
#include "spi/route_graph.hpp"

namespace drom {
namespace {

using testing::KafkaTest;
using testing::Options;
using testing::Written;
using Values = std::vector<std::string>;

class KafkaRecovery : public KafkaTest {
 protected:
  // Another member comes, and goes when the partitions have moved. It reads nothing.
  void rebalance(const std::string& topic) {
    const size_t before = logged("has given up");
    Consumer& guest = consumer(topic, member({{"autoOffsetReset", "latest"}}));
    EXPECT_TRUE(until([&] { return logged("has given up") > before; }));
    close(guest);
  }
  // What comes until there are `wanted` different records; every one is done.
  Values finish(Consumer& from, size_t wanted) {
    Values out;
    std::set<std::string> different;
    while (different.size() < wanted) {
      Batch batch = poll(from, 100);
      if (batch.empty()) break;
      for (Exchange& one : batch) {
        out.push_back(text(one));
        different.insert(out.back());
        settle(from, std::move(one));
      }
    }
    return out;
  }
};

TEST_F(KafkaRecovery, APartitionThatRestedIsReadAgainAfterARebalance) {
  const std::string topic = make_topic();
  write(topic, {{"", "bad"}, {"", "1"}, {"", "2"}});
  Consumer& from = consumer(topic, member());
  settle(from, std::move(*next(from)), Outcome::failed);  // its partition rests
  rebalance(topic);
  EXPECT_EQ(finish(from, 3), (Values{"bad", "1", "2"}));
}

TEST_F(KafkaRecovery, ASlowRouteWithAFullWindowReadsOnAfterARebalance) {
  const std::string topic = make_topic();
  std::vector<Written> many;
  for (int i = 0; i < 100; ++i) many.push_back({"", std::to_string(i)});
  write(topic, many);
  Consumer& from = consumer(topic, member({{"window", "10"}}));
  std::optional<Exchange> slow = next(from);
  ASSERT_TRUE(slow);
  rebalance(topic);  // waits for the record, and so long that everything is paused
  settle(from, std::move(*slow));
  EXPECT_EQ(finish(from, 100).size(), 100u);
}

TEST_F(KafkaRecovery, LargeRecordsFillTheWindowByTheirBytes) {
  const std::string topic = make_topic();
  std::vector<Written> large;
  for (int i = 0; i < 20; ++i) large.push_back({"", std::to_string(i) + std::string(1000, 'x')});
  write(topic, large);
  Consumer& from = consumer(topic, member({{"windowBytes", "3000"}}));
  Batch held;
  while (held.size() < 3)
    for (Exchange& one : poll(from, 100)) held.push_back(std::move(one));
  EXPECT_EQ(held.size(), 3u);
  EXPECT_TRUE(poll(from, 100, milliseconds(200)).empty());
  for (Exchange& one : held) settle(from, std::move(one));
  EXPECT_EQ(finish(from, 17).size(), 17u);
}

TEST_F(KafkaRecovery, APartitionThatComesBackBeforeItsFirstCommitSkipsNothing) {
  const std::string topic = make_topic();
  write(topic, {{"", "0"}, {"", "1"}, {"", "2"}});
  Consumer& from =
      consumer(topic, member({{"seekTo", "beginning"}, {"autoOffsetReset", "latest"}}));
  std::optional<Exchange> slow = next(from);
  ASSERT_TRUE(slow);
  rebalance(topic);
  settle(from, std::move(*slow));  // too late
  EXPECT_EQ(finish(from, 3), (Values{"0", "1", "2"}));
}

TEST_F(KafkaRecovery, WithoutCommitsAPartitionThatComesBackGoesOnWhereItWas) {
  const std::string topic = make_topic();
  write(topic, {{"", "0"}, {"", "1"}, {"", "2"}});
  Consumer& from = consumer(topic, member({{"seekTo", "beginning"},
                                           {"autoOffsetReset", "latest"},
                                           {"enableAutoCommit", "false"}}));
  settle(from, std::move(*next(from)));
  rebalance(topic);
  EXPECT_EQ(finish(from, 2), (Values{"1", "2"}));
}

TEST_F(KafkaRecovery, ARouteWithAUnitCommitsWithoutAutoCommit) {
  const std::string topic = make_topic();
  write(topic, {{"", "1"}});
  RouteGraph::current(harness).downstream.opens_unit = true;
  Consumer& from = consumer(topic, member({{"enableAutoCommit", "false"}}));
  EXPECT_EQ(finish(from, 1), Values{"1"});
  close(from);
  EXPECT_EQ(committed(name, topic), 1);
  EXPECT_EQ(logged("nothing commits the offsets"), 0u);
}

TEST_F(KafkaRecovery, WithoutCommitsARestartPassesOverNothing) {
  const std::string topic = make_topic();
  const Options options = {
      {"groupId", name}, {"enableAutoCommit", "false"}, {"pollTimeoutMs", "50"}};
  Consumer& first = consumer(topic, options);
  EXPECT_TRUE(until([&] {
    poll(first, 1, milliseconds(10));
    return committed(name, topic) == 0;
  })) << "where the group began";
  EXPECT_EQ(logged("nothing commits the offsets"), 1u);
  close(first);
  write(topic, {{"", "while nobody was there"}});
  EXPECT_EQ(text(*next(consumer(topic, options))), "while nobody was there");
}

TEST_F(KafkaRecovery, ABadRecordWithMoreThanAWindowBehindItStopsItsPartitionOnly) {
  const std::string topic = make_topic(2);
  std::vector<Written> records = {{"", "bad", 0}};
  Values behind = {"bad"};
  for (int i = 0; i < 50; ++i) {
    behind.push_back(std::to_string(i));
    records.push_back({"", behind.back(), 0});
  }
  write(topic, records);
  Consumer& from = consumer(topic, member({{"window", "10"}}));
  settle(from, std::move(*next(from)), Outcome::failed);
  std::vector<Written> others;
  for (int i = 0; i < 50; ++i) others.push_back({"", "other" + std::to_string(i), 1});
  write(topic, others);
  std::set<std::string> seen;
  while (seen.size() < 50) {
    Batch batch = poll(from, 5);
    ASSERT_FALSE(batch.empty()) << seen.size();
    for (Exchange& one : batch) {
      const bool bad = text(one) == "bad";
      if (!bad) seen.insert(text(one));
      settle(from, std::move(one), bad ? Outcome::failed : Outcome::done);
    }
  }
  EXPECT_EQ(finish(from, 51), behind);
}

TEST_F(KafkaRecovery, WhatWasPolledBehindAFailedRecordDoesNotBegin) {
  const std::string topic = make_topic();
  write(topic, {{"", "bad"}, {"", "1"}, {"", "2"}});
  Consumer& from = consumer(topic, member());
  Batch polled;
  while (polled.size() < 3)
    for (Exchange& one : poll(from, 3)) polled.push_back(std::move(one));
  EXPECT_TRUE(from.wants(polled[1]));
  settle(from, std::move(polled[0]), Outcome::failed);
  for (const size_t i : {1, 2}) {
    EXPECT_FALSE(from.wants(polled[i]));
    settle(from, std::move(polled[i]), Outcome::released);
  }
  EXPECT_EQ(finish(from, 3), (Values{"bad", "1", "2"}));
}

// Deletes the topic and makes it again at once.
void make_anew(const std::string& brokers, const std::string& topic) {
  testing::delete_kafka_topic(brokers, topic);
  rd_kafka_conf_t* const conf = rd_kafka_conf_new();
  rd_kafka_conf_set(conf, "bootstrap.servers", brokers.c_str(), nullptr, 0);
  rd_kafka_t* const client = rd_kafka_new(RD_KAFKA_PRODUCER, conf, nullptr, 0);
  rd_kafka_queue_t* const queue = rd_kafka_queue_new(client);
  rd_kafka_NewTopic_t* fresh = rd_kafka_NewTopic_new(topic.c_str(), 1, 1, nullptr, 0);
  bool made = false;
  for (int i = 0; i < 1000 && !made; ++i) {  // until the broker has forgotten the old one
    rd_kafka_CreateTopics(client, &fresh, 1, nullptr, queue);
    rd_kafka_event_t* const event = rd_kafka_queue_poll(queue, 20'000);
    size_t results = 0;
    const rd_kafka_topic_result_t** result =
        rd_kafka_CreateTopics_result_topics(rd_kafka_event_CreateTopics_result(event), &results);
    made = results == 1 && !rd_kafka_topic_result_error(result[0]);
    rd_kafka_event_destroy(event);
  }
  EXPECT_TRUE(made);
  rd_kafka_NewTopic_destroy(fresh);
  rd_kafka_queue_destroy(queue);
  rd_kafka_destroy(client);
}

// With fewer records than the old one had: else nothing tells one from the other.
TEST_F(KafkaRecovery, ATopicThatWasMadeAnewIsReadFromItsBeginning) {
  const std::string topic = make_topic();
  write(topic, {{"", "0"}, {"", "1"}, {"", "2"}, {"", "3"}, {"", "4"}});
  Consumer& from = consumer(topic, member());
  EXPECT_EQ(finish(from, 5).size(), 5u);
  make_anew(brokers, topic);
  write(topic, {{"", "a"}, {"", "b"}});
  EXPECT_EQ(finish(from, 2), (Values{"a", "b"}));
  write(topic, {{"", "c"}});
  EXPECT_EQ(finish(from, 1), Values{"c"});
  EXPECT_TRUE(until([&] { return committed(name, topic) == 3; }));
}

TEST_F(KafkaRecovery, AMemberThatWasShutOutSaysSoAndReadsWhenItIsOpenedAgain) {
  const std::string topic = make_topic();
  write(topic, {{"", "0"}, {"", "1"}});
  Consumer& from = consumer(topic, member({{"groupInstanceId", "same"}}));
  settle(from, std::move(*next(from)));
  EXPECT_TRUE(until([&] { return committed(name, topic) == 1; }));
  Consumer& other = consumer(topic, member({{"groupInstanceId", "same"}}));
  std::optional<Error> told;
  EXPECT_TRUE(until([&] {
    const Result<Batch> batch = harness.run(from.poll(0));
    if (!batch.ok()) told = batch.error();
    return told.has_value();
  }));
  ASSERT_TRUE(told);
  EXPECT_EQ(told->kind, ErrorKind::not_connected);
  EXPECT_NE(told->message().find("groupInstanceId"), std::string::npos) << told->message();
  close(from);
  EXPECT_FALSE(harness.captured.contains("could not leave the group in time"));
  close(other);
  ASSERT_TRUE(harness.run(from.open()).ok());
  EXPECT_EQ(finish(from, 1), Values{"1"});
}

}  // namespace
}  // namespace drom
