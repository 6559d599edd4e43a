// The SQL that the outbox and the inbox send, byte for byte, in tests/golden/sql/DIALECT.txt. A
// changed text can change a query plan or a lock. DROM_GOLDEN_UPDATE=1 rewrites the files; read the
// difference before you commit it.
//
// A case lists the checksums of its statements, with brackets around a transaction. A statement is
// printed at its first use, and a long line that was printed before is cut short.
#include <gtest/gtest.h>
#include <zlib.h>

#include <cstdlib>
#include <fstream>
#include <set>
#include <sstream>

#include "drom/base/json.hpp"
#include "outbox/operate/admin.hpp"
#include "outbox/operate/verify.hpp"
#include "outbox/relay/lock_watch.hpp"
#include "outbox/relay/sql_store.hpp"
#include "outbox/relay/subscriber_feed.hpp"
#include "outbox/table/check.hpp"
#include "outbox/table/log_sql.hpp"
#include "outbox/table/subscribers.hpp"
#include "rt/process_stats.hpp"
#include "sql/inbox/inbox_janitor.hpp"
#include "sql/inbox/sql_idempotent_repository.hpp"
#include "support/harness.hpp"

namespace drom::outbox {
namespace {

using sql::Dialect;

struct ColumnGroup {
  std::vector<const char*> names;
  const char* types[4];  // by Dialect
};
const ColumnGroup kColumns[] = {
    {{"id", "attempts", "epoch"}, {"INTEGER", "bigint", "bigint(20)", "bigint"}},
    {{"event_id", "key", "type", "payload", "headers", "status", "last_error"},
     {"TEXT", "text", "longtext", "nvarchar(max)"}},
    {{"payload_bytes"}, {"BLOB", "bytea", "longblob", "varbinary(max)"}},
    {{"Done"}, {"BOOLEAN", "boolean", "tinyint(1)", "bit"}},
    {{"created_at", "available_at", "expires_at"},
     {"DATETIME", "timestamp with time zone", "timestamp(3)", "datetimeoffset"}},
    {{"next_attempt_at", "sent_at"},
     {"TEXT", "timestamp without time zone", "datetime(3)", "datetime2"}},
};

// Records statements and returns just enough rows for the caller to continue.
class Recorder final : public sql::Database {
 public:
  explicit Recorder(Dialect dialect) : dialect_(dialect) {}

  void record(const std::string& text) {
    char sum[9];
    std::snprintf(sum, sizeof sum, "%08lx",
                  crc32_z(0, reinterpret_cast<const Bytef*>(text.data()), text.size()));
    sums_ += std::string(" ") + sum;
    if (!printed_.insert(sum).second) return;
    texts_ += std::string("-- ") + sum + "\n";
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line);) {
      const bool whole = line.size() < 30 || printed_.insert(line).second;
      texts_ += whole ? line + "\n" : line.substr(0, 20) + "...\n";
    }
  }
  void end_case(const std::string& title) {
    output += "== " + title + ":" + std::exchange(sums_, "") + "\n" + std::exchange(texts_, "");
    created_ = false;
  }
  std::string output;

  Dialect dialect() const override { return dialect_; }
  const std::string& name() const override { return name_; }
  async<Result<void>> open() override { co_return Result<void>(); }
  async<> close() override { co_return; }
  async<Result<sql::Rows>> execute(std::string text, List params) override {
    co_return answer(text, params);
  }
  async<Result<std::vector<sql::Rows>>> execute_all(std::vector<sql::Command> commands) override {
    std::vector<sql::Rows> out;
    sums_ += " [";
    for (const sql::Command& command : commands) out.push_back(answer(command.sql, command.params));
    sums_ += " ]";
    co_return out;
  }
  async<Result<void>> script(std::string text) override {
    record(text);
    created_ = true;
    co_return Result<void>();
  }
  async<Result<std::unique_ptr<sql::Transaction>>> begin() override {
    co_return std::unique_ptr<sql::Transaction>(std::make_unique<Open>(*this));
  }
  void signal(std::string_view) override {}
  async<> wait(std::string, milliseconds) override { co_return; }
  void cancel_waits() override {}

 private:
  struct Open final : sql::Transaction {
    explicit Open(Recorder& recorder) : db(recorder) {}
    async<Result<std::vector<sql::Rows>>> execute_all(std::vector<sql::Command> commands) override {
      return db.execute_all(std::move(commands));
    }
    async<Result<void>> commit() override { co_return Result<void>(); }
    async<> rollback() override { co_return; }
    Recorder& db;
  };

  sql::Rows answer(const std::string& text, List params) {
    std::ranges::replace(params, Value(process_name()), Value("PID@HOST"));
    const std::string call = params.empty() ? text : text + "\n<- " + to_json(Value(params));
    record(call);
    const auto has = [&](const char* part) { return call.contains(part); };
    sql::Rows out;
    if (has("bucket = -2")) out.affected = 1;
    if (has("attgenerated") || has("generation_expression") || has("hidden IN") ||
        has("IsComputed")) {
      if (has("_archive") && !created_) return out;
      for (const ColumnGroup& group : kColumns)
        for (const char* column : group.names)
          out.rows.push_back(
              {params.back(), column, group.types[static_cast<size_t>(dialect_)], false, Value()});
    } else if (has("SELECT resource") || has("snapshot_on") || has("relnamespace::regnamespace")) {
      return out;
    } else if (has("orders__\"")) {
      out.rows.emplace_back(1, "outbox_orders__billing");
    } else if (has("SELECT v.id, v.state")) {
      out.rows = {{1, "dead", 0, 1, "e1", 1}, {2, "parked", 0, 2, "e2", 1}};
    } else if (!has("__\"") && !has("TimeZone") && !has("innodb_lock_waits") &&
               !has("dm_exec_requests")) {
      out.rows.emplace_back(kColExtras + 3, Value(1));
    }
    return out;
  }

  Dialect dialect_;
  std::string name_ = "recorder";
  std::string sums_, texts_;
  std::set<std::string> printed_;
  bool created_ = false;
};

// Between them, the foreign tables have every kind of column and every way to mark a row.
std::vector<std::pair<std::string, TableShape>> shapes() {
  TableShape debezium = own_shape("events");
  debezium.format = TableFormat::debezium;
  debezium.event_id = {"id"};
  debezium.key = {"key"};
  debezium.type = {"type"};
  debezium.payload = {"payload"};
  debezium.sent = {"done"};
  debezium.extras = {{"type"}, {.name = "absent", .optional = true}};
  TableShape mapped = debezium;
  mapped.format = TableFormat::mapped;
  mapped.headers = {"headers"};
  mapped.created = {"created_at"};
  mapped.available = {"available_at"};
  mapped.sent = {"sent_at"};
  mapped.status = {"status"};
  mapped.due_values = {"new", "again"};
  mapped.sent_value = "done";
  TableShape numbers = own_shape("sales.events");
  numbers.format = TableFormat::mapped;
  numbers.sequence = {"id"};
  numbers.event_id = numbers.payload = {"payload_bytes"};
  numbers.available = numbers.sent = {"epoch"};
  numbers.status = {"attempts"};
  numbers.sent_value = "2";
  TableShape named = mapped;
  named.event_id = {"event_id"};
  return {{"drom", own_shape("outbox_orders")},
          {"debezium", debezium},
          {"mapped", mapped},
          {"mapped without a key", numbers},
          {"mapped without a counter", named}};
}

class GoldenSql : public ::testing::TestWithParam<Dialect> {
 protected:
  template <class T>
  void run(async<Result<T>> work) {
    const Result<T> done = harness.run(std::move(work));
    EXPECT_TRUE(done.ok()) << done.error().message();
  }

  void relay(const TableShape& shape, SentPolicy sent) {
    const OutboxServices services{
        {harness.io(), harness.clock(), harness.captured, harness.rng(), harness}, db};
    OutboxOptions options;
    options.table = shape.table;
    options.distributes = true;
    SubscriberFeed feed(services, options);
    const auto store = make_sql_store(
        db, harness.clock(),
        {.shape = shape, .owner = "me", .sent = sent, .feed = shape.foreign() ? nullptr : &feed});
    DataTrip trip;
    trip.sent = {{1, 2, 3}, {4, 2, 3}};
    trip.failed.emplace_back();
    trip.read.emplace();
    trip.purge = 10;
    EXPECT_TRUE(harness.run(store->data(trip, &failure)).ok);
  }

  void leases() {
    const auto store =
        make_sql_store(db, harness.clock(), {.shape = own_shape("outbox_orders"), .owner = "me"});
    for (const LeaseRequest& request : {LeaseRequest{}, LeaseRequest{{1, 2}, 3}})
      EXPECT_TRUE(harness.run(store->lease(request, &failure)).ok);
    EXPECT_TRUE(harness.run(store->leave(&failure)).ok);
    harness.run(lock_holder(db, "outbox_orders"));
    db.end_case("leases and locks");
  }

  void operate(const TableShape& shape) {
    run(init(db, shape));
    const auto findings = harness.run(verify(db, shape, SentPolicy::mark, {}));
    ASSERT_TRUE(findings.ok());
    for (const Finding& finding : *findings)
      if (finding.advice.ends_with(';')) db.record(finding.advice);
    for (const Action action :
         {Action::retry, Action::discard, Action::park, Action::unpark, Action::revive})
      for (const std::string& text : statements_for(Syntax::of(db.dialect()), shape, action))
        db.record(text);
    run(revive_dead(db, harness.clock(), shape));
    run(purge_sent(db, harness.clock(), shape, milliseconds(5)));
  }

  void table(const std::string& format, const TableShape& configured) {
    Result<TableShape> shape =
        harness.run(prepare_shape(db, configured, SentPolicy::archive, true));
    ASSERT_TRUE(shape.ok()) << shape.error().message();
    db.end_case(format + ", start");
    for (const auto& [name, sent] : {std::pair{"mark", SentPolicy::mark},
                                     {"remove", SentPolicy::remove},
                                     {"archive", SentPolicy::archive}}) {
      relay(*shape, sent);
      db.end_case(format + ", sent " + name);
    }
    operate(*shape);
    db.end_case(format + ", operator");
    for (const auto& [name, ordering] :
         {std::pair{"none", Ordering::none}, {"key", Ordering::key}, {"total", Ordering::total}}) {
      shape->ordering = ordering;
      const Statements s = make_statements(GetParam(), *shape, SentPolicy::mark);
      for (const std::string& text : {s.read_all, s.read_some, s.read_untried, s.read_contents})
        db.record(text);
      for (const std::string& text : {s.read_ahead, s.read_past_range, s.mark_range})
        if (!text.empty()) db.record(text);
      db.end_case(format + ", ordering " + name);
    }
  }

  void in_schema(const std::string& table) {
    db.record(outbox_ddl(GetParam(), table));
    db.record(make_statements(GetParam(), table, SentPolicy::mark).insert);
    run(subscribers(db, table));
    run(drop_queue(db, subscriber_table(table, "billing")));
    db.end_case("writer and subscribers, in a schema");
  }

  void log_mode(const std::string& table) {
    const LogStatements s = make_log_statements(table);
    for (const std::string& text :
         {s.lease_peek,     s.lease_before, s.lease,      s.release,   s.guard,
          s.read_committed, s.system,       s.held_keys,  s.free_keys, s.hold,
          s.mark,           s.last_mark,    s.read_batch, s.read_page, s.read_small_page,
          s.planner,        s.regressed,    s.restamp,    s.pending,   s.marks_count,
          s.marks_lock,     s.marks_reset,  s.sizes,      s.set_slot,  s.holds_pending[2],
          s.lock[2],        s.truncate[2]})
      db.record(text);
    db.record(s.same_history);
    db.record(log_ddl(table));
    db.record(message_statement(table));
    db.record(copy_rows_statement(sql::kPostgres, log_table(table), "queue_log"));
    db.end_case("log mode");
  }

  void inbox(const std::string& table) {
    db.record(inbox_ddl(GetParam(), table));
    run(prepare_inbox(db, table));
    const auto repository = make_sql_idempotent_repository(db, table);
    Exchange exchange;
    run(repository->add("c", "k", exchange));
    run(repository->contains("c", "k"));
    run(repository->remove("c", "k", exchange));
    InboxJanitor cleanup{db, table, milliseconds(5)};
    run(cleanup.purge());
    db.end_case("inbox");
  }

  testing::Harness harness;
  Recorder db{GetParam()};
  Error failure;
};

TEST_P(GoldenSql, IsUnchanged) {
  leases();
  for (const auto& [format, shape] : shapes()) table(format, shape);
  in_schema("sales.outbox_orders");
  if (GetParam() == Dialect::postgres) log_mode("sales.outbox_orders");
  inbox("sales.drom_inbox");

  const std::string file =
      DROM_SOURCE_DIR "/tests/golden/sql/" + std::string(to_string(GetParam())) + ".txt";
  if (std::getenv("DROM_GOLDEN_UPDATE")) std::ofstream(file) << db.output;
  std::ostringstream expected;
  expected << std::ifstream(file).rdbuf();
  EXPECT_TRUE(db.output == expected.str())
      << "the SQL differs from " << file << "; run with DROM_GOLDEN_UPDATE=1 and read `git diff`";
}

INSTANTIATE_TEST_SUITE_P(Dialects, GoldenSql,
                         ::testing::Values(Dialect::sqlite, Dialect::postgres, Dialect::mysql,
                                           Dialect::sqlserver));

}  // namespace
}  // namespace drom::outbox
