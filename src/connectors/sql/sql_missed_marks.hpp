// Holds back the rows that a poll finds again after their mark has changed no row. Such a row could
// also be a new one with the same values, so it is never marked without running. Its mark is only tried
// and rolled back, and the row runs again once that would succeed. Event loop thread only.
#pragma once

#include <map>

#include "drom/rt/log.hpp"
#include "drom/sql/database.hpp"
#include "machines/due_work.hpp"

namespace drom::sqlc {

class MissedMarks {
 public:
  // `row` is the hash of its values.
  void note(int64_t row, sql::Command mark);
  bool empty() const { return marks_.empty(); }
  size_t size() const { return marks_.size(); }

  // A row of a poll. Its values can change with each poll, as with now() in the query.
  struct Found {
    int64_t row = 0;
    int64_t mark = 0;  // hash_of() its mark, if that follows from the row alone
  };
  static int64_t hash_of(const sql::Command& mark);
  // Returns which of the rows are held, and forgets all others.
  async<Result<std::vector<bool>>> review(sql::Database& database, std::string schema,
                                          std::vector<Found> rows, SteadyTime now, Log& log,
                                          std::string uri);
  DueWork due_work() const;

 private:
  struct Miss {
    sql::Command mark;
    int64_t row = 0;
    bool is_repeated = false;  // with other values of the row
  };

  std::map<int64_t, Miss> marks_;  // by hash_of()
  std::vector<int64_t> unfound_;   // the marks of the poll before whose rows have not come back
  SteadyTime held_since_ = kNotWaiting;
};

}  // namespace drom::sqlc
