// The law "only a known error kills a message", for the table of errors of a driver or connector.
// A code that no table has is an outage if all messages get it, and a bad message if one does.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <set>

#include "machines/verdict.hpp"
#include "support/dice.hpp"

namespace drom::testing {

// Runs a queue for an hour, in which the messages that `fails` names get `error`. Message n arrives
// in second n. Returns those that are given up.
inline std::set<int64_t> given_up_by(const Error& error, int64_t messages,
                                     const std::function<bool(int64_t id, int64_t second)>& fails) {
  struct Queued {
    MessageState state;
    SteadyTime due;
  };
  const RetryRules rules{.attempts_max = 3,
                         .backoff = {milliseconds(1000), 1, milliseconds(1000), 0},
                         .counts_lone_suspect = false};
  TargetWatch target;
  std::vector<Queued> queue;
  std::set<int64_t> out;
  for (int64_t second = 1; second <= 3600 && (second <= messages || !queue.empty()); ++second) {
    const SteadyTime now = SteadyTime() + std::chrono::seconds(second);
    if (second <= messages) queue.insert(queue.begin(), {{second}, now});
    std::erase_if(queue, [&](Queued& one) {
      if (one.due > now || target.allowed(0, now) == 0) return false;
      target.went(1);
      if (!fails(one.state.id, second)) return target.sent(now), true;
      const Verdict verdict = judge(error, one.state, rules, target, now, 0);
      one.state.attempts += verdict.counts ? 1 : 0;
      one.due = now + verdict.delay;
      if (verdict.give_up) out.insert(one.state.id);
      return verdict.give_up;
    });
  }
  return out;
}

// `answer` makes the error for a code that it draws.
inline void expect_others_decide(const std::function<Error(Dice&)>& answer) {
  for (uint64_t seed = 0; seed < 20; ++seed) {
    Dice dice{seed};
    const Error error = answer(dice);
    SCOPED_TRACE("seed " + std::to_string(seed) + ": " + error.what + " [" + error.type + "]");
    const int64_t from = dice.between(1, 30), to = from + dice.between(2, 300);
    const int64_t bad = dice.between(1, 20);
    const auto outage = [&](int64_t, int64_t second) { return from <= second && second < to; };
    EXPECT_EQ(given_up_by(error, 60, outage), std::set<int64_t>());
    EXPECT_EQ(given_up_by(error, 60, [&](int64_t id, int64_t) { return id == bad; }),
              std::set<int64_t>{bad});
    if (error.reason != ErrorReason::unknown)
      continue;  // HTTP 500 needs more evidence in an outbox
    // Several in a row, and then others that get through.
    const int64_t last = bad + dice.between(1, 20);
    const auto in_run = [&](int64_t id, int64_t) { return bad <= id && id <= last; };
    EXPECT_EQ(std::ssize(given_up_by(error, last + 120, in_run)), last - bad + 1);
  }
}

// Capital letters without a vowel, so that they form no word of a table.
inline std::string made_up_code(Dice& dice, size_t size) {
  std::string out;
  while (out.size() < size) out += "JKQVWZ"[dice.between(0, 5)];
  return out;
}

}  // namespace drom::testing
