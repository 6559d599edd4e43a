#include "durable/lines.hpp"

#include <algorithm>
#include <set>

#include "drom/base/json.hpp"
#include "machines/bucket_lease.hpp"
#include "outbox/table/sql.hpp"

namespace drom::durable {
namespace {

constexpr size_t kLookRowsMin = 64;
constexpr size_t kLookRowsMax = 1024;
// A busy event loop makes fewer rounds, so it is not given more than it can finish in time.
constexpr size_t kTakeRowsMax = 128;
constexpr int64_t kShallowRows = 256;
constexpr size_t kDiscoverRows = 1000;
// Finds what an operator or a former owner has changed.
constexpr milliseconds kDiscoverEvery{30'000};
constexpr int kDeepShare = 20;  // a search behind waiting keys gets this part of the time
// A destination gets this part of the free places, so some are free however many are slow.
constexpr size_t kPlaceShare = 64;
constexpr int64_t kRunningBytesMax = 32 * 1024 * 1024;  // beyond it, each gets one place

enum LineColumn : size_t {
  kSeq,
  kBytes,
  kId,
  kLane = 4,
  kTime = 6,
  kRetries,
  kBlocked,
  kBehind,
  kCreated
};

// An EXISTS could be planned as one pass over all rows that wait.
constexpr const char* kIsFree =
    "(SELECT b.seq FROM drom_timer AS b WHERE b.blocks = t.lane AND nullif({b.mark}, '') = {t.mark} "
    "{ANY ORDER} {LIMIT 1}) IS NULL";
// 0 for a retry of the same key, or the seq of one whose key is unknown because it has no mark.
constexpr const char* kBlocker =
    "(SELECT CASE WHEN {b.mark} = '' THEN b.seq ELSE 0 END FROM drom_timer AS b "
    "WHERE b.blocks = t.lane AND {b.mark} IN ('', {t.mark}) {ANY ORDER} {LIMIT 1})";
constexpr const char* kDueRows =
    R"(SELECT t.seq, t.bytes, t.id, t.completed_by, t.lane, t.owner, t.due_at, t.blocks, {blocker},
  (SELECT p.seq FROM drom_timer AS p{by_due} WHERE p.name = $1 AND p.due_at = $5{bigint} + t.size {ANY ORDER} {LIMIT 1}),
  t.created_at
FROM drom_timer AS t{by_due} WHERE t.name = $1 AND t.due_at <= {now} AND {mine}
  AND (t.owner IS NULL OR NOT {running})
ORDER BY t.due_at, t.seq {LIMIT $4})";
// With an equality in place of BETWEEN, PostgreSQL could follow the primary key. A row without a
// mark is never left out, as it can be the first of any key.
constexpr const char* kHeadRows =
    R"(SELECT t.seq, t.bytes, t.id, t.completed_by, t.lane, t.owner, t.created_at, t.blocks, {blocker}
FROM (SELECT seq, bytes, id, completed_by, lane, owner, created_at, blocks, due_at FROM drom_timer{by_due}
      WHERE name = $1 AND due_at BETWEEN $2 AND $2 ORDER BY due_at, seq {LIMIT $5}) AS t
WHERE NOT {busy} AND (t.blocks IS NOT NULL OR {free})
ORDER BY t.due_at, t.seq {LIMIT $4})";
constexpr const char* kHeadOfNewest =
    R"(SELECT t.seq, t.bytes, t.id, t.completed_by, t.lane, t.owner, t.created_at, t.blocks, {blocker}
FROM drom_timer AS t{by_due} WHERE t.name = $1 AND t.due_at BETWEEN $2 AND $2 AND {t.mark} IN ('',
  (SELECT {t.mark} FROM drom_timer AS t{by_due} WHERE t.name = $1 AND t.due_at BETWEEN $2 AND $2
   AND t.blocks IS NULL AND {free} ORDER BY t.due_at DESC, t.seq DESC {LIMIT 1}))
ORDER BY t.due_at, t.seq {LIMIT 1})";

std::string_view mark_of_row(const List& row) { return mark_in(row[kId].raw()); }
int64_t line_of_row(const List& row) { return line_of_lane(integer(row[kLane])); }

}  // namespace

int64_t lane_in_line(int64_t line, int64_t hash_of_key) {
  const int64_t bits = hash_of_key % (int64_t{1} << kLaneBits);
  return (line << kLaneBits) + bits - bits % kLeaseBuckets + line % kLeaseBuckets;
}

sql::Command end_waits(const sql::Syntax& syntax, const std::string& queue, int64_t line,
                       Waits which) {
  const std::string but =
      which == Waits::all ? "" : " AND last_error NOT LIKE '" + std::string(kRefused) + "%'";
  return {statement(
              syntax,
              "UPDATE drom_timer{by_blocks} SET due_at = {now} WHERE blocks >= $2 AND blocks < $3 "
              "AND coalesce(name, '') = $1 AND owner IS NULL AND due_at + 0 BETWEEN {now} AND $4" +
                  but,
              {{"by_blocks", syntax.force_index("drom_timer_blocks")}}),
          {queue, line << kLaneBits, (line + 1) << kLaneBits, kFirstLineAt}};
}

sql::Command count_waiting(const sql::Syntax& syntax, const std::string& queue, int64_t line) {
  return {
      statement(
          syntax,
          "SELECT (SELECT count(*) FROM (SELECT seq FROM drom_timer{by_due} WHERE name = $1 AND "
          "due_at = $4 {ANY ORDER} {LIMIT 10000}) AS t) + (SELECT count(*) FROM drom_timer WHERE "
          "blocks >= $2 AND blocks < $3 AND coalesce(name, '') = $1 AND due_at + 0 < $4)",
          {{"by_due", syntax.force_index("drom_timer_due")}}),
      {queue, line << kLaneBits, (line + 1) << kLaneBits, kFirstLineAt + line}};
}

struct Lines::Round {
  struct Asked {
    int64_t line = 0;
    size_t limit = 0;
    bool deep = false;
    std::vector<List> rows = {};
  };
  size_t max = 0;
  std::vector<int64_t> hot_running = {};
  std::unordered_map<int64_t, List> busy = {};  // the marks in flight of each line
  int64_t bytes = 0;
  size_t used = 0;  // places
  std::vector<List> due = {};
  bool more_due = false;
  std::vector<Asked> asked = {};
  std::unordered_map<std::string_view, int64_t> first_seq = {};  // of each mark that was seen
  Choice out = {};
};

Lines::Lines(sql::Database& database, std::string name, size_t places, LineGate& gate, Clock& clock)
    : database_(database),
      syntax_(sql::Syntax::of(database.dialect())),
      name_(std::move(name)),
      places_(places),
      gate_(gate),
      clock_(clock) {
  const auto text = [&](const std::string& pattern) {
    return statement(syntax_, sql::fill(pattern, {{"blocker", kBlocker}, {"free", kIsFree}}),
                     {{"t.mark", mark_of("t")},
                      {"b.mark", mark_of("b")},
                      {"timers", syntax_.by_key("drom_timer")},
                      {"by_due", syntax_.force_index("drom_timer_due")},
                      {"mine", syntax_.has_bit("$2{bigint}", "t.bucket")},
                      {"running", outbox::among_ids(syntax_, "t.seq", "$3")},
                      {"busy", syntax_.whole(mark_of("t")) + " IN " + syntax_.in_texts("$3")}});
  };
  next_ = text(
      "SELECT (SELECT due_at FROM drom_timer{by_due} WHERE name = $1 AND due_at > {now} "
      "ORDER BY due_at {LIMIT 1}) - {now}, {now}");
  due_ = text(kDueRows);
  heads_ = text(kHeadRows);
  newest_ = text(kHeadOfNewest);
  filled_ = text(
      "SELECT due_at, count(*) FROM (SELECT due_at FROM drom_timer{by_due} WHERE name = $1 AND "
      "due_at > $2 ORDER BY due_at {LIMIT $3}) AS t GROUP BY due_at");
  move_ = {
      text("UPDATE {timers} SET due_at = $2{bigint} + size WHERE coalesce(name, '') = $1 AND "
           "due_at + 0 <= {now} AND seq IN (")};
}

void Lines::ended(int64_t lane) {
  settled_.push_back(lane);
  wake(lane);
}

void Lines::wake(int64_t lane) {
  const auto line = lines_.find(line_of_lane(lane));
  if (line != lines_.end()) line->second.ask_at = std::min(line->second.ask_at, clock_.steady());
}

// One step of the search. It skips the rest of a long line.
async<Result<void>> Lines::discover() {
  Trip trip(syntax_.dialect);
  trip.add(filled_, {name_, kFirstLineAt + discovered_, int64_t{kDiscoverRows}});
  const Result<std::vector<List>> found = co_await trip.read(database_);
  if (!found) co_return found.error();
  size_t rows = 0;
  for (const List& row : *found) {
    const int64_t line = integer(row[0]) - kFirstLineAt;
    rows += static_cast<size_t>(integer(row[1]));
    discovered_ = std::max(discovered_, line);
    if (((static_cast<uint64_t>(mask_) >> (line % kLeaseBuckets)) & 1U) != 0)
      lines_[line].ask_at = clock_.steady();
  }
  if (rows == kDiscoverRows) co_return Result<void>();
  discovered_ = 0;
  discover_at_ = clock_.steady() + kDiscoverEvery;
  co_return Result<void>();
}

async<Result<void>> Lines::read_due(Round& round) {
  // Rows that only move take no place, so a burst is moved in larger steps.
  const size_t limit =
      std::max(std::min(round.max + 2 * std::exchange(moved_, 0), kLookRowsMax), kLookRowsMin);
  Trip trip(syntax_.dialect);
  trip.add(next_, {name_});
  trip.add(due_, {name_, mask_, sql::id_list(syntax_.dialect, round.hot_running),
                  static_cast<int64_t>(limit), kFirstLineAt});
  const SteadyTime began = clock_.steady();
  Result<std::vector<List>> rows = co_await trip.read(database_);
  if (!rows) co_return rows.error();
  if (const auto next = rows->front()[0].to_int()) round.out.next = milliseconds(*next);
  round.out.seen = {began, clock_.steady(), integer(rows->front()[1])};
  rows->erase(rows->begin());
  round.due = std::move(*rows);
  for (const List& row : round.due)
    if (row[kTime] == row[kCreated]) round.out.seen.undelayed.push_back(integer(row[kSeq]));
  round.more_due = round.due.size() == limit;
  co_return Result<void>();
}

size_t Lines::room(const Round& round, int64_t line) {
  const auto busy = round.busy.find(line);
  const size_t running = busy == round.busy.end() ? 0 : busy->second.size();
  const size_t free = places_ - std::min(places_, round.used);
  const size_t share = round.bytes > kRunningBytesMax ? 1 : std::max<size_t>(free / kPlaceShare, 1);
  return std::min(share - std::min(share, running),
                  gate_.room(line, running, 2 * free < places_).rows);
}

// Asks the lines that have waited longest, for up to half of the places if other rows are due.
async<Result<void>> Lines::read_heads(Round& round) {
  const SteadyTime now = clock_.steady();
  std::vector<std::pair<SteadyTime, int64_t>> woken;
  for (const auto& [number, line] : lines_)
    if (line.ask_at <= now) woken.emplace_back(line.ask_at, number);
  std::ranges::sort(woken);
  woken.resize(std::min(woken.size(), std::max(round.max, kLookRowsMin)));
  std::set<int64_t> numbers;
  for (const auto& [since, number] : woken) numbers.insert(number);
  for (const List& row : round.due) numbers.insert(line_of_row(row));
  std::vector<int64_t> concerned(numbers.begin(), numbers.end());
  const Result<void> known = co_await gate_.refresh(std::move(concerned));
  if (!known) co_return known;

  Trip trip(syntax_.dialect);
  size_t left = round.max - std::min(round.due.size(), round.max / 2);
  for (const auto& [since, number] : woken) {
    if (left == 0) break;
    Line& line = lines_[number];
    const size_t rows = std::min(left, room(round, number));
    const LineGate::Room offer = gate_.room(number, 0, false);
    line.ask_at = offer.again;
    if (rows == 0) continue;
    left -= rows;
    const Round::Asked& asked =
        round.asked.emplace_back(Round::Asked{number, 2 * rows, now >= line.deep_at});
    if (offer.newest && asked.deep) trip.add(newest_, {name_, kFirstLineAt + number});
    trip.add(heads_, {name_, kFirstLineAt + number, to_json(Value(round.busy[number])),
                      static_cast<int64_t>(asked.limit), asked.deep ? INT32_MAX : kShallowRows});
  }
  if (round.asked.empty()) co_return Result<void>();
  const SteadyTime began = clock_.steady();
  Result<std::vector<List>> rows = co_await trip.read(database_);
  if (!rows) co_return rows.error();
  const SteadyTime ended = clock_.steady();
  std::unordered_map<int64_t, std::vector<List>> by_line;
  for (List& row : *rows) by_line[line_of_row(row)].push_back(std::move(row));
  for (Round::Asked& asked : round.asked) {
    asked.rows = std::move(by_line[asked.line]);
    if (asked.deep) lines_[asked.line].deep_at = ended + kDeepShare * (ended - began);
  }
  co_return Result<void>();
}

Unmarked Lines::unmarked(const Round& round) {
  Unmarked out;
  const auto add = [&](const List& row) {
    if (integer(row[kBlocked]) > 0) out.seqs.push_back(row[kBlocked]);
    if (mark_of_row(row).empty()) out.seqs.push_back(row[kSeq]);
  };
  std::ranges::for_each(round.due, add);
  for (const Round::Asked& asked : round.asked) {
    const size_t before = out.seqs.size();
    std::ranges::for_each(asked.rows, add);
    if (out.seqs.size() > before)
      out.tails.emplace_back(kFirstLineAt + asked.line, integer(out.seqs.back()));
  }
  return out;
}

// A row that waits for a retry is the first of its key, whatever its seq.
bool Lines::take(Round& round, const List& row) {
  const int64_t line = line_of_row(row);
  const std::string_view mark = mark_of_row(row);
  List& busy = round.busy[line];
  const bool first = !row[kRetries].is_null() || round.first_seq.at(mark) == integer(row[kSeq]);
  if (!first || std::ranges::count(busy, mark, &Value::raw) > 0 || room(round, line) == 0)
    return false;
  busy.emplace_back(mark);
  ++round.used;
  round.bytes += integer(row[kBytes]);
  gate_.went(line);
  round.out.rows.push_back(row);
  return true;
}

void Lines::decide(Round& round) {
  const SteadyTime now = clock_.steady();
  const auto see = [&](const List& row) {
    int64_t& first = round.first_seq.try_emplace(mark_of_row(row), INT64_MAX).first->second;
    first = std::min(first, integer(row[kSeq]));
  };
  std::ranges::for_each(round.due, see);
  const auto place_of = [](const List& row) {
    return std::pair(integer(row[kTime]), integer(row[kSeq]));
  };
  for (const Round::Asked& asked : round.asked) {
    std::ranges::for_each(asked.rows, see);
    const bool idle = round.busy[asked.line].empty();
    for (const List& row : asked.rows) {
      // An earlier row of its key, which was given back, can be among the due ones not yet seen.
      const bool sure = !round.more_due || place_of(row) < place_of(round.due.back());
      if (sure && round.out.rows.size() < round.max) take(round, row);
    }
    Line& line = lines_[asked.line];
    if (!asked.rows.empty())
      line.ask_at = std::min(line.ask_at, now);
    else if (!asked.deep)
      line.ask_at = std::min(line.ask_at, line.deep_at);
    else if (idle)
      lines_.erase(
          asked.line);  // a row that is blocked in it follows a retry, which finds it again
  }
  List moved;
  for (const List& row : round.due) {
    if (round.out.rows.size() >= round.max) break;
    const bool behind = !row[kBehind].is_null();
    const bool waits = row[kRetries].is_null() && (behind || !row[kBlocked].is_null());
    const bool taken = !waits && take(round, row);
    if (!taken) moved.push_back(row[kSeq]);
    if (taken && !behind) continue;
    Line& line = lines_.try_emplace(line_of_row(row), Line{now}).first->second;
    line.ask_at = std::min(line.ask_at, now);
  }
  moved_ = moved.size();
  if (!moved.empty())
    round.out.moves.emplace(syntax_.dialect).add(move_, {name_, kFirstLineAt}, std::move(moved));
}

async<Result<Lines::Choice>> Lines::choose(size_t max, int64_t bucket_mask,
                                           std::vector<Running> running) {
  if (std::exchange(mask_, bucket_mask) != bucket_mask) {
    lines_.clear();
    discovered_ = 0;
    discover_at_ = SteadyTime();
  }
  Round round{.max = std::min(max, kTakeRowsMax), .used = running.size()};
  for (const Running& one : running) {
    if (!one.in_line) round.hot_running.push_back(one.seq);
    round.busy[line_of_lane(one.lane)].emplace_back(one.mark);
    round.bytes += one.bytes;
  }
  settled_.clear();
  Result<void> read;
  if (clock_.steady() >= discover_at_) read = co_await discover();
  if (read) read = co_await read_due(round);
  if (read) read = co_await read_heads(round);
  if (!read) co_return read.error();
  if (Unmarked old = unmarked(round); !old.seqs.empty()) {
    moved_ = old.seqs.size();
    read = co_await add_marks(database_, name_, std::move(old));
    if (!read) co_return read.error();
    round.out.next = milliseconds(0);
    for (const Round::Asked& asked : round.asked) lines_[asked.line] = Line{clock_.steady()};
  } else {
    decide(round);
  }
  // Their keys have counted as busy.
  for (const int64_t lane : std::exchange(settled_, {})) wake(lane);
  SteadyTime wake_at = discover_at_;
  for (const auto& [number, line] : lines_) wake_at = std::min(wake_at, line.ask_at);
  const SteadyTime now = clock_.steady();
  round.out.next =
      std::min(round.out.next, std::chrono::ceil<milliseconds>(std::max(wake_at, now) - now));
  co_return std::move(round.out);
}

}  // namespace drom::durable
