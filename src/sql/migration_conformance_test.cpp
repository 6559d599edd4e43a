// Migrations beside a data source that has prepared its statements, and our DDL beside writers.
#include "rt/real_clock.hpp"
#include "sql/database_fixture.hpp"

namespace drom::sql {
namespace {

// Runs a route's statement alone, or as the first or a later one of a transaction.
Rows as_route(testing::Harness& harness, Database& database, int place, const Command& given) {
  const Command command{given.sql, given.params, true};
  if (place == 0) {
    const Result<Rows> rows = harness.run(database.run(command));
    EXPECT_TRUE(rows) << rows.error().message();
    return rows ? *rows : Rows();
  }
  const auto transaction = *harness.run(database.begin());
  if (place == 2) {
    EXPECT_TRUE(harness.run(transaction->execute("INSERT INTO earlier VALUES (1)", {})));
  }
  const Result<std::vector<Rows>> rows = harness.run(transaction->execute_all({command}));
  EXPECT_TRUE(rows) << rows.error().message();
  EXPECT_TRUE(harness.run(transaction->commit()));
  return rows ? rows->front() : Rows();
}

async<> script_into(Database& database, std::string text, std::optional<Result<void>>& out) {
  out = co_await database.script(std::move(text));
}

TEST_P(DatabaseConformance, StoresAfterAMigrationWhatANewSessionWould) {
  struct Change {
    std::string from, to;
    Value before, after;
    std::string stored;
  };
  std::vector<Change> changes = {{"float4", "numeric(12,2)", 12.5, 1234567.89, "1234567.89"},
                                 {"integer", "numeric(12,2)", 20, 19.99, "19.99"},
                                 {"integer", "text", "7", "007", "007"},
                                 {"float4", "text", "1.5", "1.50", "1.50"},
                                 {"date", "text", "2024-01-02", "2024-1-2", "2024-1-2"}};
  if (database->dialect() == Dialect::postgres)
    changes.insert(changes.end(), {{"text[]", "text", List{1, 2}, List{1, 2}, "[1,2]"},
                                   {"text", "text[]", "a", "a", "{a}"},
                                   {"integer", "integer[]", 1, List{1, 2}, "{1,2}"},
                                   {"text", "jsonb", 1, 1, "1"},
                                   {"text", "bytea", "a", "\\x41", "\\x5c783431"}});
  run("CREATE TABLE earlier (n integer)");
  run("CREATE TABLE t (id integer, v integer)");
  const auto live = connect(1);
  for (int place = 0; place < 3; ++place) {
    for (const Change& change : changes) {
      SCOPED_TRACE(change.from + " to " + change.to + " at " + std::to_string(place));
      for (const auto& [type, value] :
           {std::pair(change.from, change.before), std::pair(change.to, change.after)}) {
        run("DELETE FROM t");
        run("ALTER TABLE t DROP COLUMN v");
        run("ALTER TABLE t ADD v " + (sqlserver() && type == "float4" ? "real" : type));
        as_route(harness, *live, place, {"INSERT INTO t VALUES (1, $1)", values(value)});
      }
      EXPECT_EQ(run("SELECT CAST(v AS " + GetParam().text_cast + ") FROM t").rows,
                std::vector<List>(1, values(change.stored)));
    }
  }
  EXPECT_EQ(count("earlier"), 2 * std::ssize(changes));
  harness.run(live->close());
}

TEST_P(DatabaseConformance, ReturnsANewColumnWithoutAFailureOrASecondEffect) {
  run("CREATE TABLE earlier (n integer)");
  run("CREATE TABLE t (id integer)");
  const Command write{"INSERT INTO t (id) VALUES (1) RETURNING *", {}};
  const bool returns = harness.run(database->run(write)).ok();  // not MySQL
  const auto live = connect(1);
  for (int i = 0; i < 7; ++i) {
    const std::string column = "c" + std::to_string(i);
    run("ALTER TABLE t ADD " + column + " varchar(50)");
    const Command command = i > 3 && returns ? write : Command{"SELECT * FROM t", {}};
    const Rows rows = as_route(harness, *live, i % 3, command);
    EXPECT_EQ(std::ssize(rows.columns), i + 2);
  }
  EXPECT_EQ(count("t"), returns ? 4 : 0);
  const Command all{"SELECT * FROM t", {}};
  as_route(harness, *live, 0, all);
  run("ALTER TABLE t RENAME COLUMN id TO number");
  for (int place = 0; place < 3; ++place)
    EXPECT_EQ(as_route(harness, *live, place, all).columns.at(0), "number");
  harness.run(live->close());
}

TEST_P(DatabaseConformance, LetsWritersPassWhileAScriptWaitsForTheirTable) {
  if (database->dialect() == Dialect::sqlite || sqlserver()) return;
  const bool postgres = database->dialect() == Dialect::postgres;
  const std::string index = "CREATE INDEX IF NOT EXISTS by_name ON items (name)";
  run(kItems);
  if (postgres) run(index);
  const auto open = begin();
  ASSERT_TRUE(harness.run(open->execute_all({insert(0, "open")})));
  EXPECT_TRUE(harness.run(
      database->script("CREATE TABLE IF NOT EXISTS items (id bigint);" + (postgres ? index : ""))));
  std::optional<Result<void>> done;
  harness.spawn(script_into(*database, "DROP TABLE IF EXISTS items", done));
  const auto clock = make_real_clock(harness.io());
  for (int64_t id = 1; id < 10; ++id) {
    harness.run(clock->sleep(milliseconds(20)));
    ASSERT_TRUE(harness.run(database->run(insert(id, "passes"))));
  }
  EXPECT_FALSE(done);
  EXPECT_TRUE(harness.run(open->commit()));
  while (!done) harness.run(clock->sleep(milliseconds(20)));
  EXPECT_TRUE(*done);
}

}  // namespace
}  // namespace drom::sql
