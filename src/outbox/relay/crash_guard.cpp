#include "outbox/relay/crash_guard.hpp"

#include <algorithm>

#include "base/moment.hpp"
#include "model/attachment.hpp"
#include "spi/attachments/crash_suspect.hpp"
#include "sql/column.hpp"
#include "sql/database_clock.hpp"
#include "sql/driver.hpp"
#include "sql/lease/rows.hpp"

namespace drom::outbox {
namespace {

// The rows that were in flight at a crash are the oldest, so they come first after it.
constexpr milliseconds kArmedFor{5000};
constexpr size_t kRowsMax = 4096;
// A suspect can belong to another relay, so only so many other rows run alone to find it.
constexpr size_t kOthersAloneMax = 64;
constexpr milliseconds kNoteLife = std::chrono::hours(24);
constexpr int64_t kRowMask = 0x7fffffff;  // the column `bucket` holds the row

// A tableless event has no row id, and those of tenants repeat.
int64_t row_of(const Exchange& exchange) {
  const Headers& headers = exchange.message.headers;
  const Value* const id = headers.find("outbox.id");
  if (id && sql::integer(*id) != 0 && !headers.find("outbox.tenant"))
    return sql::integer(*id) & kRowMask;
  uint32_t hash = 0;
  for (const char c : headers.text("outbox.eventId"))
    hash = hash * 31 + static_cast<unsigned char>(c);
  return hash & kRowMask;
}

}  // namespace

async<Result<std::set<int>>> unreleased_buckets(sql::Database& database, std::string resource,
                                                std::string owner) {
  std::string text = Syntax::of(database.dialect())
                         .fill(
                             "SELECT bucket FROM drom_lease WHERE resource = $1{text} AND owner <> "
                             "'' AND owner <> $2{text}");
  List params{std::move(resource), std::move(owner)};
  sql::Command command{std::move(text), std::move(params)};
  Result<sql::Rows> rows = co_await sql::run_lease(database, std::move(command));
  if (!rows) co_return std::move(rows.error());
  std::set<int> out;
  for (const List& row : rows->rows) out.insert(static_cast<int>(sql::integer(row[0])));
  co_return out;
}

CrashGuard::CrashGuard(const OutboxServices& services, const std::string& table)
    : database_(services.database),
      clock_(services.clock),
      gate_(services.turns ? *services.turns : own_gate_),
      bare_(table + ":started"),
      resource_(bare_) {}

async<> CrashGuard::arm(size_t unmarked_max) {
  repeats_left_ = unmarked_max;
  sql::DatabaseClock time(database_, clock_, sql::Caller::Kind::lease);
  const Result<void> known = co_await time.synchronize();
  taken_over_ = known ? time.now() : WallTime::max();
  const Syntax& syntax = Syntax::of(database_.dialect());
  std::string text =
      "SELECT bucket, token, CASE WHEN " + syntax.is_past("expires_at") +
      " THEN 1 ELSE 0 END FROM drom_lease WHERE resource = " + syntax.cast("$1", "text");
  List params{resource_};
  sql::Command command{std::move(text), std::move(params)};
  const Result<sql::Rows> notes = co_await sql::run_lease(database_, std::move(command));
  if (!notes) co_return;
  crashes_.clear();
  suspects_.clear();
  std::vector<int64_t> expired;
  for (const List& note : notes->rows) {
    const int64_t row = sql::integer(note[0]);
    if (sql::integer(note[2]) != 0) {
      expired.push_back(row);
      continue;
    }
    crashes_[row] = sql::integer(note[1]);
    if (judge_crashes(sql::integer(note[1])) != AfterCrashes::run) suspects_.insert(row);
  }
  rows_left_ = kRowsMax;
  alone_left_ = suspects_.size() + kOthersAloneMax;
  until_ = clock_.steady() + kArmedFor;
  co_await erase_notes(std::move(expired));
}

size_t CrashGuard::allowed(size_t max, size_t in_flight) {
  if (!armed()) return max;
  if (alone_ && in_flight > 0) return 0;
  const SteadyTime now = clock_.steady();
  if (alone_) until_ = now + kArmedFor;
  if (now >= until_) rows_left_ = 0;
  const bool seeks = armed() && !suspects_.empty() && alone_left_ > 0;
  alone_ = seeks && in_flight > 0;
  if (!seeks) suspects_.clear();
  if (!armed()) crashes_.clear();
  if (alone_) return 0;
  return seeks ? 1 : max;
}

bool CrashGuard::may_have_run(const Exchange& exchange) {
  if (repeats_left_ == 0) return false;
  --repeats_left_;
  const Value* const created = exchange.message.headers.find("outbox.createdAt");
  const Result<WallTime> at = to_moment(created ? *created : Value());
  return at ? *at <= taken_over_ : armed();
}

int64_t CrashGuard::crashes_of(int64_t row) const {
  const auto at = crashes_.find(row);
  return at == crashes_.end() ? 0 : at->second;
}

std::string CrashGuard::set_aside(const Batch& batch) {
  const int64_t row = row_of(batch.front());
  const int64_t crashes = crashes_of(row);
  if (!suspects_.contains(row) || judge_crashes(crashes) != AfterCrashes::set_aside) return "";
  suspects_.erase(row);
  crashes_.erase(row);
  set_aside_.push_back(row);
  return crash_reason(crashes);
}

async<bool> CrashGuard::admit(const Batch& batch, std::function<bool()> gives_way) {
  const int64_t row = row_of(batch.front());
  while (suspects_.contains(row)) {
    if (!turn_) turn_ = gate_.admit(crashes_of(row), clock_.steady()).turn;
    if (turn_) break;
    if (gives_way()) co_return false;
    co_await clock_.sleep(CrashGate::kTurnPoll);
  }
  co_return true;
}

async<> CrashGuard::begin(Batch& batch) {
  alone_ = !suspects_.empty();
  if (alone_)
    --alone_left_;
  else
    rows_left_ -= std::min(rows_left_, batch.size());
  const bool suspect = suspects_.erase(row_of(batch.front())) > 0;
  std::map<int64_t, std::vector<int64_t>> by_crashes;
  for (const Exchange& exchange : batch) {
    const int64_t row = row_of(exchange);
    const int64_t crashes = crashes_of(row);
    running_[exchange.delivery] = row;
    // A crash counts against a suspect only while it runs alone.
    if (suspect || judge_crashes(crashes) == AfterCrashes::run)
      by_crashes[crashes + 1].push_back(row);
  }
  if (suspect)
    attach(batch.front(), std::make_shared<CrashSuspect>(CrashSuspect{std::bind_front(
                              &CrashGuard::note_suspect, this, batch.front().delivery)}));
  return write_notes(std::move(by_crashes));
}

async<> CrashGuard::note_suspect(uint64_t delivery, bool counts) {
  const auto run = running_.find(delivery);
  if (run == running_.end()) co_return;
  std::map<int64_t, std::vector<int64_t>> by_crashes;
  by_crashes[crashes_of(run->second) + (counts ? 1 : 0)].push_back(run->second);
  co_await write_notes(std::move(by_crashes));
}

async<> CrashGuard::withdraw(std::vector<uint64_t> deliveries) {
  std::map<int64_t, std::vector<int64_t>> by_crashes;
  std::vector<int64_t> innocent;
  for (const uint64_t delivery : deliveries) {
    const auto begun = running_.extract(delivery);
    if (begun.empty()) continue;
    const int64_t row = begun.mapped();
    const int64_t crashes = crashes_of(row);
    (crashes == 0 ? innocent : by_crashes[crashes]).push_back(row);
    if (judge_crashes(crashes) != AfterCrashes::run) suspects_.insert(row);
  }
  co_await erase_notes(std::move(innocent));
  co_await write_notes(std::move(by_crashes));
  if (running_.empty()) turn_.reset();
}

async<> CrashGuard::write_notes(std::map<int64_t, std::vector<int64_t>> by_crashes) {
  const Syntax& syntax = Syntax::of(database_.dialect());
  for (const auto& [crashes, rows] : by_crashes) {
    const Result<sql::Rows> noted = co_await database_.run(
        sql::lease_rows::note_crashes(syntax, resource_, rows, crashes, kNoteLife));
    if (!noted) co_return;
  }
}

async<> CrashGuard::end(std::vector<uint64_t> deliveries) {
  std::vector<int64_t> rows;
  for (const uint64_t delivery : deliveries) {
    const auto ended = running_.extract(delivery);
    if (ended.empty()) continue;
    rows.push_back(ended.mapped());
    crashes_.erase(ended.mapped());
    suspects_.erase(ended.mapped());
  }
  co_await erase_notes(std::move(rows));
  if (running_.empty()) turn_.reset();
}

async<> CrashGuard::end_all() {
  std::vector<uint64_t> deliveries;
  deliveries.reserve(running_.size());
  for (const auto& [delivery, row] : running_) deliveries.push_back(delivery);
  return end(std::move(deliveries));
}

async<> CrashGuard::marked(const std::vector<FailedMark>& marks) {
  const bool given_up = std::ranges::any_of(
      marks, [](const FailedMark& mark) { return mark.to != FailedMark::To::retry; });
  return erase_notes(given_up ? std::exchange(set_aside_, {}) : std::vector<int64_t>());
}

async<> CrashGuard::erase_notes(std::vector<int64_t> rows) {
  if (rows.empty()) co_return;
  const Syntax& syntax = Syntax::of(database_.dialect());
  // A note that stays expires.
  [[maybe_unused]] const Result<sql::Rows> erased =
      co_await database_.run(sql::lease_rows::erase_crashes(syntax, resource_, rows));
}

}  // namespace drom::outbox
