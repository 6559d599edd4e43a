// kafka: partitions that move, and slow routes, on a real broker.
#include <algorithm>
#include <map>
#include <set>

#include "connectors/kafka/test/kafka_fixture.hpp"

namespace drom {
namespace {

using testing::KafkaTest;
using testing::Options;
using Values = std::vector<std::string>;

class KafkaGroup : public KafkaTest {
 protected:
  size_t given_up() const { return logged("has given up"); }
};

TEST_F(KafkaGroup, CaseC22ALateEndAfterARevocationCommitsNothing) {
  const std::string topic = make_topic();
  write(topic, {{"", "0"}, {"", "1"}});
  // A static member leaves its group by its silence only.
  Consumer& a = consumer(topic, member({{"groupInstanceId", "a"}, {"sessionTimeoutMs", "2s"}}));
  Batch slow = poll(a, 1);
  ASSERT_EQ(slow.size(), 1u);
  // The one partition goes to one of the two: close and open until the other one has it.
  Consumer& b = consumer(topic, member());
  const SteadyTime limit = harness.clock().steady() + std::chrono::seconds(20);
  Values seen;
  while (seen.size() < 2 && harness.clock().steady() < limit) {
    for (Exchange& one : poll(b, 10, milliseconds(200))) {
      seen.push_back(text(one));
      settle(b, std::move(one));
    }
    if (seen.empty() && given_up() > 0) {
      // Both members were asked again; when it came back to A, let A leave while it is busy.
      EXPECT_TRUE(harness.run(a.poll(0)).ok());
    }
    if (seen.empty() && harness.clock().steady() > limit - std::chrono::seconds(14)) {
      harness.run(a.close());
    }
  }
  EXPECT_EQ(seen, (Values{"0", "1"}));
  EXPECT_TRUE(until([&] { return committed(name, topic) == 2; }));
  settle(a, std::move(slow.front()));
  close(a);
  close(b);
  EXPECT_EQ(committed(name, topic), 2);
  // The partition comes back to A, which goes on where B has stopped.
  write(topic, {{"", "2"}});
  Consumer& back = consumer(topic, member({{"groupInstanceId", "a"}}));
  std::optional<Exchange> resumed = next(back);
  ASSERT_TRUE(resumed);
  EXPECT_EQ(text(*resumed), "2");
}

TEST_F(KafkaGroup, APartitionThatIsAddedIsReadFromItsBeginning) {
  const std::string topic = make_topic();
  Consumer& from = consumer(topic, {{"groupId", name},
                                    {"autoOffsetReset", "latest"},
                                    {"metadataMaxAgeMs", "2s"},
                                    {"pollTimeoutMs", "50"}});
  EXPECT_TRUE(until([&] {
    return harness.captured.contains("has 1 partition") && harness.captured.contains("reads");
  }));
  testing::grow_kafka_topic(brokers, topic, 2);
  write(topic, {{"", "a", 1}, {"", "b", 1}});
  for (const char* const value : {"a", "b"}) {
    std::optional<Exchange> one = next(from);
    ASSERT_TRUE(one);
    EXPECT_EQ(text(*one), value);
    settle(from, std::move(*one));
  }
}

// While the group waits for a member that does not answer, the others go on with what they have.
TEST_F(KafkaGroup, NothingComesAgainWhenACooperativeGroupWaitsForASilentMember) {
  const std::string topic = make_topic(2);
  Consumer& from = consumer(topic, member({{"partitionAssignmentStrategy", "cooperativeSticky"}}));
  write(topic, {{"", "first", 0}, {"", "first", 1}});
  for (int i = 0; i < 2; ++i) {
    std::optional<Exchange> one = next(from);
    ASSERT_TRUE(one);
    settle(from, std::move(*one));
  }
  // It never takes what the group gives it.
  rd_kafka_conf_t* conf = settings({{"group.id", name},
                                    {"partition.assignment.strategy", "cooperative-sticky"},
                                    {"session.timeout.ms", "2000"},
                                    {"heartbeat.interval.ms", "200"}});
  rd_kafka_conf_set_events(conf, RD_KAFKA_EVENT_REBALANCE);
  // Not destroyed: librdkafka would wait for its answers for ever.
  rd_kafka_t* const silent = rd_kafka_new(RD_KAFKA_CONSUMER, conf, nullptr, 0);
  rd_kafka_poll_set_consumer(silent);
  rd_kafka_queue_t* const events = rd_kafka_queue_get_consumer(silent);
  rd_kafka_topic_partition_list_t* topics = rd_kafka_topic_partition_list_new(1);
  rd_kafka_topic_partition_list_add(topics, topic.c_str(), RD_KAFKA_PARTITION_UA);
  rd_kafka_subscribe(silent, topics);
  rd_kafka_topic_partition_list_destroy(topics);
  Values seen;
  const auto work = [&] {
    for (Exchange& one : poll(from, 10, milliseconds(100))) {
      seen.push_back(text(one));
      settle(from, std::move(one));
    }
  };
  const SteadyTime limit = harness.clock().steady() + std::chrono::seconds(40);
  while (given_up() == 0 && harness.clock().steady() < limit) work();
  Values all;
  for (int i = 0; i < 20; ++i) {
    all.push_back(std::to_string(100 + i));
    write(topic, {{"", all.back(), i % 2}});
  }
  while (seen.size() < all.size() / 2 && harness.clock().steady() < limit) work();
  // It leaves when it has taken what it was given.
  EXPECT_FALSE(rd_kafka_consumer_close_queue(silent, events));
  while (seen.size() < all.size() && harness.clock().steady() < limit) {
    rd_kafka_event_t* const event = rd_kafka_queue_poll(events, 100);
    rd_kafka_topic_partition_list_t* const list =
        event ? rd_kafka_event_topic_partition_list(event) : nullptr;
    if (list && rd_kafka_event_error(event) == RD_KAFKA_RESP_ERR__ASSIGN_PARTITIONS)
      rd_kafka_incremental_assign(silent, list);
    else if (list)
      rd_kafka_incremental_unassign(silent, list);
    rd_kafka_event_destroy(event);
    work();
  }
  rd_kafka_queue_destroy(events);
  EXPECT_TRUE(until([&] { return committed(name, topic, 0) + committed(name, topic, 1) == 22; }));
  work();
  std::ranges::sort(seen);
  EXPECT_EQ(seen, all);
  EXPECT_FALSE(harness.captured.contains("has lost"));
}

TEST_F(KafkaGroup, CaseC25ABufferedBatchSurvivesACooperativeRevocation) {
  const std::string topic = make_topic(2);
  const Options batch = member({{"partitionAssignmentStrategy", "cooperativeSticky"},
                                {"batching", "true"},
                                {"maxPollRecords", "10"},
                                {"batchingIntervalMs", "4s"},
                                {"recordMetadata", "true"}});
  for (const int32_t p : {0, 1}) write(topic, {{"", "0", p}, {"", "1", p}, {"", "2", p}});
  Consumer& a = consumer(topic, batch);
  harness.spawn([](Consumer& one) -> async<> {
    const Result<Batch> polled = co_await one.poll(1);  // buffers
    EXPECT_TRUE(polled.ok());
  }(a));
  harness.run(harness.clock().sleep(milliseconds(1500)));
  Consumer& b = consumer(topic, batch);
  EXPECT_TRUE(until([&] { return given_up() > 0; }));
  for (const int32_t p : {0, 1}) write(topic, {{"", "3", p}, {"", "4", p}});
  std::set<std::string> seen;
  std::map<std::string, Values> of_a;  // partition -> offsets
  std::set<std::string> moved;
  const SteadyTime limit = harness.clock().steady() + std::chrono::seconds(40);
  while (seen.size() < 10 && harness.clock().steady() < limit) {
    for (Consumer* one : {&a, &b}) {
      Batch got = poll(*one, 1, milliseconds(300));
      if (got.empty()) continue;
      for (const Value& record : *got.front().message.headers.find("kafka.records")->as_list()) {
        const std::string partition = record.as_object()->find("partition")->to_text();
        const std::string offset = record.as_object()->find("offset")->to_text();
        seen.insert(partition + "/" + offset);
        if (one == &a)
          of_a[partition].push_back(offset);
        else
          moved.insert(partition);
      }
      settle(*one, std::move(got.front()));
    }
  }
  EXPECT_EQ(seen.size(), 10u);
  // What A had buffered of the partition that it keeps is not read again.
  EXPECT_EQ(moved.size(), 1u);
  for (const std::string& partition : moved) of_a.erase(partition);
  ASSERT_EQ(of_a.size(), 1u);
  EXPECT_EQ(of_a.begin()->second, (Values{"0", "1", "2", "3", "4"}));
  close(a);
  close(b);
  EXPECT_EQ(committed(name, topic, 0), 5);
  EXPECT_EQ(committed(name, topic, 1), 5);
}

TEST_F(KafkaGroup, CaseC27ARetryThatTakesLongerThanThePollIntervalCostsNoRebalance) {
  const std::string topic = make_topic(2);
  write(topic, {{"", "bad", 0}, {"", "a", 1}, {"", "b", 1}});
  Consumer& from = consumer(topic, member({{"sessionTimeoutMs", "2s"},
                                           {"maxPollIntervalMs", "2s"},
                                           {"retryBackoffMs", "1500"}}));
  int attempts = 0;
  std::set<std::string> others;
  while (attempts < 4 || others.size() < 2) {
    Batch batch = poll(from, 1);
    ASSERT_EQ(batch.size(), 1u);
    Exchange one = std::move(batch.front());
    if (text(one) != "bad") {
      others.insert(text(one));
      settle(from, std::move(one));
      continue;
    }
    ++attempts;
    if (attempts == 1) harness.run(harness.clock().sleep(milliseconds(2500)));  // a slow handler
    settle(from, std::move(one), attempts < 4 ? Outcome::failed : Outcome::done);
  }
  close(from);
  EXPECT_EQ(committed(name, topic, 0), 1);
  EXPECT_EQ(committed(name, topic, 1), 2);
  EXPECT_EQ(given_up(), 1u);  // when it was closed
  EXPECT_FALSE(harness.captured.contains("the group has taken"));
}

TEST_F(KafkaGroup, TwoMembersShareThePartitionsAndNothingIsLostWhenOneLeaves) {
  const std::string topic = make_topic(4);
  std::vector<testing::Written> records;
  for (int i = 0; i < 40; ++i) records.push_back({"", std::to_string(i), i % 4});
  write(topic, records);
  Consumer& a = consumer(topic, member());
  Consumer& b = consumer(topic, member());
  std::set<std::string> seen;
  const SteadyTime limit = harness.clock().steady() + std::chrono::seconds(30);
  bool closed = false;
  while (seen.size() < 40 && harness.clock().steady() < limit) {
    for (Consumer* one : {&a, &b}) {
      if (one == &b && closed) continue;
      for (Exchange& exchange : poll(*one, 3, milliseconds(200))) {
        seen.insert(text(exchange));
        settle(*one, std::move(exchange));
      }
    }
    if (seen.size() > 10 && !std::exchange(closed, true)) close(b);
  }
  EXPECT_EQ(seen.size(), 40u);
  close(a);
  for (int p = 0; p < 4; ++p) EXPECT_EQ(committed(name, topic, p), 10);
}

}  // namespace
}  // namespace drom
