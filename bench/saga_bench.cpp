// Sagas a second, one at a time: a start with its inbox key, then three transacted steps, the last of
// which writes an outbox row. The bare loop runs the same statements in the same four commits.
// Promise: 60 %.
// Items a second in sagas of 1,000 items against sagas of 100, done and then compensated. Promise: 90 %.
// Rounds a second in a saga of 10,000 rounds against sagas of ten, with as many rows. Promise: 90 %.
#include "bare/stores.hpp"
#include "bare/verdict.hpp"
#include "drom/dsl/saga.hpp"
#include "observe/stderr_log.hpp"
#include "outbox/table/sql.hpp"
#include "saga/store/store.hpp"
#include "sql/inbox/sql_idempotent_repository.hpp"

namespace drom::bench {
namespace {

constexpr size_t kPayload = 200;

// The bare drivers bind parameters in the order of the text, and no nulls.
Command bare(const sql::Command& command) {
  Command out;
  for (const char* at = command.sql.c_str(); *at != '\0';) {
    if (*at == '$') {
      char* end = nullptr;
      const Value& value = command.params.at(std::strtoul(at + 1, &end, 10) - 1);
      if (value.is_int()) out.params.emplace_back(*value.as_int());
      if (value.is_text()) out.params.emplace_back(value.to_text());
      out.sql += value.is_null() ? "NULL" : "$" + std::to_string(out.params.size());
      at = end;
    } else {
      out.sql += *at++;
    }
  }
  return out;
}

double run_bare(BareDatabase& db, saga::Store& store, size_t sagas) {
  const auto definition = std::make_shared<saga::Definition>();
  for (const char* name : {"a", "b", "c"}) definition->add({name, {"x", "", ""}}, {.local = true});
  const std::string payload(kPayload, 'x');
  const std::string inbox = "INSERT INTO drom_inbox (consumer, message_id) VALUES ('bare', $1)" +
                            store.syntax().stores.inbox_duplicate();
  const std::string event =
      outbox::make_statements(db.dialect(), "outbox_saga", outbox::SentPolicy::mark).insert;
  const saga::Policy policy;
  std::vector<std::vector<Command>> commits;
  for (size_t i = 0; i < sagas; ++i) {
    saga::Record record;
    record.id = record.runner = store.new_id();
    record.address = {"bare", "order", record.id};
    record.definition = definition;
    record.inputs.resize(3, payload);
    record.machine(policy).begin();
    const Command work{"INSERT INTO saga_work VALUES ($1)", {record.id}};
    for (const Command& first : {Command{inbox, {record.id}}, work, work,
                                 bare({event, {record.id, {}, {}, payload, {}, "{}", {}, {}}})}) {
      if (record.version > 0) record.machine(policy).succeeded(record.view().due().at(0));
      commits.push_back({first});
      const std::optional<sql::Command> merged = store.merged_write(record, record.version > 0);
      for (const sql::Command& write : merged ? std::vector{*merged} : store.writes(record))
        commits.back().push_back(bare(write));
      record.mark_saved();
    }
  }
  const auto start = std::chrono::steady_clock::now();
  for (const std::vector<Command>& commit : commits) db.run(commit, true);
  return static_cast<double>(sagas) / seconds_since(start);
}

double run_engine(Engine& engine, saga::Store& store, size_t sagas) {
  const auto start = std::chrono::steady_clock::now();
  for (size_t i = 0; i < sagas; ++i) {
    Exchange order(Message{Value(std::string(kPayload, 'x')), {}});
    order.message.headers.set("id", store.new_id());
    const Exchange done = engine.send_now("direct:order", std::move(order));
    check(!done.failed(), "a saga", done.failed() ? done.error->what : "");
  }
  return static_cast<double>(sagas) / seconds_since(start);
}

double run_items(Engine& engine, saga::Store& store, size_t items, size_t sagas) {
  const auto start = std::chrono::steady_clock::now();
  for (size_t i = 0; i < sagas; ++i) {
    Exchange order(Message{List(items, std::string(kPayload, 'x')), {}});
    order.message.headers.set("id", store.new_id());
    order.variables.set("items", order.message.body);
    const Exchange done = engine.send_now("direct:items", std::move(order));
    check(done.message.headers.text("SagaStatus") == "compensated", "a saga of items");
  }
  return static_cast<double>(items * sagas) / seconds_since(start);
}

double run_rounds(Engine& engine, saga::Store& store, BareDatabase& db, int64_t rounds,
                  int64_t sagas) {
  const auto count = [&db](const std::string& rows) {
    return db.number("SELECT count(*) FROM " + rows);
  };
  const int64_t rows = count("drom_saga_step"), written = count("saga_work");
  const auto start = std::chrono::steady_clock::now();
  for (int64_t i = 0; i < sagas; ++i) {
    Exchange order(Message{Value(std::string(kPayload, 'x')), {}});
    order.message.headers.set("id", store.new_id());
    order.message.headers.set("rounds", rounds);
    // A caller waits for 30 s at most.
    while (engine.send_now("direct:rounds", order.copy()).message.headers.text("SagaStatus") !=
           "completed")
      engine.drive_until([] { return false; }, milliseconds(100));
  }
  const double rate = static_cast<double>(rounds * sagas) / seconds_since(start);
  check(count("saga_work") - written == rounds * sagas, "rounds are missing");
  check(count("drom_saga_step") - rows == 3 * sagas, "a saga has grown");
  return rate;
}

void drop_tables(BareDatabase& db) {
  for (const durable::Table& table : saga::tables())
    db.script("DROP TABLE IF EXISTS " + table.name);
  for (const std::string table : {"saga_work", "outbox_saga", "drom_inbox"})
    db.script("DROP TABLE IF EXISTS " + table);
}

bool bench(const StorePlace& place) {
  const auto db = place.open();
  drop_tables(*db);
  db->script("CREATE TABLE saga_work (id varchar(36))");
  db->script(inbox_ddl(db->dialect(), "drom_inbox"));
  fill_outbox(*db, "outbox_saga", 0);
  EngineOptions options;
  options.log = make_log(LogLevel::warn, LogFormat::text);
  Engine engine(options);
  register_builtin(engine.registry());
  Routes routes;
  routes.bean("db", place.bean_type, {{place.option, place.value}});
  routes.bean("inbox", "drom.sqlIdempotentRepository");
  routes.bean("sagas", "drom.sqlSagaService");
  routes.from("direct:order").transacted([](Steps& unit) {
    unit.idempotent_consumer(header("id"), "inbox", [](Steps& once) {
      named_saga(once, "order", header("id"), [](SagaSteps& saga) {
        for (const char* name : {"a", "b"})
          saga.step(name, "sql:INSERT INTO saga_work VALUES (:#id)").transacted();
        saga.step("c", "outbox:saga").transacted();
      });
    });
  });
  named_saga(routes.from("direct:items"), "items", header("id"), [](SagaSteps& saga) {
    saga.split(variable("items"), [](SagaSteps& item) {
      const std::string write = "sql:INSERT INTO saga_work VALUES (:#id)";
      item.step("book", write).transacted().compensation(write);
    });
    saga.reject("the way back is measured too");
  });
  named_saga(routes.from("direct:rounds"), "rounds", header("id"), [](SagaSteps& saga) {
    saga.loop(header("rounds"), [](SagaSteps& round) {
      round.step("charge", "sql:INSERT INTO saga_work VALUES (:#id)").transacted();
    });
  });
  engine.add(routes.take());
  check(engine.build(), "the route", engine.diagnostics().render());
  check(engine.start_now().ok(), "start");
  saga::Store store(*engine.registry().find<sql::Database>("db"), engine.clock());
  const size_t sagas = scaled(300);
  Race race, items, loops;
  for (size_t round = 0; round < rounds(); ++round) {
    race.bare.push_back(run_bare(*db, store, sagas));
    race.engine.push_back(run_engine(engine, store, sagas));
    items.bare.push_back(run_items(engine, store, 100, 10));
    items.engine.push_back(run_items(engine, store, 1000, 1));
  }
  for (size_t round = 0; round < std::min<size_t>(rounds(), 3); ++round) {
    loops.bare.push_back(run_rounds(engine, store, *db, 10, 100));
    loops.engine.push_back(run_rounds(engine, store, *db, 10'000, 1));
  }
  engine.stop_now();
  for (const std::string rows :
       {"drom_saga WHERE status = 'completed' AND name = 'order'", "outbox_saga"})
    check(db->number("SELECT count(*) FROM " + rows) == static_cast<int64_t>(2 * rounds() * sagas),
          "rows are missing", rows);
  drop_tables(*db);
  const bool linear =
      items.report("saga of 1,000 items against 100, " + place.name, "items/s", 0.9);
  const bool flat =
      loops.report("saga of 10,000 rounds against ten, " + place.name, "rounds/s", 0.9);
  return race.report("saga " + place.name, "sagas/s", 0.6) && linear && flat;
}

}  // namespace
}  // namespace drom::bench

int main() {
  const drom::bench::Stores stores;
  return drom::bench::verdict(std::ranges::count_if(stores.all(), drom::bench::bench) ==
                              std::ssize(stores.all()));
}
