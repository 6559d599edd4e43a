// The orders of an operator for an outbox. One transaction locks the rows, checks their phases,
// changes them and records the order.
#include <algorithm>
#include <set>

#include "base/text.hpp"
#include "drom/base/json.hpp"
#include "outbox/operate/outbox_work.hpp"
#include "outbox/operate/replay.hpp"
#include "outbox/operate/row_message.hpp"
#include "outbox/table/dialect/outbox_sql.hpp"
#include "outbox/table/message.hpp"
#include "outbox/table/subscribers.hpp"
#include "sql/action_log.hpp"

namespace drom::outbox {
namespace {

using work::Phase;

constexpr int kOrderAttempts = 4;  // after a deadlock with a relay, or a row that has moved on

const work::Action* action_named(const work::Info& info, const std::string& name) {
  const auto at = std::ranges::find(info.actions, name, &work::Action::name);
  return at == info.actions.end() ? nullptr : &*at;
}

void add_sentence(std::string& text, const std::string& sentence) {
  if (!sentence.empty()) text += (text.empty() ? "" : "; ") + sentence;
}

// The assignment of a text to a column of any type.
std::string assignment(const Syntax& syntax, const sql::CatalogColumn& column,
                       const std::string& text, Where& values) {
  const std::string name = syntax.quoted(column.name);
  const OutboxSql& own = OutboxSql::of(syntax);
  if (column.kind == ColumnKind::bytes) return own.assign_bytes(name, values.bind(Bytes(text)));
  return own.assign_text(name, values.bind(syntax.dynamic_types ? Value(Bytes(text)) : Value(text)),
                         column.type);
}

// The SET list of an edit; empty if nothing changes.
Result<std::string> edit_changes(const Syntax& syntax, const TableShape& shape,
                                 const sql::CatalogTable& catalog, const Object& stored,
                                 const EditedColumns& edit, Where& values) {
  std::string out;
  if (edit.payload) {
    const bool clean = !store_body(*edit.payload).text.is_null();
    const bool was_bytes =
        stored.find("payload")->is_null() && !stored.find("payload_bytes")->is_null();
    const bool bytes = was_bytes || !clean;
    const sql::CatalogColumn* const column = catalog.find(shape.foreign() ? shape.payload.name
                                                          : bytes         ? "payload_bytes"
                                                                          : "payload");
    if (!column || (!clean && column->kind != ColumnKind::bytes))
      return Error(ErrorKind::data, "table " + shape.table + " has no column that takes this body",
                   "a column of texts takes UTF-8 without NUL");
    out = assignment(syntax, *column, *edit.payload, values);
    if (!shape.foreign()) out += bytes ? ", payload = NULL" : ", payload_bytes = NULL";
  }
  if (!edit.headers) return out;
  const sql::CatalogColumn* const column =
      catalog.find(shape.foreign() ? shape.headers.name : "headers");
  if (!column)
    return Error(ErrorKind::data, "table " + shape.table + " has no column for headers",
                 "edit only the body");
  return out + (out.empty() ? "" : ", ") + assignment(syntax, *column, *edit.headers, values);
}

}  // namespace

Result<void> OutboxWork::check(const work::Order& order) const {
  if (order.action == "replay" && !action_named(info_, "replay"))
    return Error(
        ErrorKind::data,
        "the events of " + shape_.table + " cannot be replayed: " +
            (table_.logged || table_.sent != SentPolicy::mark
                 ? how_long_kept()
                 : "no value is known that makes a row due"),
        "a replay needs mode=claim and sentPolicy=mark, and dueValues beside a statusColumn");
  if (!action_named(info_, order.action))
    return Error(
        ErrorKind::data, "an outbox has no action '" + order.action + "'",
        "its actions are " + separated(info_.actions, ", ", std::mem_fn(&work::Action::name)));
  if (order.ids.size() > work::kPageMax)
    return Error(ErrorKind::data,
                 "an order takes at most " + std::to_string(work::kPageMax) + " ids");
  if (order.action == "edit" && (order.ids.size() != 1 || !order.replacement))
    return Error(ErrorKind::data, "an edit takes one id and the new message");
  const std::vector<std::string>& targets = info_.targets;
  if (order.action != "replay" ||
      (order.target.empty() ? targets.empty() : std::ranges::count(targets, order.target) > 0))
    return {};
  return Error(ErrorKind::data,
               order.target.empty() ? "a replay of " + info_.name + " goes to one subscriber"
                                    : info_.name + " has no subscriber '" + order.target + "'",
               targets.empty() ? "name none, and the events go to the route of its relay"
                               : "name one of " + separated(targets, ", ", std::identity()));
}

// Takes the rows whose phase allows the action, and says why for every other id.
OutboxWork::Outcome OutboxWork::choose(const work::Order& order, const WorkRows& found) const {
  const std::vector<Phase>& phases = action_named(info_, order.action)->phases;
  const bool replays = order.action == "replay";
  Outcome out;
  std::set<std::string> taken;
  std::map<std::string_view, WorkRows::const_iterator> by_id;
  for (auto row = found.begin(); row != found.end(); ++row) by_id.emplace(row->item.id, row);
  for (const std::string& id : order.ids) {
    const auto exact = by_id.find(id);
    const auto row =
        exact != by_id.end()
            ? exact->second
            : std::ranges::find_if(found, [&](const WorkRow& one) { return has_id(one, id); });
    if (!taken.insert(row == found.end() ? id : row->item.id).second) continue;
    std::string why;
    if (row == found.end() && table_.logged && id.starts_with(kInLog))
      why = "event " + id + " is in the log, where it cannot be changed";
    else if (row == found.end())
      why = "there is no event " + id + (replays ? ": " + how_long_kept() : "");
    else if (std::ranges::count(phases, row->item.phase) == 0)
      why = "event " + id + " is " +
            (row->item.phase == Phase::done ? row->item.state
                                            : std::string(to_string(row->item.phase))) +
            "; " + order.action + " takes events that are " +
            separated(phases, ", ", [](Phase one) { return to_string(one); });
    else if (!order.means(row->item))
      why = "another event has got the id " + id + " meanwhile";
    else if (!order.expects(row->item.phase))
      why = "event " + id + " has become " + std::string(to_string(row->item.phase)) + " meanwhile";
    else if (replays && row->columns.find("state")->to_text() != "sent")
      why = "event " + id + " is " + row->item.state + " and was not sent";
    else if (replays && row->expired)
      why = "the time to live of event " + id + " has ended";
    if (why.empty())
      out.rows.push_back(*row);
    else
      out.changed.refused.push_back(std::move(why));
  }
  return out;
}

// The outbox still has an event that was discarded for a subscriber.
async<Result<void>> OutboxWork::spare_discarded(sql::Transaction& transaction,
                                                std::string subscriber, Outcome& outcome) {
  std::vector<std::string> events;
  for (const WorkRow& row : outcome.rows) events.push_back(row.item.event_id);
  const work::Info queue = recorded_store(own_shape(subscriber_table(shape_.table, subscriber)));
  const Result<std::vector<bool>> discarded =
      co_await sql::were_discarded(transaction, syntax_.dialect, queue, events);
  if (!discarded) co_return discarded.error();
  size_t i = 0;
  for (WorkRow& row : std::exchange(outcome.rows, {})) {
    if ((*discarded)[i++])
      outcome.changed.refused.push_back("event " + row.item.id + " was discarded for " +
                                        subscriber);
    else
      outcome.rows.push_back(std::move(row));
  }
  co_return Result<void>();
}

// Writes the edit and reads it back, because a column can convert what it is given.
async<Result<void>> OutboxWork::rewrite(sql::Transaction& transaction,
                                        work::StoredMessage replacement, sql::CatalogTable catalog,
                                        Outcome& outcome) {
  const WorkRow& row = outcome.rows.front();
  const Result<EditedColumns> edit = edited_columns(row.columns, replacement);
  if (!edit) co_return edit.error();
  Where values;
  const std::string rows = row_list(syntax_.dialect, {row.entry});
  values.bind(rows);
  const Result<std::string> changes =
      edit_changes(syntax_, shape_, catalog, row.columns, *edit, values);
  if (!changes) co_return changes.error();
  if (changes->empty()) co_return Result<void>();
  std::vector<sql::Command> commands;
  commands.push_back({update_listed(syntax_, shape_.sql_table, listed_rows(syntax_, shape_, ""),
                                    *changes, "1 = 1"),
                      std::move(values.params)});
  commands.push_back({"SELECT v.payload, v.payload_bytes" +
                          from(false, is_listed(syntax_, listed_rows(syntax_, shape_, "t"))),
                      {rows}});
  const Result<std::vector<sql::Rows>> done = co_await transaction.execute_all(std::move(commands));
  if (!done && done.error().kind == ErrorKind::rejected)
    co_return Error(ErrorKind::data,
                    "table " + shape_.table + " does not take this message: " + done.error().what);
  if (!done) co_return done.error();
  for (const List& stored : done->back().rows) {
    if (!edit->payload || stored[stored[0].is_null() ? 1 : 0].raw() == *edit->payload) continue;
    const sql::CatalogColumn* const column =
        catalog.find(shape_.foreign() ? shape_.payload.name : "payload");
    if (!column || !column->type.starts_with("json"))
      co_return Error(
          ErrorKind::data,
          "the payload column of " + shape_.table + " would store another body than this one",
          "check its type, length and character set");
    outcome.changed.warning =
        "the payload column is of type " + column->type +
        ", which chooses the spaces and the order of keys, as for every event";
  }
  co_return Result<void>();
}

// A replay to the table's own relay reuses the rows, so later events of their keys wait for them.
std::vector<std::string> OutboxWork::statements_of(const work::Order& order) const {
  if (order.action == "replay" && !order.target.empty())
    return {copy_rows_statement(syntax_, shape_.sql_table,
                                subscriber_table(shape_.table, order.target))};
  if (order.action == "replay")
    return {update_listed(
        syntax_, shape_.sql_table, listed_rows(syntax_, shape_, ""),
        unsent_changes(syntax_, shape_),
        shape_.foreign() ? "NOT " + unsent_sql(syntax_, shape_, "") : "status = 'sent'")};
  if (order.action == "discard") return statements_for(syntax_, shape_, Action::discard);
  if (order.action == "park") return statements_for(syntax_, shape_, Action::park);
  if (order.action == "unpark") return statements_for(syntax_, shape_, Action::unpark);
  return statements_for(syntax_, shape_, Action::retry);
}

async<Result<OutboxWork::Outcome>> OutboxWork::attempt(work::Order order, bool records) {
  const bool edits = order.action == "edit";
  Result<sql::CatalogTable> catalog = sql::CatalogTable();
  if (edits) catalog = co_await sql::read_catalog(database_, shape_.table);
  if (!catalog) co_return std::move(catalog.error());
  const Result<std::unique_ptr<sql::Transaction>> begun =
      co_await database_.begin_isolated(Isolation::read_committed);
  if (!begun) co_return begun.error();
  sql::Transaction& transaction = **begun;

  const List names{name_list(order.ids)};
  std::vector<sql::Command> commands;
  if (const Piece<0>& follow = OutboxSql::of(syntax_).follow_indexes)
    commands.push_back({follow(), {}});
  // A lock needs the grant to update, which the login for a table without a sent mark can lack.
  Column written = shape_.sent ? shape_.sent : shape_.status ? shape_.status : shape_.payload;
  if (!shape_.foreign()) written = {"attempts"};
  if (!syntax_.single_writer && (edits || !shape_.foreign() || shape_.marks()))
    commands.push_back(
        {lock_listed(syntax_, shape_.sql_table, named_rows(""), column_sql(syntax_, written, "")),
         names});
  commands.push_back(
      {select_list(false, edits) + from(false, is_listed(syntax_, named_rows("t"))), names});
  Result<std::vector<sql::Rows>> results = co_await transaction.execute_all(std::move(commands));
  if (!results) co_return std::move(results.error());
  Outcome out = choose(order, to_rows(results->back(), false));

  Result<void> done;
  if (!order.target.empty() && records)
    done = co_await spare_discarded(transaction, order.target, out);
  if (edits && !out.rows.empty())
    done = co_await rewrite(transaction, *order.replacement, *catalog, out);
  if (!done || out.rows.empty()) co_await transaction.rollback();
  if (!done) co_return std::move(done.error());
  if (out.rows.empty()) co_return out;

  List entries;
  std::vector<std::string> ids, events;
  for (const WorkRow& row : out.rows) {
    entries.push_back(row.entry);
    ids.push_back(row.item.id);
    events.push_back(row.item.event_id);
  }
  const std::string rows = row_list(syntax_.dialect, std::move(entries));
  if (order.action == "replay" && !shape_.foreign())
    done = co_await number_replays(transaction, syntax_.dialect, shape_, rows);
  if (!done) co_return std::move(done.error());
  std::vector<sql::Command> changes;
  for (std::string& text : statements_of(order)) changes.push_back({std::move(text), {rows}});
  const auto original =
      edits ? std::optional(original_message(out.rows.front().columns)) : std::nullopt;
  if (records)
    std::ranges::move(
        sql::record_order(syntax_.dialect, recorded_store(shape_), order, ids, original, events),
        std::back_inserter(changes));
  results = co_await transaction.execute_all(std::move(changes));
  if (!results) co_return std::move(results.error());
  out.changed.count = std::ssize(out.rows);
  if (results->front().affected < out.changed.count) {
    co_await transaction.rollback();
    co_return Error(ErrorKind::transient, "a relay has changed these events meanwhile",
                    "repeat the order");
  }
  done = co_await transaction.commit();
  if (!done) co_return std::move(done.error());
  co_return out;
}

std::string OutboxWork::warning_of(const std::string& action, const WorkRows& rows) const {
  std::string out;
  if (action == "discard" || action == "park" || rows.empty()) return out;
  if (std::ranges::any_of(rows, &WorkRow::expired))
    add_sentence(out, "an event whose time to live has ended will be dead again");
  if (action == "edit" && !table_.subscribers.empty())
    add_sentence(out, "this is the outbox itself, so all subscribers get the edited event");
  if (action != "replay") return out;
  add_sentence(out,
               "the events keep their ids, so an inbox that remembers one drops it as a duplicate");
  add_sentence(out, "only events that are still in the table are replayed, and " + how_long_kept());
  if (shape_.by_name() && !shape_.by_rowid && shape_.key && shape_.ordering != Ordering::none)
    add_sentence(
        out,
        "the table has no counter, so a replay in several parts can change the order within a key");
  return out;
}

async<Result<work::Changed>> OutboxWork::act(work::Order order) {
  if (Result<void> valid = check(order); !valid) co_return std::move(valid.error());
  if (order.action != "replay") order.target.clear();
  if (order.ids.empty()) co_return work::Changed();
  if (order.action == "replay" && order.target.empty() && !shape_.foreign() && !table_.is_queue &&
      !table_.tenant_leases) {
    // The relay would copy the rows to all subscribers that have come since this store was found.
    const auto queues = co_await subscriber_tables(database_, shape_.table, Listing::registered);
    if (!queues) co_return queues.error();
    if (!queues->empty())
      co_return Error(ErrorKind::data, info_.name + " has subscribers now",
                      "name the one that gets the events");
  }
  const Result<bool> records = co_await sql::prepare_action_log(database_);
  if (!records) co_return records.error();
  if (!*records && order.action == "edit") co_return sql::no_action_log(database_);
  Result<Outcome> outcome = Error();
  for (int i = 0; i < kOrderAttempts; ++i) {
    outcome = co_await attempt(order, *records);
    if (outcome || outcome.error().kind != ErrorKind::transient) break;
  }
  if (!outcome) co_return std::move(outcome.error());
  database_.signal(wake_channel(
      order.target.empty() ? shape_.table : subscriber_table(shape_.table, order.target)));
  add_sentence(outcome->changed.warning, warning_of(order.action, outcome->rows));
  co_return std::move(outcome->changed);
}

}  // namespace drom::outbox
