// The loop and transactions that end with the exchange: who shares one, and what its end means.
#include "engine/run/route_loop_fixture.hpp"

namespace drom::loop_test {
namespace {

// Fails exchanges, or their commits, by their bodies.
class FakeTransactions final : public ExchangeTransactions {
 public:
  explicit FakeTransactions(Source& source) : source_(source) {}
  void begin(Batch& batch, bool together) override {
    log.push_back(std::to_string(batch.size()) + (together ? " together" : " apart"));
  }
  async<> end(std::vector<Receipt>& receipts) override {
    EXPECT_EQ(source_.settled.size(), ended) << "the source was told before";
    ended += receipts.size();
    for (Receipt& receipt : receipts) {
      if (receipt.exchange.message.body.to_text() != uncommitted) continue;
      receipt.exchange.fail(Error(ErrorKind::transient, "not committed"));
      receipt.outcome = Outcome::failed;
    }
    co_return;
  }
  std::vector<std::string> log;
  std::string uncommitted;
  size_t ended = 0;

 private:
  Source& source_;
};

// All effects belong to the transaction.
class Send final : public AsyncProcessor {
 public:
  bool takes_batches() const override { return true; }
  bool pipelines() const override { return true; }
  async<> run(Batch& batch, Scope&) override {
    for (Exchange& exchange : batch)
      if (exchange.message.body.to_text() == "bad")
        exchange.fail(Error(ErrorKind::data, "asked to fail"));
    co_return;
  }
};

class RouteLoopTransactions : public RouteLoopTest {
 protected:
  void start_sending(const ConsumerTraits& traits) {
    transactions_.keeper = &fake_;
    transactions_.routes = {"orders"};
    start(traits, Step(std::unique_ptr<AsyncProcessor>(std::make_unique<Send>())));
  }
  FakeTransactions fake_{source_};
};

TEST_F(RouteLoopTransactions, WhatIsPolledTogetherSharesOne) {
  start_sending(many(1, true));
  offer({{"1", "a"}, {"2", "a"}, {"3", "b"}});
  EXPECT_EQ(fake_.log, (Texts{"3 together"}));
  EXPECT_EQ(source_.settled, (Texts{"1:done", "2:done", "3:done"}));
}

TEST_F(RouteLoopTransactions, AfterAFailureEachHasItsOwnAndThenMoreAgain) {
  start_sending(many(1, true));
  offer({{"1", "a"}, {"bad", "b"}});
  for (const char* const body : {"1", "2", "3", "4"}) offer({{body, "a"}});
  EXPECT_EQ(source_.asked, (std::vector<size_t>{100, 1, 2, 4, 8, 16}));
}

// The bad one stands at the head of one partition, and the others always come first.
TEST(ShareLimit, FindsTheOneToBlameBehindOthers) {
  for (const size_t partitions : {1, 2, 7, 64}) {
    ShareLimit limit;
    size_t failures = 0, next = 1 % partitions;
    while (true) {  // the one of partition 0 is bad, and each comes when it is its turn
      const size_t size = std::min<size_t>(limit.max(), 100);
      const bool has_bad = next == 0 || next + size > partitions;
      next = (next + size) % partitions;
      if (has_bad && size == 1) break;
      limit.ended(size, !has_bad);
      failures += has_bad ? 1 : 0;
      ASSERT_LT(failures, 10u) << partitions;
    }
  }
}

TEST_F(RouteLoopTransactions, WhoWaitsForAnAnswerDoesNotPayForOthers) {
  start_sending(many(10));
  Batch batch;
  for (const char* const body : {"1", "bad"})
    batch.emplace_back(Message{Value(body), {}}, ExchangePattern::in_out);
  source_.polls.emplace_back(std::move(batch));
  source_.alarm->ring();
  harness_.settle();
  EXPECT_EQ(fake_.log, (Texts{"2 apart"}));
  EXPECT_EQ(source_.settled, (Texts{"1:done", "bad:failed"}));
}

// As before: the engine has transactions, but this route has not.
TEST_F(RouteLoopTransactions, OtherRoutesGoOnInBatches) {
  start_sending(many(1));
  transactions_.routes.clear();
  offer({{"1", ""}, {"bad", ""}});
  offer({{"2", ""}});
  EXPECT_EQ(fake_.log, (Texts{"2 apart", "1 apart"}));
  EXPECT_EQ(source_.settled, (Texts{"1:done", "bad:failed", "2:done"}));
  EXPECT_EQ(source_.asked, (std::vector<size_t>{100, 100, 100}));
}

TEST_F(RouteLoopTransactions, WhatCouldNotBeCommittedHasFailed) {
  fake_.uncommitted = "2";
  start_sending(many(1));
  offer({{"1", ""}, {"2", ""}});
  EXPECT_EQ(source_.settled, (Texts{"1:done", "2:failed"}));
  EXPECT_EQ(counters_.failed, 1U);
}

}  // namespace
}  // namespace drom::loop_test
