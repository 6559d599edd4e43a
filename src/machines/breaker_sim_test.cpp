// The breaker against a reference that keeps a plain list of calls and counts it anew each time.
// A bug planted in the reference must make the two disagree, or the events would not reach it.
#include <gtest/gtest.h>

#include "machines/breaker.hpp"
#include "support/dice.hpp"

namespace drom::breaker_sim {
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
  success_keeps_the_row,
  end
};

constexpr int kEventsMax = 200;

// Plain arrays keep a million sequences quick in a build without optimisation.
struct Reference {
  struct Call {
    int64_t at_ms;
    bool failed, slow;
  };

  void enter(State next, int64_t at_ms) {
    state = next;
    since_ms = at_ms;
    ended = running = 0;
    first_id = next_id;
  }
  void pass(int64_t now_ms) {
    const int64_t limit = bug == Bug::half_open_for_ever ? 0 : rules.half_open_max.count();
    if (state == State::half_open && limit > 0 && now_ms >= since_ms + limit)
      enter(State::open, since_ms + limit);
  }
  bool ask(int64_t now_ms) {
    pass(now_ms);
    const auto full = [&] { return state == State::half_open && ended + running >= rules.probes; };
    const bool rested = state == State::open && now_ms >= since_ms + rules.open_for.count();
    const bool stuck = full() && now_ms >= admitted_ms + rules.probe_term.count();
    if (rested || (stuck && bug != Bug::probe_without_term)) enter(State::half_open, now_ms);
    if (state == State::open || state == State::forced_open || (full() && bug != Bug::stampede))
      return false;
    admitted_ms = now_ms;
    ++running;
    ++next_id;
    return true;
  }
  void end(int id, End how, int64_t took_ms, int64_t now_ms) {
    pass(now_ms);
    if (how == End::ignored && bug == Bug::probe_not_returned) return;
    if (id < first_id && bug != Bug::old_result_counts) return;
    if (id >= first_id) --running;
    if (how == End::ignored || (state != State::closed && state != State::half_open)) return;
    calls[ended++] = {now_ms, how == End::failed,
                      took_ms > rules.slow_above.count() && bug != Bug::slow_ignored};
    if (how == End::failed || state != State::closed || bug != Bug::success_not_judged)
      judge(now_ms);
  }
  void judge(int64_t now_ms) {
    const bool probing = state == State::half_open;
    const bool by_calls = rules.unit == BreakerRules::Unit::calls;
    int seen = 0, failed = 0, slow = 0;
    for (; seen < ended; ++seen) {
      const Call* const call = &calls[ended - 1 - seen];
      const int64_t age = by_calls ? seen : now_ms / 1000 - call->at_ms / 1000;
      if (!probing && age >= rules.window + (bug == Bug::window_too_long ? 1 : 0)) break;
      failed += call->failed;
      slow += call->slow;
    }
    int row = 0;
    for (int i = ended - 1; i >= 0 && (calls[i].failed || bug == Bug::success_keeps_the_row); --i)
      row += calls[i].failed;
    if (!probing && rules.failures_in_row > 0 && row >= rules.failures_in_row)
      return enter(State::open, now_ms);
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
  Call calls[kEventsMax] = {};
  int ended = 0, running = 0;
  int first_id = 0, next_id = 0;  // of the calls admitted in this state
};

BreakerRules random_rules(Dice& dice, int64_t size) {
  return {.window = dice.between(1, size),
          .unit = dice.chance(50) ? BreakerRules::Unit::calls : BreakerRules::Unit::seconds,
          .calls_min = dice.between(1, size),
          .failed_percent = 10 * static_cast<double>(dice.between(1, 10)),
          .slow_percent = 10 * static_cast<double>(dice.between(5, 10)),
          .slow_above = milliseconds(100 * dice.between(5, 40)),
          .open_for = milliseconds(100 * dice.between(0, 20)),
          .probes = dice.between(1, (size + 1) / 2),
          .every_probe_must_pass = dice.chance(30),
          .half_open_max = milliseconds(dice.chance(30) ? 1500 : 0),
          .probe_term = milliseconds(2000),
          .failures_in_row = dice.chance(30) ? dice.between(1, size) : 0};
}

// Returns the broken rule, or "".
std::string simulate(uint64_t seed, Bug bug, int events) {
  const bool brief = events < kEventsMax;  // small windows and long pauses reach all states sooner
  Dice dice{seed};
  Reference reference{random_rules(dice, brief ? 3 : 8), bug};
  Breaker breaker(reference.rules);
  struct Out {
    int id;
    uint64_t epoch;
    int64_t began_ms;
  };
  Out out[kEventsMax];
  int count = 0;
  int64_t now_ms = 0;
  const auto at = [](int64_t ms) { return SteadyTime(nanoseconds(ms * 1'000'000)); };
  const auto now = [&] { return at(now_ms); };
  for (int event = 0; event < events; ++event) {
    if (dice.chance(30)) now_ms += 100 * dice.between(1, brief ? 25 : 9);
    if (dice.chance(2)) {
      const auto by_hand = static_cast<State>(dice.between(0, 4));
      breaker.enter(by_hand, now());
      reference.enter(by_hand, now_ms);
    } else if (count == 0 || dice.chance(50)) {
      const auto ticket = breaker.ask(now());
      if (ticket.has_value() != reference.ask(now_ms)) return "another admission";
      // Some calls never end.
      if (ticket && !dice.chance(5)) out[count++] = {reference.next_id - 1, ticket->epoch, now_ms};
    } else {
      Out& one = out[dice.between(0, count - 1)];
      const End how = dice.chance(10)   ? End::ignored
                      : dice.chance(40) ? End::failed
                                        : End::succeeded;
      breaker.end({one.epoch, at(one.began_ms)}, how, now());
      reference.end(one.id, how, now_ms - one.began_ms, now_ms);
      one = out[--count];
    }
    if (breaker.state() != reference.state) return "another state";
  }
  if (brief || breaker.forced()) return "";
  for (int i = 0; i < 200 && breaker.state() != State::closed; ++i, now_ms += 100)
    if (const auto ticket = breaker.ask(now())) breaker.end(*ticket, End::succeeded, now());
  return breaker.state() == State::closed ? "" : "successes do not close it";
}

TEST(BreakerSim, AgreesWithTheReference) {
  for (uint64_t seed = 1; seed <= 5000; ++seed)
    ASSERT_EQ(simulate(seed, Bug::none, kEventsMax), "") << "seed " << seed;
}

TEST(BreakerSim, AgreesInAMillionBriefSequencesThatFindEachPlantedBug) {
  const auto agreeing = [](Bug bug) {
    uint64_t seed = 0;
    while (seed < 1'000'000 && simulate(seed, bug, 16).empty()) ++seed;
    return seed;
  };
  EXPECT_EQ(agreeing(Bug::none), 1'000'000u) << "that seed disagrees";
  for (int bug = 1; bug < static_cast<int>(Bug::end); ++bug)
    EXPECT_LT(agreeing(static_cast<Bug>(bug)), 10'000u) << "bug " << bug;
}

TEST(BreakerSim, FindsEachPlantedBug) {
  for (int bug = 1; bug < static_cast<int>(Bug::end); ++bug) {
    uint64_t seed = 1;
    while (seed < 200 && simulate(seed, static_cast<Bug>(bug), kEventsMax).empty()) ++seed;
    EXPECT_LT(seed, 200u) << "bug " << bug;
  }
}

}  // namespace
}  // namespace drom::breaker_sim
