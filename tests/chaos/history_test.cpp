#include "chaos/history.hpp"

#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>

#include "chaos/tiny_relay.hpp"

namespace drom::chaos {
namespace {

constexpr uint64_t kSeeds = 8;

std::string told(const Verdict& verdict) {
  std::string out = verdict.summary();
  for (const std::string& text : verdict.examples) out += "\n  " + text;
  return out;
}

TEST(HistoryChecker, PassesASystemThatIsRight) {
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
    const History history = TinyRelay(Mistake::none, seed).run();
    const Verdict verdict = check(history);
    EXPECT_TRUE(verdict.clean()) << "seed " << seed << ": " << told(verdict);
    EXPECT_GT(verdict.events, 200u);
    EXPECT_GT(verdict.duplicates, 0u);
    EXPECT_GT(verdict.rolled_back, 0u);
    EXPECT_GT(verdict.dead, 0u);
  }
}

// By what each mistake is caught.
struct Planted {
  Mistake mistake;
  const char* name;
  size_t Verdict::* count;
};

constexpr Planted kPlanted[] = {
    {Mistake::mark_before_publish, "mark before publish", &Verdict::lost},
    {Mistake::ack_before_commit, "ack before commit", &Verdict::missing_effects},
    {Mistake::cursor_by_id, "cursor by id", &Verdict::stuck},
    {Mistake::no_fencing, "no fencing", &Verdict::wrongly_dead},
    {Mistake::unordered_retry, "unordered retry", &Verdict::reordered},
    {Mistake::lost_last_batch_on_sigterm, "lost last batch on SIGTERM", &Verdict::lost},
    {Mistake::inbox_outside_the_transaction, "inbox outside the transaction",
     &Verdict::duplicate_effects},
    {Mistake::dedup_key_without_consumer, "dedup key without consumer", &Verdict::missing_effects},
    {Mistake::payload_truncated, "payload truncated", &Verdict::corrupt},
    {Mistake::dead_letter_dropped, "dead letter dropped", &Verdict::torn},
    {Mistake::retry_with_new_id, "retry with new id", &Verdict::phantom},
    {Mistake::skip_on_nack, "skip on nack", &Verdict::lost},
    {Mistake::publish_before_commit, "publish before commit", &Verdict::phantom},
    {Mistake::gives_up_after_an_outage, "gives up after an outage", &Verdict::stuck},
    {Mistake::half_a_transaction, "half a transaction", &Verdict::torn},
    {Mistake::sends_twice, "sends twice", &Verdict::unexplained},
};

TEST(HistoryChecker, CatchesEveryPlantedMistake) {
  size_t caught = 0;
  for (const Planted& planted : kPlanted) {
    bool all = true;
    for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
      const Verdict verdict = check(TinyRelay(planted.mistake, seed).run());
      all = all && !verdict.clean() && verdict.*planted.count > 0;
      EXPECT_GT(verdict.*planted.count, 0u)
          << planted.name << ", seed " << seed << ": " << told(verdict);
    }
    if (all) ++caught;
  }
  EXPECT_EQ(caught, std::size(kPlanted));
}

// One event, delivered at 1000 and at 1500.
History delivered_twice() {
  History history;
  history.destination = "sink";
  history.inbox = false;
  history.under_way_ns = 5;
  history.recovery_ns = 100;
  Truth truth;
  truth.event = "e";
  truth.key = "k";
  truth.seq = 1;
  truth.status = "sent";
  history.truth.push_back(truth);
  Delivered delivered;
  delivered.event = "e";
  delivered.key = "k";
  delivered.seq = 1;
  delivered.destination = "sink";
  history.delivered = {delivered, delivered};
  history.delivered[0].at_ns = 1000;
  history.delivered[1].at_ns = 1500;
  return history;
}

TEST(HistoryChecker, ExplainsADuplicateOnlyByAFaultBetweenItsDeliveries) {
  History history = delivered_twice();
  const auto unexplained = [&](const std::vector<Fault>& faults) {
    history.faults = faults;
    return check(history).unexplained;
  };
  EXPECT_EQ(unexplained({}), 1u);
  EXPECT_EQ(unexplained({{"long before", 900, 990}}), 1u);
  EXPECT_EQ(unexplained({{"after both", 1501, 1600}}), 1u);
  EXPECT_EQ(unexplained({{"too early to be felt", 1100, 1100}}), 1u);
  EXPECT_EQ(unexplained({{"between", 1450, 1450}}), 0u);
  EXPECT_EQ(unexplained({{"all the time", 0, 2000}, {"short", 10, 20}}), 0u);
  history.delivered[1].at_ns = 1050;
  EXPECT_EQ(unexplained({{"with a request under way", 996, 996}}), 0u);
  history.delivered[0].answered = false;
  EXPECT_EQ(unexplained({}), 0u);
  EXPECT_TRUE(check(history).clean());
}

TEST(HistoryChecker, ExplainsADuplicateByALeaseOnlyIfTheDatabaseHasSeenItLapse) {
  History history = delivered_twice();
  const auto unexplained = [&](std::vector<Fault> recorded, const std::vector<int64_t>& noticed) {
    history.faults = lease_lapses(std::move(recorded), noticed, 20);
    return check(history).unexplained;
  };
  EXPECT_EQ(unexplained({}, {}), 1u);
  EXPECT_EQ(unexplained({}, {1450}), 1u);
  EXPECT_EQ(unexplained({{"between", 1400, 1450}}, {}), 0u);
  EXPECT_EQ(unexplained({{"after both", 1501, 1600}}, {1450, 1610}), 1u);
  EXPECT_EQ(unexplained({{"before both", 800, 900}}, {}), 1u);
  EXPECT_EQ(unexplained({{"noticed in time", 800, 900}}, {910}), 1u);
  EXPECT_EQ(unexplained({{"the former owner sleeps on", 800, 900}}, {1510}), 0u);
  EXPECT_EQ(unexplained({{"not the one noticed", 800, 900}, {"later", 1600, 1700}}, {1710}), 1u);
}

TEST(HistoryChecker, CountsRecoveryFromTheMomentAtWhichTheServerAnswersAgain) {
  History history = delivered_twice();
  const auto recovery = [&](std::vector<Fault> faults) {
    history.faults = std::move(faults);
    return recovery_times(history, {100, 1200});  // only a duplicate follows the second kill
  };
  EXPECT_EQ(recovery({{"no outage", 50, 900}}), std::vector<int64_t>{900});
  EXPECT_EQ(recovery({{"over before", 10, 50, true}}), std::vector<int64_t>{900});
  EXPECT_EQ(recovery({{"at the kill", 50, 700, true}}), std::vector<int64_t>{300});
  EXPECT_EQ(recovery({{"one", 200, 300, true}, {"two", 400, 950, true}}), std::vector<int64_t>{50});
  EXPECT_EQ(recovery({{"after", 1100, 1300, true}}), std::vector<int64_t>{900});
}

TEST(HistoryChecker, ReadsWhatItWrote) {
  const std::string folder =
      (std::filesystem::temp_directory_path() / ("drom-history-" + std::to_string(::getpid())))
          .string();
  std::filesystem::create_directories(folder);
  History history = TinyRelay(Mistake::skip_on_nack, 3).run();
  ASSERT_TRUE(write_history(history, folder).ok());
  Result<History> read = read_history(folder);
  ASSERT_TRUE(read.ok()) << read.error().message();
  read->destination = history.destination;
  read->recovery_ns = history.recovery_ns;
  EXPECT_EQ(told(check(*read)), told(check(history)));
  EXPECT_EQ(read->intents.size(), history.intents.size());
  EXPECT_EQ(read->faults.size(), history.faults.size());
  std::filesystem::remove_all(folder);
}

}  // namespace
}  // namespace drom::chaos
