#include "outbox/operate/admin.hpp"

#include <algorithm>
#include <limits>
#include <span>

#include "outbox/table/sql.hpp"
#include "outbox/table/subscribers.hpp"
#include "outbox/table/view.hpp"
#include "sql/column.hpp"

namespace drom::outbox {
namespace {

using sql::Dialect;

constexpr const char* kListColumns =
    "v.id, v.event_id, v.key, v.type, v.state, v.attempts, v.created_at, v.available_at, "
    "v.next_attempt_at, v.sent_at, v.last_error";
constexpr int64_t kChunk = 5000;
constexpr milliseconds kPause{20};
constexpr int kQueryShown = 200;

std::optional<milliseconds> age(const Value& value) {
  if (value.is_null()) return std::nullopt;
  return milliseconds(std::max<int64_t>(0, sql::integer(value)));
}

// The first row of its key that row `v` waits for: one in backoff, or parked.
std::string blocker_sql(const Syntax& syntax, const TableShape& shape) {
  const std::string waits = "NOT " + syntax.is_past("w.next_attempt_at");
  if (shape.foreign())
    return "(SELECT min(w.row_id) FROM drom_trouble AS w WHERE w.resource = '" + shape.table +
           "' AND w." + syntax.quoted("key") + " = v." + syntax.quoted("key") + " AND w." +
           syntax.quoted("key") + " <> '' AND w.status <> 'dead' AND w.row_id < v.id AND " + waits +
           ")";
  const bool mysql = syntax.mysql();  // by its index
  return "(SELECT min(w.id) FROM " + shape.sql_table + " AS w WHERE w." +
         (mysql ? "waiting_key" : "key") + " = v." + syntax.quoted("key") + " AND w." +
         syntax.quoted("key") + " <> '' AND w.next_attempt_at IS NOT NULL AND w.id < v.id AND " +
         waits + ")";
}

std::string from_view(const Syntax& syntax, const TableShape& shape) {
  return " FROM " + view_sql(syntax, shape) + " AS v";
}

// Conditions and their parameters.
struct Where {
  std::string text;
  List params;

  std::string bind(Value value) {
    params.push_back(std::move(value));
    return "$" + std::to_string(params.size());
  }
  void add(const std::string& condition) {
    text += (text.empty() ? " WHERE " : " AND ") + condition;
  }
};

void add_older(const Syntax& syntax, Where& where, std::string_view column,
               milliseconds older_than) {
  where.add(syntax.age_ms(column) + " > " +
            syntax.cast(where.bind(int64_t{older_than.count()}), "bigint"));
}

void add_selection(const Syntax& syntax, Where& where, const Selection& selection) {
  if (!selection.ids.empty())
    where.add(syntax.in_ids("v.id", where.bind(id_list(syntax.dialect, selection.ids))));
  if (!selection.key.empty())
    where.add("v.key = " + syntax.cast(where.bind(selection.key), "text"));
  if (!selection.type.empty())
    where.add("v.type = " + syntax.cast(where.bind(selection.type), "text"));
  if (!selection.state.empty())
    where.add("v.state = " + syntax.cast(where.bind(selection.state), "text"));
  if (!selection.event_id.empty())
    where.add("v.event_id = " + syntax.cast(where.bind(selection.event_id), "text"));
  if (selection.older_than) add_older(syntax, where, "v.created_at", *selection.older_than);
}

std::vector<Object> objects(const sql::Rows& rows) {
  std::vector<Object> out;
  out.reserve(rows.rows.size());
  for (size_t i = 0; i < rows.rows.size(); ++i) out.push_back(rows.object(i));
  return out;
}

std::vector<sql::Command> backlog_commands(const Syntax& syntax, const TableShape& shape) {
  std::vector<sql::Command> out;
  out.push_back({"SELECT d.bucket, count(*), min(d.id), max(" + syntax.age_ms("d.created_at") +
                     ") FROM (SELECT v.bucket, v.id, v.created_at FROM " +
                     unsent_view_sql(syntax, shape) +
                     " AS v WHERE v.state = 'due' ORDER BY v.id LIMIT " + std::to_string(kLagRows) +
                     ") AS d GROUP BY d.bucket ORDER BY d.bucket",
                 {}});
  out.push_back({"SELECT count(*), max(" + syntax.age_ms("d.created_at") +
                     ") FROM (SELECT v.created_at FROM " + unsent_view_sql(syntax, shape) +
                     " AS v WHERE v.state IN ('due', 'waiting', 'parked') AND (v.available_at IS "
                     "NULL OR " +
                     syntax.is_past("v.available_at") + ") ORDER BY v.id LIMIT " +
                     std::to_string(kLagRows) + ") AS d",
                 {}});
  // In a foreign table these rows are counted with the unsent ones. The second condition matches an
  // index.
  out.push_back({shape.foreign() ? "SELECT 0, NULL"
                                 : "SELECT count(*), max(" + syntax.age_ms("created_at") +
                                       ") FROM " + shape.sql_table +
                                       " WHERE status = 'parked' AND next_attempt_at IS NOT NULL",
                 {}});
  if (syntax.postgres())
    out.push_back(
        {"SELECT pid, (extract(epoch FROM now() - xact_start) * 1000)::bigint, state, "
         "left(query, " +
             std::to_string(kQueryShown) +
             ") FROM pg_stat_activity WHERE (backend_xmin IS NOT NULL OR backend_xid IS "
             "NOT NULL) AND pid <> pg_backend_pid() AND datname = current_database() AND "
             "xact_start < now() - interval '1 second' ORDER BY xact_start LIMIT 1",
         {}});
  return out;
}

Backlog backlog_of(std::span<const sql::Rows> results) {
  Backlog out;
  for (const List& row : results[0].rows) {
    out.lags.push_back({static_cast<int>(sql::integer(row[0])), sql::integer(row[1]),
                        sql::integer(row[2]), age(row[3])});
    const Backlog::Lag& lag = out.lags.back();
    out.due += lag.due;
    if (lag.oldest) out.oldest = std::max(out.oldest.value_or(milliseconds(0)), *lag.oldest);
  }
  for (size_t i : {1, 2}) {
    const List& row = results[i].rows.at(0);
    out.unsent += sql::integer(row[0]);
    out.oldest_unsent = std::max(out.oldest_unsent, age(row[1]));
  }
  if (results.size() > 3 && !results[3].rows.empty()) {
    const List& row = results[3].rows[0];
    out.holder = Backlog::Holder{sql::integer(row[0]), age(row[1]).value_or(milliseconds(0)),
                                 row[2].to_text(), row[3].to_text()};
  }
  return out;
}

// The states that an action applies to, and its statements.
struct Rule {
  std::vector<std::string> states;
  std::vector<std::string> statements;  // $1 ids; the first one counts
};

std::string park_statement(const Syntax& syntax, const TableShape& shape) {
  const std::string id = column_sql(syntax, shape.sequence, "t");
  return syntax.fill(
      R"(INSERT INTO drom_trouble (resource, row_id, {key_name}, status, next_attempt_at)
SELECT '{resource}', {id}, {key}, 'parked', {never} FROM {table} AS t WHERE {ids} AND {unsent} {on_conflict})",
      {{"key_name", syntax.quoted("key")},
       {"resource", shape.table},
       {"key", text_sql(syntax, shape.key, "t")},
       {"never", syntax.never()},
       {"table", shape.sql_table},
       {"ids", syntax.in_ids(id, "$1")},
       {"unsent", unsent_sql(syntax, shape, "t")},
       {"on_conflict", syntax.on_conflict("resource, row_id") +
                           " status = " + syntax.inserted("status") +
                           ", next_attempt_at = " + syntax.inserted("next_attempt_at")},
       {"id", id}});
}

Rule rule_of(const Syntax& syntax, const TableShape& shape, Action action) {
  const bool foreign = shape.foreign();
  const std::string id = foreign ? column_sql(syntax, shape.sequence, "") : std::string("id");
  const auto trouble = [&](const std::string& also) {
    return delete_by_ids(syntax, "drom_trouble", "row_id",
                         "resource = '" + shape.table + "'" + also);
  };
  const auto change = [&](const std::string& changes, const std::string& states) {
    return update_by_ids(syntax, shape.sql_table, id, changes, "status IN " + states);
  };
  const std::string reset = "status = 'due', attempts = 0, next_attempt_at = NULL";
  switch (action) {
    case Action::retry:
      return {{"dead", "parked", "waiting"},
              {foreign ? trouble("") : change(reset, "('due', 'dead', 'parked')")}};
    case Action::unpark:
      return {{"parked"},
              {foreign ? trouble(" AND status = 'parked'") : change(reset, "('parked')")}};
    case Action::revive: {
      const std::string now = syntax.now();
      if (foreign)
        return {{"dead"},
                {update_by_ids(syntax, "drom_trouble", "row_id",
                               "status = 'due', next_attempt_at = " + now,
                               "status = 'dead' AND resource = '" + shape.table + "'")}};
      return {{"dead"},
              {change("status = 'due', next_attempt_at = NULL",
                      "('dead') AND (expires_at IS NULL OR NOT " + syntax.is_past("expires_at") +
                          ")")}};
    }
    case Action::discard: {
      Rule out{{"due", "waiting", "dead", "parked"}, {}};
      out.statements.push_back(
          delete_by_ids(syntax, shape.sql_table, id,
                        foreign ? unsent_sql(syntax, shape, "") : "status <> 'sent'"));
      if (foreign)
        out.statements.push_back(
            make_statements(syntax.dialect, shape, SentPolicy::remove).end_trouble);
      return out;
    }
    case Action::park: {
      Rule out{{"due", "waiting", "dead"}, {}};
      out.statements.push_back(
          foreign ? park_statement(syntax, shape)
                  : change("status = 'parked', next_attempt_at = " + syntax.never(),
                           "('due', 'dead')"));
      return out;
    }
  }
  return {};
}

struct Chunk {
  std::vector<int64_t> ids;
  std::vector<milliseconds> ages;
  int64_t last = 0;
  std::map<int64_t, std::string> found;  // id -> state
};

bool has(const std::vector<std::string>& list, const std::string& text) {
  return std::ranges::find(list, text) != list.end();
}

std::string listed(const std::vector<std::string>& words) {
  std::string out;
  for (size_t i = 0; i < words.size(); ++i)
    out += (i == 0 ? "" : i + 1 == words.size() ? " or " : ", ") + words[i];
  return out;
}

// The next rows after `last` that the selection names.
async<Result<Chunk>> next_chunk(sql::Database& database, TableShape shape, Selection selection,
                                std::vector<std::string> allowed, int64_t last) {
  const Syntax& syntax = Syntax::of(database.dialect());
  Where where;
  add_selection(syntax, where, selection);
  where.add("v.id > " + syntax.cast(where.bind(last), "bigint"));
  if (selection.ids.empty() && selection.state.empty()) {
    std::string in;
    for (const std::string& state : allowed) in += (in.empty() ? "'" : ", '") + state + "'";
    where.add("v.state IN (" + in + ")");
  }
  std::string text = "SELECT v.id, v.state, " + syntax.age_ms("v.created_at") +
                     from_view(syntax, shape) + where.text + " ORDER BY v.id LIMIT " +
                     std::to_string(kChunk);
  Result<sql::Rows> rows = co_await database.execute(std::move(text), std::move(where.params));
  if (!rows) co_return std::move(rows.error());
  Chunk out;
  for (const List& row : rows->rows) {
    const int64_t id = sql::integer(row[0]);
    out.last = id;
    std::string state = row[1].to_text();
    if (has(allowed, state)) {
      out.ids.push_back(id);
      if (const auto written = age(row[2])) out.ages.push_back(*written);
    }
    out.found.emplace(id, std::move(state));
  }
  co_return out;
}

async<Result<int64_t>> apply(sql::Database& database, std::vector<std::string> statements,
                             std::vector<int64_t> ids) {
  const auto rows_max = static_cast<int64_t>(ids.size());
  std::vector<sql::Command> commands;
  for (std::string& text : statements)
    commands.push_back({std::move(text), {id_list(database.dialect(), ids)}});
  Result<std::vector<sql::Rows>> done = co_await database.execute_all(std::move(commands));
  if (!done) co_return std::move(done.error());
  // MySQL counts an overwritten row twice.
  co_return std::min<int64_t>(done->front().affected, rows_max);
}

// Reports the given ids that do not exist or whose state does not allow the action.
void tell_refused(const std::vector<int64_t>& ids, const std::map<int64_t, std::string>& found,
                  const Rule& rule, Action action, Changed& out) {
  for (const int64_t id : ids) {
    const auto at = found.find(id);
    if (at == found.end()) {
      out.refused.push_back("there is no row " + std::to_string(id));
    } else if (!has(rule.states, at->second)) {
      out.refused.push_back("row " + std::to_string(id) + " is " + at->second + "; " +
                            std::string(name_of(action)) + " takes rows that are " +
                            listed(rule.states));
    }
  }
}

}  // namespace

const std::vector<std::string>& states() {
  static const std::vector<std::string> kStates = {"due", "waiting", "sent", "dead", "parked"};
  return kStates;
}

std::string_view name_of(Action action) {
  switch (action) {
    case Action::retry:
    case Action::revive: return "retry";
    case Action::discard: return "discard";
    case Action::park: return "park";
    case Action::unpark: return "unpark";
  }
  return "";
}

std::vector<std::string> states_for(Action action) {
  return rule_of(sql::kSqlite, own_shape("any"), action).states;
}

async<Result<Status>> status(sql::Database& database, TableShape shape) {
  const Syntax& syntax = Syntax::of(database.dialect());
  std::vector<sql::Command> commands = backlog_commands(syntax, shape);
  const size_t own = commands.size();
  commands.push_back({"SELECT v.state, count(*), max(" + syntax.age_ms("v.created_at") + ")" +
                          from_view(syntax, shape) + " GROUP BY v.state",
                      {}});
  commands.push_back({"SELECT owner, count(*) FROM drom_lease WHERE resource = " +
                          syntax.cast("$1", "text") + " AND bucket >= 0 AND owner <> '' AND NOT " +
                          syntax.is_past("expires_at") + " GROUP BY owner ORDER BY owner",
                      {shape.table}});
  Result<std::vector<sql::Rows>> results = co_await database.execute_all(std::move(commands));
  if (!results) co_return std::move(results.error());
  Status out;
  out.backlog = backlog_of(std::span<const sql::Rows>(*results).first(own));
  for (const List& row : (*results)[own].rows) {
    const std::string state = row[0].to_text();
    out.counts[state] = sql::integer(row[1]);
    if (state == "due") out.oldest_due = age(row[2]);
  }
  for (const List& row : (*results)[own + 1].rows)
    out.relays.push_back({row[0].to_text(), sql::integer(row[1])});
  if (shape.foreign()) co_return out;
  if (syntax.postgres()) {
    Result<std::optional<LogStatus>> log =
        co_await log_status(database, shape.table, std::numeric_limits<int64_t>::max());
    if (!log) co_return std::move(log.error());
    out.log = std::move(*log);
    if (out.log) {
      out.backlog.unsent += out.log->due;
      out.backlog.oldest_unsent = std::max(out.backlog.oldest_unsent, out.log->oldest);
    }
  }
  Result<std::vector<std::string>> names = co_await subscribers(database, shape.table);
  if (!names) co_return std::move(names.error());
  for (std::string& name : *names) {
    Result<Status> one = co_await status(database, own_shape(subscriber_table(shape.table, name)));
    if (!one) co_return std::move(one.error());
    one->subscriber = std::move(name);
    out.subscribers.push_back(std::move(*one));
  }
  co_return out;
}

async<Result<Backlog>> backlog(sql::Database& database, TableShape shape) {
  Result<std::vector<sql::Rows>> results =
      co_await database.execute_all(backlog_commands(Syntax::of(database.dialect()), shape));
  if (!results) co_return std::move(results.error());
  co_return backlog_of(*results);
}

async<Result<GivenUp>> given_up(sql::Database& database, TableShape shape) {
  const Syntax& syntax = Syntax::of(database.dialect());
  std::string count = "(SELECT count(*) FROM " + shape.sql_table + " AS x WHERE ";
  if (shape.foreign())
    count = "(SELECT count(*) FROM drom_trouble AS x JOIN " + shape.sql_table + " AS t ON " +
            column_sql(syntax, shape.sequence, "t") + " = x.row_id WHERE x.resource = '" +
            shape.table + "' AND " + unsent_sql(syntax, shape, "t") + " AND ";
  // The condition on next_attempt_at matches an index.
  std::string text = "SELECT " + count + "x.status = 'dead'), " + count +
                     "x.status = 'parked' AND x.next_attempt_at IS NOT NULL)";
  List none;
  Result<sql::Rows> rows = co_await database.execute(std::move(text), std::move(none));
  if (!rows) co_return std::move(rows.error());
  const GivenUp out{sql::integer(rows->rows.at(0)[0]), sql::integer(rows->rows.at(0)[1])};
  co_return out;
}

async<Result<std::vector<Object>>> list(sql::Database& database, TableShape shape,
                                        Selection selection, int64_t limit) {
  const Syntax& syntax = Syntax::of(database.dialect());
  Where where;
  add_selection(syntax, where, selection);
  if (selection.state.empty() && selection.ids.empty() && selection.event_id.empty())
    where.add("v.state <> 'sent'");
  std::string text = std::string("SELECT ") + kListColumns + ", CASE WHEN v.state = 'due' THEN " +
                     blocker_sql(syntax, shape) + " END AS waits_for" + from_view(syntax, shape) +
                     where.text + " ORDER BY v.id LIMIT " +
                     syntax.cast(where.bind(limit), "bigint");
  Result<sql::Rows> rows = co_await database.execute(std::move(text), std::move(where.params));
  if (!rows) co_return std::move(rows.error());
  co_return objects(*rows);
}

async<Result<Object>> show(sql::Database& database, TableShape shape, Selection selection) {
  const Syntax& syntax = Syntax::of(database.dialect());
  Where where;
  add_selection(syntax, where, selection);
  std::string text = std::string("SELECT ") + kListColumns +
                     ", v.bucket, v.headers, v.payload, v.payload_bytes" +
                     from_view(syntax, shape) + where.text + " ORDER BY v.id LIMIT 1";
  Result<sql::Rows> rows = co_await database.execute(std::move(text), std::move(where.params));
  if (!rows) co_return std::move(rows.error());
  const std::string named = selection.ids.empty() ? "event '" + selection.event_id + "'"
                                                  : "row " + std::to_string(selection.ids.front());
  if (rows->rows.empty())
    co_return Error(ErrorKind::rejected, "there is no " + named + " in " + shape.table,
                    "`drom outbox list` shows the ids");
  co_return rows->object(0);
}

async<Result<Changed>> change(sql::Database& database, Clock& clock, TableShape shape,
                              Action action, Selection selection) {
  const Rule rule = rule_of(Syntax::of(database.dialect()), shape, action);
  if (!selection.state.empty() && !has(rule.states, selection.state))
    co_return Error(ErrorKind::rejected, std::string(name_of(action)) + " takes rows that are " +
                                             listed(rule.states) + ", not " + selection.state);
  Changed out;
  std::map<int64_t, std::string> found;
  int64_t last = INT64_MIN;
  while (true) {
    Result<Chunk> chunk = co_await next_chunk(database, shape, selection, rule.states, last);
    if (!chunk) co_return std::move(chunk.error());
    if (chunk->found.empty()) break;
    if (!selection.ids.empty()) found.insert(chunk->found.begin(), chunk->found.end());
    if (!chunk->ids.empty()) {
      Result<int64_t> done = co_await apply(database, rule.statements, std::move(chunk->ids));
      if (!done) co_return std::move(done.error());
      out.rows += *done;
      out.ages.insert(out.ages.end(), chunk->ages.begin(), chunk->ages.end());
    }
    if (static_cast<int64_t>(chunk->found.size()) < kChunk) break;
    last = chunk->last;
    co_await clock.sleep(kPause);
  }
  tell_refused(selection.ids, found, rule, action, out);
  database.signal(wake_channel(shape.table));
  co_return out;
}

async<Result<int64_t>> purge(sql::Database& database, Clock& clock, TableShape shape,
                             std::string state, std::optional<milliseconds> older_than) {
  const Syntax& syntax = Syntax::of(database.dialect());
  const bool sent = state == "sent";
  if (!sent && state != "dead")
    co_return Error(ErrorKind::rejected, "purge takes rows that are sent or dead, not " + state,
                    "`drom outbox discard` deletes rows that were never sent");
  const std::string id = shape.foreign() ? column_sql(syntax, shape.sequence, "") : "id";
  std::vector<std::string> statements;
  // The DELETE checks the state again, because a dead row can have become due meanwhile.
  std::string still = "status = '" + state + "'";
  if (shape.foreign())
    still = sent ? "NOT " + unsent_sql(syntax, shape, "")
                 : id + " IN (SELECT x.row_id FROM drom_trouble AS x WHERE x.resource = '" +
                       shape.table + "' AND x.status = 'dead')";
  statements.push_back(delete_by_ids(syntax, shape.sql_table, id, still));
  if (shape.foreign())
    statements.push_back(make_statements(syntax.dialect, shape, SentPolicy::remove).end_trouble);
  int64_t total = 0;
  while (true) {
    Where where;
    where.add("v.state = " + syntax.cast(where.bind(state), "text"));
    if (older_than) add_older(syntax, where, sent ? "v.sent_at" : "v.created_at", *older_than);
    std::string text = "SELECT v.id" + from_view(syntax, shape) + where.text +
                       " ORDER BY v.id LIMIT " + std::to_string(kChunk);
    Result<sql::Rows> rows = co_await database.execute(std::move(text), std::move(where.params));
    if (!rows) co_return std::move(rows.error());
    std::vector<int64_t> ids;
    for (const List& row : rows->rows) ids.push_back(sql::integer(row[0]));
    if (ids.empty()) co_return total;
    const bool last = static_cast<int64_t>(ids.size()) < kChunk;
    Result<int64_t> done = co_await apply(database, statements, std::move(ids));
    if (!done) co_return std::move(done.error());
    total += *done;
    if (last || *done == 0) co_return total;
    co_await clock.sleep(kPause);
  }
}

std::string init_ddl(Dialect dialect, const TableShape& shape) {
  return shape.foreign() ? companion_ddl(dialect) : outbox_ddl(dialect, shape.table);
}

async<Result<void>> init(sql::Database& database, TableShape shape) {
  Result<void> done = co_await database.script(init_ddl(database.dialect(), shape));
  co_return done;
}

}  // namespace drom::outbox
