#include "sql/inbox/inbox_janitor.hpp"

#include "spi/engine_task.hpp"
#include "sql/dialect/syntax.hpp"

namespace drom {
namespace {

constexpr int64_t kChunk = 1000;
constexpr milliseconds kBetweenChunks{200};
constexpr milliseconds kBetweenRounds{60'000};
constexpr int kWaitsMax = 10;
constexpr milliseconds kStopLimit{5000};

// By the database's clock, which has also written created_at.
std::string purge_statement(const sql::Syntax& syntax, const std::string& table,
                            const std::string& key) {
  // SQLite: all times in this table have one format, and a comparison of texts uses the index.
  const std::string old = syntax.dynamic_types
                              ? "created_at < " + syntax.after_ms("-$1")
                              : syntax.older_than_ms("created_at", sql::ColumnKind::instant, "$1");
  return syntax.delete_some(table, key, old, "created_at", std::to_string(kChunk));
}

async<Result<milliseconds>> purge_round(InboxJanitor janitor, bool waits) {
  if (waits) co_return kBetweenRounds;
  const Result<bool> more = co_await janitor.purge();
  if (!more) co_return more.error();
  co_return *more ? kBetweenChunks : kBetweenRounds;
}

}  // namespace

void run_with_engine(const InboxJanitor& janitor, const std::string& title, BuildContext& context,
                     std::shared_ptr<const int> awaited) {
  run_with_engine(title,
                  {.round =
                       [janitor, awaited = std::move(awaited), waits = 0]() mutable {
                         return purge_round(janitor,
                                            awaited && *awaited > 0 && ++waits <= kWaitsMax);
                       },
                   .retry = kBetweenRounds,
                   .category = "inbox",
                   .failure = "old keys of " + janitor.table + " stay: "},
                  kStopLimit, context);
}

async<Result<bool>> InboxJanitor::purge() const {
  List params;
  params.emplace_back(int64_t{retention.count()});
  Result<sql::Rows> deleted = co_await database.execute(
      purge_statement(sql::Syntax::of(database.dialect()), table, key_columns), std::move(params));
  if (!deleted) co_return std::move(deleted.error());
  co_return deleted->affected == kChunk;
}

}  // namespace drom
