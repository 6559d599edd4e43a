// The actions of admin.hpp that change rows.
#include <algorithm>

#include "outbox/operate/admin.hpp"
#include "outbox/operate/selection.hpp"
#include "outbox/table/row_ids.hpp"
#include "outbox/table/sql.hpp"
#include "outbox/table/view.hpp"
#include "sql/action_log.hpp"
#include "sql/column.hpp"

namespace drom::outbox {
namespace {

constexpr int64_t kChunk = 5000;
constexpr milliseconds kPause{20};

// The states that an action applies to, and its statements.
struct Rule {
  std::vector<std::string> states;
  std::vector<std::string> statements;  // $1 rows; the first one counts
};

std::string park_statement(const Syntax& syntax, const TableShape& shape) {
  return syntax.fill(
      R"(INSERT INTO drom_trouble (resource, row_id, {key_name}, status, next_attempt_at)
SELECT '{resource}', {id}, {key}, 'parked', {never} FROM {table} AS t WHERE {ids} AND {unsent} {on_conflict})",
      {{"key_name", syntax.quoted("key")},
       {"resource", shape.trouble_name()},
       {"key", text_sql(syntax, shape.key, "t")},
       {"never", syntax.never()},
       {"table", shape.sql_table},
       {"ids", is_listed(syntax, listed_rows(syntax, shape, "t"))},
       {"unsent", still_unsent_sql(syntax, shape, "t")},
       {"on_conflict", syntax.on_conflict("resource, row_id") +
                           " status = " + syntax.inserted("status") +
                           ", next_attempt_at = " + syntax.inserted("next_attempt_at")},
       {"id", id_sql(syntax, shape, "t")}});
}

Rule rule_of(const Syntax& syntax, const TableShape& shape, Action action) {
  const bool foreign = shape.foreign();
  const Listed id = listed_rows(syntax, shape, "");
  const Listed row_id = listed_ids(shape, "row_id");
  const auto trouble = [&](const std::string& also) {
    return delete_listed(syntax, "drom_trouble", row_id,
                         "resource = '" + shape.trouble_name() + "'" + also);
  };
  const auto change = [&](const std::string& changes, const std::string& states) {
    return update_listed(syntax, shape.sql_table, id, changes, "status IN " + states);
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
                {update_listed(syntax, "drom_trouble", row_id,
                               "status = 'due', next_attempt_at = " + now,
                               "status = 'dead' AND resource = '" + shape.trouble_name() + "'")}};
      return {{"dead"},
              {change("status = 'due', next_attempt_at = NULL",
                      "('dead') AND (expires_at IS NULL OR NOT " + syntax.is_past("expires_at") +
                          ")")}};
    }
    case Action::discard: {
      Rule out{{"due", "waiting", "dead", "parked"}, {}};
      out.statements.push_back(
          delete_listed(syntax, shape.sql_table, id,
                        foreign ? still_unsent_sql(syntax, shape, "") : "status <> 'sent'"));
      if (foreign) out.statements.push_back(end_trouble_statement(syntax, shape));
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

bool has(const std::vector<std::string>& list, const std::string& text) {
  return std::ranges::find(list, text) != list.end();
}

std::string listed(const std::vector<std::string>& words) {
  std::string out;
  for (size_t i = 0; i < words.size(); ++i)
    out += (i == 0 ? "" : i + 1 == words.size() ? " or " : ", ") + words[i];
  return out;
}

// The id, state, age, entry (row_ids.hpp), event id and fingerprint of the next rows after the
// entry `last`, or null. `condition` is that of view_sql().
async<Result<sql::Rows>> next_rows(sql::Database& database, const TableShape& shape,
                                   std::string condition, Where where, Value last) {
  const Syntax& syntax = Syntax::of(database.dialect());
  const ViewColumns columns = view_columns(shape);
  const std::string view = view_sql(syntax, shape, condition,
                                    ", " + fingerprint_sql(syntax, shape, "t") + " AS fingerprint");
  if (!last.is_null())
    where.add(columns.lookup + " > " +
              lookup_of(shape, syntax.cast(where.bind(std::move(last)),
                                           shape.by_name() ? "text" : "bigint")));
  std::string text = "SELECT v.id, v.state, " + syntax.age_ms("v.created_at") + ", " +
                     columns.entry + ", v.event_id, v.fingerprint FROM " + view + " AS v" +
                     where.text + " AND " + columns.lookup + " IS NOT NULL ORDER BY " +
                     columns.lookup + syntax.limit(kChunk);
  return database.execute(std::move(text), std::move(where.params));
}

// `chunk` has the columns of next_rows().
async<Result<int64_t>> apply(sql::Database& database, TableShape shape,
                             std::vector<std::string> statements, std::vector<List> chunk,
                             work::Order order) {
  Result<bool> records = false;
  if (!order.actor.empty()) records = co_await sql::prepare_action_log(database);
  if (!records) co_return std::move(records.error());
  const Result<std::unique_ptr<sql::Transaction>> begun = co_await database.begin();
  if (!begun) co_return begun.error();
  sql::Transaction& transaction = **begun;
  // The database can have gone back since the chunk was read, but not within a transaction.
  List entries;
  for (const List& row : chunk) entries.push_back(row[3]);
  sql::Command ask = read_fingerprints(database.dialect(), shape, std::exchange(entries, {}));
  const Result<sql::Rows> found = co_await transaction.execute(ask.sql, std::move(ask.params));
  if (!found) co_return found.error();
  const std::set<int64_t> there = fingerprints_in(*found);
  std::erase_if(chunk, [&](const List& row) { return !there.contains(sql::integer(row[5])); });
  if (chunk.empty()) {
    co_await transaction.rollback();
    co_return 0;
  }
  std::vector<std::string> events;
  for (const List& row : chunk) {
    entries.push_back(row[3]);
    if (!*records) continue;
    events.push_back(row[4].to_text());
    order.ids.push_back(item_id(shape, sql::integer(row[0]), events.back()));
  }
  const std::string rows = row_list(database.dialect(), std::move(entries));
  std::vector<sql::Command> commands;
  for (std::string& text : statements) commands.push_back({std::move(text), {rows}});
  std::ranges::move(sql::record_order(database.dialect(), recorded_store(shape), order, order.ids,
                                      std::nullopt, events),
                    std::back_inserter(commands));
  Result<std::vector<sql::Rows>> done = co_await transaction.execute_all(std::move(commands));
  if (!done) co_return std::move(done.error());
  const Result<void> committed = co_await transaction.commit();
  if (!committed) co_return committed.error();
  // MySQL counts an overwritten row twice.
  co_return std::min<int64_t>(done->front().affected, std::ssize(chunk));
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
  return rule_of(Syntax::of({}), own_shape("any"), action).states;
}

std::vector<std::string> statements_for(const Syntax& syntax, const TableShape& shape,
                                        Action action) {
  return rule_of(syntax, shape, action).statements;
}

work::Info recorded_store(const TableShape& shape) { return {"outbox", shape.table, "", {}}; }

std::string item_id(const TableShape& shape, int64_t id, const std::string& event_id) {
  return shape.by_name() ? event_id : std::to_string(id);
}

async<Result<Changed>> change(sql::Database& database, Clock& clock, TableShape shape,
                              Action action, Selection selection, Signature by) {
  const Rule rule = rule_of(Syntax::of(database.dialect()), shape, action);
  if (!selection.state.empty() && !has(rule.states, selection.state))
    co_return Error(ErrorKind::rejected, std::string(name_of(action)) + " takes rows that are " +
                                             listed(rule.states) + ", not " + selection.state);
  const Syntax& syntax = Syntax::of(database.dialect());
  Where where;
  add_selection(syntax, where, selection);
  if (selection.ids.empty() && selection.state.empty()) {
    std::string in;
    for (const std::string& state : rule.states) in += (in.empty() ? "'" : ", '") + state + "'";
    where.add("v.state IN (" + in + ")");
  }
  // A sent row matters only to say why its id is refused.
  const std::string condition =
      shape.foreign() && selection.ids.empty() ? unsent_sql(syntax, shape, "t") : "";
  const work::Order order{std::string(name_of(action)), {}, by.actor, by.reason};
  Changed out;
  std::map<int64_t, std::string> found;
  Value last;
  while (true) {
    Result<sql::Rows> chunk = co_await next_rows(database, shape, condition, where, last);
    if (!chunk) co_return std::move(chunk.error());
    std::vector<List> taken;
    for (const List& row : chunk->rows) {
      if (!selection.ids.empty()) found.emplace(sql::integer(row[0]), row[1].to_text());
      last = row[3];
      if (!has(rule.states, row[1].to_text())) continue;
      taken.push_back(row);
      if (const auto written = age(row[2])) out.ages.push_back(*written);
    }
    if (!taken.empty()) {
      Result<int64_t> done =
          co_await apply(database, shape, rule.statements, std::move(taken), order);
      if (!done) co_return std::move(done.error());
      out.rows += *done;
    }
    if (std::ssize(chunk->rows) < kChunk) break;
    co_await clock.sleep(kPause);
  }
  tell_refused(selection.ids, found, rule, action, out);
  database.signal(wake_channel(shape.table));
  co_return out;
}

async<Result<int64_t>> purge(sql::Database& database, Clock& clock, TableShape shape,
                             std::string state, std::optional<milliseconds> older_than,
                             Signature by) {
  const Syntax& syntax = Syntax::of(database.dialect());
  const bool sent = state == "sent";
  if (!sent && state != "dead")
    co_return Error(ErrorKind::rejected, "purge takes rows that are sent or dead, not " + state,
                    "`drom outbox discard` deletes rows that were never sent");
  std::vector<std::string> statements;
  // The DELETE checks the state again, because a dead row can have become due meanwhile.
  std::string still = "status = '" + state + "'";
  if (shape.foreign())
    still = sent ? "NOT " + unsent_sql(syntax, shape, "")
                 : id_sql(syntax, shape, "") +
                       " IN (SELECT x.row_id FROM drom_trouble AS x WHERE x.resource = '" +
                       shape.trouble_name() + "' AND x.status = 'dead')";
  statements.push_back(
      delete_listed(syntax, shape.sql_table, listed_rows(syntax, shape, ""), still));
  if (shape.foreign()) statements.push_back(end_trouble_statement(syntax, shape));
  Where where;
  where.add("v.state = " + syntax.cast(where.bind(state), "text"));
  if (older_than) add_older(syntax, where, sent ? "v.sent_at" : "v.created_at", *older_than);
  const work::Order order{"discard", {}, sent ? "" : by.actor, by.reason};
  int64_t total = 0;
  Value last;
  while (true) {
    Result<sql::Rows> chunk = co_await next_rows(database, shape, "", where, last);
    if (!chunk) co_return std::move(chunk.error());
    if (chunk->rows.empty()) co_return total;
    last = chunk->rows.back()[3];
    Result<int64_t> done = co_await apply(database, shape, statements, chunk->rows, order);
    if (!done) co_return std::move(done.error());
    total += *done;
    if (std::ssize(chunk->rows) < kChunk) co_return total;
    co_await clock.sleep(kPause);
  }
}

}  // namespace drom::outbox
