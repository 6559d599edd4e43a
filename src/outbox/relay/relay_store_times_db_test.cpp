// Rows with times that other programs have written: far future, infinite, invalid. No such row
// stops the others.
#include "outbox/relay/relay_store_fixture.hpp"
#include "outbox/table/check.hpp"

namespace drom::outbox {
namespace {

using Ids = std::vector<int64_t>;
using Texts = std::vector<std::string>;

class RelayStoreTimes : public RelayStoreTest {
 protected:
  // `time` is a SQL expression. MariaDB: not in strict mode, which many programs turn off.
  int64_t write(const std::string& column, const std::string& time, const std::string& more = "") {
    const std::string insert =
        "INSERT INTO outbox_x (payload, " + column + ") VALUES ('p', " + time + ")" + more + ";";
    const Result<void> done = harness.run(database->script(
        mysql() ? "SET @mode = @@sql_mode; SET sql_mode = ''; " + insert + " SET sql_mode = @mode;"
                : insert));
    EXPECT_TRUE(done) << time << ": " << done.error().message();
    return number("SELECT max(id) FROM outbox_x");
  }
  Texts never() const {
    if (postgres()) return {"'infinity'", "'9999-12-31'", "'294000-01-01'"};
    if (sqlserver()) return {"'9999-12-31'", "'9999-12-31T23:59:59Z'"};
    if (mysql()) return {"'2038-01-19 03:14:07'", "'9999-12-31'", "0"};
    return {"'infinity'", "'9999-12-31 23:59:59'", "'9999-12-31T23:59:59Z'", "253402300799",
            "253402300799000"};
  }
  Texts long_ago() const {
    if (postgres()) return {"'-infinity'", "'0044-03-15 BC'", "'1960-01-01'"};
    if (sqlserver()) return {"'0001-01-01'", "'2020-01-01T12:00:00+02:00'"};
    if (mysql()) return {"'1970-01-01 00:00:01'", "'2020-01-01'"};
    return {"'-infinity'", "'1960-01-01'",  "'2020-01-01 12:00'", "'2020-01-01T12:00:00+02:00'",
            "1577880000",  "1577880000000", "'1577880000'",       "2458850.0"};
  }
  std::vector<RelayRow> rows() {
    DataTrip trip;
    trip.read = everything();
    return data("a", std::move(trip)).rows;
  }
};

TEST_P(RelayStoreTimes, WhatNeverExpiresIsHandedOutForEver) {
  lease("a", kLeaseBuckets);
  for (const std::string& time : never())
    if (!mysql() || time != "'2038-01-19 03:14:07'") write("expires_at", time);
  write("expires_at", "NULL");
  const std::vector<RelayRow> found = rows();
  EXPECT_EQ(found.size(), mysql() ? 3u : never().size() + 1);
  const SteadyTime now{std::chrono::hours(1)};
  for (const RelayRow& row : found)
    EXPECT_EQ(expiry(now, row.expires_in), SteadyTime::max()) << "row " << row.id;
}

TEST_P(RelayStoreTimes, WhatExpiredLongAgoIsGivenUp) {
  lease("a", kLeaseBuckets);
  for (const std::string& time : long_ago()) write("expires_at", time);
  const SteadyTime now{std::chrono::hours(1)};
  const std::vector<RelayRow> found = rows();
  EXPECT_EQ(found.size(), long_ago().size());
  for (const RelayRow& row : found) EXPECT_LE(expiry(now, row.expires_in), now) << "row " << row.id;
}

TEST_P(RelayStoreTimes, OtherRowsGoOnBesideOneThatIsNeverDue) {
  lease("a", kLeaseBuckets);
  Ids due;
  for (const char* column : {"available_at", "next_attempt_at"}) {
    for (const std::string& time : never())
      if (!mysql() || time == "'2038-01-19 03:14:07'") write(column, time);
    for (const std::string& time : long_ago()) due.push_back(write(column, time));
  }
  if (sqlite())
    for (const char* none : {"''", "'soon'", "'0000-00-00 00:00:00'"})
      due.push_back(write("available_at", none));
  due.push_back(write("created_at", long_ago().front()));
  EXPECT_EQ(read("a"), due);
}

TEST_P(RelayStoreTimes, OldSentRowsGoHoweverManyYoungOnesStandBeforeThem) {
  configure(Ordering::key, std::chrono::hours(1));
  lease("a", kLeaseBuckets);
  const Syntax& syntax = Syntax::of(database->dialect());
  const std::string old = syntax.after_ms("-7200000"), now = syntax.now();
  const auto sent = [&](const std::string& at) {
    return write("status, created_at, sent_at", "'sent', " + at + ", " + at);
  };
  for (int i = 0; i < 25; ++i) sent(now);
  for (int i = 0; i < 30; ++i) sent(old);
  const int64_t late = write("status, created_at, sent_at", "'sent', " + old + ", " + now);
  for (int i = 0; i < 5; ++i) sent(old);
  size_t purged = 0;
  DataTrip trip;
  trip.purge = 4;
  for (int i = 0; i < 100; ++i) {
    const relay::DataAnswer answer = data("a", trip);
    purged += answer.purged;
    if (!answer.purge_on) break;
  }
  EXPECT_EQ(purged, 35u);
  EXPECT_EQ(number("SELECT count(*) FROM outbox_x"), 26);
  EXPECT_TRUE(state(late));
}

TEST_P(RelayStoreTimes, RowsWithInvalidTimesCanBeArchived) {
  write("created_at", mysql() ? "0" : long_ago().front());
  Result<TableShape> shape =
      harness.run(prepare_shape(*database, own_shape("outbox_x"), SentPolicy::archive, true));
  ASSERT_TRUE(shape) << shape.error().message();
  StoreOptions options;
  options.shape = std::move(*shape);
  options.owner = "a";
  options.sent = SentPolicy::archive;
  const std::unique_ptr<RelayStore> store = make_sql_store(*database, *clock, std::move(options));
  Error failure;
  LeaseRequest request;
  request.claim = kLeaseBuckets;
  const LeaseAnswer lease = harness.run(store->lease(std::move(request), &failure));
  ASSERT_TRUE(lease.ok) << failure.message();
  DataTrip read;
  read.read = everything();
  const relay::DataAnswer found = harness.run(store->data(std::move(read), &failure));
  ASSERT_EQ(found.rows.size(), 1u) << failure.message();
  DataTrip mark;
  mark.sent.push_back(
      {found.rows[0].id, found.rows[0].bucket, lease.held[0].token, "", found.rows[0].fingerprint});
  EXPECT_TRUE(harness.run(store->data(std::move(mark), &failure)).ok) << failure.message();
  EXPECT_EQ(number("SELECT count(*) FROM outbox_x_archive"), 1);
}

std::vector<StoreKind> sql_kinds() {
  std::vector<StoreKind> out{StoreKind::sqlite};
#ifdef DROM_POSTGRES
  out.push_back(StoreKind::postgres);
#endif
#ifdef DROM_MYSQL
  out.push_back(StoreKind::mariadb);
#endif
  if (testing::has_sqlserver()) out.push_back(StoreKind::sqlserver);
  return out;
}

INSTANTIATE_TEST_SUITE_P(Stores, RelayStoreTimes, ::testing::ValuesIn(sql_kinds()), kind_name);

}  // namespace
}  // namespace drom::outbox
