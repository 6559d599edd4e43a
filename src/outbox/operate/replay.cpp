#include "outbox/operate/replay.hpp"

#include <algorithm>

#include "outbox/table/message.hpp"
#include "outbox/table/row_ids.hpp"
#include "sql/inbox/retention.hpp"

namespace drom::outbox {
namespace {

constexpr milliseconds kDefaultRetention = std::chrono::hours(30 * 24);

// An inbox that never forgets comes last.
bool forgets_sooner(const InboxRetention& a, const InboxRetention& b) {
  return a.keep.count() > 0 && (b.keep.count() == 0 || a.keep < b.keep);
}

}  // namespace

async<Result<std::string>> replay_warning(sql::Database& database, std::vector<milliseconds> ages,
                                          std::optional<milliseconds> retention) {
  std::string inbox = "an inbox (drom.sqlIdempotentRepository)";
  if (!retention && !ages.empty()) {
    // After an error the default applies.
    const Result<std::vector<InboxRetention>> known = co_await inbox_retentions(database);
    if (known && !known->empty()) {
      const InboxRetention& first = *std::ranges::min_element(*known, forgets_sooner);
      retention = first.keep;
      inbox = "the inbox " + first.name;
    }
  }
  const milliseconds keep = retention.value_or(kDefaultRetention);
  const auto old = std::ranges::count_if(ages, [&](milliseconds age) { return age > keep; });
  if (keep.count() == 0 || old == 0) co_return std::string();
  co_return std::to_string(old) + " of them " + (old == 1 ? "was" : "were") +
      " written more than " + to_string(keep) + " ago, which is as long as " + inbox +
      " remembers: a receiver that has had such an event already acts on it again";
}

async<Result<void>> number_replays(sql::Transaction& transaction, sql::Dialect dialect,
                                   TableShape shape, std::string rows) {
  const Syntax& syntax = Syntax::of(dialect);
  const Result<sql::Rows> found = co_await transaction.execute(
      "SELECT t.id, t.headers FROM " + shape.sql_table + " AS t WHERE " +
          is_listed(syntax, listed_rows(syntax, shape, "t")),
      List(1, Value(std::move(rows))));
  if (!found) co_return found.error();
  std::vector<sql::Command> commands;
  for (const List& row : found->rows)
    commands.push_back({"UPDATE " + shape.sql_table + " SET headers = $1 WHERE id = $2",
                        {with_next_replay(row[1]), row[0]}});
  const Result<std::vector<sql::Rows>> done = co_await transaction.execute_all(std::move(commands));
  if (!done) co_return done.error();
  co_return Result<void>();
}

}  // namespace drom::outbox
