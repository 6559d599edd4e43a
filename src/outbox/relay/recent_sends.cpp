#include "outbox/relay/recent_sends.hpp"

#include <set>

#include "outbox/table/check.hpp"
#include "outbox/table/log_sql.hpp"
#include "outbox/table/row_ids.hpp"

namespace drom::outbox {
namespace {

constexpr size_t kRecentMax = 10'000;
constexpr size_t kEventsInLine = 100;
constexpr const char* kUnknownNow = "the database no longer knows these recently sent events";

// The rows with the ids $1, and the first id that cannot have been truncated: the table that takes
// the new rows never is.
constexpr const char* kStillLogged =
    "SELECT id, event_id FROM {log} WHERE id = ANY((SELECT $1::text::bigint[])::bigint[]) "
    "UNION ALL SELECT "
    "coalesce(min(id), 9223372036854775807), NULL FROM {log} WHERE slot = "
    "(SELECT coalesce(pg_sequence_last_value('{log}_slot'::regclass), 0))";

}  // namespace

void RecentSends::note(const RelayRow& row, int64_t serial) {
  // Copies for subscribers go back with the database, and a row can still wait for its standbys.
  if (options_.distributes || options_.standbys_min > 0) return;
  if (sends_.size() == kRecentMax) sends_.pop_front();
  sends_.push_back({row.name.empty() ? Value(row.id) : Value(row.name), row.fingerprint, serial,
                    row.columns[kColEventId]});
}

// A row that was read before a write that the database has kept is known, even if it is deleted.
async<> RecentSends::report_table(TableShape shape, int64_t kept) {
  s_.log.warn(options_.uri,
              "the database has gone back in time (a failover or a restore): the outbox is read "
              "anew, and events that it does not have as sent are sent again");
  std::deque<Send> sends = std::exchange(sends_, {});
  std::erase_if(sends, [&](const Send& send) { return send.serial < kept; });
  if (sends.empty()) co_return;
  List entries;
  for (const Send& send : sends) entries.push_back(send.entry);
  sql::Command ask = read_fingerprints(s_.database.dialect(), shape, std::move(entries));
  const Result<sql::Rows> found = co_await s_.database.run(std::move(ask));
  if (!found) co_return tell(sends, "the database may have lost these recently sent events");
  const std::set<int64_t> known = fingerprints_in(*found);
  std::erase_if(sends, [&](const Send& send) { return known.contains(send.fingerprint); });
  const bool stay = options_.sent == SentPolicy::mark;
  tell(sends,
       std::string(kUnknownNow) + (stay ? "" : ", or a relay has just removed them as sent"));
  if (!sends.empty() && shape.counts_events())
    s_.log.warn(options_.uri, counter_warning(s_.database.dialect(), shape).message());
}

async<> RecentSends::report_log() {
  std::deque<Send> sends = sends_;
  List ids;
  for (const Send& send : sends) ids.push_back(send.entry);
  if (ids.empty()) co_return;
  sql::Command ask{sql::fill(kStillLogged, {{"log", log_table(options_.table)}}),
                   {row_list(kLogDialect, std::move(ids))}};
  const Result<sql::Rows> found = co_await s_.database.run(std::move(ask));
  if (!found)
    co_return s_.log.warn(options_.uri,
                          "cannot look whether the database still knows the events "
                          "that were sent: " +
                              found.error().message());
  std::set<std::string> known;
  std::optional<int64_t> first;
  for (const List& row : found->rows) {
    if (row[1].is_null()) first = row[0].to_int();
    known.insert(row[1].to_text());
  }
  std::erase_if(sends, [&](const Send& send) {
    return send.entry.to_int() < first || known.contains(send.event.to_text());
  });
  tell(sends, kUnknownNow);
  if (!sends.empty()) sends_.clear();
}

void RecentSends::tell(const std::deque<Send>& sends, const std::string& what) const {
  std::set<std::string> events;
  for (const Send& send : sends) events.insert(send.event.to_text());
  std::string line;
  size_t count = 0;
  for (const std::string& event : events) {
    line += " " + event;
    ++count;
    if (count % kEventsInLine == 0 || count == events.size())
      s_.log.error(options_.uri, what + ":" + std::exchange(line, {}));
  }
}

}  // namespace drom::outbox
