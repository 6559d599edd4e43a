// Keeps a copy of the database from sending to the customers of the original. The table `home` has
// one row: the option `environment` of the first process that had it, and the name of the database.
// A process for which either differs sends nothing. Event loop thread only.
#pragma once

#include "connectors/webhook/customers/tables.hpp"
#include "machines/due_work.hpp"

namespace drom::webhooks {

class CopyGuard {
 public:
  // Without `environment`, only the name of the database is compared.
  CopyGuard(const Tables& tables, std::optional<std::string> environment, Clock& clock);

  // Adds the question, whose row has fewer columns than that of an endpoint.
  void ask(durable::Trip& trip) const;
  // Takes its row out of the answers of such a trip.
  void judge(std::vector<List>& rows);
  // Both, in a trip of its own.
  async<Result<void>> read(Exchange& caller);
  // The same, and writes the row if there is none, and `environment` is not empty.
  async<Result<void>> check(Exchange& caller);
  // Makes this the original. Returns the environment and the database; empty: there is no guard.
  async<Result<std::string>> claim(Exchange& caller);

  // Why nothing is sent; empty if this is no copy.
  const std::string& objection() const { return objection_; }
  DueWork due_work() const { return {.unmoved_since = since_, .last_error = objection_}; }

 private:
  async<Result<void>> write(Exchange& caller, bool anew);

  const Tables& tables_;
  Clock& clock_;
  bool knows_environment_;
  std::string environment_, own_name_, question_, home_, objection_;
  SteadyTime since_ = kNotWaiting;
};

}  // namespace drom::webhooks
