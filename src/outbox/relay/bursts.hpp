// The option fairBy: while the rows that a relay reads belong to a few values of a header, such as
// one customer, it also reads the first rows of all other values. Owned by the store; event loop
// thread.
#pragma once

#include <set>

#include "drom/rt/clock.hpp"
#include "outbox/table/sql.hpp"

namespace drom::outbox {

class Bursts {
 public:
  Bursts(std::string header, const Syntax& syntax, Clock& clock)
      : header_(std::move(header)), syntax_(syntax), clock_(clock) {}

  // `read` has given `rows`, and the table has more. Returns it without the rows of the bursts, if
  // there are any and it is time for that.
  std::optional<sql::Command> past(const std::vector<List>& rows, sql::Command read);
  // Puts what that has found before the rows of the bursts. `full`: it has left rows out.
  void add(std::vector<List> found, bool full, std::vector<List>& rows);
  // The backlog has ended.
  void forget() { later_.clear(); }

 private:
  std::set<std::string> bursts_in(const std::vector<List>& rows) const;
  std::string value_in(std::string_view headers) const;

  std::string header_;
  const Syntax& syntax_;
  Clock& clock_;
  // Members of the column `headers`, as they are spelt there.
  std::set<std::string> left_out_;
  std::set<std::string> later_;  // those of the bursts behind the first ones
  SteadyTime began_{}, next_{};
};

}  // namespace drom::outbox
