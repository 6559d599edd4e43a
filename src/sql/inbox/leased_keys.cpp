#include "sql/inbox/leased_keys.hpp"

#include "base/error_reason.hpp"
#include "spi/load/call_sites.hpp"

namespace drom {
namespace {

constexpr std::string_view kLeases = "drom.leases";
constexpr milliseconds kTerm{10'000};
constexpr milliseconds kRenewAfter{2000};
constexpr milliseconds kAskAgain{50};

List row_of(const std::string& name) { return {Value(kLeases), Value(name)}; }

}  // namespace

LeasedKeys::LeasedKeys(IdempotentRepository& keys, sql::Database& database, Statements statements,
                       Leases& leases, Clock& clock)
    : keys_(keys),
      database_(database),
      sql_(std::move(statements)),
      leases_(leases),
      clock_(clock) {
  const sql::Syntax& syntax = sql::Syntax::of(database.dialect());
  has_rows_ = !syntax.embedded;
  remove_expired_ =
      sql_.remove + " AND " + syntax.older_than_ms("created_at", sql::ColumnKind::instant, "$3");
}

std::string LeasedKeys::lease_name(std::string_view consumer, std::string_view key) const {
  return call_digest(sql_.shared_consumer.empty() ? consumer : sql_.shared_consumer, key);
}

async<Result<void>> LeasedKeys::acquire(std::string name) {
  const SteadyTime limit = clock_.steady() + 2 * kTerm;
  while (has_rows_) {
    const SteadyTime asked_at = clock_.steady();
    const Result<sql::Rows> inserted = co_await database_.execute(sql_.insert, row_of(name));
    if (!inserted) co_return inserted.error();
    if (inserted->affected == 1) {
      leases_.at(name).written_at = asked_at;
      break;
    }
    List row = row_of(name);
    row.emplace_back(int64_t{kTerm.count()});
    const Result<sql::Rows> expired = co_await database_.execute(remove_expired_, std::move(row));
    if (!expired && expired.error().reason != ErrorReason::missing) co_return expired.error();
    has_rows_ = expired.ok();
    if (clock_.steady() >= limit) {
      Error busy(ErrorKind::transient, "another process is still handling the same message",
                 "deliver it again later");
      busy.blame = Blame::nobody;
      co_return busy;
    }
    if (expired && expired->affected == 0) co_await clock_.sleep(kAskAgain);
  }
  co_return Result<void>();
}

async<> LeasedKeys::release(std::string name) {
  if (std::exchange(leases_.at(name).written_at, SteadyTime::max()) != SteadyTime::max()) {
    // A lease that stays ends by itself.
    [[maybe_unused]] const Result<sql::Rows> removed =
        co_await database_.execute(sql_.remove, row_of(name));
  }
  leases_.erase(name);
}

async<Result<bool>> LeasedKeys::add(std::string_view consumer, std::string_view key,
                                    Exchange& exchange) {
  const std::string name = lease_name(consumer, key);
  if (!leases_.emplace(name, Lease{exchange.serial}).second) co_return false;
  const Result<void> acquired = co_await acquire(name);
  Result<bool> known = false;
  if (acquired) known = co_await keys_.contains(consumer, key);
  if (acquired && known && !*known) co_return true;
  co_await release(name);
  if (!acquired) co_return acquired.error();
  if (!known) co_return known;
  co_return false;
}

async<Result<void>> LeasedKeys::confirm(std::string_view consumer, std::string_view key,
                                        Exchange& exchange) {
  const Result<bool> stored = co_await keys_.add(consumer, key, exchange);
  Result<void> out;
  if (stored) out = co_await keys_.confirm(consumer, key, exchange);
  if (Result<void> freed = co_await remove(consumer, key, exchange); !freed) co_return freed;
  if (!stored) co_return stored.error();
  co_return out;
}

async<Result<void>> LeasedKeys::remove(std::string_view consumer, std::string_view key,
                                       Exchange& exchange) {
  const auto lease = leases_.find(lease_name(consumer, key));
  if (lease != leases_.end() && lease->second.owner == exchange.serial)
    co_await release(lease->first);
  co_return Result<void>();
}

// By DELETE and INSERT, since the inbox needs no right to update.
async<Result<milliseconds>> LeasedKeys::renew() {
  const SteadyTime now = clock_.steady();
  std::vector<sql::Command> commands;
  for (auto& [name, lease] : leases_) {
    if (lease.written_at > now - kRenewAfter) continue;
    commands.push_back({sql_.remove, row_of(name)});
    commands.push_back({sql_.insert, row_of(name)});
  }
  if (commands.empty()) co_return kRenewAfter;
  const Result<std::vector<sql::Rows>> renewed =
      co_await database_.execute_all(std::move(commands));
  if (!renewed) co_return renewed.error();
  co_return kRenewAfter;
}

}  // namespace drom
