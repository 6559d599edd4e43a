// The breaker against a reference that keeps a plain list of calls and counts it anew each time.
// A bug planted in the reference must make the two disagree, or the events would not reach it.
#include <gtest/gtest.h>

#include <map>
#include <set>

#include "machines/breaker.hpp"
#include "support/dice.hpp"

namespace drom {
namespace {

using State = Breaker::State;
using End = Breaker::End;

enum class Bug : uint8_t {
  none,
  probe_not_returned,
  probe_without_term,
  old_result_counts,
  success_not_judged,
  stampede,
  window_too_long,
  slow_ignored,
  half_open_for_ever,
  end
};

struct Reference {
  struct Call {
    int64_t at_ms;
    bool failed, slow;
  };

  void enter(State next, int64_t at_ms) {
    state = next;
    since_ms = at_ms;
    calls.clear();
    running.clear();
  }
  void pass(int64_t now_ms) {
    const int64_t limit = bug == Bug::half_open_for_ever ? 0 : rules.half_open_max.count();
    if (state == State::half_open && limit > 0 && now_ms >= since_ms + limit)
      enter(State::open, since_ms + limit);
  }
  bool ask(int id, int64_t now_ms) {
    pass(now_ms);
    const auto full = [&] {
      return state == State::half_open && std::ssize(calls) + std::ssize(running) >= rules.probes;
    };
    const bool rested = state == State::open && now_ms >= since_ms + rules.open_for.count();
    const bool stuck = full() && now_ms >= admitted_ms + rules.probe_term.count();
    if (rested || (stuck && bug != Bug::probe_without_term)) enter(State::half_open, now_ms);
    if (state == State::open || state == State::forced_open || (full() && bug != Bug::stampede))
      return false;
    admitted_ms = now_ms;
    running.insert(id);
    return true;
  }
  void end(int id, End how, nanoseconds took, int64_t now_ms) {
    pass(now_ms);
    if (how == End::ignored && bug == Bug::probe_not_returned) return;
    if (running.erase(id) == 0 && bug != Bug::old_result_counts) return;
    if (how == End::ignored || (state != State::closed && state != State::half_open)) return;
    calls.push_back(
        {now_ms, how == End::failed, took > rules.slow_above && bug != Bug::slow_ignored});
    if (how == End::failed || state != State::closed || bug != Bug::success_not_judged)
      judge(now_ms);
  }
  void judge(int64_t now_ms) {
    const bool probing = state == State::half_open;
    const bool by_calls = rules.unit == BreakerRules::Unit::calls;
    int seen = 0, failed = 0, slow = 0;
    for (auto call = calls.rbegin(); call != calls.rend(); ++call, ++seen) {
      const int64_t age = by_calls ? seen : now_ms / 1000 - call->at_ms / 1000;
      if (!probing && age >= rules.window + (bug == Bug::window_too_long ? 1 : 0)) break;
      failed += call->failed;
      slow += call->slow;
    }
    const bool strict = probing && rules.every_probe_must_pass;
    const bool whole = probing ? seen == rules.probes : by_calls && seen >= rules.window;
    const bool enough = whole || (!strict && seen >= rules.calls_min);
    const bool bad =
        100.0 * failed / seen >= rules.failed_percent || 100.0 * slow / seen >= rules.slow_percent;
    if ((enough && bad) || (strict && failed > 0)) return enter(State::open, now_ms);
    if (enough && probing) enter(State::closed, now_ms);
  }

  BreakerRules rules;
  Bug bug;
  State state = State::closed;
  int64_t since_ms = 0, admitted_ms = 0;
  std::vector<Call> calls = {};
  std::set<int> running = {};
};

BreakerRules random_rules(Dice& dice) {
  return {.window = dice.between(1, 8),
          .unit = dice.chance(50) ? BreakerRules::Unit::calls : BreakerRules::Unit::seconds,
          .calls_min = dice.between(1, 8),
          .failed_percent = 10 * static_cast<double>(dice.between(1, 10)),
          .slow_percent = 10 * static_cast<double>(dice.between(5, 10)),
          .slow_above = milliseconds(100 * dice.between(5, 40)),
          .open_for = milliseconds(100 * dice.between(0, 20)),
          .probes = dice.between(1, 4),
          .every_probe_must_pass = dice.chance(30),
          .half_open_max = milliseconds(dice.chance(30) ? 1500 : 0),
          .probe_term = milliseconds(2000)};
}

// Returns the broken rule, or "".
std::string simulate(uint64_t seed, Bug bug) {
  Dice dice{seed};
  Reference reference{random_rules(dice), bug};
  Breaker breaker(reference.rules);
  std::map<int, Breaker::Ticket> tickets;
  int64_t now_ms = 0;
  const auto now = [&] { return SteadyTime(milliseconds(now_ms)); };
  for (int id = 0; id < 200; ++id) {
    if (dice.chance(30)) now_ms += 100 * dice.between(1, 9);
    if (dice.chance(2)) {
      const auto by_hand = static_cast<State>(dice.between(0, 4));
      breaker.enter(by_hand, now());
      reference.enter(by_hand, now_ms);
    } else if (tickets.empty() || dice.chance(50)) {
      const auto ticket = breaker.ask(now());
      if (ticket.has_value() != reference.ask(id, now_ms)) return "another admission";
      if (ticket && !dice.chance(5)) tickets[id] = *ticket;  // some calls never end
    } else {
      const auto one = std::next(tickets.begin(), dice.between(0, std::ssize(tickets) - 1));
      const End how = dice.chance(10)   ? End::ignored
                      : dice.chance(40) ? End::failed
                                        : End::succeeded;
      breaker.end(one->second, how, now());
      reference.end(one->first, how, now() - one->second.began, now_ms);
      tickets.erase(one);
    }
    if (breaker.state() != reference.state) return "another state";
  }
  if (breaker.state() == State::forced_open || breaker.state() == State::forced_closed) return "";
  for (int i = 0; i < 200 && breaker.state() != State::closed; ++i, now_ms += 100)
    if (const auto ticket = breaker.ask(now())) breaker.end(*ticket, End::succeeded, now());
  return breaker.state() == State::closed ? "" : "successes do not close it";
}

TEST(BreakerSim, AgreesWithTheReference) {
  for (uint64_t seed = 1; seed <= 5000; ++seed)
    ASSERT_EQ(simulate(seed, Bug::none), "") << "seed " << seed;
}

TEST(BreakerSim, FindsEachPlantedBug) {
  for (int bug = 1; bug < static_cast<int>(Bug::end); ++bug) {
    uint64_t seed = 1;
    while (seed < 200 && simulate(seed, static_cast<Bug>(bug)).empty()) ++seed;
    EXPECT_LT(seed, 200u) << "bug " << bug;
  }
}

}  // namespace
}  // namespace drom
