// Which dead and parked items the options of `drom dlq` select.
#pragma once

#include "app/cli/operate/commands.hpp"

namespace drom::cli::operate {

class DeadItems {
 public:
  // Reads the stores. Both references must outlive the result.
  static Result<DeadItems> open(Client& client, const Options& options);

  bool has_names() const { return !options_.texts.empty() || !options_.ids.empty(); }
  bool has_filter() const { return !filter_.empty() || !options_.cause.empty(); }
  // Those that ids, event ids and keys name. `strict`: a name must select something, and must not
  // be the id of one item and the key of another.
  Result<std::vector<Answer>> named(bool strict, bool any_phase = false);
  // Without names: `store` and `filter` of a JobOrder for each store, phase and cause.
  Result<std::vector<Object>> filters();
  // The groups of GET dead-letters in the selected stores.
  Result<std::vector<Answer>> groups();

  // Why no item is selected.
  std::string why_none() const;
  const Answer& stores() const { return stores_; }
  // False if a store could not be read. That has been printed.
  bool complete() const { return complete_; }

 private:
  DeadItems(Client& client, const Options& options) : client_(client), options_(options) {}
  Result<std::vector<Answer>> find(const std::string& name, bool by_id, bool any_phase);
  Error not_found(const std::string& name, bool by_id);
  bool has_cause(const Answer& item) const;

  Client& client_;
  const Options& options_;
  Answer stores_;
  std::vector<Answer> selected_;
  Object filter_;
  bool complete_ = true;
};

}  // namespace drom::cli::operate
