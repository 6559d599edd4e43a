#include "outbox/relay/standby_wait.hpp"

#include "outbox/table/log_sql.hpp"
#include "spi/forwarding.hpp"
#include "sql/column.hpp"

namespace drom::outbox {
namespace {

constexpr Backoff kAskStandbys{milliseconds(1), 1.5, milliseconds(200), 0};
constexpr milliseconds kStandbyPatience{5000};

// Backups replay nothing, and a logical subscriber cannot be promoted.
constexpr const char* kStandbys =
    "SELECT count(*) FROM pg_stat_replication AS r WHERE r.replay_lsn IS NOT NULL AND NOT EXISTS "
    "(SELECT 1 FROM pg_replication_slots WHERE active_pid = r.pid AND slot_type = 'logical')";
// For the position $1, or the present one. An asynchronous commit is visible before it is written.
constexpr const char* kFlushed =
    "SELECT {history}, p.at::text, ({standbys} AND r.flush_lsn >= p.at), "
    "pg_current_wal_flush_lsn() >= p.at "
    "FROM (SELECT coalesce($1::text::pg_lsn, pg_current_wal_insert_lsn()) AS at) AS p";
// The server passes its log on when a transaction that has written commits. A row lock is a write.
constexpr const char* kForceFlush = "SELECT 1 FROM drom_lease LIMIT 1 FOR UPDATE SKIP LOCKED";

class StandbyWait final : public ForwardingConsumer {
 public:
  StandbyWait(std::unique_ptr<Consumer> relay, const OutboxServices& services,
              const OutboxOptions& options)
      : ForwardingConsumer(std::move(relay)),
        s_(services),
        uri_(options.uri),
        wanted_(options.standbys_min),
        again_(s_.clock.make_alarm()) {}

  async<Result<void>> open() override {
    stopped_ = false;
    const Result<int64_t> visible = co_await count_standbys(s_.database);
    if (!visible) co_return visible.error();
    const Result<sql::Rows> now = co_await ask(Value());
    if (!now) co_return now.error();
    history_ = now->rows.at(0)[0];
    co_return co_await inner_->open();
  }

  void stop() override {
    stopped_ = true;
    again_->ring();
    inner_->stop();
  }

  async<Result<Batch>> poll(size_t max) override {
    Result<Batch> batch = co_await inner_->poll(max);
    if (!batch || batch->empty()) co_return batch;
    const Result<void> waited = co_await wait();
    if (waited && !stopped_) co_return batch;
    std::vector<Receipt> receipts;
    for (Exchange& exchange : *batch) receipts.push_back({std::move(exchange), Outcome::released});
    const Result<void> released = co_await inner_->settle(std::move(receipts));
    if (!waited || !released) co_return (waited ? released : waited).error();
    co_return Batch();
  }

 private:
  async<Result<sql::Rows>> ask(Value position) {
    return s_.database.execute(flushed_, {std::move(position)});
  }

  // All that the relay has read so far is before the position of the first answer.
  async<Result<void>> wait() {
    const SteadyTime tell_at = s_.clock.steady() + kStandbyPatience;
    bool told = false;
    Value position;
    for (int round = 1; !stopped_; ++round) {
      Result<sql::Rows> found = co_await ask(position);
      if (!found) co_return found.error();
      const List row = std::move(found->rows.at(0));
      // Reopening the relay drops all that it has read from the former server.
      if (row[0] != history_)
        co_return Error(ErrorKind::not_connected,
                        "the database has failed over or restarted, so the outbox is read anew");
      position = row[1];
      if (sql::integer(row[2]) >= wanted_) break;
      if (round > 1 && row[3] != Value(true))
        found = co_await s_.database.execute(kForceFlush, List());
      if (!found) co_return found.error();
      if (s_.clock.steady() >= tell_at && !std::exchange(told, true))
        s_.log.warn(uri_, "events wait for minStandbys=" + std::to_string(wanted_) + ": " +
                              row[2].to_text() +
                              " standbys have flushed them; see pg_stat_replication");
      co_await again_->wait(kAskStandbys.delay(round, 0));
    }
    if (told && !stopped_) s_.log.info(uri_, "the standbys have caught up");
    co_return Result<void>();
  }

  OutboxServices s_;
  std::string uri_;
  int64_t wanted_;
  std::string flushed_ =
      sql::fill(kFlushed, {{"history", std::string(kServerHistory)}, {"standbys", kStandbys}});
  std::unique_ptr<Alarm> again_;
  Value history_;
  bool stopped_ = false;
};

}  // namespace

async<Result<int64_t>> count_standbys(sql::Database& database) {
  std::string text = "SELECT (" + std::string(kStandbys) +
                     "), pg_has_role('pg_read_all_stats', 'USAGE'), quote_ident(current_user)";
  const Result<sql::Rows> found = co_await database.execute(std::move(text), List());
  if (!found) co_return found.error();
  const List& row = found->rows.at(0);
  if (row[1] == Value(true)) co_return sql::integer(row[0]);
  co_return Error(ErrorKind::config, "minStandbys: this role cannot see how far the standbys are",
                  "GRANT pg_read_all_stats TO " + row[2].to_text());
}

std::unique_ptr<Consumer> waiting_for_standbys(std::unique_ptr<Consumer> relay,
                                               const OutboxServices& services,
                                               const OutboxOptions& options) {
  if (options.standbys_min == 0) return relay;
  return std::make_unique<StandbyWait>(std::move(relay), services, options);
}

}  // namespace drom::outbox
