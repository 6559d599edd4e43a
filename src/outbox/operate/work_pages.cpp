// Counts and pages of an outbox, at a cost that does not grow with the table. A page follows an
// index in growing windows until it is full or has read kWalkMax rows. Where no index has the rows
// of a phase in order, it sorts them if they are few.
#include <algorithm>

#include "drom/base/json.hpp"
#include "outbox/operate/outbox_work.hpp"
#include "outbox/table/cdc_slot.hpp"
#include "outbox/table/dialect/outbox_sql.hpp"
#include "outbox/table/log_sql.hpp"
#include "outbox/table/log_status.hpp"
#include "outbox/table/message.hpp"
#include "outbox/table/unread_slot.hpp"
#include "sql/column.hpp"

namespace drom::outbox {
namespace {

using work::Phase;

constexpr int64_t kWalkMax = 50'000;
constexpr int64_t kWindowGrowth = 32;
constexpr int64_t kSentCountMax = 1000;  // where no index has the sent rows

bool covers(const WorkLane& lane, Phase phase) {
  return std::ranges::count(lane.phases, phase) > 0;
}

void add_phases(const std::string& phase_sql, const WorkLane& lane, Where& where) {
  std::string names;
  for (const Phase phase : lane.phases)
    names += (names.empty() ? "'" : ", '") + std::string(to_string(phase)) + "'";
  where.add(phase_sql + " IN (" + names + ")");
}

std::string time_bound(const Syntax& syntax, const char* sign, WallTime time, Where& where) {
  constexpr WallTime kLast{std::chrono::seconds(253'402'300'799)};  // the end of the year 9999
  std::string text = to_iso8601(std::clamp(time, WallTime(), kLast));
  const OutboxSql& own = OutboxSql::of(syntax);
  text.pop_back();
  return own.compare_time("v.created_at", sign, where.bind(text + own.utc_suffix()));
}

// Sorts the rows of a table without a counter by their time of creation, and is unique.
std::string place_sql(const Syntax& syntax) {
  const OutboxSql& own = OutboxSql::of(syntax);
  const sql::Piece<1>& text = own.time_text ? own.time_text : syntax.as_text;
  return own.sort_key("coalesce(" + text("v.place") + ", '')", "v.entry");
}

// Over the rows `d`: the age of the oldest one that should move, then the count of each phase, and
// last that of all rows.
std::string sums_sql(const Syntax& syntax, const WorkLane& lane, bool exact) {
  if (exact) return "count(*)";
  std::string out = "NULL";
  if (covers(lane, Phase::due))
    out = "max(CASE WHEN d.phase IN ('due', 'retrying') THEN " + syntax.age_ms("d.created_at") +
          " END)";
  for (const Phase phase : lane.phases)
    out += ", count(CASE WHEN d.phase = '" + std::string(to_string(phase)) + "' THEN 1 END)";
  return out + ", count(*)";
}

// A cursor lists the position of each walk: true at its end, and a place inside a list.
std::string cursor_of(const std::vector<Stretch>& walks) {
  if (std::ranges::all_of(walks, &Stretch::ended)) return "";
  List out;
  for (const Stretch& one : walks)
    out.push_back(one.ended ? Value(true) : one.by_place ? Value(List{one.after}) : one.after);
  return to_json(Value(std::move(out)));
}

Error wrong_cursor() {
  return Error(ErrorKind::data, "`after` is no position in this list",
               "pass the `next` of the page before, with the same filter");
}

Result<void> read_cursor(const std::string& cursor, bool by_name, std::vector<Stretch>& walks) {
  if (cursor.empty()) return {};
  const Result<Value> parsed = parse_json(cursor);
  const List* const positions = parsed ? parsed->as_list() : nullptr;
  if (!positions || positions->size() != walks.size()) return wrong_cursor();
  for (size_t i = 0; i < walks.size(); ++i) {
    const Value& at = (*positions)[i];
    Stretch& one = walks[i];
    one.ended = at.is_bool();
    one.by_place = by_name && at.is_list() && at.as_list()->size() == 1;
    one.after = one.by_place ? at.as_list()->front() : at;
    if (!at.is_null() && !one.ended && !(by_name ? one.after.is_text() : at.is_int()))
      return wrong_cursor();
  }
  return {};
}

Value position_of(const WorkRow& row, const Stretch& stretch) {
  return stretch.by_place ? *row.columns.find("place") : row.entry;
}

void keep_first(size_t rows, Stretch& stretch) {
  if (stretch.rows.size() <= rows) return;
  stretch.rows.resize(rows);
  stretch.after = position_of(stretch.rows.back(), stretch);
  stretch.ended = false;
}

}  // namespace

// Without a phase, the lanes do not overlap.
std::vector<WorkLane> OutboxWork::lanes_for(std::optional<Phase> phase, bool searches) const {
  using enum Phase;
  const std::string unsent = unsent_sql(syntax_, shape_, "t");
  const std::string waits = "t.next_attempt_at IS NOT NULL AND t.status ";
  const auto status = [](const char* name) { return "t.status = '" + std::string(name) + "'"; };
  std::vector<WorkLane> out;
  if (shape_.by_name()) {
    out = {{{scheduled, due, retrying, parked, dead}, "", unsent}};
  } else if (shape_.foreign()) {
    const bool failed = phase == retrying || phase == parked || phase == dead;
    out = {{{scheduled, due, retrying, parked, dead}, failed ? "" : unsent, "", failed}};
  } else if (!syntax_.partial_indexes) {
    out = {{{scheduled, due, retrying}, unsent},
           {{parked}, status("parked")},
           {{dead}, status("dead")}};
  } else {
    // SQLite's index of dead rows ends with the id, and PostgreSQL's does not.
    out = {
        {{scheduled, due, retrying}, unsent, phase == retrying ? waits + "<> 'parked'" : ""},
        {{parked}, "", waits + "= 'parked'"},
        syntax_.rowids ? WorkLane{{dead}, status("dead")} : WorkLane{{dead}, "", status("dead")}};
  }
  if (table_.logged)
    out.push_back({{scheduled, due}, "", log_as_table(shape_.table).due, false, true});
  if ((searches || phase == done) && (!shape_.foreign() || shape_.marks()))
    out.push_back({{done}, !syntax_.partial_indexes && !shape_.foreign() ? status("sent") : ""});
  if (!phase) return out;
  std::erase_if(out, [&](const WorkLane& lane) { return !covers(lane, *phase); });
  for (WorkLane& lane : out) lane.phases = {*phase};
  return out;
}

void OutboxWork::add_filter(const work::Query& query, Where& where) const {
  const std::string key = key_sql(syntax_, "v");
  const auto equals = [&](const std::string& column, const std::string& text) {
    return syntax_.same(column, syntax_.cast(where.bind(store_key(text)), "text"));
  };
  if (!query.text.empty()) {
    std::string any = equals(key, query.text);
    any += " OR " + is_event(syntax_, where, query.text);
    if (const std::optional<int64_t> id = Value(query.text).to_int();
        id && std::to_string(*id) == query.text)
      any += " OR v.id + 0 = " + syntax_.cast(where.bind(*id), "bigint");
    where.add("(" + any + ")");
  }
  if (!query.key.empty()) where.add(equals(key, query.key));
  if (!query.search.empty())
    where.add("replace(lower(" + key + "), lower(" +
              syntax_.cast(where.bind(store_key(query.search)), "text") + "), '') <> lower(" + key +
              ")");
  if (!query.type.empty()) where.add(equals("v.type", query.type));
  if (query.from) where.add(time_bound(syntax_, " >= ", *query.from, where));
  if (query.to) where.add(time_bound(syntax_, " < ", *query.to, where));
}

std::string OutboxWork::beyond(const std::string& column, const char* sign, const Value& entry,
                               Where& where) const {
  if (entry.is_null()) return column + " IS NOT NULL";
  return column + sign +
         lookup_of(shape_, syntax_.cast(where.bind(entry), shape_.by_name() ? "text" : "bigint"));
}

// The entry that many rows further in the walk; null if it ends before.
async<Result<Value>> OutboxWork::edge_of(WorkLane lane, Value after, bool backwards, int64_t rows) {
  std::string table = lane.in_log ? log_table(shape_.table) : shape_.sql_table;
  std::string column = lookup_sql(syntax_, shape_, "t"), entry = entry_sql(syntax_, shape_, "t");
  Where where;
  if (lane.trouble) {
    table = "drom_trouble";
    column = entry = "t.row_id";
    where.add("t.resource = '" + shape_.trouble_name() + "'");
  }
  if (!lane.walk.empty()) where.add(lane.walk);
  where.add(beyond(column, backwards ? " < " : " > ", after, where));
  const std::string skipped = syntax_.cast(where.bind(rows - 1), "bigint");
  sql::Command command{"SELECT " + entry + " FROM " + table + " AS t" + where.text + " ORDER BY " +
                           column + (backwards ? " DESC" : "") + syntax_.row_after(skipped),
                       std::move(where.params)};
  Result<sql::Rows> found = co_await read(std::move(command));
  if (!found) co_return std::move(found.error());
  co_return found->rows.empty() ? Value() : found->rows[0][0];
}

async<Result<bool>> OutboxWork::has_few(WorkLane lane) {
  sql::Command command{"SELECT 1 FROM " +
                           (lane.in_log ? log_as_table(shape_.table).table : shape_.sql_table) +
                           " AS t WHERE " + lane.few + syntax_.any_order() +
                           syntax_.row_after(std::to_string(kWalkMax)),
                       {}};
  const Result<sql::Rows> found = co_await read(std::move(command));
  if (!found) co_return found.error();
  const bool few = found->rows.empty();
  co_return few;
}

// The next rows of the walk up to `edge`, or without one those of `few`.
sql::Command OutboxWork::page_command(const WorkLane& lane, const work::Query& query,
                                      const Stretch& stretch,
                                      const std::optional<Value>& edge) const {
  const char* const past = stretch.backwards ? " < " : " > ";
  Where where;
  // An expression keeps the planner from following the index of the ids.
  std::string order = columns_.lookup + (edge && !lane.trouble ? "" : " + 0");
  std::string condition = edge ? lane.walk : lane.few;
  // To read backwards, MariaDB would ignore the range of ids and scan all rows of the status.
  const bool sorts_window =
      edge && !lane.trouble && !syntax_.partial_indexes && stretch.backwards && !lane.walk.empty();
  if (stretch.by_place) {
    order = place_sql(syntax_);
    if (!stretch.after.is_null())
      where.add(order + past + syntax_.cast(where.bind(store_key(stretch.after)), "text"));
  } else {
    const std::string column = lane.trouble ? "y.row_id" : order;
    std::string range = beyond(column, past, stretch.after, where);
    if (edge) range += " AND " + beyond(column, stretch.backwards ? " >= " : " <= ", *edge, where);
    if (lane.trouble)
      condition = id_sql(syntax_, shape_, "t") + " " +
                  syntax_.in_query("SELECT y.row_id FROM drom_trouble AS y WHERE y.resource = '" +
                                   shape_.trouble_name() + "' AND " + range);
    else
      where.add(range);
  }
  if (sorts_window) order += " + 0";
  add_filter(query, where);
  add_phases(phase_sql(), lane, where);
  const std::string limit =
      syntax_.cast(where.bind(static_cast<int64_t>(query.limit - stretch.rows.size())), "bigint");
  return {select_list(lane.in_log, false) + (stretch.by_place ? ", " + order + " AS place" : "") +
              from(lane.in_log, condition) + where.text + " ORDER BY " + order +
              (stretch.backwards ? " DESC" : "") + syntax_.limit(limit),
          std::move(where.params)};
}

async<Result<Stretch>> OutboxWork::walk(WorkLane lane, work::Query query, Stretch stretch) {
  // Names have no order of age, so it is decided at the start whether the rows are sorted.
  const bool unordered = shape_.by_name() && !shape_.by_rowid;
  bool asks = !lane.few.empty() && (!unordered || stretch.after.is_null());
  bool sorts = stretch.by_place;
  for (int64_t walked = 0, window = static_cast<int64_t>(query.limit); walked < kWalkMax;
       walked += window, window = std::min(window * kWindowGrowth, kWalkMax - walked)) {
    if (asks && (unordered || walked > 0)) {
      const Result<bool> few = co_await has_few(lane);
      if (!few) co_return few.error();
      asks = false;
      sorts = *few;
      stretch.by_place = sorts && unordered;
    }
    std::optional<Value> edge;
    if (!sorts) {
      Result<Value> found = co_await edge_of(lane, stretch.after, stretch.backwards, window);
      if (!found) co_return std::move(found.error());
      edge = std::move(*found);
    }
    const Result<sql::Rows> rows = co_await read(page_command(lane, query, stretch, edge));
    if (!rows) co_return rows.error();
    std::ranges::move(to_rows(*rows, lane.in_log), std::back_inserter(stretch.rows));
    if (stretch.rows.size() == query.limit) {
      stretch.after = position_of(stretch.rows.back(), stretch);
      break;
    }
    stretch.ended = !edge || edge->is_null();
    if (stretch.ended) break;
    stretch.after = std::move(*edge);
  }
  co_return stretch;
}

// Merges the lanes by id, as far as all of them have come.
async<Result<Stretch>> OutboxWork::walk_all(std::vector<WorkLane> lanes, work::Query query,
                                            Stretch start) {
  if (lanes.size() == 1) co_return co_await walk(lanes.front(), std::move(query), std::move(start));
  Stretch out;
  out.ended = true;
  for (const WorkLane& lane : lanes) {
    Result<Stretch> one = co_await walk(lane, query, start);
    if (!one) co_return one;
    std::ranges::move(one->rows, std::back_inserter(out.rows));
    if (one->ended) continue;
    if (out.ended || sql::integer(one->after) < sql::integer(out.after)) out.after = one->after;
    out.ended = false;
  }
  if (!out.ended)
    std::erase_if(out.rows,
                  [&](const WorkRow& row) { return row.number > sql::integer(out.after); });
  std::ranges::sort(out.rows, {}, &WorkRow::number);
  // A row can change its lane between two reads.
  const auto twice = std::ranges::unique(out.rows, {}, &WorkRow::number);
  out.rows.erase(twice.begin(), twice.end());
  co_return out;
}

async<Result<work::Page>> OutboxWork::list(work::Query query) {
  const size_t limit = std::clamp<size_t>(query.limit, 1, work::kPageMax);
  const bool searches = !query.phase && !(query.text + query.key + query.search).empty();
  std::vector<std::vector<WorkLane>> groups;  // each has one position
  for (WorkLane& lane : lanes_for(query.phase, searches)) {
    if (groups.empty() || searches || lane.in_log) groups.emplace_back();
    groups.back().push_back(std::move(lane));
  }
  std::vector<Stretch> walks(groups.size(), {.backwards = searches});
  if (Result<void> known = read_cursor(query.after, shape_.by_name(), walks); !known)
    co_return std::move(known.error());

  // A search finds an id at once, however old its row is.
  WorkRows rows;
  std::vector<std::string> shown;
  if (searches && !query.text.empty()) {
    work::Query rest = query;
    rest.text.clear();
    Result<WorkRows> named = co_await find(query.text, std::move(rest), std::string());
    if (!named) co_return std::move(named.error());
    for (const WorkRow& row : *named) shown.push_back(row.item.id);
    if (query.after.empty()) rows = std::move(*named);
  }
  for (size_t i = 0; i < walks.size() && rows.size() < limit; ++i) {
    if (walks[i].ended) continue;
    query.limit = limit - rows.size() + 1;  // one more tells whether the list goes on
    Result<Stretch> found = co_await walk_all(groups[i], query, walks[i]);
    if (!found && !query.after.empty() && found.error().type.starts_with("22"))
      co_return wrong_cursor();
    if (!found) co_return std::move(found.error());
    keep_first(limit - rows.size(), *found);
    for (WorkRow& row : std::exchange(found->rows, {})) {
      if (searches && std::ranges::count(shown, row.item.id) > 0) continue;
      shown.push_back(row.item.id);
      rows.push_back(std::move(row));
    }
    walks[i] = std::move(*found);
    if (!searches && !walks[i].ended) break;
  }
  if (searches && shape_.by_name())
    std::ranges::sort(rows, {},
                      [](const WorkRow& row) { return std::pair(row.item.created, row.item.id); });
  else if (searches)
    std::ranges::sort(rows, {},
                      [](const WorkRow& row) { return std::pair(row.in_log, row.number); });

  const Result<void> explained = co_await explain_waits(rows);
  if (!explained) co_return explained.error();
  work::Page out{{}, cursor_of(walks)};
  for (WorkRow& row : rows) out.items.push_back(std::move(row.item));
  co_return out;
}

// Counts the first rows of the lane, and unless that is all or enough, its last ones.
async<Result<work::Counts>> OutboxWork::count_lane(WorkLane lane) {
  const bool single = lane.phases.size() == 1;
  std::string condition = lane.few.empty() ? lane.walk : lane.few;
  if (lane.trouble)
    condition = "x.status IS NOT NULL AND " + syntax_.is_true(unsent_sql(syntax_, shape_, "t"));
  const bool exact = single && !condition.empty();  // an index has just these rows
  const bool walks = !exact && lane.few.empty() && !lane.trouble;
  const int64_t enough = walks && covers(lane, Phase::done) ? kSentCountMax : work::kCountMax;
  const int64_t limit = walks || exact ? enough : 2 * enough;
  Result<Value> edge = Value();
  if (walks) edge = co_await edge_of(lane, Value(), false, limit);
  if (!edge) co_return std::move(edge.error());
  const std::string sums = sums_sql(syntax_, lane, exact);
  std::string columns =
      phase_sql() + " AS phase" + (covers(lane, Phase::due) ? ", v.created_at" : "");
  if (covers(lane, Phase::done)) columns = "CASE WHEN v.unsent = 0 THEN 'done' END AS phase";
  if (exact) columns = "1 AS phase";
  work::Counts out;
  for (const bool last : {false, true}) {
    Where where;
    if (walks) where.add(beyond(columns_.lookup, last ? " > " : " <= ", *edge, where));
    sql::Command command{
        "SELECT " + sums + " FROM (SELECT " + columns + from(lane.in_log, condition) + where.text +
            (walks ? " ORDER BY " + columns_.lookup + (last ? " DESC" : "") : syntax_.any_order()) +
            syntax_.limit(std::to_string(limit)) + ") AS d",
        std::move(where.params)};
    // Skipping rows is cheaper than counting them.
    if (exact)
      command.sql = "SELECT NULL, coalesce((SELECT " + std::to_string(limit) +
                    from(lane.in_log, condition) + syntax_.any_order() +
                    syntax_.row_after(std::to_string(limit - 1)) + "), (" + command.sql + "))";
    const Result<sql::Rows> found = co_await read(std::move(command));
    if (!found) co_return found.error();
    const List& row = found->rows.at(0);
    for (size_t i = 0; i < lane.phases.size(); ++i) {
      const auto phase = static_cast<size_t>(lane.phases[i]);
      out.of.at(phase) += sql::integer(row[i + 1]);
      out.partial.at(phase) = sql::integer(row.back()) == limit;
    }
    if (const std::optional<milliseconds> since = age(row[0]))
      out.oldest = std::min(out.oldest.value_or(WallTime::max()), clock_.wall() - *since);
    if (edge->is_null() || (single && std::ranges::max(out.of) >= enough)) break;
  }
  co_return out;
}

// What cannot be read is not claimed.
async<> OutboxWork::add_unread_slot(work::Counts& out) {
  const Result<List> facts = co_await read_cdc_server(database_);
  if (!facts) co_return;
  const std::string& table = shape_.table;
  const UnreadSlot slot{table, table_.slot.empty() ? default_slot(*facts, table) : table_.slot,
                        table_.publication.empty() ? publication_name(table) : table_.publication};
  const Result<std::optional<SlotState>> state = co_await slot_state(database_, slot.slot);
  if (!state || !*state || (*state)->foreign || (*state)->streamed) co_return;
  const Result<SlotPeek> found = co_await peek_slot(database_, slot);
  const Result<bool> runs = co_await relay_runs(true);
  const bool no_relay = runs && !*runs;
  out.note = "no stream reads replication slot " + slot.slot + ", which retains " +
             std::to_string((*state)->lag >> 20) + " MiB of WAL";
  if (found && found->has_events) {
    out.trouble = (no_relay ? "no relay holds a lease" : "its relay has no replication stream") +
                  (", and tableless events wait in replication slot " + slot.slot);
  } else if (!found || found->more) {
    out.note += " and can hold tableless events";
    if (found && no_relay) out.trouble = "no relay holds a lease";
  }
}

async<Result<work::Counts>> OutboxWork::count() {
  std::vector<WorkLane> lanes = lanes_for(std::nullopt, true);
  if (shape_.foreign() && !shape_.by_name())
    lanes.push_back({{Phase::retrying, Phase::parked, Phase::dead}, "", "", true});
  work::Counts out;
  for (const WorkLane& lane : lanes) {
    const Result<work::Counts> one = co_await count_lane(lane);
    if (!one) co_return one;
    for (size_t i = 0; i < work::kPhases; ++i) {
      int64_t& all = out.of.at(i);
      all = std::min(work::kCountMax,
                     lane.trouble ? std::max(all, one->of.at(i)) : all + one->of.at(i));
      // drom_trouble has all rows of its phases.
      const bool replaces = lane.trouble && covers(lane, static_cast<Phase>(i));
      out.partial.at(i) = one->partial.at(i) || (out.partial.at(i) && !replaces);
    }
    if (one->oldest) out.oldest = std::min(out.oldest.value_or(WallTime::max()), *one->oldest);
    const auto has = [&](Phase phase) { return one->of.at(static_cast<size_t>(phase)) > 0; };
    if (lane.trouble || (!has(Phase::due) && !has(Phase::retrying))) continue;
    const Result<bool> runs = co_await relay_runs(lane.in_log);
    if (runs && !*runs) out.trouble = "no relay holds a lease";
  }
  if (table_.logged && !table_.is_queue) {
    co_await add_unread_slot(out);
    const Result<std::string> loss = co_await noted_loss(database_, shape_.table);
    if (loss && !loss->empty()) out.trouble += (out.trouble.empty() ? "" : "; ") + *loss;
    if (!loss && loss.error().reason != ErrorReason::missing)
      out.note += std::string(out.note.empty() ? "" : "; ") +
                  "a report of lost events cannot be read: " + loss.error().what;
  }
  Result<void> added;
  if (table_.add_counts) added = co_await table_.add_counts(out);
  if (!added) co_return added.error();
  co_return out;
}

}  // namespace drom::outbox
