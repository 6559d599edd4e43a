// Finds rows that a poll returns again although the poll before has marked them. That can be meant,
// so it is a guess, and a stall only if it keeps other rows out of a limited poll. Event loop thread
// only.
#pragma once

#include <algorithm>
#include <optional>
#include <utility>

#include "connectors/sql/sql_missed_marks.hpp"

namespace drom::sqlc {

class RepeatWatch {
 public:
  MissedMarks missed;

  void poll_begins(bool has_rows) {
    last_before_ = std::exchange(last_, std::nullopt);
    if (!std::exchange(has_first_, false)) first_polls_ = 0;
    if (has_rows && last_before_) return;
    repeats_ = false;
    since_ = kNotWaiting;
  }
  bool awaits_first() const { return !has_first_; }
  // For the first marked row of a poll. Another process can have set it back once.
  bool keeps_coming(int64_t row) {
    has_first_ = true;
    first_polls_ = std::exchange(first_, row) == row ? first_polls_ + 1 : 1;
    return first_polls_ >= kPollsOfDoubt;
  }
  // A limited poll has another last row as soon as any row leaves it.
  void ended_with(int64_t row, bool hides_rows, SteadyTime now) {
    last_ = row;
    repeats_ = row == last_before_;
    since_ = repeats_ && hides_rows ? std::min(since_, now) : kNotWaiting;
  }
  bool repeats() const { return repeats_; }

  DueWork due_work() const {
    return {
        kNotWaiting, since_,
        "each poll is full of the rows that the one before has marked, so later rows are not read (check that onConsume, "
        "onConsumeFailed or onConsumeBatchComplete takes a row out of the query; if this is meant, set "
        "drom.stallAfter.ID=off for the route)"};
  }

 private:
  static constexpr int64_t kPollsOfDoubt = 3;

  int64_t first_ = 0, first_polls_ = 0;  // that row, and the polls in a row that have had it
  bool has_first_ = false;
  std::optional<int64_t> last_, last_before_;
  bool repeats_ = false;
  SteadyTime since_ = kNotWaiting;
};

}  // namespace drom::sqlc
