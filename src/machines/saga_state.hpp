// The rules of a durable saga, which form a tree, and how far one saga has come. Plain data.
#pragma once

#include <array>
#include <map>
#include <set>
#include <span>
#include <string_view>
#include <vector>

#include "machines/backoff.hpp"

namespace drom::saga {

enum class Status : uint8_t {
  running,
  waiting,
  completing,
  compensating,
  completion_failed,
  compensation_failed,
  completed,
  compensated,
  abandoned
};
enum class Mark : uint8_t {
  intended,
  done,
  refused,
  undone,
  undo_failed,
  completed,  // also a step with a compensation, once its round of a loop has ended
  failed,
  skipped,   // a wait off the path, an event that has lost, a reminder that is no longer needed
  rejected,  // of Kind::reject
  result     // of Kind::result
};
enum class Kind : uint8_t {
  step,
  wait,      // its branches begin with an event or a reminder; any other is for the timeout
  event,     // the first one ends its wait
  reminder,  // a step that cannot fail the saga
  choice,
  parallel,  // runs all its branches
  split,     // runs its branch for each item
  reject,
  result,
  loop,      // runs its branch in rounds, which reuse their entries
  complete,  // leaves for the next `end`
  end        // a wait directly behind it has the events that end any other wait
};
enum class Call : uint8_t { action, compensation, completion };

// The stored names, in the order of the enumerations.
inline constexpr std::string_view kStatuses[] = {
    "running",      "waiting",           "completing",
    "compensating", "completion_failed", "compensation_failed",
    "completed",    "compensated",       "abandoned"};
inline constexpr std::string_view kMarks[] = {"intended",    "done",      "refused", "undone",
                                              "undo_failed", "completed", "failed",  "skipped",
                                              "rejected",    "result"};
inline constexpr std::string_view kKindNames[] = {"step",   "wait",      "event",    "reminder",
                                                  "choice", "multicast", "split",    "reject",
                                                  "result", "loop",      "complete", "end"};
inline constexpr std::string_view kCallNames[] = {"do", "undo",
                                                  "complete"};  // end an idempotency key
inline std::string_view name_of(Status status) { return kStatuses[static_cast<size_t>(status)]; }
inline std::string_view name_of(Mark mark) { return kMarks[static_cast<size_t>(mark)]; }
inline std::string_view name_of(Kind kind) { return kKindNames[static_cast<size_t>(kind)]; }
inline std::string_view name_of(Call call) { return kCallNames[static_cast<size_t>(call)]; }
inline bool undecided(Status status) { return status <= Status::waiting; }
inline bool ended(Status status) { return status >= Status::completed; }
inline bool parked(Status status) { return status >= Status::completion_failed && !ended(status); }

inline constexpr size_t kNone = SIZE_MAX;  // no rule, entry or branch

// What the definition says about a step. A rule comes before those in its branches.
struct Rule {
  bool acts = false;
  bool undoes = false;
  bool completes = false;
  bool local = false;  // its calls commit with the state
  bool single_call = false;
  bool forward_only = false;
  int64_t attempts_max = 1;
  int64_t signals = 0;  // above 0: it waits for so many
  std::optional<milliseconds> timeout =
      {};                // of a reminder: until the first; of a step: for a reply
  bool goes_on = false;  // after the timeout
  Kind kind = Kind::step;
  size_t parent = kNone;
  size_t branch = 0;         // of the parent
  int64_t count = 1;         // the branches or items that run at once; the most rounds
  milliseconds every{0};     // between the rounds of a reminder
  bool computed = false;     // a wait whose timeout the driver decides
  bool conditional = false;  // a loop whose expression is a condition, not a count
  bool copies = false;       // a loop whose rounds all begin with the same message
  // add_rule() sets these.
  size_t next = kNone;                // in the same branch
  std::vector<size_t> branches = {};  // the first rule of each; kNone: it is empty
};

// Appends `rule` to its branch.
void add_rule(std::vector<Rule>& rules, Rule rule);
// For the rules from `outer` + 1 on: true until they leave its branches.
inline bool is_inside(std::span<const Rule> rules, size_t rule, size_t outer) {
  return rule < rules.size() && rules[rule].parent != kNone && rules[rule].parent >= outer;
}
// The outermost loop around a rule, or kNone.
size_t loop_around(std::span<const Rule> rules, size_t rule);

// A step that has begun. In a split, a rule has an entry for each item.
struct Entry {
  Mark mark = Mark::intended;
  int64_t attempts = 0;  // failed ones, of the call that is due
  bool doubt = false;    // an earlier attempt of the action can have worked
  int64_t crashes = 0;   // consecutive starts of that call whose process has died
  size_t rule = 0;
  size_t parent = kNone;   // the entry of the rule's parent
  size_t part = 0;         // the parent's branch, item or round; the round of a reminder
  bool pending = false;    // the driver has to evaluate its expression, or a reply is awaited
  size_t outcome = kNone;  // the branch that was taken, the number of items, or the rounds begun
  size_t rounds = kNone;   // of a loop with a count
  // The age of the saga at which its call is due or its wait ends. nullopt: a wait without an end,
  // or a call that waits for an operator.
  std::optional<milliseconds> alarm = milliseconds(0);
  std::array<int64_t, 3> tries = {};  // by Call: all that have ended, counted or not
  friend bool operator==(const Entry&, const Entry&) = default;
};

struct State {
  // Call it when the entries have been written.
  void mark_saved() {
    saved = entries.size();
    changed.clear();
    reused.clear();
  }
  bool is_stored(size_t step) const { return step < saved && !reused.contains(step); }
  // An entry of an earlier round, which waits to be used again.
  bool is_vacant(size_t step) const {
    const Entry& entry = entries[step];
    return entry.parent != kNone && entries[entry.parent].rule == entry.rule;
  }

  Status status = Status::running;
  std::vector<Entry> entries;
  std::optional<milliseconds> pause = milliseconds(0);  // until the first alarm; nullopt: none

  size_t saved = 0;          // the entries before this one are stored
  std::set<size_t> changed;  // those of them that have changed since
  std::set<size_t> reused;   // those of `changed` that have become another entry
  // For the driver, which empties it: each new entry, and the one whose output is its input. kNone
  // stands for the start and the end of the saga.
  std::vector<std::pair<size_t, size_t>> sources;

  // Machine::restore() derives the rest, so that no decision has to read all entries.
  struct Fork {
    size_t begun = 0, live = 0;  // branches or items
    friend bool operator==(const Fork&, const Fork&) = default;
  };
  struct Loop {
    std::set<size_t> used, vacant;  // without the entries of inner loops
    friend bool operator==(const Loop&, const Loop&) = default;
  };
  std::set<size_t> open;  // the entries that have a call to make, a wait or a pending decision
  std::map<size_t, Fork> forks;
  std::map<size_t, Loop> loops;
  size_t ending = kNone;  // an `end` that waits for the calls of parallel branches
  size_t listener =
      kNone;  // the wait behind `end`, until the saga gets there; its events follow it
  bool past_return = false;
};

}  // namespace drom::saga
