#include "durable/work_rows.hpp"

#include <algorithm>

#include "base/hex.hpp"
#include "base/to_number.hpp"
#include "durable/letter_label.hpp"
#include "durable/operate.hpp"
#include "durable/sql_queue.hpp"
#include "machines/group_ledger.hpp"

namespace drom::durable {
namespace {

using work::Phase;

// The sections of a list. A few thousand rows are sorted by age. More follow the index on due_at,
// first the dead ones by age and then the others by their time. Open groups are last, by key.
constexpr char kAllRows = 's';
constexpr char kDeadRows = 'd';
constexpr char kLiveRows = 'l';
constexpr char kOpenGroups = 'g';
constexpr int64_t kWindowRows = 100'000;  // a page with a filter reads no more

constexpr const char* kHeadColumns =
    "SELECT id, correlation, size, opened_at, idle_at, wake_at FROM ";

std::string row_columns() {
  return std::string("SELECT seq, due_at, id, correlation, ") + kRowState +
         ", created_at, size, completed_by, failures, last_error, CASE WHEN due_at IS NOT NULL AND "
         "blocks IS NULL THEN (SELECT min(b.seq) FROM drom_timer AS b WHERE b.blocks = "
         "drom_timer.lane) END FROM ";
}

Object shown_columns(const std::string& name, Value id, Value size, Value due_at) {
  Object out;
  out.set("name", name);
  out.set("id", std::move(id));
  out.set("size", std::move(size));
  out.set("due_at_ms", std::move(due_at));
  return out;
}

WorkRows::Row head_row(const std::string& name, const List& columns) {
  GroupHead head{.key = std::string(columns[1].raw()), .id = columns[0].to_text()};
  head.size = integer(columns[2]);
  head.opened_at = integer(columns[3]);
  head.idle_at = integer(columns[4]);
  head.wake_at = integer(columns[5]);
  work::Item item = open_group_item(head);
  if (head.size == 0)
    item = {.id = item.id,
            .key = head.key,
            .state = "closed",
            .phase = Phase::done,
            .event_id = head.id};
  item.columns = shown_columns(name, head.id, head.size, Value());
  return {std::move(item), head.id, head.size};
}

// The part of the index on due_at that has a phase.
const char* range_of(std::optional<Phase> phase) {
  if (!phase) return "";
  if (phase == Phase::dead) return " AND due_at IS NULL";
  if (phase == Phase::scheduled) return " AND due_at > {now}";
  return phase == Phase::retrying ? " AND due_at IS NOT NULL" : " AND due_at <= {now}";
}

std::string in_state(Phase phase) {
  const std::string_view state = phase == Phase::scheduled ? "waiting" : to_string(phase);
  return std::string(" AND ") + kRowState + " = '" + std::string(state) + "'";
}

// The rows after the cursor, or with `up_to` the others.
std::string bound_by(Select& select, const Cursor& at, bool up_to) {
  const std::string side = up_to ? " <= " : " > ";
  const std::string seq = select.bind(at.number);
  if (at.order == kAllRows) return " AND seq + 0" + side + seq;
  if (at.order == kDeadRows) return " AND due_at IS NULL AND seq" + side + seq;
  const std::string due = select.bind(Value(at.key).to_int().value_or(INT64_MIN));
  if (select.syntax().compares_pairs)
    return " AND (due_at, seq)" + side + "(" + due + ", " + seq + ")";
  return " AND (due_at" + std::string(up_to ? " < " : " > ") + due + " OR (due_at = " + due +
         " AND seq" + side + seq + "))";
}

std::string order_of(char section, const sql::Syntax& syntax) {
  if (section == kAllRows) return " ORDER BY seq + 0";
  return " ORDER BY " + (section == kDeadRows ? syntax.stores.dead_order() : "due_at, seq");
}

Cursor cursor_at(char section, const List& row) {
  return {section, integer(row[0]), row[1].to_text()};
}

bool has_filter(const work::Query& query) {
  return !query.text.empty() || !query.key.empty() || !query.type.empty() || query.from ||
         query.to || (query.phase && query.phase != Phase::dead);
}

}  // namespace

RowAddress::RowAddress(std::string_view id) {
  if (int64_t number = 0; to_number(id, number) && std::to_string(number) == id) seq = number;
  const size_t dot = id.rfind('.');
  constexpr size_t kGroupDigits = 28;  // of ordered_id(); a key such as "order.42" is no id
  if (dot != kGroupDigits || !from_hex(id.substr(0, dot))) return;
  if (std::optional<std::string> bytes = from_hex(id.substr(dot + 1))) {
    group = id.substr(0, dot);
    key = std::move(*bytes);
  }
}

work::Item open_group_item(const GroupHead& head) {
  work::Item out{.id = head.id + "." + to_hex(head.key),
                 .key = head.key,
                 .state = "open",
                 .phase = Phase::open,
                 .created = WallTime(milliseconds(head.opened_at)),
                 .event_id = head.id};
  out.wait.text = "more messages; it has " + std::to_string(head.size);
  if (head.idle_at == kCompletionAsked) {
    out.wait.text = "a process that completes it";
  } else if (head.wake_at > 0) {
    out.wait.until = WallTime(milliseconds(head.wake_at));
  }
  return out;
}

work::Wait wait_in_queue(const work::Item& item, WallTime due, std::string blocker) {
  if (item.phase == Phase::dead) return {.text = "an operator"};
  if (item.phase == Phase::running) return {.text = "the end of its attempt"};
  if (item.phase == Phase::retrying) return {.text = "its next attempt", .until = due};
  if (item.phase == Phase::scheduled) return {.text = "its time", .until = due};
  if (blocker.empty()) return {.text = "its turn"};
  return {.text = "an earlier one of its key", .item = std::move(blocker)};
}

std::vector<work::Action> group_actions() {
  return {{"retry", {Phase::retrying, Phase::dead}},
          {"discard", {Phase::open, Phase::due, Phase::retrying, Phase::dead}, true},
          {"complete", {Phase::open}}};
}

WorkRows::WorkRows(sql::Database& database, std::string name, HasRoute has_route)
    : database_(database),
      syntax_(sql::Syntax::of(database.dialect())),
      name_(std::move(name)),
      kind_(!name_.contains(':') ? Kind::groups : Kind::timers),
      has_route_(std::move(has_route)) {
  if (name_.starts_with(kLetterPrefix)) kind_ = Kind::letters;
  if (name_.starts_with(kLinesPrefix)) kind_ = Kind::lines;
}

WorkRows::Row WorkRows::row_of(const List& columns) const {
  work::Item item{.id = columns[0].to_text(),
                  .key = std::string(columns[3].raw()),
                  .type = columns[7].to_text(),
                  .state = columns[4].to_text(),
                  .phase = work::parse_phase(columns[4].raw()).value_or(Phase::scheduled),
                  .error = columns[9].to_text(),
                  .attempts = integer(columns[8]),
                  .created = moment_of(columns[5]),
                  .event_id = columns[2].to_text()};
  item.wait = wait_in_queue(item, moment_of(columns[1]), columns[10].to_text());
  if (kind_ == Kind::timers) item.wait.target = name_;
  if (kind_ == Kind::letters || kind_ == Kind::lines) {
    LetterLabel label = LetterLabel::read(item.key);
    item.key = std::move(label.key);
    item.event_id = std::move(label.event_id);
    item.type = item.wait.target = label.route;
    if (kind_ == Kind::lines) {
      if (integer(columns[1]) > kFirstLineAt && item.phase != Phase::running)
        item.wait = {.text = "its turn", .target = label.route};
    } else if (label.route.empty()) {
      item.wait.text = "an operator; no route has received it in this form, so none can retry it";
      item.barred = {"retry", "edit"};
    } else if (has_route_ && label.route.size() < LetterLabel::kPartMax &&
               !has_route_(label.route)) {
      item.wait.text = "its route '" + label.route + "', which no longer exists";
    }
  }
  item.columns = shown_columns(name_, columns[2].to_text(), integer(columns[6]), columns[1]);
  return {std::move(item), columns[2].to_text(), integer(columns[6])};
}

async<Result<std::vector<WorkRows::Row>>> WorkRows::read(std::vector<std::string> ids,
                                                         UnitOfWork* unit) {
  std::set<int64_t> seqs;
  std::set<std::string> keys;
  for (const std::string& id : ids) {
    const RowAddress address(id);
    if (address.seq) seqs.insert(*address.seq);
    if (!address.group.empty()) keys.insert(address.key);
  }
  const std::string lock = unit ? syntax_.for_update() : "";
  Trip trip(syntax_.dialect);
  List blobs;
  for (const std::string& key : keys) blobs.push_back(blob(key));
  if (unit && lock.empty() && !syntax_.single_writer) {
    trip.add({syntax_.lock_rows("drom_group", "stamp", " WHERE name = $1 AND correlation IN (")},
             {name_}, blobs);
    trip.add({syntax_.lock_rows("drom_timer", "takes", " WHERE seq IN (")}, {},
             List(seqs.begin(), seqs.end()));
  }
  trip.add({kHeadColumns + syntax_.by_key("drom_group") + " WHERE name = $1 AND correlation IN (",
            "?", ") ORDER BY correlation" + lock},
           {name_}, std::move(blobs));
  // As an expression, the name leaves the choice to the primary key.
  trip.add({statement(syntax_, row_columns() + syntax_.by_key("drom_timer") +
                                   " WHERE coalesce(name, '') = $1 AND seq IN ("),
            "?", ") ORDER BY seq" + lock},
           {name_}, List(seqs.begin(), seqs.end()));
  Result<std::vector<List>> found = std::vector<List>();
  if (!unit) {
    found = co_await trip.read(database_);
  } else if (!trip.commands.empty()) {
    Exchange member;
    member.unit = unit;
    Result<std::vector<sql::Rows>> all =
        co_await sql::execute_all(member, database_, std::move(trip.commands));
    if (!all) co_return all.error();
    for (sql::Rows& one : *all) std::ranges::move(one.rows, std::back_inserter(*found));
  }
  if (!found) co_return found.error();
  const std::set<std::string_view> wanted(ids.begin(), ids.end());
  std::vector<Row> out;
  for (const List& columns : *found) {
    constexpr size_t kOfHead = 6;
    Row row = columns.size() == kOfHead ? head_row(name_, columns) : row_of(columns);
    if (wanted.contains(row.item.id)) out.push_back(std::move(row));
  }
  co_return out;
}

// The rows that run are the oldest due ones, and those that fail have an index of their own.
async<Result<work::Counts>> WorkRows::count() {
  Trip trip(syntax_.dialect);
  const Select hints(database_);
  const std::string limit = syntax_.limit(work::kCountMax);
  std::vector<Phase> phases;
  const auto add = [&](Phase phase, const std::string& rows, const std::string& where = {}) {
    phases.push_back(phase);
    trip.add(statement(syntax_, "SELECT count(*), min(since) FROM (" + rows +
                                    (where.empty() ? syntax_.any_order() : "") + limit + ") AS w" +
                                    where),
             {name_});
  };
  const std::string by_due = " FROM " + hints.by_index("drom_timer", "due") + " WHERE name = $1";
  const std::string oldest_due = by_due + range_of(Phase::due);
  add(Phase::dead, "SELECT 0 AS since" + by_due + range_of(Phase::dead));
  add(Phase::scheduled,
      "SELECT 0 AS since" + by_due + range_of(Phase::scheduled) + in_state(Phase::scheduled));
  const std::string since =
      "SELECT CASE WHEN due_at > created_at THEN due_at ELSE created_at END AS since";
  add(Phase::due, since + oldest_due + in_state(Phase::due));
  add(Phase::running, since + ", owner" + oldest_due + " ORDER BY due_at, seq",
      " WHERE owner IS NOT NULL");
  add(Phase::retrying, "SELECT created_at AS since FROM " + hints.by_index("drom_timer", "blocks") +
                           " WHERE blocks >= 0 AND coalesce(name, '') = $1" +
                           in_state(Phase::retrying));
  if (kind_ == Kind::groups)
    add(Phase::open, "SELECT 0 AS since FROM drom_group WHERE name = $1 AND size > 0");
  const Result<std::vector<List>> rows = co_await trip.read(database_);
  if (!rows) co_return rows.error();
  work::Counts out;
  for (size_t i = 0; i < phases.size(); ++i) {
    const List& row = rows->at(i);
    out.of.at(static_cast<size_t>(phases[i])) = integer(row[0]);
    const WallTime first = moment_of(row[1]);
    if (integer(row[1]) > 0) out.oldest = std::min(first, out.oldest.value_or(first));
  }
  if (!out.oldest) co_return out;
  const Result<milliseconds> leased =
      co_await leased_for(database_, "drom_timer", queue_resource(name_));
  if (!leased) co_return leased.error();
  if (leased->count() == 0) out.trouble = "no running process reads '" + name_ + "'";
  co_return out;
}

// It can let too much through, because add_rows() checks each item.
std::string WorkRows::filter(Select& select, const work::Query& query) const {
  const auto in_label = [&](const std::string& part) {
    if (part.contains('\0')) return std::string("1 = 1");  // not every search finds it
    return syntax_.contains("correlation", select.bind(blob(part)));
  };
  const bool labelled = kind_ == Kind::letters || kind_ == Kind::lines;
  const auto has_key = [&](const std::string& key) {
    return labelled ? in_label(key + '\t') : "correlation = " + select.bind(blob(key));
  };
  std::string out = select.and_within(query, "created_at");
  if (query.phase) out += in_state(*query.phase);
  if (!query.key.empty()) out += " AND " + has_key(query.key);
  if (!query.text.empty()) {
    out += " AND (" + has_key(query.text);
    if (is_storable_text(query.text)) out += " OR id = " + select.bind(query.text);
    out += ")";
  }
  if (query.type.empty()) return out;
  if (labelled) return out + " AND " + in_label('\t' + query.type);
  return out + " AND completed_by = " + select.bind(sql::storable_error(query.type));
}

async<Result<char>> WorkRows::first_section(const work::Query& query) {
  if (query.phase == Phase::open || query.phase == Phase::done) co_return kOpenGroups;
  if (query.phase == Phase::dead) co_return kDeadRows;
  Select select(database_);
  const std::string text = "SELECT 1 FROM " + select.by_index("drom_timer", "due") +
                           " WHERE name = " + select.bind(name_) + range_of(query.phase) +
                           syntax_.any_order() + syntax_.row_after(std::to_string(work::kCountMax));
  const Result<std::vector<List>> beyond = co_await select.rows(text);
  if (!beyond) co_return beyond.error();
  if (beyond->empty()) co_return kAllRows;
  co_return query.phase ? kLiveRows : kDeadRows;
}

async<Result<std::optional<Cursor>>> WorkRows::end_of_window(const work::Query& query,
                                                             Cursor after) {
  if (after.order == kAllRows || !has_filter(query)) co_return std::optional<Cursor>();
  Select select(database_);
  std::string text = "SELECT seq, due_at FROM " + select.by_index("drom_timer", "due") +
                     " WHERE name = " + select.bind(name_);
  text += bound_by(select, after, false) + range_of(query.phase) + order_of(after.order, syntax_) +
          syntax_.row_after(std::to_string(kWindowRows));
  const Result<std::vector<List>> last = co_await select.rows(text);
  if (!last) co_return last.error();
  co_return last->empty() ? std::nullopt : std::optional(cursor_at(after.order, last->front()));
}

async<Result<void>> WorkRows::add_rows(const work::Query& query, Cursor after, work::Page& page) {
  const Result<std::optional<Cursor>> found_end = co_await end_of_window(query, after);
  if (!found_end) co_return found_end.error();
  const std::optional<Cursor>& end = *found_end;
  Select select(database_);
  std::string text =
      row_columns() + select.by_index("drom_timer", "due") + " WHERE name = " + select.bind(name_);
  text += bound_by(select, after, false);
  if (end) text += bound_by(select, *end, true);
  text += range_of(query.phase) + filter(select, query) + order_of(after.order, syntax_);
  const size_t room = page_size(query) - page.items.size();
  text += syntax_.limit(select.bind(static_cast<int64_t>(room) + 1));
  const Result<std::vector<List>> rows = co_await select.rows(text);
  if (!rows) co_return rows.error();
  for (size_t i = 0; i < std::min(room, rows->size()); ++i) {
    Row row = row_of((*rows)[i]);
    after = cursor_at(after.order, (*rows)[i]);
    const bool named = query.text.empty() || query.text == row.item.key ||
                       query.text == row.item.event_id || query.text == row.id;
    // list() has looked the id up.
    if (named && query.text != row.item.id && selects(query, row.item))
      page.items.push_back(std::move(row.item));
  }
  if (end) page.next = end->text();
  if (rows->size() > room) page.next = after.text();
  co_return Result<void>();
}

async<Result<void>> WorkRows::add_open_groups(const work::Query& query, Cursor after,
                                              work::Page& page) {
  Select select(database_);
  std::string text = kHeadColumns + select.by_index("drom_group", "") + " WHERE size " +
                     (query.phase == Phase::done ? "=" : ">") +
                     " 0 AND name = " + select.bind(name_);
  text += " AND correlation > " + select.bind(blob(after.key));
  if (!query.key.empty()) text += " AND correlation = " + select.bind(blob(query.key));
  // No index has the id, so only a text of its length is compared with all groups.
  constexpr size_t kIdBytesMin = 16;
  if (!query.text.empty()) {
    text += " AND (correlation = " + select.bind(blob(query.text));
    if (query.text.size() >= kIdBytesMin && is_storable_text(query.text))
      text += " OR id = " + select.bind(query.text);
    text += ")";
  }
  text += select.and_within(query, "nullif(opened_at, 0)");
  const size_t room = page_size(query) - page.items.size();
  text += " ORDER BY correlation" + syntax_.limit(select.bind(static_cast<int64_t>(room) + 1));
  const Result<std::vector<List>> rows = co_await select.rows(text);
  if (!rows) co_return rows.error();
  for (size_t i = 0; i < std::min(room, rows->size()); ++i) {
    page.items.push_back(head_row(name_, (*rows)[i]).item);
    after.key = page.items.back().key;
  }
  if (rows->size() > room) page.next = after.text();
  co_return Result<void>();
}

async<Result<work::Page>> WorkRows::list(work::Query query) {
  Result<Cursor> after = Cursor::read(query.after, "sdlg");
  if (!after) co_return after.error();
  work::Page out;
  if (query.phase == Phase::parked) co_return out;
  if (after->order == 0) {
    Result<std::vector<Row>> named = std::vector<Row>();
    if (!query.text.empty())
      named = co_await read(std::vector<std::string>(1, query.text), nullptr);
    if (!named) co_return named.error();
    for (Row& row : *named)
      if (selects(query, row.item)) out.items.push_back(std::move(row.item));
    const Result<char> section = co_await first_section(query);
    if (!section) co_return section.error();
    after->order = *section;
  }
  while (after->order != kOpenGroups) {
    const Result<void> added = co_await add_rows(query, *after, out);
    if (!added) co_return added.error();
    if (!out.next.empty() || query.phase) co_return out;
    *after = Cursor{after->order == kDeadRows ? kLiveRows : kOpenGroups};
  }
  const Phase phase = query.phase.value_or(Phase::open);
  if (kind_ != Kind::groups || !query.type.empty() ||
      (phase != Phase::open && phase != Phase::done))
    co_return out;
  const Result<void> added = co_await add_open_groups(query, *after, out);
  if (!added) co_return added.error();
  co_return out;
}

}  // namespace drom::durable
