#include "sql/inbox/inbox_janitor.hpp"

#include "sql/dialect/syntax.hpp"

namespace drom {
namespace {

constexpr int64_t kChunk = 1000;
constexpr milliseconds kBetweenChunks{200};
constexpr milliseconds kBetweenRounds{60'000};

// By the database's clock, which has also written created_at.
std::string purge_statement(const sql::Syntax& syntax, const std::string& table) {
  // SQLite: all times in this table have one format, and a comparison of texts uses the index.
  const std::string old = syntax.sqlite()
                              ? "created_at < " + syntax.after_ms("-$1")
                              : syntax.older_than_ms("created_at", sql::ColumnKind::instant, "$1");
  const std::string oldest =
      table + " WHERE " + old + " ORDER BY created_at LIMIT " + std::to_string(kChunk);
  if (syntax.mysql()) return "DELETE FROM " + oldest;  // it cannot read the table it deletes from
  return "DELETE FROM " + table +
         " WHERE (consumer, message_id) IN (SELECT consumer, message_id FROM " + oldest + ")";
}

}  // namespace

InboxJanitor::InboxJanitor(sql::Database& database, Clock& clock, Log& log, std::string table,
                           milliseconds retention)
    : database_(database),
      clock_(clock),
      log_(log),
      table_(std::move(table)),
      retention_(retention),
      stopped_(clock_.make_alarm()) {}

void InboxJanitor::stop() {
  stopping_ = true;
  stopped_->ring();
}

async<> InboxJanitor::run() {
  bool down = false;
  while (!stopping_) {
    Result<bool> more = co_await purge();
    if (!more && !down)
      log_.warn("inbox", "old keys of " + table_ + " stay: " + more.error().message());
    down = !more;
    const bool at_once = more.ok() && *more;
    co_await stopped_->wait(at_once ? kBetweenChunks : kBetweenRounds);
  }
}

async<Result<bool>> InboxJanitor::purge() {
  List params;
  params.emplace_back(int64_t{retention_.count()});
  Result<sql::Rows> deleted = co_await database_.execute(
      purge_statement(sql::Syntax::of(database_.dialect()), table_), std::move(params));
  if (!deleted) co_return std::move(deleted.error());
  co_return deleted->affected == kChunk;
}

}  // namespace drom
