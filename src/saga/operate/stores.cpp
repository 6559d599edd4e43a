#include "saga/operate/stores.hpp"

#include <algorithm>

#include "durable/operate.hpp"
#include "durable/shown_form.hpp"
#include "saga/operate/operate.hpp"
#include "saga/operate/work_lists.hpp"
#include "saga/run/node.hpp"
#include "sql/action_log.hpp"
#include "sql/dialect/catalog.hpp"

namespace drom::saga {
namespace {

using work::Phase;
using Stores = work::WorkBoard::Stores;

constexpr milliseconds kSlowCount{100};

class SagaWork final : public work::StoredWork {
 public:
  SagaWork(sql::Database& database, Clock& clock, const std::string& service, TargetNames targets)
      : database_(database),
        clock_(clock),
        store_(database, clock),
        view_(store_, service, std::move(targets)) {
    const std::vector<Phase> open{Phase::open, Phase::due, Phase::running, Phase::retrying,
                                  Phase::parked};
    const std::vector<Phase> failed{Phase::due, Phase::retrying, Phase::parked};
    info_ = {.kind = "saga",
             .name = service,
             .source = database.name(),
             .actions = {
                 {"retry", failed},
                 {"edit", failed},
                 {"signal", open},
                 {.name = "discard", .phases = {Phase::parked}, .destroys = true, .offered = false},
                 {"compensate", open},
                 {"abandon", open, true}}};
  }

  const work::Info& info() const override { return info_; }

  // Without their index, parked sagas take long to find among very many. Such a count is kept, so
  // that counting gets a twentieth of the time at most.
  async<Result<work::Counts>> count() override {
    const SteadyTime began = clock_.steady();
    if (began < counted_until_) co_return counts_;
    Result<work::Counts> counts = co_await count_phases(database_, info_.name);
    counts = co_await durable::in_own_time(std::move(counts), database_, clock_);
    if (const auto took = clock_.steady() - began; counts && took > kSlowCount) {
      counts_ = *counts;
      counted_until_ = began + 20 * took;
    }
    co_return counts;
  }

  async<Result<work::Page>> list(work::Query query) override {
    if (!query.text.empty() || !query.key.empty()) co_return co_await search(std::move(query));
    Result<IdPage> page = co_await page_of_ids(database_, info_.name, query);
    if (!page) co_return page.error();
    Result<std::vector<Saga>> sagas = co_await view_.read(std::move(page->ids));
    if (!sagas) co_return sagas.error();
    work::Page out{.items = {}, .next = page->next};
    for (Saga& saga : *sagas)
      if (durable::selects(query, saga.item)) out.items.push_back(std::move(saga.item));
    co_return out;
  }

  async<Result<work::Detail>> show(std::string id) override {
    Result<std::vector<Saga>> sagas = co_await view_.read(std::vector<std::string>(1, id));
    if (!sagas) co_return sagas.error();
    if (sagas->empty()) co_return durable::no_such_item(info_, id);
    Result<work::Detail> out = co_await view_.detail(std::move(sagas->front()));
    if (!out || std::ranges::count(out->events, "edit", &work::Event::what) == 0) co_return out;
    work::Detail recorded{.item = out->item};
    const Result<void> added = co_await sql::add_recorded_orders(database_, info_, recorded);
    if (!added) co_return added.error();
    out->originals = std::move(recorded.originals);
    co_return out;
  }

  async<Result<Value>> summary(work::Query) override {
    const Result<sql::Rows> rows = co_await saga::count(store_, info_.name);
    co_return durable::objects_of(rows);
  }
  async<Result<Value>> record(std::string id) override { return saga::show(store_, std::move(id)); }

  async<Result<work::Changed>> act(work::Order order) override {
    Result<void> done = durable::check_order(info_, order);
    if (done && order.action == "edit") {
      const Result<bool> recorded = co_await durable::can_record(database_, order);
      if (!recorded) done = recorded.error();
    }
    if (!done) co_return done.error();
    // Two orders lock their sagas in the same order.
    const std::set<std::string> ids(order.ids.begin(), order.ids.end());
    const Result<std::vector<Saga>> sagas =
        co_await view_.read(std::vector<std::string>(ids.begin(), ids.end()));
    if (!sagas) co_return sagas.error();
    work::Changed out;
    UnitOfWork unit;
    unit.isolation = Isolation::read_committed;
    auto saga = sagas->begin();
    for (const std::string& id : ids) {
      Result<std::string> refusal = durable::no_such_item(info_, id).what;
      if (saga != sagas->end() && saga->item.id == id)
        refusal = co_await act_on(*saga++, order, unit);
      if (!refusal) co_return refusal.error();
      if (refusal->empty()) ++out.count;
      if (!refusal->empty()) out.refused.push_back(std::move(*refusal));
    }
    done = co_await unit.commit();
    if (!done) co_return done.error();
    counted_until_ = {};
    durable::announce(database_, resource_of(info_.name));
    co_return out;
  }

 private:
  using Saga = WorkView::Saga;

  async<Result<work::Page>> search(work::Query query) {
    const Result<durable::Cursor> after = durable::Cursor::read(query.after, "a");
    if (!after) co_return after.error();
    Result<std::vector<std::string>> ids =
        co_await ids_named(database_, query.text.empty() ? query.key : query.text);
    if (!ids) co_return ids.error();
    Result<std::vector<Saga>> sagas = co_await view_.read(std::move(*ids));
    if (!sagas) co_return sagas.error();
    const auto place = [](const work::Item& item) {
      return std::pair(durable::column_of(item.created.value_or(WallTime())), item.id);
    };
    std::ranges::sort(*sagas, {}, [&place](const Saga& saga) { return place(saga.item); });
    work::Page out;
    for (Saga& saga : *sagas) {
      if (!durable::selects(query, saga.item) ||
          place(saga.item) <= std::pair(after->number, after->key))
        continue;
      if (out.items.size() == durable::page_size(query)) {
        out.next = durable::Cursor{'a', place(out.items.back()).first, out.items.back().id}.text();
        break;
      }
      const Result<Value> input = co_await view_.input(saga, nullptr);
      if (!input) co_return input.error();
      saga.item.trace_id = durable::trace_id_of(input->raw());
      out.items.push_back(std::move(saga.item));
    }
    co_return out;
  }

  // Returns why the saga stays as it is; empty if it has changed.
  async<Result<std::string>> act_on(const Saga& saga, const work::Order& order, UnitOfWork& unit) {
    const std::string& verb = order.action;
    const std::string refusal = durable::refusal_of(info_, order, saga.item);
    if (!refusal.empty()) co_return refusal;
    Result<Record> record = co_await lock_for_repair(store_, unit, saga.item.id, verb);
    // After a failed statement the unit is lost.
    if (!record && unit.rollback_only()) co_return record.error();
    if (!record) co_return "cannot " + verb + " " + saga.item.id + ": " + record.error().message();
    const bool moved =
        name_of(record->state.status) != saga.item.state || record->step() != step_of(saga);
    if ((verb == "discard" || verb == "edit") && !record->inputs.empty() && moved)
      co_return "cannot " + verb + " " + saga.item.id + ", which has moved on meanwhile";
    const std::string note = note_of(order);
    if (verb == "signal") {
      const Result<void> sent =
          co_await send_signal(store_, unit, *record, order.target, signal_body(order), note);
      if (!sent && unit.rollback_only()) co_return sent.error();
      co_return sent ? "" : sent.error().message();
    }
    Result<void> done = decide_repair(*record, verb, note);
    if (!done) co_return done.error().message();
    if (verb == "edit") done = co_await replace_input(saga, order, unit);
    if (done) done = co_await save_repair(store_, unit, *record, verb, note);
    if (!done) co_return done.error();
    co_return std::string();
  }

  static Value signal_body(const work::Order& order) {
    if (!order.replacement) return {};
    const std::string& body = order.replacement->body;
    return durable::is_storable_text(body) ? Value(body) : durable::blob(body);
  }

  static std::string step_of(const Saga& saga) {
    const Value* const step = saga.more.find("step");
    return step ? step->to_text() : "";
  }

  async<Result<void>> replace_input(const Saga& saga, const work::Order& order, UnitOfWork& unit) {
    const Result<Value> stored = co_await view_.input(saga, &unit);
    if (!stored) co_return stored.error();
    const Result<work::StoredMessage> original = durable::shown_form(stored->raw());
    if (!original) co_return original.error();
    if (!saga.step || !order.replacement)
      co_return Error(ErrorKind::data, "the saga has no step to edit");
    Result<std::string> edited = durable::edited_form(stored->raw(), *order.replacement);
    if (!edited) co_return edited.error();
    std::vector<sql::Command> writes =
        sql::record_order(database_.dialect(), info_, order, order.ids, *original);
    writes.push_back(store_.command(
        "UPDATE drom_saga_step SET input = $1{bytea} WHERE saga_id = $2{text} AND seq = $3{bigint}",
        {durable::blob(std::move(*edited)), saga.item.id, *saga.step}));
    const Result<std::vector<sql::Rows>> written = co_await store_.run(std::move(writes), &unit);
    if (!written) co_return written.error();
    co_return Result<void>();
  }

  sql::Database& database_;
  Clock& clock_;
  Store store_;
  WorkView view_;
  work::Info info_;
  work::Counts counts_;
  SteadyTime counted_until_;
};

// The stores are kept, because they remember the definitions that they have read.
struct Services {
  sql::Database& database;
  Clock& clock;
  bool finds_all;
  std::map<std::string, std::shared_ptr<SagaWork>> known = {};
};

// No index begins with the service. But each one that has run has leases, and owns some name.
async<Result<std::set<std::string>>> services_in(sql::Database& database) {
  Result<std::set<std::string>> out = co_await durable::leased_names(database, resource_of(""));
  if (!out) co_return out;
  Result<std::set<std::string>> names = co_await durable::names_in(database, "drom_saga");
  if (!names) co_return names;
  durable::Trip trip(database.dialect());
  for (const std::string& name : *names)
    trip.add("SELECT service FROM drom_saga WHERE name = $1 ORDER BY correlation" +
                 sql::Syntax::of(database.dialect()).limit(1),
             {name});
  const Result<std::vector<List>> rows = co_await trip.read(database);
  if (!rows) co_return rows.error();
  for (const List& row : *rows) out->insert(row[0].to_text());
  std::erase_if(*out, [](const std::string& name) { return !is_name(name); });
  co_return out;
}

async<Result<Stores>> find_services(std::shared_ptr<Services> services) {
  const Result<bool> exists = co_await sql::table_exists(services->database, "drom_saga");
  if (!exists) co_return exists.error();
  Stores out;
  if (!*exists) co_return out;
  Result<std::set<std::string>> names = std::set<std::string>();
  if (services->finds_all) names = co_await services_in(services->database);
  if (!names) co_return names.error();
  for (const std::string& name : *names) {
    if (services->known.contains(name)) continue;
    services->known[name] = std::make_shared<SagaWork>(services->database, services->clock, name,
                                                       [](const std::string& key) { return key; });
  }
  for (const auto& [name, store] : services->known) out.push_back(store);
  co_return out;
}

void add_finder(Lifetime& engine, std::string name, Services services) {
  work::WorkBoard::of(engine).add(
      std::move(name),
      [kept = std::make_shared<Services>(std::move(services))] { return find_services(kept); });
}

}  // namespace

// Its finder sorts before that of the whole database, whose stores cannot name the targets.
void add_store(Lifetime& engine, sql::Database& database, Clock& clock, const std::string& service,
               TargetNames targets) {
  Services one{.database = database, .clock = clock, .finds_all = false};
  one.known[service] = std::make_shared<SagaWork>(database, clock, service, std::move(targets));
  add_finder(engine, "saga service " + service + " in " + database.name(), std::move(one));
}

void add_stores_of(Lifetime& engine, sql::Database& database, Clock& clock) {
  add_finder(engine, "sagas in " + database.name(),
             {.database = database, .clock = clock, .finds_all = true});
}

}  // namespace drom::saga
