#include "outbox/relay/blocked_rows.hpp"

#include <algorithm>

#include "drom/base/json.hpp"
#include "outbox/table/by_index.hpp"
#include "outbox/table/dialect/outbox_sql.hpp"

namespace drom::outbox {
namespace {

constexpr milliseconds kSurveyPause{1000};
// Also the longest wait of a row below the floor that an operator makes due.
constexpr milliseconds kJumpLife{10'000};
constexpr size_t kKeysMax = 64;
constexpr int64_t kJumpMin = 1000;

using Texts = std::vector<std::string>;

int64_t first_number(const Texts& texts) {
  return texts.empty() ? 0 : Value(texts.front()).to_int().value_or(0);
}

}  // namespace

BlockedRows::BlockedRows(sql::Database& database, Clock& clock, const TableShape& shape)
    : database_(database),
      syntax_(Syntax::of(database.dialect())),
      clock_(clock),
      table_(shape.sql_table),
      failed_keys_(syntax_.fill(
          "SELECT DISTINCT {key} FROM {table} AS t WHERE t.next_attempt_at IS NOT NULL AND {key} > ''",
          {{"key", "t." + syntax_.quoted(OutboxSql::of(syntax_).waiting_key())},
           {"table", table_}})) {}

async<Result<Texts>> BlockedRows::column(std::string text, List params) {
  const Result<sql::Rows> rows =
      co_await run_by_index(database_, std::move(text), std::move(params));
  if (!rows) co_return rows.error();
  Texts out;
  for (const List& row : rows->rows) out.push_back(row[0].to_text());
  co_return out;
}

async<Result<void>> BlockedRows::advance_horizon() {
  const Result<Texts> highest = co_await column("SELECT max(id) FROM " + table_, List());
  if (!highest) co_return highest.error();
  const int64_t top = first_number(*highest);
  const OutboxSql& own = OutboxSql::of(syntax_);
  if (syntax_.single_writer) {
    horizon_ = top;
  } else if (own.lock_range) {
    // The row of an open transaction is locked. An id is drawn a moment before its row is there,
    // so only the ids of the previous survey are checked.
    std::string text = own.lock_range(table_, sql::without_schema(table_));
    List range{horizon_, next_horizon_};
    const Result<Texts> unlocked = co_await column(std::move(text), std::move(range));
    if (unlocked) horizon_ = next_horizon_;
    next_horizon_ = top;
  } else {
    List name{table_};
    const Result<Texts> writers = co_await column(own.writers(), std::move(name));
    if (!writers) co_return writers.error();
    const auto was_open = [&](const std::string& one) {
      return one.empty() || writers_.contains(one);
    };
    if (std::ranges::any_of(*writers, was_open)) co_return Result<void>();
    horizon_ = writers->empty() ? top : next_horizon_;
    next_horizon_ = top;
    writers_ = {writers->begin(), writers->end()};
  }
  co_return Result<void>();
}

async<Result<std::optional<BlockedRows::Jump>>> BlockedRows::survey(const ReadRequest& read) {
  std::optional<Jump> out;
  const OutboxSql& own = OutboxSql::of(syntax_);
  if (!syntax_.single_writer && !own.lock_range && !own.writers) co_return out;
  Result<Texts> keys = co_await column(failed_keys_ + syntax_.limit(kKeysMax + 1), List());
  if (!keys) co_return keys.error();
  const std::string due = " FROM " + table_ + " AS t WHERE t.status = 'due'";
  std::string text = "SELECT t.id, t.key" + due + " ORDER BY t.id" + syntax_.limit(1);
  const Result<sql::Rows> oldest = co_await run_by_index(database_, std::move(text), List());
  if (!oldest) co_return oldest.error();
  if (oldest->rows.empty()) co_return out;
  // A send that hangs blocks its key too.
  const std::string first_key = oldest->rows[0][1].to_text();
  if (std::ranges::contains(read.busy_keys, first_key) && !std::ranges::contains(*keys, first_key))
    keys->push_back(first_key);
  if (keys->empty() || keys->size() > kKeysMax) co_return out;
  const Result<void> advanced = co_await advance_horizon();
  if (!advanced) co_return advanced.error();
  const int64_t floor_min = oldest->rows[0][0].to_int().value_or(0) + kJumpMin;
  if (horizon_ < floor_min) co_return out;
  text = "SELECT t.id" + due + " AND coalesce(t.key, '') NOT IN " + syntax_.in_texts("$1") +
         " AND (t.available_at IS NULL OR t.available_at < " + syntax_.after_ms("$2") +
         ") ORDER BY t.id" + syntax_.limit(1);
  List params{to_json(Value(List(keys->begin(), keys->end()))), int64_t{kJumpLife.count()}};
  const Result<Texts> other = co_await column(std::move(text), std::move(params));
  if (!other) co_return other.error();
  const int64_t floor = other->empty() ? horizon_ : std::min(horizon_, first_number(*other) - 1);
  if (floor >= floor_min) out = Jump{floor, std::move(*keys)};
  co_return out;
}

async<std::optional<BlockedRows::Jump>> BlockedRows::jump_for(const DataTrip& trip) {
  const SteadyTime now = clock_.steady();
  const bool expired = jump_ && now >= surveyed_at_ + kJumpLife;
  if (expired || (wanted_ && now >= surveyed_at_ + kSurveyPause)) {
    Result<std::optional<Jump>> found = co_await survey(*trip.read);
    jump_ = found ? std::move(*found) : std::nullopt;
    surveyed_at_ = clock_.steady();
    wanted_ = false;
  }
  if (!jump_) co_return std::nullopt;
  std::string text = failed_keys_ + " AND NOT " + syntax_.is_past("t.next_attempt_at") +
                     " AND t.key IN " + syntax_.in_texts("$1");
  List keys{to_json(Value(List(jump_->keys.begin(), jump_->keys.end())))};
  Result<Texts> blocked = co_await column(std::move(text), std::move(keys));
  if (!blocked) co_return std::nullopt;
  for (const FailedMark& mark : trip.failed)
    if (mark.to != FailedMark::To::dead) blocked->push_back(mark.key);
  const auto waits = [&](const std::string& key) {
    return std::ranges::contains(*blocked, key) || std::ranges::contains(trip.read->busy_keys, key);
  };
  co_return trip.read->untried || std::ranges::all_of(jump_->keys, waits) ? jump_ : std::nullopt;
}

}  // namespace drom::outbox
