#include "sql/inbox/inbox_janitor.hpp"

#include "drom/spi/build_context.hpp"
#include "rt/task_group.hpp"
#include "sql/dialect/syntax.hpp"

namespace drom {
namespace {

constexpr int64_t kChunk = 1000;
constexpr milliseconds kBetweenChunks{200};
constexpr milliseconds kBetweenRounds{60'000};
constexpr milliseconds kStopLimit{5000};

// By the database's clock, which has also written created_at.
std::string purge_statement(const sql::Syntax& syntax, const std::string& table,
                            const std::string& key) {
  // SQLite: all times in this table have one format, and a comparison of texts uses the index.
  const std::string old = syntax.sqlite()
                              ? "created_at < " + syntax.after_ms("-$1")
                              : syntax.older_than_ms("created_at", sql::ColumnKind::instant, "$1");
  const std::string oldest =
      table + " WHERE " + old + " ORDER BY created_at LIMIT " + std::to_string(kChunk);
  if (syntax.mysql()) return "DELETE FROM " + oldest;  // it cannot read the table it deletes from
  return "DELETE FROM " + table + " WHERE (" + key + ") IN (SELECT " + key + " FROM " + oldest +
         ")";
}

struct Retention {
  std::string name;
  InboxJanitor janitor;
  TaskGroup tasks;
};

async<Result<void>> start_retention(std::shared_ptr<Retention> work) {
  work->tasks.spawn(work->name, work->janitor.run());
  co_return Result<void>();
}

async<> stop_retention(std::shared_ptr<Retention> work) {
  work->janitor.stop();
  const bool ended = co_await work->tasks.wait(kStopLimit);
  if (!ended) work->tasks.cancel();
}

}  // namespace

void run_with_engine(InboxJanitor janitor, const std::string& title, BuildContext& context) {
  const auto work = std::make_shared<Retention>(
      title, std::move(janitor), TaskGroup(context.io(), context.clock(), context.log()));
  context.on_start(title, [work] { return start_retention(work); });
  context.on_stop(title, [work] { return stop_retention(work); });
}

InboxJanitor::InboxJanitor(sql::Database& database, Clock& clock, Log& log, std::string table,
                           milliseconds retention, std::string key_columns)
    : database_(database),
      clock_(clock),
      log_(log),
      table_(std::move(table)),
      key_columns_(std::move(key_columns)),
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
      purge_statement(sql::Syntax::of(database_.dialect()), table_, key_columns_),
      std::move(params));
  if (!deleted) co_return std::move(deleted.error());
  co_return deleted->affected == kChunk;
}

}  // namespace drom
