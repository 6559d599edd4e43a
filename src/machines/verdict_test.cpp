#include "machines/verdict.hpp"

#include <gtest/gtest.h>

#include "base/error_reason.hpp"
#include "base/refusal.hpp"
#include "machines/crash_verdict.hpp"
#include "support/unknown_errors.hpp"

namespace drom {
namespace {

using std::chrono::hours;
using std::chrono::seconds;

Error failure(ErrorKind kind, Blame blame = Blame::unclear, uint16_t status = 0) {
  Error out(kind, "boom");
  out.blame = blame;
  out.status = status;
  return out;
}

class OneVerdict : public ::testing::Test {
 protected:
  Verdict fail(int64_t id, const Error& error, int64_t attempts = 0) {
    now = std::max(now, target.paused_until());
    return judge(error, {id, attempts}, rules, target, now, 0);
  }
  void send(int messages) {
    now = std::max(now, target.paused_until());
    for (int i = 0; i < messages; ++i) target.sent(now);
  }

  const Error busy = failure(ErrorKind::transient, Blame::unclear, 503);
  const Error broken = failure(ErrorKind::transient, Blame::suspect, 500);
  SteadyTime now{seconds(100)};
  RetryRules rules{.attempts_max = 3, .backoff = {milliseconds(300), 1, milliseconds(300), 0}};
  TargetWatch target;
};

TEST_F(OneVerdict, SomeFailuresNeverCountAlthoughOtherMessagesGetThrough) {
  for (const Error& error :
       {failure(ErrorKind::not_connected), failure(ErrorKind::cancelled),
        failure(ErrorKind::denied), failure(ErrorKind::transient, Blame::nobody),
        failure(ErrorKind::transient, Blame::unclear, 429), refusal(kBreakerOpen, "open"),
        refusal(kBulkheadFull, "full"), refusal(kThrottled, "slow down")}) {
    send(100);
    const Verdict verdict = fail(1, error, 2);
    EXPECT_FALSE(verdict.counts || verdict.give_up) << to_string(error.kind) << error.type;
    EXPECT_GE(verdict.delay, milliseconds(300));
  }
}

TEST_F(OneVerdict, RetryAfterIsHonouredBeyondTheOwnIntervalUpToItsCap) {
  for (Error error : {busy, broken, failure(ErrorKind::not_connected), refusal(kThrottled, "")}) {
    error.retry_after = seconds(60);
    EXPECT_EQ(fail(1, error).delay, seconds(60));
    error.retry_after = hours(1000);
    EXPECT_EQ(fail(1, error).delay, hours(1));
  }
}

TEST_F(OneVerdict, ALoneMessageIsGivenUpFor500ButFor503OnlyAfterADay) {
  EXPECT_TRUE(fail(1, broken, 2).give_up);
  EXPECT_FALSE(fail(2, busy, 2).counts);
  now += hours(23);
  EXPECT_FALSE(fail(2, busy, 2).counts);
  now += hours(1);
  EXPECT_TRUE(fail(2, busy, 2).give_up);
}

TEST_F(OneVerdict, SeveralMessagesWith500AreAnOutageUntilAnotherOneGetsThrough) {
  fail(1, broken);
  for (const int64_t id : {2, 3, 1, 2, 3}) EXPECT_FALSE(fail(id, broken, 2).counts);
  send(1);
  for (const int64_t id : {1, 2, 3}) EXPECT_TRUE(fail(id, broken, 2).give_up);
}

TEST_F(OneVerdict, TheFirstFailureOfAnOutageIsNotFinalEvenWithOneAttempt) {
  rules.attempts_max = 1;
  send(100);
  EXPECT_FALSE(fail(1, busy).give_up);
  EXPECT_FALSE(fail(1, busy, 1).counts);
  send(10);
  EXPECT_TRUE(fail(1, busy, 1).give_up);
}

TEST_F(OneVerdict, TheRulesSayWhichFailuresAreFinal) {
  Error thrown = failure(ErrorKind::rejected);
  thrown.thrown = true;
  const auto finals = [&] {
    std::string out;
    for (const Error& error :
         {thrown, failure(ErrorKind::rejected), failure(ErrorKind::data), failure(ErrorKind::bug)})
      out += fail(1, error).give_up ? 'y' : 'n';
    return out;
  };
  EXPECT_EQ(finals(), "yyyn");
  rules.repeats_thrown = true;
  EXPECT_EQ(finals(), "nyyn");
  rules.repeats_permanent = true;
  rules.repeats_bugs = false;
  EXPECT_EQ(finals(), "nnny");
}

TEST_F(OneVerdict, ABacklogIsNotRunAgainstAnOpenBreaker) {
  rules.pauses_when_full = false;
  const auto tried_until_paused = [&](const Error& error) {
    send(1);
    int tried = 0;
    while (tried < 1000 && target.allowed(0, now) > 0) fail(++tried, error);
    return tried;
  };
  const Error full = failure(ErrorKind::transient, Blame::nobody);
  EXPECT_EQ(tried_until_paused(full), 1000);
  EXPECT_EQ(tried_until_paused(refusal(kBreakerOpen, "open")), 33);
  rules.pauses_when_full = true;
  EXPECT_EQ(tried_until_paused(full), 33);
}

TEST(CrashVerdict, AMessageRunsAloneBeforeItIsSetAside) {
  EXPECT_EQ(judge_crashes(1), AfterCrashes::run);
  EXPECT_EQ(judge_crashes(2), AfterCrashes::run_alone);
  EXPECT_EQ(judge_crashes(5), AfterCrashes::run_alone);
  EXPECT_EQ(judge_crashes(6), AfterCrashes::set_aside);
}

TEST(CrashVerdict, OneSuspectHasItsTurnAtATime) {
  CrashGate turns;
  const SteadyTime start{};
  EXPECT_EQ(turns.admit(2, start).wait, milliseconds(250));
  const SteadyTime calm = start + milliseconds(250);
  EXPECT_EQ(turns.admit(5, calm).wait, milliseconds(1750));
  CrashGate::Held first = turns.admit(2, calm).turn;
  EXPECT_TRUE(first);
  EXPECT_FALSE(turns.admit(2, calm).turn);
  first.reset();
  EXPECT_TRUE(turns.admit(2, calm).turn);
}

TEST(UnknownError, ALoneMessageWaits) {
  Error error(ErrorKind::rejected, "no");
  mark_unknown(error);
  EXPECT_EQ(drom::testing::given_up_by(error, 1, [](int64_t, int64_t) { return true; }),
            std::set<int64_t>());
}

TEST(UnknownError, ASourceWithoutALimitGivesItUpAfterTenAttemptsPastTheAgeLimit) {
  Error error(ErrorKind::rejected, "no");
  mark_unknown(error);
  for (const int64_t attempts : {8, 9}) {
    TargetWatch target;
    EXPECT_EQ(judge(error, {1, attempts, RetryRules().age_max}, {.attempts_max = 0}, target,
                    SteadyTime(), 0)
                  .give_up,
              attempts == 9);
  }
}

TEST(UnknownError, TheLawFindsATableThatTakesItForTheMessagesFault) {
  const auto in_outage = [](int64_t, int64_t second) { return second < 10; };
  EXPECT_EQ(drom::testing::given_up_by(Error(ErrorKind::rejected, "no"), 60, in_outage).size(), 9U);
}

}  // namespace
}  // namespace drom
