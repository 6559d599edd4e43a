// Prints the statements that all writers of SQL send to SQL Server. The test sqlserver_statements
// parses them, and fails if a piece of SQL in the sources is in none. Results do not matter here.
#include "connectors/cron/run_record.hpp"
#include "connectors/platform_http/key_store.hpp"
#include "connectors/sql/sql_claim_store.hpp"
#include "connectors/table/layout.hpp"
#include "connectors/table/source_table.hpp"
#include "drom/app.hpp"
#include "dsl/yaml_reader.hpp"
#include "durable/letter_label.hpp"
#include "durable/operate.hpp"
#include "durable/sql_queue.hpp"
#include "durable/stored_message.hpp"
#include "durable/stores.hpp"
#include "golden/sqlserver/recorder.hpp"
#include "golden/sqlserver/table_shapes.hpp"
#include "history/block.hpp"
#include "history/tables.hpp"
#include "outbox/operate/admin.hpp"
#include "outbox/operate/outbox_work.hpp"
#include "outbox/operate/stores.hpp"
#include "outbox/operate/verify.hpp"
#include "outbox/relay/crash_guard.hpp"
#include "outbox/relay/lock_watch.hpp"
#include "outbox/relay/sql_store.hpp"
#include "outbox/relay/subscriber_feed.hpp"
#include "outbox/table/check.hpp"
#include "outbox/table/dialect/outbox_sql.hpp"
#include "outbox/table/subscribers.hpp"
#include "saga/operate/operate.hpp"
#include "saga/operate/stores.hpp"
#include "saga/run/recovery.hpp"
#include "saga/run/signal_wait.hpp"
#include "saga/run/signals.hpp"
#include "spi/stored_keys.hpp"
#include "sql/action_log.hpp"
#include "sql/checkup/rights.hpp"
#include "sql/inbox/inbox_janitor.hpp"
#include "sql/inbox/retention.hpp"
#include "sql/inbox/sql_idempotent_repository.hpp"
#include "sql/schemas.hpp"

namespace drom::testing {
namespace {

using outbox::SentPolicy;
using outbox::TableShape;
using Finds = SqlServerRecorder::Finds;

constexpr sql::Dialect kDialect = sql::Dialect::sqlserver;
constexpr milliseconds kSecond{1000};
constexpr size_t kManyRows = 3000;  // more than a statement can have as parameters

constexpr const char* kRoutes = R"(
- beans:
    - {name: sagas, type: drom.sqlSagaService}
    - {name: groups, type: drom.sqlAggregationRepository}
- from:
    uri: direct:named
    steps:
      - saga:
          name: trip
          correlation: {constant: k}
          steps:
            - sagaStep: {name: seat, action: "mock:a", compensation: "mock:b"}
            - sagaWait: {name: answer, event: [{name: good}, {name: bad}]}
- from:
    uri: direct:straight
    steps:
      - saga:
          name: order
          correlation: {constant: k}
          steps:
            - sagaStep: {name: pay, action: "mock:a"}
            - sagaStep: {name: pack, action: "mock:a"}
- from:
    uri: direct:pause
    steps: [saga: {name: pause, correlation: {constant: k}, steps: [sagaWait: {name: good}]}]
- from:
    uri: direct:rounds
    steps: [saga: {name: rounds, correlation: {constant: k}, steps: [loop: {constant: 2, steps: [sagaWait: {name: good}]}]}]
- from: {uri: "direct:tick", steps: [to: "saga:signal?name=rounds&event=good&correlation=k&messageId=1"]}
- from: {uri: "direct:limit", steps: [throttle: {constant: 1, shared: a, rejectExecution: true}]}
- from: {uri: "direct:resume", steps: [to: "saga:signal?name=pause&event=good&correlation=k"]}
- from: {uri: "direct:block", steps: [saga: {compensation: "mock:b", steps: [to: "mock:a"]}]}
- from: {uri: "direct:good", steps: [to: "saga:signal?name=trip&event=good&correlation=k"]}
- from: {uri: "direct:bad", steps: [to: "saga:signal?name=trip&event=bad&correlation=k"]}
- from: {uri: "direct:status", steps: [to: "saga:status?name=trip&correlation=k"]}
)";

Value stored_message() {
  return durable::blob(durable::store_message(Exchange(Message{Value("old"), {}})).value());
}

EngineOptions quiet_options() {
  EngineOptions options;
  options.log = std::make_shared<CapturedLog>();
  options.manual_time = true;
  return options;
}

class SqlWriters {
 public:
  void drive() {
    register_builtin(engine_.registry());
    engine_.registry().bind<sql::Database>("db", recorder_);
    ContextSpec spec;
    read_yaml(kRoutes, "routes.yaml", engine_.registry(), spec, engine_.diagnostics());
    engine_.add(std::move(spec));
    if (!engine_.build()) throw std::runtime_error(engine_.diagnostics().render());
    db_.canned = {{"is_read_committed_snapshot_on", {}},
                  {"FROM sys.tables", {{"outbox_orders__billing"}}},
                  {"SELECT DISTINCT resource", {}},
                  {"LIKE 'saga-definition:%'", {}},
                  {"SELECT resource FROM drom_lease", {}},
                  {"SELECT id, version, runner", {}},
                  {"WHERE name > $1", {{"trip"}}},
                  {"SELECT max(datediff", {{0}}},
                  {"SELECT s.id, s.version", {}},
                  {"service <> $1", {{"other", 1}}},
                  {"SELECT bucket, token FROM", {{0, 1}, {1, 1}}}};
    db_.begin_case(Finds::no_rows);
    if (const Result<void> started = engine_.start_now(); !started)
      throw std::runtime_error(started.error().message());
    sagas();
    queues();
    for (const TableShape& shape : table_shapes()) table(shape);
    db_.canned["'AllowsNull'"] = {};
    table(table_shapes().at(1));
    outboxes();
    for (const Finds finds : {Finds::no_table, Finds::one_row, Finds::no_rows}) {
      finds_ = finds;
      small_stores();
    }
    finds_ = Finds::one_row;
    polled_tables();
    copied_tables();
    history_and_catalog();
    saga_node().interrupted = true;
    engine_.stop_now();
  }

 private:
  template <class T>
  static async<> keep(async<T> call, std::optional<T>& out) {
    out = co_await std::move(call);
  }
  template <class T>
  T result_of(async<T> call) {
    std::optional<T> out;
    run(keep(std::move(call), out));
    return std::move(out).value();
  }
  template <class T>
  void run(async<T> call) {
    [[maybe_unused]] const T ignored = result_of(std::move(call));
  }
  void run(async<> call) {
    db_.begin_case(finds_);
    engine_.run_now(std::move(call));
  }
  void pass(milliseconds time) {
    db_.begin_case(finds_);
    engine_.drive_until([] { return false; }, time);
  }
  void write(const std::string& text) { db_.record({text, {}}); }
  Clock& clock() { return engine_.context().clock(); }
  saga::Node& saga_node() { return *engine_.registry().find<saga::Node>("sagas"); }

  // Each list, and each action in each of its phases.
  void operate(work::StoredWork& store, const char* phase_column) {
    const work::Query filter{.text = "0123456789abcdef0123456789abcdef",
                             .key = "k",
                             .type = "t",
                             .from = WallTime(),
                             .to = WallTime(kSecond),
                             .search = "s"};
    for (const Finds finds : {Finds::no_rows, Finds::one_row}) {
      finds_ = finds;
      run(store.count());
      run(store.list({.text = "1"}));
      run(store.list(filter));
      for (size_t phase = 0; phase <= work::kPhases; ++phase) {
        work::Query query{.from = WallTime(), .limit = 2, .search = "s"};
        if (phase < work::kPhases) query.phase = static_cast<work::Phase>(phase);
        run(store.list(query));
      }
    }
    run(store.show("1"));
    run(store.summary(filter));
    run(store.record("1"));
    for (const work::Action& action : store.info().actions) {
      db_.values[phase_column] = to_string(action.phases.back());
      work::Order order{.action = action.name, .ids = {"1"}, .actor = "me"};
      if (action.name == "edit") order.replacement = {.body = "new"};
      if (action.name == "signal") order.target = "good";
      if (action.name == "replay" && !store.info().targets.empty()) order.target = "billing";
      run(store.act(order));
    }
  }

  void operate_all(const std::string& kind, const char* phase_column) {
    for (const auto& store : result_of(work::WorkBoard::of(engine_.context()).find()).stores)
      if (store->info().kind == kind) operate(*store, phase_column);
  }

  void relay(const TableShape& shape, SentPolicy sent) {
    const outbox::OutboxServices services{engine_.context().shard(), db_};
    outbox::OutboxOptions options;
    options.table = shape.table;
    options.distributes = true;
    outbox::SubscriberFeed feed(services, options);
    const auto store = outbox::make_sql_store(db_, clock(),
                                              {.shape = shape,
                                               .owner = "me",
                                               .sent = sent,
                                               .retention = kSecond,
                                               .feed = shape.foreign() ? nullptr : &feed});
    Error failure;
    run(store->lease({.release = {1}, .claim = 3}, &failure));
    for (const int read : {0, 1, 2}) {
      DataTrip trip;
      trip.sent.resize(1);
      trip.failed.resize(1);
      trip.read.emplace().max = 1;
      trip.read->all_buckets = read == 0;
      trip.read->untried = read == 2;
      trip.purge = 1;
      run(store->data(trip, &failure));
      outbox::ChangedRows changed(db_, shape, outbox::ChangedRow::compare, {});
      run(changed.marks_again(trip, 1));
    }
    finds_ = Finds::no_rows;  // the database has gone back in time
    run(store->lease({}, &failure));
    finds_ = Finds::one_row;
    run(store->leave(&failure));
  }

  void table(const TableShape& configured) {
    db_.values = {{"state", "sent"}, {"expired", 0}, {"blocker", 0}, {"headers", "{}"}};
    TableShape shape = result_of(prepare_shape(db_, configured, SentPolicy::archive, true)).value();
    if (shape.marks() || !shape.foreign()) relay(shape, SentPolicy::mark);
    relay(shape, SentPolicy::remove);
    relay(shape, SentPolicy::archive);
    run(init(db_, shape));
    const auto findings = result_of(verify(db_, shape, SentPolicy::mark, {})).value();
    for (const outbox::Finding& finding : findings)
      if (finding.advice.ends_with(';') && std::isupper(finding.advice[0]) != 0)
        write(finding.advice);
    run(given_up(db_, shape));
    run(revive_dead(db_, clock(), shape));
    run(purge_sent(db_, clock(), shape, kSecond));
    outbox::OutboxWork work(db_, clock(), {.shape = shape, .name = "orders"});
    operate(work, "phase");
    for (const Ordering ordering : {Ordering::none, Ordering::total}) {
      shape.ordering = ordering;
      relay(shape, SentPolicy::remove);
      outbox::OutboxWork ordered(db_, clock(), {.shape = shape, .name = "orders"});
      run(ordered.show("1"));
    }
  }

  void outboxes() {
    const std::string table = "outbox_orders", queue = outbox::subscriber_table(table, "billing");
    const std::string insert = make_statements(kDialect, table, SentPolicy::mark).insert;
    db_.record({insert, List(8, Value(1))});
    db_.record({insert, List(8)});
    write(outbox::registration_sql(kDialect, queue));
    run(outbox::drop_queue(db_, queue));
    run(outbox::lock_holder(db_, table));
    run(outbox::unreleased_buckets(db_, table, "me"));
    run(sql::lease_holders(db_));
    const outbox::OutboxServices services{engine_.context().shard(), db_};
    outbox::CrashGuard guard(services, table);
    run(guard.arm(0));
    Batch begun(1);
    run(guard.begin(begun));
    outbox::OutboxWork fed(
        db_, clock(), {.shape = outbox::own_shape(table), .name = "o", .subscribers = {"billing"}});
    db_.values["payload"] = Value();  // it is in payload_bytes
    operate(fed, "phase");
    db_.canned["SELECT resource FROM drom_lease"] = {{table + "__gone:subscriber"}};
    run(subscriber_tables(db_, table, outbox::Listing::registered));
    outbox::add_stores_of(engine_.context(), db_, clock());
    run(work::WorkBoard::of(engine_.context()).find());
  }

  void sagas() {
    saga::Node& node = saga_node();
    saga::Store& store = node.store;
    const saga::DefinitionPtr& trip = node.named.at("trip");
    const Value message = stored_message();
    db_.values = {{"id", "1"},           {"name", "trip"},      {"definition", trip->hash},
                  {"status", "waiting"}, {"state", "intended"}, {"targets", Value()},
                  {"event", "good"},     {"body", message},     {"input", message},
                  {"service", "sagas"},  {"runner", Value()},   {"ended_at", Value()}};
    db_.canned["SELECT id, definition, CASE"] = {};  // a saga is new, and a signal comes before it
    for (const char* const route : {"named", "straight", "block", "good", "status", "tick"}) {
      db_.begin_case(Finds::one_row);
      engine_.send_now("direct:" + std::string(route), Exchange());
    }
    run(engine_.registry().find<SagaService>("sagas")->find("1"));
    saga::add_stores_of(engine_.context(), db_, clock());
    run(store.definition("unknown", nullptr));
    run(node.commits.report(store, SteadyTime::min(), node.shard.log));
    saga::Record record;
    record.definition = node.named.at("order");
    record.state.entries.resize(1);
    record.version = 1;
    run(store.refresh(record));
    record.inputs.resize(1);
    record.state.saved = 1;
    record.state.changed = record.state.reused = {0};
    record.spent = {{"good", "1"}};
    record.answered = "good";
    run(store.save(record, nullptr));
    record.definition = trip;
    record.state.status = saga::Status::completed;
    run(store.save(record, nullptr));
    UnitOfWork unit;
    run(saga::is_round_taken(store, {}, {trip.get(), "good"},
                             {"", "", "good", "", false, false, nullptr, 0}, unit));
    for (const auto& [name, step, status, mark] :
         {std::array{"order", "pay", "damaged", "done"},
          {"order", "pay", "compensation_failed", "undo_failed"},
          {"pause", "good", "waiting", "intended"}}) {
      db_.values["definition"] = node.named.at(name)->hash;
      db_.canned["SELECT steps FROM"] = {{node.named.at(name)->text()}};
      db_.values["step"] = step;
      db_.values["status"] = status;
      db_.values["state"] = mark;
      run(saga::show(store, "1"));
      run(saga::lock_for_repair(store, unit, "1", "abandon"));
      operate_all("saga", "()");
    }
    db_.canned["SELECT resource, owner, token, expires_at FROM"] = {
        {"saga:sagas@p", "p", 1, 1},
        {"saga-left:sagas/p/trip/1", "p", 1, 1},
        {"saga-left:sagas/p/1", "p", 1, 1},
        {"saga-left:sagas/gone/1", "gone", 1, 1}};
    run(saga::left_by_all(db_, "sagas"));
    saga::Rollout rollout(node);
    run(rollout.is_later("trip", trip));
    run(rollout.publish());
    node.left.emplace("left", "1");
    saga::Failure failure;
    for (int i = 0; i < 10; ++i)
      node.sites[{"trip", "seat", "running"}].judge(Error(ErrorKind::not_connected, "down"), {},
                                                    node.options.policy, clock().steady(), 0,
                                                    failure);
    pass(6 * kSecond);
    db_.canned["LIKE 'saga-definition:%'"] = {{"saga-definition:1", 1}};
    for (const bool used : {true, false}) {
      if (!used) db_.canned["WHERE definition = $1"] = {};
      saga::DefinitionRows definitions(node);
      run(definitions.tend());
      run(definitions.purge_unused());
    }
  }

  void queues() {
    db_.values = {};
    durable::GroupStore& groups =
        *engine_.registry().find<durable::AggregationRepository>("groups")->store;
    const durable::QueueOptions options{.database = &db_, .name = "seda:q"};
    durable::QueueReader reader(options, engine_.context());
    run(reader.open());
    run(reader.take_untried(1));
    run(reader.note_crashes({{.id = "", .crashes = 1}}));
    run(reader.bring_forward({{.seq = 1, .id = "1"}}));
    run(reader.count());
    run(reader.confirm_drained());
    run(reader.close());
    db_.canned["AND due_at BETWEEN $2 AND $3"] = {{1, 1}};
    durable::QueueOrder order(db_, "seda:q", engine_.context().log());
    db_.canned["SELECT (SELECT max(seq)"] = {{1, 1}};
    const Finds before = std::exchange(finds_, Finds::no_rows);  // or the move would never end
    for (const int64_t now : {9000, 0}) run(order.restore({.now = now}, 1));
    finds_ = before;
    run(groups.open());
    run(groups.due(1));
    run(groups.keys("", 1, nullptr));
    run(groups.take(1));
    run(durable::checksum_of(db_, "q", 1, 1));
    durable::Trip trip(kDialect);
    const durable::QueueWriter writer(options);
    writer.insert(std::vector(kManyRows,
                              durable::QueueWriter::Row{
                                  .id = "1", .key = "k", .completed_by = "c", .message = "m"}),
                  trip);
    writer.insert({{.id = "1", .key = "", .timer_key = "t", .sender = "s"}}, trip);
    writer.cancel({}, trip);
    run(trip.read(db_));
    using Fate = durable::Settlement::Fate;
    std::vector<durable::TakenRows::Outcome> outcomes;
    for (const Fate fate :
         {Fate::confirmed, Fate::confirmed, Fate::released, Fate::retry, Fate::dead})
      outcomes.push_back({{.group = true, .timer = true}, {.id = "1", .fate = fate}});
    durable::TakenRows taken(db_, "q", "me", engine_.context().log());
    run(taken.settle(outcomes, durable::Trip(kDialect)));
    const auto update = groups.update(nullptr);
    update->expect_more_keys();
    db_.values = {{"id", "g"}, {"correlation", "k"}};
    run(update->read({"k"}));
    run(update->members("g", 0));
    GroupChanges changes;
    changes.heads.resize(kManyRows, {.key = "k", .id = "g"});
    changes.heads.push_back({.key = "gone"});
    changes.completed.push_back({{.key = "k", .id = "g"}, "size"});
    changes.members.resize(1);
    changes.discarded.resize(1);
    run(update->commit(changes));
    db_.values = {{"message", stored_message()}, {"correlation", "k"}};
    durable::add_store(engine_.context(), db_, "seda:q");
    durable::add_store(engine_.context(), db_, std::string(durable::kLetterPrefix) + "failed");
    for (const char* const kind : {"group", "timer", "dead-letters"}) operate_all(kind, "()");
    run(groups.close());
    const std::string group(28, '0');
    db_.values["id"] = group;
    for (const auto& store : result_of(work::WorkBoard::of(engine_.context()).find()).stores)
      for (const char* const action : {"complete", "discard"})
        if (store->info().kind == "group")
          run(store->act({.action = action, .ids = {group + ".6b"}, .actor = "me"}));
  }

  void small_stores() {
    db_.values = {{"status", Value()}};
    Exchange exchange;
    run(prepare_inbox(db_, "sales.drom_inbox"));
    run(prepare_inbox_info(db_));
    run(record_inbox_consumer(db_, "drom_inbox", "c", "s"));
    const auto inbox = make_sql_idempotent_repository(db_, "drom_inbox");
    run(inbox->add("c", "k", exchange));
    run(inbox->contains("c", "k"));
    run(inbox->remove("c", "k", exchange));
    run(dynamic_cast<StoredKeys&>(*inbox).has_keys("c"));
    run(dynamic_cast<StoredKeys&>(*inbox).source_of("c"));
    const InboxJanitor janitor{.database = db_, .table = "drom_inbox", .retention = kSecond};
    run(janitor.purge());
    const auto claims = sqlc::make_claim_store(db_, {.name = "drom_claims"});
    run(claims->open());
    run(claims->put("t", {}, exchange));
    run(claims->purge("t"));
    cron::RunRecord cron(db_, "cron", "me");
    run(cron.prepare({}));
    run(cron.read());
    run(cron.claim({}, {}, kSecond));
    run(cron.claim({.time = {}, .state = cron::RunRecord::State::abandoned}, {}, kSecond));
    run(cron.renew({}, kSecond));
    run(cron.end({}));
    for (const std::vector<List>& permits : {std::vector<List>(), {{1, 0, 0}}}) {
      db_.canned["SELECT bucket, CASE WHEN"] = permits;
      db_.begin_case(Finds::one_row);
      engine_.send_now("direct:limit", Exchange());
      pass(kSecond);
    }
    http::KeyStore keys(db_, {.table = "drom_http_key", .lease = kSecond, .caller = {}},
                        engine_.context().shard());
    run(keys.open());
    const auto claim = std::make_shared<http::KeyClaim>();
    db_.canned["SELECT fingerprint, running_until"] = {{"", 0, Value(), Value(), Value()}};
    run(keys.claim(claim));
    pass(kSecond);
    db_.canned.erase("SELECT fingerprint, running_until");
    run(keys.claim(claim));
    run(keys.store(*claim, {}, exchange));
    run(keys.release(*claim));
    run(keys.close());
  }

  void polled_tables() {
    const tables::PositionStore store(db_, "orders", "orders");
    const tables::RowKey key{1, 1};
    write(table_ddl(sql::Syntax::of(kDialect), tables::PositionStore::table()));
    run(store.read());
    run(store.create(1));
    db_.record(store.write({key}, 1));
    for (const char* const query : {"", "SELECT a, b FROM orders"}) {
      db_.begin_case(Finds::one_row);
      tables::PolledTable table(
          db_, {.table = "orders", .query = query, .time_column = "a", .counter_column = "b"});
      run(table.backlog({}, store));
      run(table.count({key, key}, 1));
      run(table.fetch({key}, key));
      run(table.unseen_rows());
    }
  }

  void copied_tables() {
    using Write = tables::Layout::Write;
    tables::Layout layout(sql::Syntax::of(kDialect), "orders");
    for (size_t kind = 0; kind < connect::kKinds; ++kind)
      layout.columns.push_back({"c" + std::to_string(kind),
                                {static_cast<connect::Kind>(kind), {}, {}, {}, {connect::Type()}}});
    db_.record(layout.details_query());
    write(layout.create(layout.columns, {"c0"}));
    write(layout.add(layout.columns.back()));
    for (const Write kind : {Write::insert, Write::insert_if_new, Write::upsert, Write::update,
                             Write::remove, Write::select}) {
      const size_t count = kind == Write::update ? 3 : kind >= Write::remove ? 1 : 2;
      db_.record({layout.statement(kind, {0, 1}, {0}), List(count, Value(1))});
    }
  }

  void history_and_catalog() {
    write(history::tables_ddl(kDialect));
    history::Part part;
    const history::Block block;
    const std::array blocks{&block};
    for (const auto& commands :
         {append_blocks(kDialect, part, blocks),
          append_blocks(kDialect, part, blocks),
          delete_slice(part, 0, 1),
          {history::oldest_part(kDialect), history::block_ids(kDialect, {.terms = {1}, .limit = 1}),
           history::read_blocks(std::array{int64_t{1}})}})
      for (const sql::Command& command : commands) db_.record(command);
    write(sql::action_log_ddl(kDialect));
    run(sql::own_tables(db_));
    run(sql::explain_only(db_, {"SELECT $1", {1}}));
    const sql::Syntax& syntax = sql::Syntax::of(kDialect);
    const sql::CatalogSql& catalog = syntax.catalog;
    const sql::ServerChecks* const checks = syntax.checks;
    run(checks->allows(db_, {}, "SELECT"));
    run(checks->lacks_create(db_, "t"));
    const sql::PolicySql* const policies = checks->policies;
    db_.record(policies->hiding({}));
    for (const std::string& text :
         {syntax.script_start(), checks->facts(), checks->grantee(),
          checks->grant_create("SCHEMA::dbo", "app"),
          "ALTER DATABASE d SET " + checks->durable_commits(), catalog.all_columns(),
          "UPDATE t SET c = " + catalog.earlier("c", "1"), catalog.counters(),
          catalog.skip_numbers("t", "t"), catalog.after_create("d"), catalog.before_drop("d"),
          catalog.drop_database("d"), "SELECT " + syntax.from_ms("1"),
          "SELECT 1 WHERE 'a' IN (" + syntax.empty_set() + ")",
          "SELECT 1 WHERE 'a' IN (" + syntax.unpack() + "'[]'))",
          outbox::OutboxSql::of(syntax).add_counter("t", "seq"),
          outbox::OutboxSql::of(syntax).end_session("1")})
      write(text);
  }

  Engine engine_{quiet_options()};
  std::shared_ptr<SqlServerRecorder> recorder_ = std::make_shared<SqlServerRecorder>(clock());
  SqlServerRecorder& db_ = *recorder_;
  Finds finds_ = Finds::one_row;
};

}  // namespace
}  // namespace drom::testing

int main() {
  drom::testing::SqlWriters().drive();
  drom::testing::drive_webhooks();
}
