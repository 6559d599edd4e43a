#include "outbox/table/visible_commits.hpp"

#include <algorithm>
#include <set>

#include "drom/rt/clock.hpp"
#include "machines/backoff.hpp"
#include "sql/column.hpp"

namespace drom::outbox {
namespace {

constexpr Backoff kAskAgain{milliseconds(1), 1.5, milliseconds(100), 0};
constexpr milliseconds kSettingLife{200};

// The first row says whether commits wait for standbys. A transaction holds the lock on its own id
// until it is visible.
constexpr const char* kRunning =
    "SELECT (current_setting('synchronous_standby_names') <> '')::int::bigint, 0 UNION ALL "
    "SELECT transactionid::text::bigint, 1 FROM pg_locks WHERE current_setting('synchronous_standby_names') <> '' "
    "AND locktype = 'transactionid' AND mode = 'ExclusiveLock' AND granted ORDER BY 2";

class VisibleCommits final : public sql::ReplicationStream {
 public:
  VisibleCommits(std::unique_ptr<sql::ReplicationStream> stream, sql::Database& database,
                 Clock& clock)
      : stream_(std::move(stream)), database_(database), clock_(clock) {}

  async<Result<void>> start(std::string slot, std::string publication,
                            sql::WalContent content) override {
    return stream_->start(std::move(slot), std::move(publication), content);
  }
  void interrupt() override {
    stream_->interrupt();
    again_->ring();
  }
  void confirm(sql::Lsn lsn) override { stream_->confirm(lsn); }
  Result<void> keep_alive() override { return stream_->keep_alive(); }

  async<Result<std::vector<sql::WalEvent>>> read(size_t max, milliseconds timeout) override {
    if (held_.empty()) {
      Result<std::vector<sql::WalEvent>> events = co_await stream_->read(max, timeout);
      if (!events || clock_.steady() < asynchronous_until_ ||
          std::ranges::none_of(*events, is_begin))
        co_return events;
      held_ = std::move(*events);
      rounds_ = 0;
    } else {
      if (const Result<void> alive = stream_->keep_alive(); !alive) co_return alive.error();
      co_await again_->wait(kAskAgain.delay(++rounds_, 0));
    }
    const SteadyTime asked_at = clock_.steady();
    const Result<sql::Rows> found = co_await database_.execute(kRunning, List());
    if (!found) co_return found.error();
    if (sql::integer(found->rows.at(0)[0]) == 0) asynchronous_until_ = asked_at + kSettingLife;
    std::set<int64_t> running;
    for (size_t i = 1; i < found->rows.size(); ++i) running.insert(sql::integer(found->rows[i][0]));
    const auto waiting = std::ranges::find_if(held_, [&](const sql::WalEvent& event) {
      return is_begin(event) && running.contains(event.xid);
    });
    std::vector<sql::WalEvent> out(std::make_move_iterator(held_.begin()),
                                   std::make_move_iterator(waiting));
    held_.erase(held_.begin(), waiting);
    co_return out;
  }

 private:
  static bool is_begin(const sql::WalEvent& event) {
    return event.kind == sql::WalEvent::Kind::begin;
  }

  std::unique_ptr<sql::ReplicationStream> stream_;
  sql::Database& database_;
  Clock& clock_;
  std::unique_ptr<Alarm> again_ = clock_.make_alarm();
  std::vector<sql::WalEvent> held_;
  SteadyTime asynchronous_until_ = SteadyTime::min();
  int rounds_ = 0;
};

}  // namespace

std::unique_ptr<sql::ReplicationStream> only_visible_commits(
    std::unique_ptr<sql::ReplicationStream> stream, sql::Database& database, Clock& clock) {
  return std::make_unique<VisibleCommits>(std::move(stream), database, clock);
}

}  // namespace drom::outbox
