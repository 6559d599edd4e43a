// Finds moments in rounds: those that have the text, then those of their traces, then those of the
// traces that link to these. Each round reads a bounded number of blocks.
#include <algorithm>
#include <set>

#include "base/hex.hpp"
#include "history/history.hpp"
#include "history/tables.hpp"
#include "sql/column.hpp"
#include "sql/dialect/catalog.hpp"

namespace drom::history {
namespace {

constexpr int kRounds = 3;
// Of one round.
constexpr size_t kBlocksMax = 1000, kBytesMax = size_t{12} * 1024 * 1024, kMomentsMax = 20'000;
constexpr size_t kTracesMax = 100, kOldestTraces = 10;
constexpr size_t kRepeatsShown = 3;  // at each end of a run of equal moments

using Texts = std::set<std::string, std::less<>>;

// Empty if `text` is no trace id.
std::string trace_bytes(std::string_view text) {
  return text.size() == 2 * sizeof(TraceId) ? from_hex(text).value_or("") : "";
}

bool has_one_of(const Entry& entry, const Texts& texts) {
  const auto has = [&](std::string_view text) { return texts.contains(text); };
  return has(entry.trace) || has(entry.key) || has(entry.event_id) ||
         std::ranges::any_of(entry.aliases, has);
}

int64_t since_1970(std::optional<WallTime> time, int64_t fallback) {
  return time ? time->time_since_epoch().count() : fallback;
}

class Finder {
 public:
  Finder(sql::Database& database, Search search)
      : database_(database),
        search_(std::move(search)),
        from_(since_1970(search_.from, 0)),
        to_(since_1970(search_.to, INT64_MAX)) {}

  async<Result<Found>> run() {
    search_.also.push_back(search_.text);
    for (const std::string& text : search_.also)
      for (const std::string& form : {text.substr(0, kKeyMax), trace_bytes(text)})
        if (!form.empty()) wanted_.insert(form);
    for (round_ = 0; round_ < kRounds && !wanted_.empty(); ++round_) {
      const Result<void> done = co_await read_round();
      if (!done) co_return done.error();
      asked_.merge(wanted_);
      std::ranges::sort(hits_, {}, [](const Hit& hit) { return order_of(hit.moment); });
      wanted_ = new_traces();
    }
    co_return result();
  }

 private:
  struct Hit {
    Moment moment;
    int64_t repeats = 0;
    bool direct = false;  // it has the text itself
  };

  async<Result<std::vector<int64_t>>> find_blocks(bool newest_first, size_t limit) {
    BlockQuery query{.terms = {}, .newest_first = newest_first, .limit = limit};
    query.from = bounded_ ? from_ / 1000 : 0;
    query.to = bounded_ ? to_ / 1000 : INT64_MAX;
    for (const std::string& text : wanted_) query.terms.push_back(term_of(text));
    const Result<sql::Rows> rows = co_await database_.run(block_ids(database_.dialect(), query));
    if (!rows) co_return rows.error();
    std::vector<int64_t> ids;
    for (const List& row : rows->rows) ids.push_back(sql::integer(row[0]));
    co_return ids;
  }

  // The oldest blocks come first, so that many later ones cannot hide the beginning.
  async<Result<void>> read_round() {
    // A rare text can lie outside the time range, and its trace within.
    bounded_ = round_ > 0;
    Result<std::vector<int64_t>> ids = co_await find_blocks(true, kBlocksMax);
    if (ids && ids->size() > kBlocksPerRead && !bounded_ && (search_.from || search_.to)) {
      bounded_ = true;
      ids = co_await find_blocks(true, kBlocksMax);
    }
    if (!ids) co_return ids.error();
    if (ids->size() == kBlocksMax) {
      capped_ = true;
      const Result<std::vector<int64_t>> oldest = co_await find_blocks(false, kBlocksPerRead);
      if (!oldest) co_return oldest.error();
      ids->insert(ids->begin(), oldest->begin(), oldest->end());
    } else if (ids->size() > kBlocksPerRead) {
      std::rotate(ids->begin(), ids->end() - kBlocksPerRead, ids->end());
    }
    const size_t before = hits_.size();
    size_t bytes = 0;
    for (size_t at = 0; at < ids->size(); at += kBlocksPerRead) {
      const auto some = std::span(*ids).subspan(at, std::min(kBlocksPerRead, ids->size() - at));
      const Result<sql::Rows> rows = co_await database_.run(read_blocks(some));
      if (!rows) co_return rows.error();
      for (const List& row : rows->rows) {
        bytes += row[1].raw().size();
        collect(row[1].raw());
      }
      if (at == 0 || (bytes < kBytesMax && hits_.size() - before < kMomentsMax)) continue;
      capped_ = capped_ || at + kBlocksPerRead < ids->size();
      break;
    }
    co_return Result<void>();
  }

  void collect(std::string_view block) {
    BlockReader reader(block);
    for (Entry entry; reader.next(entry);) {
      if (!has_one_of(entry, wanted_)) continue;
      if (bounded_ && (entry.at < from_ || entry.at >= to_)) continue;
      if (!seen_.emplace(entry.span, entry.at, entry.attempt).second) continue;
      // Many moments can refer to one large body.
      message_bytes_ += entry.body.size() + entry.headers.size();
      if (message_bytes_ > kBytesMax && !entry.headers.empty()) {
        capped_ = true;
        entry.headers = {};
      }
      hits_.push_back({reader.moment(entry), entry.repeats, round_ == 0});
    }
  }

  Texts new_traces() {
    Texts out;
    std::vector<std::string> in_order;
    for (const Hit& hit : hits_) {
      std::string trace = trace_bytes(hit.moment.trace_id);
      if (!trace.empty() && !asked_.contains(trace) && out.insert(trace).second)
        in_order.push_back(std::move(trace));
    }
    for (size_t i = kOldestTraces; out.size() > kTracesMax; ++i) {
      out.erase(in_order[i]);
      capped_ = true;
    }
    return out;
  }

  void drop_other_messages() {
    Texts own{""};
    for (const Hit& hit : hits_)
      if (hit.direct) own.insert({hit.moment.key, hit.moment.event_id});
    const size_t dropped = std::erase_if(hits_, [&](const Hit& hit) {
      const Moment& moment = hit.moment;
      return !own.contains(moment.key.empty() ? moment.event_id : moment.key);
    });
    capped_ = capped_ || dropped > 0;
  }

  int64_t drop_repetitions() {
    using Likeness = std::tuple<std::string, std::string, std::string, SpanLevel, SpanEnd>;
    std::map<Likeness, std::vector<size_t>> runs;
    for (size_t i = 0; i < hits_.size(); ++i) {
      const Moment& one = hits_[i].moment;
      runs[{one.event_id.empty() ? one.trace_id : one.event_id, one.route,
            one.level == SpanLevel::step ? one.step + one.what : one.step, one.level, one.outcome}]
          .push_back(i);
    }
    std::vector<bool> dropped(hits_.size());
    for (const auto& [likeness, run] : runs)
      for (size_t i = kRepeatsShown; i + kRepeatsShown < run.size(); ++i) dropped[run[i]] = true;
    std::vector<Hit> kept;
    for (size_t i = 0; i < hits_.size(); ++i)
      if (!dropped[i]) kept.push_back(std::move(hits_[i]));
    hits_ = std::move(kept);
    return std::ranges::count(dropped, true);
  }

  Found result() {
    Found out{.has_table = true};
    std::erase_if(hits_, [this](const Hit& hit) {
      const Moment& moment = hit.moment;
      return moment.at.count() < from_ || moment.at.count() >= to_ ||
             (search_.failures && !is_failure(moment));
    });
    for (const Hit& hit : hits_) out.repeats += hit.repeats;
    const size_t found = hits_.size();
    if (hits_.size() > search_.limit) drop_other_messages();
    if (hits_.size() > search_.limit) out.repeats += drop_repetitions();
    for (size_t i = hits_.size() - std::min(hits_.size(), search_.limit); i < hits_.size(); ++i)
      out.moments.push_back(std::move(hits_[i].moment));
    out.capped = capped_ || out.moments.size() < found;
    return out;
  }

  sql::Database& database_;
  Search search_;
  int64_t from_, to_;  // microseconds
  int round_ = 0;
  bool bounded_ = false;  // this round looks only into the time range
  Texts wanted_, asked_;
  std::set<std::tuple<uint64_t, int64_t, int64_t>> seen_;
  std::vector<Hit> hits_;
  size_t message_bytes_ = 0;
  bool capped_ = false;
};

}  // namespace

async<Result<Found>> find(sql::Database& database, Search search) {
  const Result<bool> exists = co_await sql::table_exists(database, kPartTable);
  if (!exists) co_return exists.error();
  if (!*exists) co_return Found{};
  Finder finder(database, std::move(search));
  co_return co_await finder.run();
}

}  // namespace drom::history
