// How fast a relay drains 200,000 rows from a table with a GUID and a creation time, against the
// same table with a counter added. Both have an index of their due rows. Promise: 80 %.
#include "bare/stores.hpp"
#include "bare/verdict.hpp"

namespace drom::bench {
namespace {

struct Words {
  const char* guid;
  const char* new_guid;
  const char* time;
  const char* created;  // of the row i: ten rows share a time
  const char* series;
};

Words words_of(sql::Dialect dialect) {
  if (dialect == sql::Dialect::postgres)
    return {"uuid", "gen_random_uuid()", "timestamptz", "to_timestamp(1700000000 + i / 10)",
            "generate_series(1, {n}) AS i"};
  if (dialect == sql::Dialect::mysql)
    return {"char(36) CHARACTER SET ascii", "concat(md5(i), '-abc')", "datetime(6)",
            "from_unixtime(1700000000 + i DIV 10)", "(SELECT seq AS i FROM seq_1_to_{n}) AS s"};
  return {"TEXT", "hex(randomblob(18))", "TEXT", "datetime(1700000000 + i / 10, 'unixepoch')",
          "(WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < {n}) SELECT i "
          "FROM n)"};
}

void fill_table(BareDatabase& db, bool guid, size_t rows) {
  const Words words = words_of(db.dialect());
  const std::string order = guid ? "created" : "seq";
  // SQLite counts only in the primary key.
  const bool counter_is_key = !guid && db.dialect() == sql::Dialect::sqlite;
  const std::string counter = counter_is_key ? ", seq INTEGER PRIMARY KEY" : ", seq bigint UNIQUE";
  std::string series = words.series;
  series.replace(series.find("{n}"), 3, std::to_string(rows));
  db.script("DROP TABLE IF EXISTS events");
  db.script(std::string("CREATE TABLE events (id ") + words.guid +
            (counter_is_key ? " UNIQUE" : " PRIMARY KEY") + ", payload text, created " +
            words.time + ", sent " + words.time + (guid ? "" : counter) + ")");
  db.script(std::string("INSERT INTO events SELECT ") + words.new_guid + ", '" +
            std::string(200, 'x') + "', " + words.created + (guid ? ", NULL" : ", NULL, i") +
            " FROM " + series);
  db.script("CREATE INDEX events_due ON events " + (db.dialect() == sql::Dialect::mysql
                                                        ? "(sent, " + order + ")"
                                                        : "(" + order + ") WHERE sent IS NULL"));
  if (db.dialect() == sql::Dialect::sqlite) db.script("PRAGMA wal_checkpoint(TRUNCATE)");
  if (db.dialect() == sql::Dialect::mysql) db.script("ANALYZE TABLE events");
  if (db.dialect() != sql::Dialect::postgres) return;
  db.script("VACUUM ANALYZE events");
  db.script("CHECKPOINT");
}

double drain(const StorePlace& place, bool guid, size_t rows) {
  fill_table(*place.open(), guid, rows);
  Engine engine;
  register_builtin(engine.registry());
  Routes routes;
  size_t seen = 0;
  routes.bean("db", place.bean_type, {{place.option, place.value}});
  routes.from("outbox:bench?format=mapped&table=events&createdColumn=created&sentColumn=sent")
      .process([&seen](Exchange&) { ++seen; });
  engine.add(routes.take());
  check(engine.build(), "the route", engine.diagnostics().render());
  const auto start = std::chrono::steady_clock::now();
  const Result<void> started = engine.start_now();
  check(started.ok(), "start", started.ok() ? "" : started.error().what);
  engine.drive_until([&seen, rows] { return seen >= rows; }, std::chrono::minutes(30));
  engine.stop_now();  // the last marks
  const double rate = static_cast<double>(rows) / seconds_since(start);
  check(seen == rows, "the relay has not delivered every row once");
  check(place.open()->number("SELECT count(*) FROM events WHERE sent IS NULL") == 0,
        "not all rows are marked");
  return rate;
}

}  // namespace
}  // namespace drom::bench

int main() {
  using namespace drom::bench;
  const Stores stores;
  const size_t rows = scaled(200'000);
  bool kept = true;
  for (const StorePlace& place : stores.all()) {
    Race race;
    for (size_t round = 0; round < rounds(); ++round) {
      race.bare.push_back(drain(place, false, rows));
      race.engine.push_back(drain(place, true, rows));
    }
    place.open()->script("DROP TABLE events");
    kept = race.report("GUID " + place.name, "rows/s", 0.8) && kept;
  }
  return drom::bench::verdict(kept);
}
