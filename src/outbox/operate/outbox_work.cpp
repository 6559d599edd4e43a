// How the rows of an outbox become items, and what they wait for.
#include "outbox/operate/outbox_work.hpp"

#include <algorithm>

#include "base/moment.hpp"
#include "drom/base/json.hpp"
#include "outbox/operate/row_message.hpp"
#include "outbox/table/by_index.hpp"
#include "outbox/table/dialect/outbox_sql.hpp"
#include "outbox/table/foreign_table.hpp"
#include "outbox/table/log_sql.hpp"
#include "outbox/table/message.hpp"
#include "spi/operate/shown_message.hpp"
#include "sql/action_log.hpp"
#include "sql/column.hpp"
#include "sql/lease/leases.hpp"

namespace drom::outbox {
namespace {

using work::Phase;

constexpr const char* kPayloadColumns = ", v.payload, v.payload_bytes";

std::optional<WallTime> moment_of(const Object& columns, std::string_view name) {
  const Result<WallTime> at = to_moment(*columns.find(name));
  return at ? std::optional(*at) : std::nullopt;
}

std::string trace_id_of(const Object& columns) {
  std::string parent = find_traceparent(columns.find("trace")->raw());
  const Object headers = parent.empty() ? stored_headers(columns) : Object();
  for (const auto& [name, value] : headers)
    if (iequals(name, "traceparent")) parent = find_traceparent(value.raw());
  return parent.empty() ? "" : parent.substr(3, 32);
}

// Only the spelling of an item's id counts, so that "1.0" and "007" name no row.
std::optional<int64_t> row_number(const std::string& id) {
  const std::optional<int64_t> number = Value(id).to_int();
  return number && std::to_string(*number) == id ? number : std::nullopt;
}

std::vector<work::Action> actions_of(const Syntax& syntax, const WorkTable& table) {
  using enum Phase;
  std::vector<work::Action> out{{"retry", {retrying, parked, dead}},
                                // A relay can be sending a row of another phase at this moment.
                                {"edit", {parked, dead}},
                                {"discard", {scheduled, due, retrying, parked, dead}, true},
                                {"park", {scheduled, due, retrying, dead}},
                                {"unpark", {parked}}};
  // The log does not know which of its rows were delivered, and which held and discarded.
  if (!table.logged && table.sent == SentPolicy::mark &&
      !unsent_changes(syntax, table.shape).empty())
    out.push_back({"replay", {done}});
  return out;
}

// With a total order, the first row that has failed or is parked; else as blocker_sql().
std::string first_blocker_sql(const Syntax& syntax, const TableShape& shape) {
  if (shape.ordering == Ordering::key)
    return blocker_sql(syntax, shape, "w.next_attempt_at IS NOT NULL");
  if (shape.foreign())
    return "(SELECT min(w.row_id + 0) FROM drom_trouble AS w WHERE w.resource = '" +
           shape.trouble_name() + "' AND w.next_attempt_at IS NOT NULL)";
  return "(SELECT min(w.id + 0) FROM " + shape.sql_table +
         " AS w WHERE w.next_attempt_at IS NOT NULL" +
         (syntax.partial_indexes ? ")" : " AND w.status IN ('due', 'parked'))");
}

work::Wait wait_of(const WorkRow& row, const WorkTable& table, bool relay_runs, WallTime now) {
  const Phase phase = row.item.phase;
  if (phase == Phase::done) return {};
  work::Wait out;
  out.target = table.sends ? row.item.type : table.target;
  if (phase == Phase::dead || phase == Phase::parked) {
    out.text = "an operator";
    return out;
  }
  const std::optional<int64_t> blocker = row.columns.find("blocker")->to_int();
  const std::optional<WallTime> at =
      moment_of(row.columns, phase == Phase::scheduled ? "available_at" : "next_attempt_at");
  if (blocker && (table.shape.by_name() ? *blocker != row.number : *blocker < row.number)) {
    out.text = table.shape.ordering == Ordering::total ? "an earlier event"
                                                       : "an earlier event of its key";
    out.item = std::to_string(*blocker);
  } else if (phase == Phase::scheduled) {
    out.text = "its time";
    out.until = at;
  } else if (!relay_runs) {
    out.text = "a relay, but none is running";
  } else if (phase == Phase::retrying) {
    out.text = "its next attempt";
    if (at > now) out.until = at;
  } else {
    out.text =
        table.subscribers.empty() ? "the relay and its target" : "its copy to the subscribers";
  }
  return out;
}

}  // namespace

OutboxWork::OutboxWork(sql::Database& database, Clock& clock, WorkTable table)
    : database_(database),
      clock_(clock),
      syntax_(Syntax::of(database.dialect())),
      table_(std::move(table)),
      columns_(view_columns(table_.shape)),
      info_{table_.is_queue ? "subscriber" : "outbox", table_.name, database.name(),
            actions_of(syntax_, table_), table_.subscribers} {}

std::string OutboxWork::from(bool in_log, const std::string& condition) const {
  TableShape shape = shape_;
  if (in_log) shape.sql_table = log_as_table(shape.table).table;
  std::string more = ", " + text_sql(syntax_, table_.trace, "t") + " AS trace, ";
  const std::string unsent =
      shape.foreign() ? unsent_sql(syntax_, shape, "t") : "t.status <> 'sent'";
  const std::string expired =
      shape.foreign() ? "1 = 0" : "t.expires_at IS NOT NULL AND " + syntax_.is_past("t.expires_at");
  more += "CASE WHEN " + unsent + " THEN 1 ELSE 0 END AS unsent, CASE WHEN " + expired +
          " THEN 1 ELSE 0 END AS expired";
  return " FROM " + view_sql(syntax_, shape, condition, more) + " AS v";
}

std::string OutboxWork::phase_sql() {
  return "CASE WHEN v.unsent = 0 THEN 'done' WHEN v.state = 'dead' THEN 'dead' WHEN v.state = 'parked' "
         "THEN 'parked' WHEN v.next_attempt_at IS NOT NULL THEN 'retrying' WHEN v.state = 'waiting' "
         "THEN 'scheduled' ELSE 'due' END";
}

std::string OutboxWork::select_list(bool in_log, bool with_payload) const {
  const std::string blocker =
      in_log || shape_.ordering == Ordering::none
          ? "NULL"
          : "CASE WHEN v.state = 'due' THEN " + first_blocker_sql(syntax_, shape_) + " END";
  return "SELECT v.id, v.event_id, " + key_sql(syntax_, "v") +
         ", v.type, v.state, v.attempts, v.created_at, v.available_at, "
         "v.next_attempt_at, v.sent_at, v.last_error, v.headers, v.trace, v.expired, " +
         columns_.entry + " AS entry, " + phase_sql() + " AS phase, " + blocker + " AS blocker" +
         (with_payload ? kPayloadColumns : "");
}

async<Result<sql::Rows>> OutboxWork::read(sql::Command command) {
  return run_by_index(database_, std::move(command));
}

WorkRows OutboxWork::to_rows(const sql::Rows& rows, bool in_log) const {
  WorkRows out(rows.rows.size());
  for (size_t i = 0; i < out.size(); ++i) {
    WorkRow& row = out[i];
    row.columns = rows.object(i);
    const auto text = [&](std::string_view name) { return row.columns.find(name)->to_text(); };
    row.number = sql::integer(*row.columns.find("id"));
    row.entry = *row.columns.find("entry");
    row.in_log = in_log;
    row.expired = text("expired") == "1";
    work::Item& item = row.item;
    item.event_id = text("event_id");
    item.id = std::string(in_log ? kInLog : "") + item_id(shape_, row.number, item.event_id);
    item.key = text("key");
    item.type = text("type");
    item.phase = work::parse_phase(text("phase")).value_or(Phase::due);
    item.state = in_log ? "in the log" : text("state");
    if (item.phase == Phase::done && !table_.subscribers.empty()) item.state = "copied";
    if (item.phase != Phase::done) item.error = text("last_error");
    item.attempts = sql::integer(*row.columns.find("attempts"));
    item.created = moment_of(row.columns, "created_at");
    item.trace_id = trace_id_of(row.columns);
    item.columns.set("id", in_log || shape_.by_name() ? Value(item.id) : Value(row.number));
    for (const char* const name : {"event_id", "key", "type", "state", "attempts", "created_at",
                                   "available_at", "next_attempt_at", "sent_at", "last_error"})
      item.columns.set(name, *row.columns.find(name));
    if (in_log) item.columns.set("state", item.state);
  }
  return out;
}

// The rows whose items have the ids in name_list().
Listed OutboxWork::named_rows(std::string_view alias) const {
  if (!shape_.by_rowid) return listed_rows(syntax_, shape_, alias);
  return {column_sql(syntax_, shape_.event_id, alias), "drom_unquote({0})"};
}

std::string OutboxWork::name_list(const std::vector<std::string>& ids) const {
  if (!shape_.by_name()) {
    std::vector<int64_t> numbers;
    for (const std::string& id : ids)
      if (const std::optional<int64_t> number = row_number(id)) numbers.push_back(*number);
    return sql::id_list(syntax_.dialect, numbers);
  }
  List names;
  for (const std::string& id : ids) {
    if (shape_.id_of_name.ends_with(" AS uuid)") && !is_guid(id)) continue;
    for (const std::string& name : spellings(store_key(id).to_text())) {
      if (!syntax_.dynamic_types) {
        names.emplace_back(name);
        continue;
      }
      // SQLite takes literals, and a row can hold a text, a blob or a number.
      std::string quoted = "'";
      for (const char c : name) quoted.append(c == '\'' ? 2 : 1, c);
      names.emplace_back(quoted + "'");
      if (name.size() % 2 == 0 && name.find_first_not_of("0123456789abcdef") == std::string::npos)
        names.emplace_back("X'" + name + "'");
      if (row_number(name)) names.emplace_back(name);
    }
  }
  return to_json(Value(std::move(names)));
}

bool OutboxWork::has_id(const WorkRow& row, const std::string& id) const {
  return row.item.id == id || (shape_.by_name() && is_guid(id) &&
                               spellings(id).front() == spellings(row.item.id).front());
}

async<Result<WorkRows>> OutboxWork::find(std::string id, work::Query filter,
                                         std::string more_columns) {
  const bool in_log = table_.logged && id.starts_with(kInLog);
  if (in_log) id.erase(0, kInLog.size());
  Where where;
  where.bind(name_list({id}));
  add_filter(filter, where);
  if (in_log) where.add("v.unsent = 1");
  sql::Command command{select_list(in_log, false) + more_columns +
                           from(in_log, is_listed(syntax_, named_rows("t"))) + where.text,
                       std::move(where.params)};
  const Result<sql::Rows> rows = co_await read(std::move(command));
  // The text is no value of the id column.
  if (!rows && shape_.by_name() && rows.error().type.starts_with("22")) co_return WorkRows();
  if (!rows) co_return rows.error();
  WorkRows out = to_rows(*rows, in_log);
  out.resize(std::min<size_t>(out.size(), 1));
  co_return out;
}

async<Result<bool>> OutboxWork::relay_runs(bool in_log) {
  // Without a route, a table in another schema can be a tenant's.
  if (table_.tenant_leases || shape_.table.contains('.')) {
    const std::string resource = sql::without_schema(shape_.table) + std::string(kTenantLeases);
    const auto holders =
        co_await sql::lease_holders(table_.tenant_leases ? *table_.tenant_leases : database_);
    if (!holders) co_return holders.error();
    const bool held = std::ranges::any_of(
        *holders, [&](const sql::LeaseHolder& one) { return one.resource.contains(resource); });
    if (held || table_.tenant_leases) co_return held;
  }
  std::string leases = "drom_lease";
  Result<bool> runs =
      co_await has_relay(database_, in_log ? log_resource(shape_.table) : shape_.table);
  if (runs || runs.error().kind != ErrorKind::denied) co_return runs;
  Result<bool> there = co_await sql::table_exists(database_, std::move(leases));
  co_return there && !*there ? there : runs;
}

async<Result<void>> OutboxWork::explain_waits(WorkRows& rows) {
  std::map<bool, bool> runs;  // for the table and for the log
  std::vector<int64_t> blockers;
  for (WorkRow& row : rows) {
    const bool moves = row.item.phase == Phase::due || row.item.phase == Phase::retrying;
    if (moves && !runs.contains(row.in_log)) {
      const Result<bool> found = co_await relay_runs(row.in_log);
      runs[row.in_log] = !found || *found;  // what cannot be read is not claimed
    }
    row.item.wait = wait_of(row, table_, moves && runs[row.in_log], clock_.wall());
    const std::optional<int64_t> id = row_number(row.item.wait.item);
    if (id && std::ranges::count(blockers, *id) == 0) blockers.push_back(*id);
    row.item.columns.set("waits_for", id ? Value(*id) : Value());
  }
  if (!shape_.by_name() || blockers.empty()) co_return Result<void>();
  // drom_trouble has only the hashes of their names.
  sql::Command command{"SELECT v.id, v.event_id" + from(false, unsent_sql(syntax_, shape_, "t")) +
                           " WHERE " + syntax_.in_ids("v.id", "$1") + syntax_.any_order() +
                           syntax_.limit(syntax_.cast("$2", "bigint")),
                       {sql::id_list(syntax_.dialect, blockers), int64_t{std::ssize(blockers)}}};
  const Result<sql::Rows> found = co_await read(std::move(command));
  if (!found) co_return found.error();
  std::map<std::string, std::string> names;
  for (const List& row : found->rows) names[row[0].to_text()] = row[1].to_text();
  for (WorkRow& row : rows) {
    row.item.wait.item = names[row.item.wait.item];
    if (!row.item.wait.item.empty()) row.item.columns.set("waits_for", row.item.wait.item);
  }
  co_return Result<void>();
}

std::string OutboxWork::how_long_kept() const {
  if (table_.logged) return "an event that is sent from the log is not kept";
  if (table_.sent == SentPolicy::remove) return "sent events are deleted at once";
  if (table_.sent == SentPolicy::archive)
    return "sent events move to " + archive_table(shape_.sql_table);
  if (!table_.retention)
    return "sent events stay for sentRetention, and not at all with sentPolicy=delete";
  if (table_.retention->count() == 0) return "sent events stay until they are purged";
  return "sent events are deleted after " + to_string(*table_.retention) + " (sentRetention)";
}

Object OutboxWork::facts_of(const WorkRow& row) const {
  Object out;
  out.append("table", row.in_log ? log_table(shape_.table) : shape_.table);
  if (shape_.by_name()) out.append("row id", std::to_string(row.number));
  if (const std::optional<WallTime> at = moment_of(row.columns, "available_at"))
    out.append("not before", to_iso8601(*at));
  if (row.expired && row.item.phase != Phase::done)
    out.append("expired", "its time to live has ended");
  if (row.item.phase == Phase::done) out.append("kept", how_long_kept());
  std::string names;
  for (const std::string& name : table_.subscribers) names += (names.empty() ? "" : ", ") + name;
  if (!names.empty()) out.append("subscribers", names);
  if (row.item.state == "copied")
    out.append("delivery",
               "copied to the subscribers; the store of each says whether it was delivered");
  for (const auto& [name, value] : message_notes(row.columns)) out.append(name, value);
  return out;
}

async<Result<work::Detail>> OutboxWork::show(std::string id) {
  work::Query any;
  Result<WorkRows> rows = co_await find(id, std::move(any), kPayloadColumns);
  if (!rows) co_return std::move(rows.error());
  if (rows->empty())
    co_return Error(ErrorKind::rejected, "there is no event '" + id + "' in " + shape_.table,
                    how_long_kept());
  const Result<void> explained = co_await explain_waits(*rows);
  if (!explained) co_return explained.error();
  const WorkRow& row = rows->front();
  work::Detail out{row.item, {shown_message(row.columns)}};
  out.more = facts_of(row);
  if (row.item.created) out.events.push_back({row.item.created, "written"});
  if (const std::optional<WallTime> at = moment_of(row.columns, "sent_at");
      at && row.item.phase == Phase::done)
    out.events.push_back({at, row.item.state == "copied" ? "copied to the subscribers" : "sent"});
  const work::Info store = recorded_store(shape_);
  const Result<void> recorded = co_await sql::add_recorded_orders(database_, store, out);
  if (!recorded) co_return recorded.error();
  for (work::StoredMessage& original : out.originals) hide_members(original.headers);
  co_return out;
}

async<Result<Value>> OutboxWork::summary(work::Query) {
  const Result<Status> all = co_await status(database_, shape_);
  if (!all) co_return all.error();
  co_return Value(List(1, Value(summary_of(*all))));
}

async<Result<Value>> OutboxWork::record(std::string id) {
  work::Query any;
  const Result<WorkRows> rows =
      co_await find(id, std::move(any), std::string(", v.bucket") + kPayloadColumns);
  if (!rows) co_return rows.error();
  if (rows->empty())
    co_return Error(ErrorKind::rejected, "there is no event '" + id + "' in " + shape_.table);
  const Object& columns = rows->front().columns;
  const work::StoredMessage stored = shown_message(columns), shown = work::masked(stored);
  Object out;
  out.set("bucket", *columns.find("bucket"));
  out.set("headers",
          columns.find("headers")->is_null() ? Value() : Value(to_json(Value(shown.headers))));
  for (const char* const name : {"payload", "payload_bytes"}) {
    const Value& value = *columns.find(name);
    out.set(name, value.is_null() || shown.body == stored.body ? value : Value(shown.body));
  }
  co_return Value(std::move(out));
}

}  // namespace drom::outbox
