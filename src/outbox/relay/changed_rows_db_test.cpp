// Rows that change between their read and their mark, and payloads of a JSON type, on real databases.
#include "outbox/relay/foreign_table_fixture.hpp"
#include "outbox/relay/log_mode_fixture.hpp"

namespace drom::outbox {
namespace {

constexpr const char* kMarkedRows =
    "SELECT count(*) FROM \"OutboxMessages\" WHERE \"ProcessedAt\" IS NOT NULL";

class ChangedRowDb : public ForeignDb {
 protected:
  void begin(OptionList more = {}) {
    create_classic();
    insert_classic("mail");
    ASSERT_TRUE(open(read(classic(std::move(more)))).ok());
  }
  // Takes the next row, makes these changes to it, and ends it.
  std::string run_changing(const std::string& changes, Outcome outcome = Outcome::done) {
    Result<Batch> polled = harness.run(consumer->poll(1));
    if (!changes.empty()) run("UPDATE \"OutboxMessages\" SET " + changes);
    std::vector<Receipt> receipts;
    receipts.push_back({std::move(polled->at(0)), outcome});
    std::string body = receipts[0].exchange.message.body.to_text();
    if (outcome == Outcome::failed) receipts[0].exchange.fail(Error(ErrorKind::rejected, "no"));
    EXPECT_TRUE(harness.run(consumer->settle(std::move(receipts))).ok());
    return body;
  }
  static std::string as_new(int day) {
    const std::string number = std::to_string(day);
    return "\"Payload\" = 'new " + number + "', \"CreatedAt\" = '2020-01-0" + number + " 00:00:00'";
  }
};

TEST_P(ChangedRowDb, ARowWithAnotherPayloadAndTypeIsMarked) {
  begin();
  run_changing(R"("Payload" = 'with a receipt', "EventType" = 'Sent')");
  EXPECT_TRUE(becomes(kMarkedRows, 1));
  EXPECT_TRUE(harness.captured.contains("changedRows=new"));
}

TEST_P(ChangedRowDb, ARowWhoseTimeAloneHasMovedIsMarked) {
  begin();
  run_changing("\"CreatedAt\" = '2020-01-01 00:00:00'");
  EXPECT_TRUE(becomes(kMarkedRows, 1));
}

TEST_P(ChangedRowDb, TheFailureOfAChangedRowIsStored) {
  begin();
  run_changing("\"Payload\" = 'tried'", Outcome::failed);
  EXPECT_TRUE(becomes("SELECT count(*) FROM drom_trouble WHERE status = 'dead'", 1));
}

TEST_P(ChangedRowDb, ANewEventWithTheSameIdIsSent) {
  begin();
  run_changing(as_new(1));
  EXPECT_EQ(run_changing(""), "new 1");
  EXPECT_TRUE(becomes(kMarkedRows, 1));
}

TEST_P(ChangedRowDb, AnotherKeyAndPayloadMakeANewEvent) {
  begin({{"keyColumn", "EventType"}});
  run_changing(R"("Payload" = 'other', "EventType" = 'Other')");
  EXPECT_EQ(run_changing(""), "other");
}

TEST_P(ChangedRowDb, ARowThatLooksNewAfterEachRunIsGivenUp) {
  begin();
  for (int day = 1; day <= 3; ++day) run_changing(as_new(day));
  EXPECT_TRUE(
      becomes("SELECT count(*) FROM drom_trouble WHERE status = 'dead' AND last_error LIKE "
              "'%changedRows=same%'",
              1));
  EXPECT_EQ(number(kMarkedRows), 0);
}

TEST_P(ChangedRowDb, TheOptionMakesEachChangeTheSameEvent) {
  begin({{"changedRows", "same"}});
  run_changing(as_new(1));
  EXPECT_TRUE(becomes(kMarkedRows, 1));
}

TEST_P(ChangedRowDb, TheOptionMakesEachChangeANewEvent) {
  begin({{"changedRows", "new"}});
  run_changing("\"Payload\" = 'corrected'");
  EXPECT_EQ(run_changing(""), "corrected");
}

TEST_P(ForeignDb, AJsonPayloadOfOurTableIsTheDocumentOrByTheOptionItsText) {
  if (!postgres()) return;
  start({});
  stop();
  run("ALTER TABLE outbox_orders ALTER payload TYPE json USING payload::json");
  for (const OptionList& given : {OptionList(), OptionList{{"jsonPayload", "text"}}}) {
    run(R"(INSERT INTO outbox_orders (payload) VALUES ('{"b":  1, "a": 1.10}'))");
    start(given);
    ASSERT_TRUE(wait_for(bodies.size() + 1));
    stop();
    EXPECT_EQ(seen.back().message.headers.text("content-type"), "application/json");
  }
  EXPECT_TRUE(seen[0].message.body.is_object());
  EXPECT_TRUE(seen[1].message.body.is_text());
  EXPECT_EQ(bodies, (BodyList{R"({"b":1,"a":1.10})", R"({"b":  1, "a": 1.10})"}));
}

TEST_P(LogModeDb, AHeldRowKeepsItsBodyAndHeadersWhicheverTableHasJsonColumns) {
  const std::string to_json_columns =
      " ALTER payload TYPE jsonb USING payload::jsonb, ALTER headers TYPE jsonb USING headers::jsonb";
  const std::pair<std::string, bool> changes[] = {
      {"ALTER TABLE outbox_x" + to_json_columns, false},
      {"ALTER TABLE outbox_x_log" + to_json_columns, true},
      {"ALTER TABLE outbox_x ALTER payload TYPE text, ALTER headers TYPE text", true}};
  for (const auto& [change, documents] : changes) {
    run(change);
    std::vector<Message> runs;
    Pump& pump = start([&](const Exchange& exchange) {
      runs.push_back(exchange.message);
      return runs.size() == 1 ? std::optional(transient()) : std::nullopt;
    });
    run(R"(INSERT INTO outbox_x_log (key, payload, headers) VALUES ('k', '{"id": 7}', '{"h": "v"}'))");
    ASSERT_TRUE(until([&] { return runs.size() == 2; })) << change;
    EXPECT_TRUE(drained());
    stop(pump);
    for (const Message& message : runs) {
      EXPECT_EQ(message.body.to_text(), documents ? R"({"id":7})" : R"({"id": 7})") << change;
      EXPECT_EQ(message.body.is_object(), documents) << change;
      EXPECT_EQ(message.headers.text("h"), "v") << change;
    }
  }
}

INSTANTIATE_TEST_SUITE_P(Dialects, ChangedRowDb, ::testing::ValuesIn(testing::all_dialects()),
                         testing::dialect_name);

}  // namespace
}  // namespace drom::outbox
