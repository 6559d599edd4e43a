// One saga in memory, and the names by which tables, keys and operators know its steps. Pure; one
// thread.
#pragma once

#include "saga/plan/definition.hpp"

namespace drom::saga {

struct Address {
  std::string service, name, correlation;
};

// Begins the error of a saga that sagaReject has turned back. No step's name has a blank.
inline constexpr std::string_view kRejected = "rejected because: ";

// Stands in the column `signals` from an operator's retry until a run saves the saga.
inline constexpr int64_t kRetryOrdered = -1;

struct Record {
  Machine machine(const Policy& policy) {
    return {definition->rules, policy, state, now, !runner.empty()};
  }
  // For questions that no policy changes.
  const Machine view() const;  // NOLINT(readability-const-return-type): it must change nothing
  bool is_block() const { return definition->hash.empty(); }
  void mark_saved();

  // These take the index of an entry.
  const Rule& rule(size_t step) const { return definition->rules[state.entries[step].rule]; }
  const StepText& text(size_t step) const { return definition->steps[state.entries[step].rule]; }
  // "book[2]" for the third item of a split, or for the third round of a reminder. A step has the
  // same name in each round of a loop, and a vacant entry has none.
  std::string name(size_t step) const;
  // The events that answer its compensation, with its items: the reply, and perhaps a refusal.
  std::vector<std::string> answers(size_t step) const;
  std::string key(Due due) const;  // the idempotency key
  // The entry that begins the item that this one belongs to; kNone outside of splits.
  size_t item_of(size_t step) const;

  // The entries that are due, awaited or given up; calls first, the most urgent at the front.
  std::vector<size_t> current() const;
  // The name of that entry; for several rules, their names with commas.
  std::string step() const;
  size_t given_up() const;  // compensations and completions
  // The signals that it waits for, and those of later waits outside of splits; at most 100.
  std::vector<std::string> open_signals() const;
  // For the log: the id, and what an operator knows the saga by.
  std::string title() const;

  // What a row of drom_saga_step has no column for; null if that is nothing unusual.
  Value notes(size_t step) const;
  // Completes the last entry from the notes of its row. False: they are damaged.
  bool read_notes(const Value& column);

  std::string id;
  Address address;
  DefinitionPtr definition;
  State state;
  SteadyTime born{};
  milliseconds now{0};  // the age of the saga
  List inputs;          // a stored message for each entry that needs one
  Value options;        // a stored message of headers
  // By entry: the signals that have ended its wait, as objects of message_id and created_at.
  std::map<size_t, List> signals;
  int64_t version = 0;  // 0: not stored
  // Random for each write. A version comes again when the database goes back in time.
  int64_t stamp = 0, next_stamp = 0;
  std::string runner;  // the process that makes the next call; empty: none
  std::optional<SteadyTime> deadline;
  std::string error;
  std::string reason;  // why it has turned back, while `error` is that of a compensation
  std::map<size_t, std::string> step_errors;  // to be saved
  std::set<size_t> new_inputs;                // of stored entries, to be saved
  // The event and message id of each signal that a loop has taken, to be saved.
  std::vector<std::pair<std::string, std::string>> spent;
  std::string answered;                    // the event of a reply to a compensation, to be deleted
  std::map<std::string, int64_t> untaken;  // by event: the signals that this commit drops
  std::string news;                        // to be logged after the commit
};

// From the notes of a row; null if it has the usual value. "tries" is Entry::tries as a list.
Value in_notes(const Value& column, std::string_view name);

// The name of a step without its items.
inline std::string_view rule_name(std::string_view step) { return step.substr(0, step.find('[')); }

}  // namespace drom::saga
