#include "durable/bucket_owner.hpp"

#include <boost/asio/io_context.hpp>

#include "base/text.hpp"
#include "rt/virtual_time.hpp"
#include "sql/lease/prefix.hpp"
#include "sql/lease/rows.hpp"

namespace drom::durable {
namespace {

constexpr milliseconds kRetry{500};
constexpr milliseconds kCloseLimit{2000};

std::string channel_of(std::string_view resource) {
  return "drom_" + std::to_string(stable_hash(resource));
}

std::string lock_path(const std::string& file, std::string_view resource) {
  return file + "-" + channel_of(resource) + ".lock";
}

// A test skips days of virtual time, and no other process shares its SQLite database.
BucketOwner::Options paced(BucketOwner::Options options, const sql::Database& database,
                           const Shard& shard) {
  if (sql::Syntax::of(database.dialect()).embedded && VirtualTime::of(shard.io).passed_ms)
    options.lease = options.poll = std::chrono::hours(24);
  return options;
}

milliseconds until_renewal(const BucketLease& lease, const Clock& clock) {
  return std::chrono::ceil<milliseconds>(lease.due() - clock.steady());
}

}  // namespace

// FNV-1a. Its high bits are folded in, because the low ones select the bucket.
int64_t stable_hash(std::string_view key) {
  const uint64_t hash = fnv1a(key);
  return static_cast<int64_t>((hash ^ (hash >> 32)) & INT64_MAX);
}

std::string is_alive(const sql::Syntax& syntax, std::string_view resource, std::string_view owner) {
  return syntax.fill(
      "EXISTS (SELECT 1 FROM drom_lease AS hb WHERE hb.resource = {member} AND hb.bucket = -1 AND "
      "NOT {expired})",
      {{"member", syntax.stores.member_of(syntax.cast(resource, "text"), owner)},
       {"expired", syntax.is_past("hb.expires_at")}});
}

async<Result<milliseconds>> leased_for(sql::Database& database, std::string table,
                                       std::string resource) {
  const Result<std::string> prefix = co_await sql::lease_prefix(database, std::move(table));
  if (!prefix) co_return prefix.error();
  const sql::Syntax& syntax = sql::Syntax::of(database.dialect());
  List params{*prefix + resource};
  const Result<sql::Rows> rows = co_await database.execute(
      "SELECT max(" + syntax.ms_until("lease_end") + ") FROM (SELECT " + syntax.stores.lease_end() +
          " AS lease_end FROM (SELECT resource, owner, max(expires_at) AS expires_at "
          "FROM drom_lease WHERE resource = $1 AND owner <> '' GROUP BY resource, owner) AS drom_lease) AS owners",
      std::move(params));
  if (!rows) co_return rows.error();
  const milliseconds left(std::max<int64_t>(0, rows->rows[0][0].to_int().value_or(0)));
  if (left.count() == 0 || !syntax.embedded) co_return left;
  const Result<std::string> file = co_await sql::sqlite_file(database);
  if (!file) co_return file.error();
  if (file->empty()) co_return left;
  const Result<bool> unlocked = sql::RelayLock(lock_path(*file, resource)).try_acquire();
  co_return unlocked && *unlocked ? milliseconds(0) : left;
}

void announce(sql::Database& database, std::string_view resource) {
  database.signal(channel_of(resource));
}

BucketOwner::BucketOwner(sql::Database& database, const Shard& shard, Options options)
    : database_(database),
      shard_(shard),
      options_(paced(std::move(options), database, shard)),
      id_(Rng(entropy_seed() ^ shard.rng.next()).uuid()),
      table_(database, options_.resource, id_),
      lease_(options_.lease),
      news_(shard.clock.make_alarm()),
      renewal_(shard.clock, shard.log,
               {.round = [this] { return renewal_round(); },
                .retry = std::min(kRetry, options_.lease / 6),
                .category = options_.resource,
                .failure = "due work waits: "}),
      tasks_(shard.io, shard.clock, shard.log) {}

async<Result<void>> BucketOwner::open() {
  if (open_) co_return Result<void>();
  if (sql::Syntax::of(database_.dialect()).embedded) {
    const Result<std::string> file = co_await sql::sqlite_file(database_);
    if (!file) co_return file.error();
    if (!file->empty()) lock_ = std::make_unique<sql::RelayLock>(lock_path(*file, resource()));
  }
  const Result<std::string> prefix = co_await sql::lease_prefix(database_, options_.table);
  if (!prefix) co_return prefix.error();
  table_.set_prefix(*prefix);
  Result<void> renewed;
  if (lock_) renewed = co_await lock_file();
  // The holder of the lock file is alone, whatever heartbeats dead processes have left.
  if (renewed && (!lock_ || !lock_->held())) renewed = co_await table_.check_releases();
  if (renewed) renewed = co_await renew();
  if (!renewed) co_return renewed;
  open_ = true;
  tasks_.spawn(resource(), leave_after(renewal_.run(until_renewal(lease_, shard_.clock))));
  tasks_.spawn(resource(), listen());
  co_return renewed;
}

async<> BucketOwner::close() {
  wake();
  if (!std::exchange(open_, false)) co_return;
  renewal_.stop();
  announce(database_, resource());
  co_await tasks_.stop(kCloseLimit, kCloseLimit);
  lease_.clear();
  if (lock_) lock_->release();
}

// Whoever has buckets had the lock. That process is dead, so its heartbeat ends at once.
async<Result<void>> BucketOwner::lock_file() {
  const Result<bool> locked = lock_->try_acquire();
  if (!locked) co_return locked.error();
  if (!*locked) co_return Result<void>();
  const Result<sql::Rows> ended =
      co_await database_.run(sql::lease_rows::end_heartbeats(resource()));
  if (ended) co_return Result<void>();
  lock_->release();
  co_return ended.error();
}

async<Result<void>> BucketOwner::renew() {
  if (lock_ && !lock_->held()) {
    Result<void> tried = co_await lock_file();
    if (!tried) co_return tried;
  }
  LeaseRequest request = lease_.request(load_);
  if (lock_ && !lock_->held()) request.claim = 0;
  const auto takeover = lock_ ? sql::Leases::Takeover::any : sql::Leases::Takeover::expired;
  const SteadyTime asked = shard_.clock.steady();
  Result<LeaseAnswer> answer = co_await table_.update(std::move(request), options_.lease, takeover);
  if (!answer) co_return answer.error();
  answer->asked = asked;
  const std::vector<int64_t> before = serving();
  lease_.granted(*answer, shard_.clock.steady());
  if (answer->went_back) {
    ++steps_back_;
    shard_.log.warn(resource(),
                    "the database has gone back in time (a failover or restore?); the stored work "
                    "is read again, and what was done since can be repeated");
  }
  if (answer->went_back || serving() != before) wake();
  co_return Result<void>();
}

async<Result<milliseconds>> BucketOwner::renewal_round() {
  const Result<void> renewed = co_await renew();
  if (!renewed) co_return renewed.error();
  co_return until_renewal(lease_, shard_.clock);
}

async<> BucketOwner::leave_after(async<> renewals) {
  co_await std::move(renewals);
  // After a failure the leases expire by themselves.
  [[maybe_unused]] const Result<void> left = co_await table_.leave();
}

async<> BucketOwner::listen() {
  const std::string channel = channel_of(resource());
  while (open_) {
    co_await database_.wait(channel, options_.poll);
    wake();
  }
}

std::vector<int64_t> BucketOwner::serving() const {
  if (!lease_.valid(shard_.clock.steady())) return {};
  const std::vector<int> buckets = lease_.serving();
  return {buckets.begin(), buckets.end()};
}

bool BucketOwner::holds(int bucket) const {
  return lease_.valid(shard_.clock.steady()) && lease_.token(bucket);
}

void BucketOwner::unpin(int bucket) {
  if (--load_.at(static_cast<size_t>(bucket)) > 0 || !lease_.draining(bucket)) return;
  renewal_.wake();
}

}  // namespace drom::durable
