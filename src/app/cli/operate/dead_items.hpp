// Which items the options of a command select. For `drom dlq` these are dead and parked ones, unless
// --state names others.
#pragma once

#include "app/cli/operate/commands.hpp"

namespace drom::cli::operate {

class DeadItems {
 public:
  // Reads the stores. Both references must outlive the result.
  static Result<DeadItems> open(Client& client, const Options& options);

  bool has_names() const { return !options_.texts.empty() || !options_.ids.empty(); }
  bool has_filter() const { return !filter_.empty() || !options_.cause.empty() || checks_each(); }
  // Some filters are unknown to the API, so a job needs the ids from filtered().
  bool checks_each() const { return !options_.step.empty() || !options_.error.empty(); }
  // Outside of `drom dlq` and sagas, a key is no name: a mistyped id must not select other items.
  Result<std::vector<Answer>> find(const std::string& name, bool by_id, bool any_phase);
  // Those that ids, event ids and keys name. `strict`: a name must select something, and must not
  // be the id of one item and the key of another.
  Result<std::vector<Answer>> named(bool strict, bool any_phase = false);
  // Without names: `store` and `filter` of a JobOrder for each store, phase and cause.
  Result<std::vector<Object>> filters();
  Result<std::vector<Answer>> filtered(size_t limit);
  // The groups of GET dead-letters in the selected stores.
  Result<std::vector<Answer>> groups();

  // Why no item is selected.
  std::string why_none() const;
  const Object& filter() const { return filter_; }
  // The names and stores of the subscribers, if the options name one outbox.
  std::vector<std::pair<std::string, Answer>> subscribers() const;
  const Answer& stores() const { return stores_; }
  const std::vector<Answer>& selected() const { return selected_; }
  // The same selection in another store, and with a `phase` only in that.
  DeadItems within(const Answer& store, const std::string& phase) const;
  // False if a store could not be read. That has been printed.
  bool complete() const { return complete_; }

 private:
  DeadItems(Client& client, const Options& options) : client_(client), options_(options) {}
  Result<bool> fits(const Answer& item);
  Error not_found(const std::string& name, bool by_id);
  bool has_cause(const Answer& item) const;

  Client& client_;
  const Options& options_;
  Answer stores_;
  std::vector<Answer> selected_;
  Object filter_;
  bool complete_ = true;
};

// "row", "saga", "group" or "timer".
std::string noun_of(Scope scope);
// An error if `name` is the id or key of several items that have nothing else in common.
Result<void> check_meaning(const std::string& name, bool by_id, const std::vector<Answer>& items);

}  // namespace drom::cli::operate
