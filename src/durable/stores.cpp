#include "durable/stores.hpp"

#include "durable/letter_label.hpp"
#include "durable/operate.hpp"
#include "durable/shown_form.hpp"
#include "durable/sql_queue.hpp"
#include "durable/work_rows.hpp"
#include "sql/action_log.hpp"
#include "sql/dialect/catalog.hpp"

namespace drom::durable {
namespace {

using work::Phase;
using Kind = WorkRows::Kind;
using Stores = work::WorkBoard::Stores;

// `discard` leaves running rows and closed keys alone, so that a filter cannot reach them by mistake.
work::Info info_of(Kind kind, const std::string& name, const std::string& source) {
  using enum Phase;
  const work::Action discard_running{"discard-running", {running}, true, false};
  if (kind == Kind::groups)
    return {"group",
            name,
            source,
            {{"retry", {scheduled, retrying, dead}},
             {"discard", {open, scheduled, due, retrying, dead}, true},
             {"complete", {open}},
             {"reopen", {done}, true, false},
             discard_running}};
  if (kind == Kind::timers)
    return {"timer",
            name,
            source,
            {{"retry", {scheduled, retrying, dead}},
             {"edit", {retrying, dead}},
             {"discard", {scheduled, due, retrying, dead}, true},
             discard_running}};
  if (kind == Kind::lines)
    return {"deliveries",
            name.substr(kLinesPrefix.size()),
            source,
            {{"retry", {retrying, dead}},
             {"discard", {scheduled, due, retrying, dead}, true},
             discard_running}};
  return {"dead-letters",
          name.substr(kLetterPrefix.size()),
          source,
          {{"retry", {dead}},
           {"edit", {dead}},
           {"discard", {due, retrying, dead}, true},
           discard_running}};
}

class QueueWork final : public work::StoredWork {
 public:
  QueueWork(sql::Database& database, const std::string& name, HasRoute has_route,
            const Clock* clock)
      : database_(database),
        clock_(clock),
        syntax_(sql::Syntax::of(database.dialect())),
        rows_(database, name, std::move(has_route)),
        info_(info_of(rows_.kind(), name, database.name())) {}

  const work::Info& info() const override { return info_; }
  async<Result<work::Counts>> count() override {
    Result<work::Counts> counts = co_await rows_.count();
    if (!clock_) co_return counts;
    co_return co_await in_own_time(std::move(counts), database_, *clock_);
  }
  async<Result<work::Page>> list(work::Query query) override {
    return rows_.list(std::move(query));
  }

  async<Result<work::Detail>> show(std::string id) override {
    const Result<std::vector<Row>> rows =
        co_await rows_.read(std::vector<std::string>(1, id), nullptr);
    if (!rows) co_return rows.error();
    if (rows->empty()) co_return no_such_item(info_, id);
    const Row& row = rows->front();
    work::Detail out{.item = row.item};
    const Result<sql::Rows> stored = co_await database_.run(select_messages(row));
    if (!stored) co_return stored.error();
    for (const List& message : stored->rows) add_message(message[0].raw(), out);
    if (rows_.kind() == Kind::groups) out.more.set("messages", std::to_string(row.size));
    const Result<void> added = co_await sql::add_recorded_orders(database_, info_, out);
    if (!added) co_return added.error();
    co_return out;
  }

  async<Result<Value>> summary(work::Query query) override {
    const Result<sql::Rows> rows = co_await summarize(database_, rows_.name(), query);
    co_return objects_of(rows);
  }

  async<Result<Value>> record(std::string id) override {
    const Result<std::vector<Row>> rows =
        co_await rows_.read(std::vector<std::string>(1, id), nullptr);
    if (!rows) co_return rows.error();
    if (rows->empty()) co_return no_such_item(info_, id);
    const Result<sql::Rows> stored = co_await database_.run(select_messages(rows->front()));
    if (!stored) co_return stored.error();
    List messages;
    for (const List& message : stored->rows) messages.push_back(typed_form(message[0].raw()));
    Object out;
    out.set("messages", std::move(messages));
    co_return Value(std::move(out));
  }

  async<Result<work::Changed>> act(work::Order order) override {
    const Result<void> valid = check_order(info_, order);
    if (!valid) co_return valid.error();
    const Result<bool> recorded = co_await can_record(database_, order);
    if (!recorded) co_return recorded.error();
    UnitOfWork unit;
    unit.isolation = Isolation::read_committed;
    Exchange member;
    member.unit = &unit;
    Result<std::vector<Row>> rows = co_await rows_.read(order.ids, &unit);
    if (!rows) co_return rows.error();
    work::Changed out = sort_out(order, *rows);
    if (rows->empty()) co_return out;
    Trip trip(syntax_.dialect, Trip::In::open_transaction);
    std::optional<work::StoredMessage> original;
    if (order.replacement && order.action == "edit") {
      const Result<sql::Rows> stored =
          co_await sql::run(member, database_, select_messages(rows->front()));
      if (!stored) co_return stored.error();
      Result<work::StoredMessage> before =
          replace(stored->rows.at(0)[0].raw(), *order.replacement, rows->front(), trip);
      if (!before) co_return before.error();
      original = std::move(*before);
    }
    change(order.action, *rows, trip);
    if (*recorded) record_order(order, *rows, original, trip);
    const Result<std::vector<sql::Rows>> written =
        co_await sql::execute_all(member, database_, std::move(trip.commands));
    if (!written) co_return written.error();
    const Result<void> committed = co_await unit.commit();
    if (!committed) co_return committed.error();
    announce(database_, queue_resource(rows_.name()));
    co_return out;
  }

 private:
  using Row = WorkRows::Row;

  sql::Command select_messages(const Row& row) const {
    if (rows_.kind() == Kind::groups)
      return {"SELECT message FROM drom_group_member WHERE group_id = $1 ORDER BY seq" +
                  sql::Syntax::of(database_.dialect()).limit(100),
              {row.id}};
    return {"SELECT message FROM drom_timer WHERE seq = $1", {seq_of(row)}};
  }

  static int64_t seq_of(const Row& row) { return RowAddress(row.item.id).seq.value_or(0); }

  // Leaves the rows to which the order applies.
  work::Changed sort_out(const work::Order& order, std::vector<Row>& rows) const {
    work::Changed out;
    std::set<std::string> missing(order.ids.begin(), order.ids.end());
    std::erase_if(rows, [&](const Row& row) {
      missing.erase(row.item.id);
      std::string refusal = refusal_of(info_, order, row.item);
      if (rows_.kind() == Kind::letters && row.item.type.empty() &&
          !order.action.starts_with("discard"))
        refusal = "cannot " + order.action + " " + row.item.id +
                  ": no route has received it in this form";
      if (!refusal.empty()) out.refused.push_back(refusal);
      return !refusal.empty();
    });
    for (const std::string& id : missing) out.refused.push_back(no_such_item(info_, id).what);
    out.count = std::ssize(rows);
    return out;
  }

  // Returns the original.
  static Result<work::StoredMessage> replace(std::string_view stored,
                                             const work::StoredMessage& replacement, const Row& row,
                                             Trip& trip) {
    Result<std::string> edited = edited_form(stored, replacement);
    if (!edited) return edited.error();
    const int64_t bytes = std::ssize(*edited);
    trip.add("UPDATE drom_timer SET message = $1, bytes = $2 WHERE seq = $3",
             {blob(std::move(*edited)), bytes, seq_of(row)});
    return shown_form(stored);
  }

  // The rows are locked.
  void change(const std::string& action, const std::vector<Row>& rows, Trip& trip) const {
    List seqs, keys, groups;
    for (const Row& row : rows) {
      const bool is_head = row.item.phase == Phase::open || row.item.phase == Phase::done;
      if (is_head) keys.push_back(blob(row.item.key));
      if (!is_head) seqs.emplace_back(seq_of(row));
      if (rows_.kind() == Kind::groups && action != "reopen") groups.emplace_back(row.id);
    }
    const char* const heads = " WHERE name = $1 AND correlation IN (";
    if (action == "complete") return trip.add({ask_completion() + heads}, {rows_.name()}, keys);
    if (action.starts_with("discard") || action == "reopen") {
      trip.add({syntax_.delete_by_key("drom_group") + heads}, {rows_.name()}, keys);
      trip.add({syntax_.delete_by_key("drom_timer") + " WHERE seq IN ("}, {}, seqs);
      trip.add({syntax_.delete_by_key("drom_group_member") + " WHERE group_id IN ("}, {}, groups);
      return;
    }
    // The others get a new set of redeliveries. A dead letter has none, and counts its attempts.
    const char* const failures = rows_.kind() == Kind::letters ? "" : ", failures = 0";
    trip.add({statement(syntax_, "UPDATE " + syntax_.by_key("drom_timer") + " SET due_at = {now}" +
                                     failures + " WHERE seq IN (")},
             {}, seqs);
  }

  void record_order(const work::Order& order, const std::vector<Row>& rows,
                    const std::optional<work::StoredMessage>& original, Trip& trip) const {
    std::vector<std::string> ids, events;
    for (const Row& row : rows) {
      ids.push_back(row.item.id);
      events.push_back(row.item.event_id);
    }
    for (sql::Command& one :
         sql::record_order(syntax_.dialect, info_, order, ids, original, events))
      trip.commands.push_back(std::move(one));
  }

  sql::Database& database_;
  const Clock* clock_;
  const sql::Syntax& syntax_;
  WorkRows rows_;
  work::Info info_;
};

async<Result<Stores>> find_one(sql::Database& database, std::shared_ptr<work::StoredWork> store) {
  const Result<bool> exists = co_await sql::table_exists(database, "drom_timer");
  if (!exists) co_return exists.error();
  co_return Stores(*exists ? 1 : 0, store);
}

// The leases also name the queues that are empty.
async<Result<Stores>> find_all(sql::Database& database, const Clock& clock) {
  const Result<bool> exists = co_await sql::table_exists(database, "drom_timer");
  if (!exists) co_return exists.error();
  Stores out;
  if (!*exists) co_return out;
  Result<std::set<std::string>> names = co_await leased_names(database, queue_resource(""));
  if (!names) co_return names.error();
  for (const char* const table : {"drom_timer", "drom_group"}) {
    Result<std::set<std::string>> more = co_await names_in(database, table);
    if (!more) co_return more.error();
    names->merge(*more);
  }
  for (const std::string& name : *names)
    out.push_back(std::make_shared<QueueWork>(database, name, nullptr, &clock));
  co_return out;
}

}  // namespace

// Its finder sorts before that of the whole database, whose stores do not know the routes.
void add_store(Lifetime& engine, sql::Database& database, const std::string& name,
               HasRoute has_route, const Clock* clock) {
  work::WorkBoard::of(engine).add("queue " + name + " in " + database.name(),
                                  [&database, store = std::make_shared<QueueWork>(
                                                  database, name, std::move(has_route), clock)] {
                                    return find_one(database, store);
                                  });
}

void add_stores_of(Lifetime& engine, sql::Database& database, Clock& clock) {
  work::WorkBoard::of(engine).add("queues in " + database.name(),
                                  [&database, &clock] { return find_all(database, clock); });
}

}  // namespace drom::durable
