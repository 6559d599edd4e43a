// kafka: on three mock brokers. Broker 1 leads partition 0, broker 2 partition 1, and broker 3 the rest.
#include "connectors/kafka/test/kafka_fixture.hpp"
// Must come after rdkafka.h.
#include <librdkafka/rdkafka_mock.h>

#include "connectors/kafka/kafka_group_start.hpp"
#include "spi/attachments/late_send.hpp"

namespace drom {
namespace {

class KafkaCluster : public testing::KafkaTest {
 protected:
  void SetUp() override {
    owner_ = rd_kafka_new(RD_KAFKA_PRODUCER, rd_kafka_conf_new(), nullptr, 0);
    cluster = rd_kafka_mock_cluster_new(owner_, 3);
    brokers = rd_kafka_mock_cluster_bootstraps(cluster);
    register_kafka_connector(harness.registry());
    name = "t";
    rd_kafka_mock_topic_create(cluster, "t", 4, 3);
    for (int p = 0; p < 4; ++p)
      rd_kafka_mock_partition_set_leader(cluster, "t", p, std::min(p + 1, 3));
    rd_kafka_mock_coordinator_set(cluster, "group", "g", 3);
  }
  void TearDown() override {
    KafkaTest::TearDown();
    rd_kafka_mock_cluster_destroy(cluster);
    rd_kafka_destroy(owner_);
  }
  Handle group_client() {
    return Handle(rd_kafka_new(RD_KAFKA_CONSUMER, settings({{"group.id", "g"}}), nullptr, 0));
  }
  static kafka::PartitionList only(int32_t partition) {
    kafka::PartitionList list(rd_kafka_topic_partition_list_new(1));
    rd_kafka_topic_partition_list_add(list.get(), "t", partition)->offset = 0;
    return list;
  }
  void commit(int32_t partition, std::optional<int32_t> count = {}) {
    const kafka::PartitionList list = only(partition);
    if (count) kafka::note_first_count(*list->elems, *count);
    ASSERT_EQ(rd_kafka_commit(group_client().get(), list.get(), 0), RD_KAFKA_RESP_ERR_NO_ERROR);
  }
  int32_t first_count() {
    kafka::PartitionCounts counts;
    const Handle client = group_client();
    EXPECT_TRUE(
        until([&] { return !kafka::fetch_group_start(client.get(), only(2).get(), counts); }));
    return counts["t"];
  }
  rd_kafka_mock_cluster_t* cluster = nullptr;

 private:
  rd_kafka_t* owner_ = nullptr;
};

TEST_F(KafkaCluster, PartitionsThatWereAddedBeforeARestartAreReadFromTheirBeginning) {
  commit(0);
  commit(1);
  write(name, {{"", "new", 2}});
  Consumer& from = consumer(name, {{"groupId", "g"}, {"pollTimeoutMs", "50"}});
  std::optional<Exchange> one = next(from);
  ASSERT_TRUE(one);
  EXPECT_EQ(text(*one), "new");
  settle(from, std::move(*one));
  EXPECT_TRUE(until([&] { return committed("g", name, 2) == 1; }));
  EXPECT_EQ(first_count(), 2);
}

TEST_F(KafkaCluster, TheCommitOfAFasterMemberMakesNoPartitionNew) {
  EXPECT_EQ(first_count(), 4);
  commit(0, 4);
  EXPECT_EQ(first_count(), 4);
}

TEST_F(KafkaCluster, ASourceWithoutALeaderFailsUntilOneServesIt) {
  write(name, {{"", "0", 0}});
  Consumer& from = consumer(name, {{"groupId", "g"},
                                   {"partitionNumber", "0"},
                                   {"seekTo", "beginning"},
                                   {"pollTimeoutMs", "100"}});
  settle(from, std::move(*next(from)));
  const auto is_well = [&] { return harness.run(from.poll(1)).ok(); };
  rd_kafka_mock_broker_set_down(cluster, 1);
  ASSERT_TRUE(until([&] { return !is_well(); }));
  for (int poll = 0; poll < 30; ++poll)
    ASSERT_FALSE(is_well());  // longer than the statistics' period
  rd_kafka_mock_partition_set_leader(cluster, "t", 0, 2);
  EXPECT_TRUE(until(is_well));
}

TEST_F(KafkaCluster, APartitionWithoutALeaderDelaysOnlyItsOwnRecords) {
  Producer& to = producer(name, {{"partitionKey", "${body}"}, {"recordMetadata", "true"}});
  rd_kafka_mock_broker_set_down(cluster, 2);
  Scope scope = harness.real_scope();
  Batch batch;
  for (const char* const partition : {"0", "1"}) batch.push_back(with_body(partition));
  attach(batch[0], std::make_shared<TakesLateSends>());
  harness.run(to.run(batch, scope));
  EXPECT_TRUE(batch[0].message.headers.find("kafka.sent.offset"));
  ASSERT_TRUE(is_late(batch[1]));
  batch.erase(batch.begin());
  rd_kafka_mock_broker_set_up(cluster, 2);
  harness.run(to.run(batch, scope));
  EXPECT_FALSE(is_late(batch[0]));
  EXPECT_TRUE(batch[0].message.headers.find("kafka.sent.offset"));
  EXPECT_EQ(values(name, 2).size(), 2u);
}

TEST_F(KafkaCluster, ARefusalByASickBrokerIsNeitherASuccessNorTheFaultOfTheRecord) {
  Producer& to = producer(name, {{"enableIdempotence", "false"}, {"retries", "0"}});
  for (const rd_kafka_resp_err_t answer :
       {RD_KAFKA_RESP_ERR_KAFKA_STORAGE_ERROR, RD_KAFKA_RESP_ERR_NOT_ENOUGH_REPLICAS,
        RD_KAFKA_RESP_ERR_NOT_ENOUGH_REPLICAS_AFTER_APPEND, RD_KAFKA_RESP_ERR_REQUEST_TIMED_OUT}) {
    rd_kafka_mock_push_request_errors(cluster, 0, 1, answer);
    const Exchange sent = send(to, with_body("x"));
    ASSERT_TRUE(sent.failed()) << answer;
    EXPECT_EQ(sent.error->blame, Blame::nobody) << sent.error->message();
  }
}

TEST(KafkaRoster, IgnoresTheListOfABrokerThatIsCutOff) {
  const kafka::Brokers all{{1, "a"}, {2, "b"}, {3, "c"}}, rest{{2, "b"}, {3, "c"}};
  const auto roster = [](const kafka::Listing& a, const kafka::Listing& b) {
    return kafka::roster_of({a, b});
  };
  EXPECT_EQ(roster({1, all}, {2, rest}), rest);
  EXPECT_EQ(roster({1, {}}, {2, rest}), rest);
  EXPECT_EQ(roster({3, all}, {2, rest}), all);
  EXPECT_TRUE(roster({1, {{1, "a"}, {2, "b"}}}, {3, rest}).empty());
}

}  // namespace
}  // namespace drom
