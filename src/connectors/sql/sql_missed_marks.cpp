#include "connectors/sql/sql_missed_marks.hpp"

#include "drom/rt/unit_of_work.hpp"
#include "machines/verdict.hpp"
#include "sql/schemas.hpp"

namespace drom::sqlc {
namespace {

async<Result<std::vector<sql::Rows>>> try_out(sql::Database& database, std::string schema,
                                              std::vector<sql::Command> marks) {
  UnitOfWork unit;
  Exchange trial;
  trial.unit = &unit;
  async<Result<std::vector<sql::Rows>>> run =
      schema.empty() ? sql::execute_all(trial, database, std::move(marks))
                     : sql::execute_in_schema(trial, database, std::move(schema), std::move(marks));
  Result<std::vector<sql::Rows>> out = co_await std::move(run);
  co_await unit.rollback();
  co_return out;
}

}  // namespace

int64_t MissedMarks::hash_of(const sql::Command& mark) {
  return message_number(mark.sql + Value(mark.params).to_text());
}

void MissedMarks::note(int64_t row, sql::Command mark) {
  const int64_t hash = hash_of(mark);
  marks_[hash] = {std::move(mark), row, std::ranges::binary_search(unfound_, hash)};
}

async<Result<std::vector<bool>>> MissedMarks::review(sql::Database& database, std::string schema,
                                                     std::vector<Found> rows, SteadyTime now,
                                                     Log& log, std::string uri) {
  std::map<int64_t, int64_t> by_row;
  for (const auto& [hash, miss] : marks_) by_row[miss.row] = hash;
  std::vector<std::pair<size_t, int64_t>> returned;
  std::vector<sql::Command> marks;
  for (size_t i = 0; i < rows.size(); ++i) {
    const auto same = by_row.find(rows[i].row);
    const auto at = marks_.find(same == by_row.end() ? rows[i].mark : same->second);
    if (at == marks_.end() || (same == by_row.end() && !at->second.is_repeated)) continue;
    returned.emplace_back(i, at->first);
    marks.push_back(at->second.mark);
  }
  Result<std::vector<sql::Rows>> tried = std::vector<sql::Rows>();
  if (!marks.empty()) tried = co_await try_out(database, std::move(schema), std::move(marks));
  if (!tried) co_return tried.error();
  std::vector<bool> held(rows.size());
  std::map<int64_t, Miss> kept;
  for (size_t i = 0; i < returned.size(); ++i) {
    if ((*tried)[i].affected > 0) continue;
    held[returned[i].first] = true;
    kept.insert(marks_.extract(returned[i].second));
  }
  unfound_.clear();
  for (const auto& [hash, miss] : std::exchange(marks_, std::move(kept))) unfound_.push_back(hash);
  if (!marks_.empty() && held_since_ == kNotWaiting) log.warn(uri, due_work().last_error);
  held_since_ = marks_.empty() ? kNotWaiting : std::min(held_since_, now);
  co_return held;
}

DueWork MissedMarks::due_work() const {
  return {
      held_since_, kNotWaiting,
      "onConsume or onConsumeFailed changes no row, so the rows that it has missed are held back (check its WHERE "
      "clause, and that no row-level policy or trigger keeps it from changing them)"};
}

}  // namespace drom::sqlc
