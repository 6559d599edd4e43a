// kafka: consume, process, produce in one Kafka transaction, on a real broker.
#include <signal.h>

#include "connectors/kafka/test/kafka_fixture.hpp"
#include "observe/samples.hpp"
#include "rt/run_all.hpp"
#include "spi/attachments/exchange_transactions.hpp"

namespace drom {
namespace {

using testing::KafkaTest;
using testing::Options;
using testing::Written;
using Values = std::vector<std::string>;

class KafkaTransaction : public KafkaTest {
 protected:
  void SetUp() override {
    KafkaTest::SetUp();
    if (IsSkipped() || HasFatalFailure()) return;
    in = make_topic(1, "in");
    out = make_topic(1, "out");
    audit = make_topic(1, "audit");
  }
  Options transactional() { return {{"transactionalIdPrefix", name}}; }
  Consumer& source() {
    return consumer(in, {{"groupId", name},
                         {"autoOffsetReset", "earliest"},
                         {"retryBackoffMs", "50"},
                         {"pollTimeoutMs", "100"}});
  }
  std::string in, out, audit;
};

TEST_F(KafkaTransaction, OutputsAndOffsetBecomeVisibleTogether) {
  write(in, {{"", "a"}, {"", "b"}});
  Producer& first = producer(out, transactional());
  Producer& second = producer(audit, transactional());
  Consumer& from = source();
  std::optional<Exchange> one = next(from);
  ASSERT_TRUE(one);
  Exchange exchange = send(second, send(first, std::move(*one)));
  ASSERT_FALSE(exchange.failed()) << exchange.error->message();
  // Written, but not committed: no reader of committed records sees it.
  EXPECT_EQ(read(out, 1, true).size(), 1u);
  EXPECT_LE(committed(name, in), 0);
  settle(from, std::move(exchange));
  EXPECT_EQ(values(out), (Values{"a"}));
  EXPECT_EQ(values(audit), (Values{"a"}));
  EXPECT_EQ(committed(name, in), 1);
  one = next(from);
  ASSERT_TRUE(one);
  settle(from, send(first, std::move(*one)));
  EXPECT_EQ(values(out), (Values{"a", "b"}));
  EXPECT_EQ(committed(name, in), 2);
}

// toD closes producers while exchanges that were sent by them are on their way.
TEST_F(KafkaTransaction, EndsWellWhenItsProducerHasGone) {
  write(in, {{"", "a"}});
  Producer& to = producer(out, transactional());
  Consumer& from = source();
  std::optional<Exchange> one = next(from);
  ASSERT_TRUE(one);
  Exchange exchange = send(to, std::move(*one));
  ASSERT_FALSE(exchange.failed()) << exchange.error->message();
  harness.run(to.close());
  settle(from, std::move(exchange));
  EXPECT_EQ(values(out), Values{"a"});
  EXPECT_EQ(committed(name, in), 1);
}

TEST_F(KafkaTransaction, EndpointsOfOnePrefixHaveTheSameSettings) {
  producer(out, transactional());
  producer(audit, transactional());
  Options other = transactional();
  other.emplace_back("lingerMs", "77");
  const Result<std::unique_ptr<Producer>> made = endpoint(out, other)->make_producer();
  ASSERT_FALSE(made.ok());
  EXPECT_EQ(made.error().kind, ErrorKind::config);
  EXPECT_NE(made.error().what.find("has transactionalIdPrefix '" + name + "' and other settings"),
            std::string::npos)
      << made.error().what;
}

TEST_F(KafkaTransaction, AFailureAbortsAllAndTheRecordComesAgain) {
  write(in, {{"", "a"}, {"", "b"}});
  Producer& to = producer(out, transactional());
  Consumer& from = source();
  std::optional<Exchange> one = next(from);
  ASSERT_TRUE(one);
  Exchange exchange = send(to, std::move(*one));
  exchange.fail(Error(ErrorKind::data, "a later step failed"));
  settle(from, std::move(exchange), Outcome::failed);
  EXPECT_EQ(read(out, 1, true).size(), 1u);
  EXPECT_TRUE(values(out).empty());
  EXPECT_LE(committed(name, in), 0);
  for (const char* expected : {"a", "b"}) {
    one = next(from);
    ASSERT_TRUE(one);
    EXPECT_EQ(text(*one), expected);
    settle(from, send(to, std::move(*one)));
  }
  EXPECT_EQ(values(out), (Values{"a", "b"}));
  EXPECT_EQ(committed(name, in), 2);
}

TEST_F(KafkaTransaction, CaseC60TheLagReachesZeroBehindCommitAndAbortMarkers) {
  Producer& to = producer(out, transactional());
  ASSERT_FALSE(send(to, with_body(Value("kept"))).failed());  // offset 0, its marker 1
  write(in, {{"", "undone"}});
  Consumer& undone = source();
  std::optional<Exchange> one = next(undone);
  ASSERT_TRUE(one);
  Exchange exchange = send(to, std::move(*one));  // offset 2
  exchange.fail(Error(ErrorKind::data, "aborts the transaction"));
  settle(undone, std::move(exchange), Outcome::failed);  // its marker 3
  close(undone);
  ASSERT_EQ(read(out, 1, true).size(), 2u);

  const std::string group = name + "-reader";
  Consumer& reader = consumer(
      out, {{"groupId", group}, {"autoOffsetReset", "earliest"}, {"pollTimeoutMs", "100"}});
  one = next(reader);
  ASSERT_TRUE(one);
  EXPECT_EQ(text(*one), "kept");
  const auto lag = [&] {
    int64_t records = -1;
    for (const auto& [labels, value] : SampleBoard::of(harness).read().named("drom_source_lag"))
      if (labels.at(2).second == out) records = static_cast<int64_t>(value);
    return records;
  };
  const auto idle = [&](int64_t wanted) {
    return until([&] {
      EXPECT_TRUE(poll(reader, 10, milliseconds(50)).empty()) << "an aborted record was read";
      return lag() == wanted;
    });
  };
  // While the one record is worked on it counts, and nothing is committed.
  EXPECT_TRUE(idle(4)) << lag();
  EXPECT_LE(committed(group, out), 0);
  settle(reader, std::move(*one));
  EXPECT_TRUE(idle(0)) << lag();
}

// Kafka cannot take back one record of a transaction. It is aborted, and the rest sent again.
TEST_F(KafkaTransaction, ASendThatFailsTakesNothingWithIt) {
  write(in, {{"", "a"}});
  const std::string small = name + "-small";
  testing::make_kafka_topic(brokers, small, 1, {{"max.message.bytes", "1000"}});
  Producer& to = producer(out, transactional());
  Producer& refused = producer(small, transactional());
  Producer& dead = producer(audit, transactional());
  Consumer& from = source();
  std::optional<Exchange> one = next(from);
  ASSERT_TRUE(one);
  Exchange exchange = send(to, std::move(*one));
  exchange.message.body = Value(std::string(5000, 'x'));
  exchange = send(refused, std::move(exchange));
  ASSERT_TRUE(exchange.failed());
  EXPECT_EQ(exchange.error->kind, ErrorKind::data) << exchange.error->message();
  exchange.catch_error();  // an error handler takes it
  exchange.message.body = Value("dead letter");
  exchange = send(dead, std::move(exchange));
  ASSERT_FALSE(exchange.failed()) << exchange.error->message();
  EXPECT_TRUE(values(out).empty());
  settle(from, std::move(exchange));
  EXPECT_EQ(values(out), Values{"a"});
  EXPECT_EQ(values(audit), Values{"dead letter"});
  EXPECT_TRUE(values(small).empty());
  EXPECT_EQ(committed(name, in), 1);
}

TEST_F(KafkaTransaction, ARedeliveryWorksAfterAShortOutage) {
  write(in, {{"", "a"}, {"", "b"}});
  Options options = transactional();
  options.emplace_back("messageTimeoutMs", "500ms");
  Producer& to = producer(out, options);
  Consumer& from = source();
  std::optional<Exchange> one = next(from);
  ASSERT_TRUE(one);
  settle(from, send(to, std::move(*one)));
  one = next(from);
  ASSERT_TRUE(one);
  const pid_t broker = std::stoi(std::getenv("DROM_TEST_KAFKA_PID"));
  ::kill(broker, SIGSTOP);
  const Exchange failed = send(to, one->copy());
  ::kill(broker, SIGCONT);
  ASSERT_TRUE(failed.failed());
  EXPECT_EQ(failed.error->kind, ErrorKind::timeout) << failed.error->message();
  Exchange again = send(to, std::move(*one));
  ASSERT_FALSE(again.failed()) << again.error->message();
  settle(from, std::move(again));
  EXPECT_EQ(values(out), (Values{"a", "b"}));
  EXPECT_EQ(committed(name, in), 2);
}

TEST_F(KafkaTransaction, ParallelSendsOfARecordAreOneTransaction) {
  write(in, {{"", "a"}, {"", "b"}, {"", "c"}});
  Producer& first = producer(out, transactional());
  Producer& second = producer(audit, transactional());
  Consumer& from = source();
  for (int i = 0; i < 3; ++i) {
    std::optional<Exchange> one = next(from);
    ASSERT_TRUE(one);
    Exchange branch = one->copy();
    Scope scope = harness.real_scope();
    std::vector<async<>> both;
    both.push_back(run_one(first, *one, scope));
    both.push_back(run_one(second, branch, scope));
    harness.run(run_all(std::move(both)));
    ASSERT_FALSE(one->failed()) << one->error->message();
    ASSERT_FALSE(branch.failed()) << branch.error->message();
    EXPECT_EQ(values(out).size(), static_cast<size_t>(i));
    settle(from, std::move(*one));
  }
  EXPECT_EQ(values(out), (Values{"a", "b", "c"}));
  EXPECT_EQ(values(audit), (Values{"a", "b", "c"}));
}

// seda: hands copies to routes that may go on when the record is settled.
TEST_F(KafkaTransaction, ACopyForAnotherRouteHasATransactionOfItsOwn) {
  write(in, {{"", "a"}});
  Producer& to = producer(out, transactional());
  Producer& elsewhere = producer(audit, transactional());
  Consumer& from = source();
  std::optional<Exchange> one = next(from);
  ASSERT_TRUE(one);
  Exchange copy = one->detached();
  Exchange exchange = send(to, std::move(*one));
  copy = send(elsewhere, std::move(copy));
  ASSERT_FALSE(copy.failed()) << copy.error->message();
  EXPECT_EQ(values(audit), Values{"a"});
  EXPECT_TRUE(values(out).empty());
  settle(from, std::move(exchange));
  EXPECT_EQ(values(out), Values{"a"});
}

TEST_F(KafkaTransaction, CanBeStoppedWhileNoBrokerAnswers) {
  Options options = transactional();
  options.emplace_back("brokers", "127.0.0.1:1");
  Producer& to = producer(out, options);
  Scope scope = harness.real_scope();
  Exchange exchange = with_body("x");
  harness.spawn(run_one(to, exchange, scope));
  ASSERT_TRUE(until([&] { return lane_calls_in_flight(harness.io()) > 0; }));
  harness.stop();
  ASSERT_TRUE(until([&] { return exchange.failed(); }));
  EXPECT_EQ(exchange.error->kind, ErrorKind::cancelled) << exchange.error->message();
}

// The process hung in the middle of a transaction; its successor has the same transactional id.
TEST_F(KafkaTransaction, AZombieIsFencedAndItsOutputIsNeverSeen) {
  write(in, {{"", "a"}});
  Producer& zombie = producer(out, transactional());
  Consumer& from = source();
  std::optional<Exchange> one = next(from);
  ASSERT_TRUE(one);
  Exchange late = send(zombie, std::move(*one));
  ASSERT_FALSE(late.failed());

  testing::KafkaHarness successor;
  register_kafka_connector(successor.registry());
  const Options options = {{"topic", out}, {"brokers", brokers}, {"transactionalIdPrefix", name}};
  const auto endpoint = testing::make_endpoint(successor, "kafka", options);
  std::unique_ptr<Producer> fresh = std::move(*endpoint->make_producer());
  Exchange exchange = with_body("from the successor");
  Scope scope = successor.real_scope();
  successor.run(run_one(*fresh, exchange, scope));
  EXPECT_FALSE(exchange.failed()) << exchange.error->message();
  EXPECT_EQ(values(out), (Values{"from the successor"}));
  successor.run(fresh->close());

  settle(from, std::move(late));
  EXPECT_LE(committed(name, in), 0);
  EXPECT_EQ(values(out), (Values{"from the successor"}));
  // The record is worked on again, by a client made anew.
  Batch again = poll(from, 1);
  if (again.empty()) {
    close(from);
    EXPECT_TRUE(harness.run(from.open()).ok());
    again = poll(from, 1);
  }
  ASSERT_EQ(again.size(), 1u);
  settle(from, send(zombie, std::move(again.front())));
  EXPECT_EQ(values(out), (Values{"from the successor", "a"}));
  EXPECT_EQ(committed(name, in), 1);
}

// The offsets were in the transaction, its end was not. Until somebody ends it, the broker does not
// say where the group is.
TEST_F(KafkaTransaction, WhatAKilledProcessHasLeftOpenHoldsUpNobody) {
  write(in, {{"", "a"}});
  {
    const Handle killed(
        rd_kafka_new(RD_KAFKA_PRODUCER, settings({{"transactional.id", name + "-0"}}), nullptr, 0));
    ASSERT_EQ(rd_kafka_init_transactions(killed.get(), 20'000), nullptr);
    ASSERT_EQ(rd_kafka_begin_transaction(killed.get()), nullptr);
    rd_kafka_topic_partition_list_t* offsets = rd_kafka_topic_partition_list_new(1);
    rd_kafka_topic_partition_list_add(offsets, in.c_str(), 0)->offset = 1;
    rd_kafka_consumer_group_metadata_t* group = rd_kafka_consumer_group_metadata_new(name.c_str());
    EXPECT_EQ(rd_kafka_send_offsets_to_transaction(killed.get(), offsets, group, 20'000), nullptr);
    rd_kafka_consumer_group_metadata_destroy(group);
    rd_kafka_topic_partition_list_destroy(offsets);
  }
  Producer& to = producer(out, transactional());
  Consumer& from = source();
  std::optional<Exchange> one = next(from);
  ASSERT_TRUE(one);
  settle(from, send(to, std::move(*one)));
  EXPECT_EQ(values(out), (Values{"a"}));
  EXPECT_EQ(committed(name, in), 1);
}

TEST_F(KafkaTransaction, ABatchIsOneTransaction) {
  write(in, {{"", "a"}, {"", "b"}, {"", "c"}});
  Producer& to = producer(out, transactional());
  Consumer& from = consumer(in, {{"groupId", name},
                                 {"autoOffsetReset", "earliest"},
                                 {"batching", "true"},
                                 {"maxPollRecords", "10"},
                                 {"batchingIntervalMs", "2s"}});
  std::optional<Exchange> batch = next(from);
  ASSERT_TRUE(batch);
  ASSERT_EQ(batch->message.body.as_list()->size(), 3u);
  Exchange exchange = send(to, std::move(*batch));
  EXPECT_TRUE(values(out).empty());
  settle(from, std::move(exchange));
  EXPECT_EQ(values(out), (Values{"a", "b", "c"}));
  EXPECT_EQ(committed(name, in), 3);
}

TEST_F(KafkaTransaction, WithoutAKafkaSourceEveryMessageIsATransaction) {
  Producer& to = producer(out, transactional());
  const Exchange sent = send(to, with_body(Value(List{Value("x"), Value("y")})));
  ASSERT_FALSE(sent.failed()) << sent.error->message();
  EXPECT_EQ(values(out), (Values{"x", "y"}));
}

// The broker misses a sequence number behind it, and the next transaction must not pay for that.
TEST_F(KafkaTransaction, ARefusedRecordLeavesItsPartitionUsable) {
  const std::string small = name + "-small";
  testing::make_kafka_topic(brokers, small, 1, {{"max.message.bytes", "1000"}});
  write(in, {{"", "a"}, {"", "b"}});
  Producer& to = producer(small, transactional());
  Consumer& from = source();
  for (int i = 0; i < 2; ++i) {
    std::optional<Exchange> one = next(from);
    ASSERT_TRUE(one);
    Exchange exchange = send(to, std::move(*one));
    ASSERT_FALSE(exchange.failed()) << exchange.error->message();
    const Value body = exchange.message.body;
    exchange.message.body = Value(std::string(5000, 'x'));
    exchange = send(to, std::move(exchange));
    ASSERT_TRUE(exchange.failed());
    EXPECT_EQ(exchange.error->kind, ErrorKind::data) << exchange.error->message();
    exchange.catch_error();
    exchange.message.body = Value("after " + std::string(body.raw()));
    exchange = send(to, std::move(exchange));
    ASSERT_FALSE(exchange.failed()) << exchange.error->message();
    settle(from, std::move(exchange));
  }
  EXPECT_EQ(values(small), (Values{"a", "after a", "b", "after b"}));
  EXPECT_EQ(committed(name, in), 2);
}

// What the route loop does with exchanges.
class KafkaSharedTransaction : public KafkaTransaction {
 protected:
  ExchangeTransactions& transactions() {
    const auto make = [] { return std::make_shared<TransactionTable>(); };
    return *harness.shared<TransactionTable>(make).keeper;
  }
  Batch send_all(Producer& to, Batch batch) {
    Scope scope = harness.real_scope();
    harness.run(to.run(batch, scope));
    return batch;
  }
  static std::vector<Receipt> receipts_of(Batch batch) {
    std::vector<Receipt> out;
    for (Exchange& exchange : batch) {
      const Outcome outcome = !exchange.failed()                             ? Outcome::done
                              : exchange.error->kind == ErrorKind::cancelled ? Outcome::released
                                                                             : Outcome::failed;
      out.push_back(Receipt{std::move(exchange), outcome});
    }
    return out;
  }
  // Sends it all, tells the transactions and the source.
  void work(Consumer& from, Producer& to, Batch batch) {
    transactions().begin(batch, true);
    std::vector<Receipt> receipts = receipts_of(send_all(to, std::move(batch)));
    harness.run(transactions().end(receipts));
    EXPECT_TRUE(harness.run(from.settle(std::move(receipts))).ok());
  }
};

TEST_F(KafkaSharedTransaction, WhatIsPolledTogetherIsOneTransactionInOrder) {
  std::vector<Written> records;
  Values wanted;
  for (int i = 0; i < 100; ++i) {
    wanted.push_back(std::to_string(i));
    records.push_back({"one key", wanted.back()});
  }
  write(in, records);
  Producer& to = producer(out, transactional());
  Consumer& from = source();
  size_t transactions = 0;
  for (size_t done = 0; done < records.size(); ++transactions) {
    Batch batch = poll(from, 100);
    ASSERT_FALSE(batch.empty());
    done += batch.size();
    work(from, to, std::move(batch));
    EXPECT_EQ(committed(name, in), static_cast<int64_t>(done));
  }
  EXPECT_EQ(values(out), wanted);
  EXPECT_LT(transactions, 50u);
}

TEST_F(KafkaSharedTransaction, ABadRecordUndoesAllAndEachComesAgain) {
  const std::string small = name + "-small";
  testing::make_kafka_topic(brokers, small, 1, {{"max.message.bytes", "1000"}});
  write(in, {{"", "a"}, {"", std::string(5000, 'x')}, {"", "b"}});
  Producer& to = producer(small, transactional());
  Consumer& from = source();
  Batch batch = poll(from, 3);
  while (batch.size() < 3) {  // they may come one after the other
    Batch more = poll(from, 3 - batch.size());
    ASSERT_FALSE(more.empty());
    for (Exchange& one : more) batch.push_back(std::move(one));
  }
  work(from, to, std::move(batch));
  EXPECT_TRUE(values(small).empty());
  EXPECT_EQ(logged("a transaction of 3 messages was aborted"), 1u);
  for (int i = 0; i < 2; ++i) work(from, to, poll(from, 1));
  EXPECT_EQ(logged("Purged"), 0u) << "the first one after a refused record is refused as well";
  EXPECT_EQ(values(small), Values{"a"});
  EXPECT_EQ(committed(name, in), 1) << "the bad record waits for its next try";
}

TEST_F(KafkaSharedTransaction, WithoutAKafkaSourceAllSendsOfAnExchangeCommitAtItsEnd) {
  const Options transacted = {{"transacted", "true"}};
  Producer& first = producer(out, transacted);
  Producer& second = producer(audit, transacted);
  for (const bool fails : {true, false}) {
    Batch batch;
    batch.push_back(with_body(Value(fails ? "bad" : "good")));
    transactions().begin(batch, false);
    batch = send_all(second, send_all(first, std::move(batch)));
    ASSERT_FALSE(batch[0].failed()) << batch[0].error->message();
    EXPECT_TRUE(values(out).empty());
    if (fails) batch[0].fail(Error(ErrorKind::data, "a later step failed"));
    std::vector<Receipt> receipts = receipts_of(std::move(batch));
    harness.run(transactions().end(receipts));
    EXPECT_EQ(receipts[0].outcome, fails ? Outcome::failed : Outcome::done);
  }
  EXPECT_EQ(values(out), Values{"good"});
  EXPECT_EQ(values(audit), Values{"good"});
}

}  // namespace
}  // namespace drom
