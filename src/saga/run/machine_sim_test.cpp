// Three nodes drive one saga through a row with a version. Nodes crash and pause, answers to calls and
// commits are lost, requests arrive late, and timeouts, signals and operators interfere. A call can kill
// its node. The store can go back in time.
#include <gtest/gtest.h>

#include <array>
#include <map>

#include "machines/saga_machine.hpp"
#include "support/dice.hpp"

namespace drom::saga {
namespace {

enum class Bug : uint8_t {
  none,
  intent_after_call,
  failed_step_left_out,
  forward_order,
  new_key_at_retry,
  one_key_for_both,
  old_alarm_obeyed,
  alarm_lost,
  late_success,
  cancel_ends_both_ways,
  no_version,
  shared_counter,
  refusal_counted,
  signal_taken_twice,
  signal_forgotten,
  crash_leaves_no_doubt,
  crash_not_counted,
  no_stamp,
  count
};

class Simulation {
 public:
  Simulation(uint64_t seed, Bug bug) : dice_{seed}, bug_(bug) {
    policy_ = {.attempts_max = 3, .stops = dice_.chance(30)};
    bool forward = false;
    for (int64_t left = dice_.between(1, 5); left > 0; --left) {
      Rule rule;
      if (dice_.chance(25)) {
        rule = {.signals = 1, .goes_on = forward || dice_.chance(50)};
        if (dice_.chance(50)) rule.timeout = milliseconds(20);
      } else {
        rule = {.acts = true,
                .completes = dice_.chance(30),
                .local = dice_.chance(30) || asynchronous_,
                .single_call = dice_.chance(50),
                .forward_only = dice_.chance(15),
                .attempts_max = dice_.between(1, 3)};
        forward = forward || rule.forward_only;
        rule.undoes = !forward;
      }
      add_rule(rules_, rule);
    }
    steps_.resize(rules_.size());
    if (dice_.chance(15))
      killer_ = {static_cast<Call>(dice_.next() % 3), dice_.next() % rules_.size()};
    machine(row_.state).begin();
    row_.state.mark_saved();
  }

  // Returns the broken rule, or "".
  std::string run() {
    for (; now < 3000 && broken_.empty() && (stormy() || !ended(row_.state.status)); ++now) {
      disturb();
      if (asynchronous_) replicate();
      Node& node = nodes_.at(dice_.next() % nodes_.size());
      node.row ? work(node) : take(node);
    }
    for (const Request& request : late_) apply(request);
    judge();
    return broken_;
  }

  int64_t now = 0;

 private:
  struct Row {
    State state;
    int64_t version = 0, stamp = 0;
    bool claimed = false;
  };
  struct Node {
    std::optional<Row> row;
    bool unsaved = false;
    std::optional<Due> local;  // the effect that commits with the row
  };
  struct Request {
    Due due;
    std::string key;
  };
  struct Step {
    std::array<int, 3> effects{}, failures{};  // by Call
    bool signalled = false, stands = false, set_aside = false;
  };

  // The row, and all that is lost with it.
  struct Standby {
    Row row;
    std::vector<Step> steps;
    std::map<size_t, int64_t> began;
    int64_t claims = 0;
    bool back = false, completing = false;
  };

  Machine machine(State& state) const { return {rules_, policy_, state, milliseconds(now), true}; }
  // The call that is next, also during its backoff.
  std::optional<Due> next_call(State state) const {
    const std::vector<Due> due = Machine(rules_, policy_, state, milliseconds::max(), true).due();
    return due.empty() ? std::nullopt : std::optional(due.front());
  }
  bool stormy() const { return now < 120; }
  bool fault(int percent) { return stormy() && dice_.chance(percent); }
  void require(bool holds, const char* rule) {
    if (!holds && broken_.empty()) broken_ = rule;
  }

  bool may_give_up(const Step& step) const {
    return step.set_aside || step.failures[1] >= policy_.attempts_max;
  }

  void disturb() {
    if (fault(8)) nodes_.at(dice_.next() % nodes_.size()) = {};
    if (!late_.empty() && fault(10)) apply(late_[dice_.next() % late_.size()]);
    if (dice_.chance(10)) steps_[dice_.next() % steps_.size()].signalled = true;
    Row next = row_;
    next.claimed = false;
    if (fault(1) &&
        (!parked(next.state.status) || !rules_[next.state.entries.size() - 1].forward_only)) {
      if (bug_ == Bug::cancel_ends_both_ways && next.state.status == Status::completing)
        next.state.status = Status::running;
      if (machine(next.state).cancel()) save(next);
    } else if (dice_.chance(10) && machine(next.state).retry()) {
      killer_.reset();  // the operator has mended it
      save(next);
    }
  }

  // The nodes keep their copies of the row, and the versions come again.
  void replicate() {
    if (!standby_ || fault(5))
      standby_ = Standby{row_, steps_, began_, claims_, back_, completing_};
    if (!fault(8)) return;
    row_ = standby_->row;
    began_ = standby_->began;
    claims_ = standby_->claims;
    back_ = standby_->back;
    completing_ = standby_->completing;
    for (size_t i = 0; i < steps_.size(); ++i) {
      steps_[i].effects = standby_->steps[i].effects;
      steps_[i].stands = standby_->steps[i].stands;
    }
  }

  void take(Node& node) {
    const bool busy =
        std::ranges::any_of(nodes_, [](const Node& one) { return one.row.has_value(); });
    if (busy && !fault(10)) return;  // else its runner is taken for dead
    const State& state = row_.state;
    const bool signalled = state.status == Status::waiting && bug_ != Bug::signal_forgotten &&
                           steps_[state.entries.size() - 1].signalled;
    if (!state.pause && !signalled) return;
    node.row = row_;
    node.unsaved = state.status != Status::waiting;
    if (node.unsaved) {  // a backoff has passed
      node.row->state.entries[*state.open.begin()].alarm = milliseconds(0);
      machine(node.row->state).settle();
    }
    if (!row_.claimed) return;
    if (bug_ == Bug::crash_not_counted) return machine(node.row->state).interrupted();
    const std::optional<Due> due = next_call(node.row->state);
    const AfterCrashes verdict = machine(node.row->state).crashed();
    if (bug_ == Bug::crash_leaves_no_doubt)
      node.row->state.entries.back().doubt = state.entries.back().doubt;
    if (verdict != AfterCrashes::set_aside) return;
    require(claims_ >= kCrashesToSetAside, "set aside too early");
    steps_[due->step].set_aside = true;
  }

  void work(Node& node) {
    State& state = node.row->state;
    const std::optional<Due> due = next_call(state);
    if (node.unsaved) {
      if (bug_ == Bug::intent_after_call && due && !rules_[due->step].local)
        apply(request_for(*due));
      node.row->claimed = state.pause == milliseconds(0);
      const bool saved = save(*node.row);
      if (saved && node.local) effect(*node.local);
      node = {.row = node.row, .unsaved = false, .local = {}};
      if (!saved || fault(5)) node = {};  // the answer to the commit is lost
    } else if (due && node.row->claimed && killer_ && killer_->call == due->call &&
               killer_->step == due->step) {
      require(++kills_ <= kCrashesToSetAside || asynchronous_, "a call kills without end");
      node = {};
    } else if (due && node.row->claimed) {
      call(node, *due);
      node.unsaved = true;
    } else if (state.status == Status::waiting && wait(*node.row)) {
      node.unsaved = true;
    } else {
      node = {};
    }
  }

  bool wait(Row& row) {
    const size_t step = row.state.entries.size() - 1;
    if (bug_ == Bug::old_alarm_obeyed) row.state.entries[step].alarm = rules_[step].timeout;
    if (steps_[step].signalled || (bug_ == Bug::signal_taken_twice && steps_[0].signalled)) {
      machine(row.state).succeeded({Call::action, step});
      return true;
    }
    if (!machine(row.state).expired()) return false;
    machine(row.state).wait_expired(step);
    return true;
  }

  Request request_for(Due due) {
    if (bug_ == Bug::forward_order && due.call == Call::compensation)
      due.step = row_.state.entries.size() - 1 - due.step;
    std::string key = std::to_string(due.step);
    if (bug_ != Bug::one_key_for_both) key += name_of(due.call);
    if (bug_ == Bug::new_key_at_retry) key += std::to_string(now);
    return {due, key};
  }

  void call(Node& node, Due due) {
    State& state = node.row->state;
    const bool barred = fault(20);
    Failure failure{.temporary = true};
    if (barred) {
      failure = {.temporary = true, .counts = bug_ == Bug::refusal_counted, .no_effect = true};
    } else if (fault(25)) {
      if (!rules_[due.step].local) late_.push_back(request_for(due));
      failure.no_effect = bug_ == Bug::failed_step_left_out;
    } else if (rules_[due.step].local || apply(request_for(due))) {
      if (rules_[due.step].local) node.local = due;
      return machine(state).succeeded(due);
    } else {
      failure = {.no_effect = true, .settled = true};
    }
    if (!barred) ++steps_[due.step].failures.at(static_cast<size_t>(due.call));
    machine(state).failed(due, failure, dice_.next());
    if (bug_ == Bug::shared_counter && due.call == Call::action)
      state.entries[due.step].attempts = steps_[due.step].failures[0];
  }

  // The target applies each key once, and refuses an action that comes after its compensation.
  bool apply(const Request& request) {
    if (answers_.contains(request.key)) return answers_[request.key];
    const size_t step = request.due.step;
    const bool may_refuse =
        std::ranges::none_of(std::span(rules_).first(step), &Rule::forward_only);
    const bool refuses = request.due.call == Call::action &&
                         (steps_[step].effects[1] > 0 || (may_refuse && fault(10)));
    if (!refuses) effect(request.due);
    return answers_[request.key] = !refuses;
  }

  void effect(Due due) {
    Step& step = steps_[due.step];
    require(++step.effects.at(static_cast<size_t>(due.call)) == 1, "an effect has happened twice");
    require(due.step < row_.state.entries.size(), "an effect without an intent");
    if (due.call == Call::action) step.stands = true;
    if (due.call != Call::compensation) return;
    require(step.stands || !rules_[due.step].local, "a local step is undone that never committed");
    step.stands = false;
    for (size_t later = due.step + 1; later < steps_.size(); ++later)
      require(!steps_[later].stands || (!policy_.stops && may_give_up(steps_[later])),
              "not in reverse order");
  }

  bool save(Row& next) {
    const bool forced = bug_ == Bug::no_version ||
                        (bug_ == Bug::late_success && row_.state.status == Status::compensating &&
                         next.state.status == Status::completed);
    const bool same =
        next.version == row_.version && (next.stamp == row_.stamp || bug_ == Bug::no_stamp);
    if (!same && !forced) return false;
    if (bug_ == Bug::alarm_lost && next.state.status == Status::waiting) next.state.pause.reset();
    check_change(next.state);
    for (size_t i = row_.state.entries.size(); i < next.state.entries.size(); ++i)
      began_[i] = saved_at_;
    saved_at_ = now;
    const std::optional<Due> was = next_call(row_.state), is = next_call(next.state);
    const bool same_call = was && is && was->call == is->call && was->step == is->step;
    claims_ = next.claimed ? (same_call ? claims_ : 0) + 1 : 0;
    next.state.mark_saved();
    next.version = row_.version + 1;
    next.stamp = ++stamps_;
    row_ = next;
    return true;
  }

  void check_change(const State& next) {
    require(!ended(row_.state.status), "a change after the end");
    const bool back = next.status == Status::compensating || next.status == Status::compensated ||
                      next.status == Status::compensation_failed;
    require(back ? !completing_ : !back_, "ended both ways");
    back_ = back;
    completing_ = completing_ || next.status == Status::completing;
    const size_t step = row_.state.entries.size() - 1;
    if (row_.state.status == Status::waiting && !back && !steps_[step].signalled)
      require(rules_[step].timeout && now >= began_[step] + rules_[step].timeout->count(),
              "a wait has ended early");
    const bool endless = next.status == Status::waiting && !rules_[next.entries.size() - 1].timeout;
    require(next.pause.has_value() != (endless || ended(next.status) || parked(next.status)),
            "a wrong alarm");
    for (size_t i = 0; i < next.entries.size(); ++i)
      require(next.entries[i].mark != Mark::undo_failed || may_give_up(steps_[i]),
              "given up too early");
  }

  void judge() {
    require(ended(row_.state.status), "left half-way");
    const bool completed = row_.state.status == Status::completed;
    for (size_t i = 0; i < steps_.size(); ++i) {
      require(steps_[i].stands == (completed && rules_[i].acts), "an effect is left or missing");
      require((steps_[i].effects[2] > 0) == (completed && rules_[i].completes),
              "a wrong completion");
    }
  }

  Dice dice_;
  Bug bug_;
  // Its steps are all transacted: a call to a service cannot go back with the store.
  bool asynchronous_ = dice_.chance(25);
  std::optional<Standby> standby_;
  int64_t stamps_ = 0;
  Policy policy_;
  std::vector<Rule> rules_;
  std::vector<Step> steps_;
  Row row_;
  std::array<Node, 3> nodes_{};
  std::vector<Request> late_;
  std::map<std::string, bool> answers_;
  std::map<size_t, int64_t> began_;  // by step: the earliest time at which it can have begun
  std::optional<Due> killer_;
  int64_t saved_at_ = 0;
  int64_t kills_ = 0, claims_ = 0;  // claims: consecutive ones of the call that is due
  bool back_ = false, completing_ = false;
  std::string broken_;
};

TEST(SagaMachineSim, KeepsItsInvariants) {
  for (uint64_t seed = 1; seed <= 10'000; ++seed)
    ASSERT_EQ(Simulation(seed, Bug::none).run(), "") << "seed " << seed;
}

TEST(SagaMachineSim, FindsEachPlantedBug) {
  for (int bug = 1; bug < static_cast<int>(Bug::count); ++bug) {
    std::multimap<int64_t, std::string> found;  // by the number of events
    for (uint64_t seed = 1; seed <= 10'000 && found.size() < 5; ++seed) {
      Simulation simulation(seed, static_cast<Bug>(bug));
      const std::string rule = simulation.run();
      if (!rule.empty()) found.emplace(simulation.now, rule + ", seed " + std::to_string(seed));
    }
    ASSERT_FALSE(found.empty()) << "bug " << bug;
    std::printf("bug %d: %s\n", bug, found.begin()->second.c_str());
  }
}

}  // namespace
}  // namespace drom::saga
