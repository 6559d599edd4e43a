#include "machines/batch_cutter.hpp"

#include <gtest/gtest.h>

namespace drom {
namespace {

struct CutterCost {
  size_t transactions = 0, attempts = 0, failures = 0;
};

// Each `period`th of 10,000 messages is bad. Without `named`, a rollback tells nothing of its cause.
CutterCost cost_with_bad_messages(size_t period, bool named) {
  constexpr size_t kMessages = 10'000;
  BatchCutter cutter(500);
  CutterCost out;
  for (size_t at = 0; at < kMessages; ++out.transactions) {
    const size_t count = std::min(cutter.next(), kMessages - at);
    const size_t bad = period - 1 - at % period;
    out.attempts += count;
    if (count > 1 && bad < count) {
      cutter.rolled_back(named ? bad : 0);
      continue;
    }
    if (bad < count) ++out.failures;
    cutter.ended(count, bad >= count);
    at += count;
  }
  return out;
}

TEST(BatchCutter, EachBadMessageFailsAloneAndTheRepeatedWorkStaysInProportion) {
  for (const bool named : {true, false})
    for (const size_t period : {1U, 2U, 3U, 7U, 23U, 100U, 499U, 5000U}) {
      const CutterCost cost = cost_with_bad_messages(period, named);
      EXPECT_EQ(cost.failures, 10'000 / period);
      EXPECT_LT(cost.attempts, 60'000U) << period;
    }
}

TEST(BatchCutter, ARareBadMessageCostsFewTransactions) {
  EXPECT_EQ(cost_with_bad_messages(20'000, true).transactions, 20U);
  EXPECT_LT(cost_with_bad_messages(1000, true).transactions, 110U);
}

}  // namespace
}  // namespace drom
