// Structs as events, and as the messages of a saga.
#include <sqlite3.h>

#include "app/program_fixture.hpp"
#include "drom/dsl/saga.hpp"
#include "drom/sql/own_connection.hpp"
#include "testing/test_file.hpp"

struct WrittenJson {
  static constexpr auto kEventType = "written";
  std::string text;
};
template <>
struct drom::ValueConverter<WrittenJson> {
  static std::string to_json(const WrittenJson& json) {
    return json.text.empty() ? throw std::length_error("empty") : json.text;
  }
  static WrittenJson from_json(std::string_view text) { return {drom::to_json(*parse_json(text))}; }
};

struct Sealed {
  static constexpr auto kEventType = "sealed";
  std::vector<drom::Bytes> seals;
};
template <>
struct drom::ValueConverter<Sealed> {
  static Value to_value(const Sealed& event) {
    Object out;
    out.set("seals", Value::of(event.seals));
    return out;
  }
  static Sealed from_value(const Value& value) {
    return {value.field<std::vector<Bytes>>("seals")};
  }
};

namespace drom::testing {
namespace {

class TypedEvents : public ProgramFixture {
 protected:
  TypedEvents() {
    app.routes()
        .bean("db", "drom.sqlite", {{"file", file}, {"init", "CREATE TABLE t (id)"}})
        .bean("inbox", "drom.sqlIdempotentRepository");
  }
  ~TypedEvents() override { app.engine().stop_now(); }
  void add_handlers(Steps& route) {
    route.handle("inbox", [this](const Placed& event) { seen.push_back(event.id); })
        .handle("inbox", [this](Paid event, Exchange&) { seen.push_back(-event.id); });
  }

  TestFolder folder;
  std::string file = folder.path() + "/db";
  std::vector<int> seen;
};

TEST_F(TypedEvents, BytesAreTheSameBeforeAndBehindTheOutbox) {
  Sealed sent;
  for (const std::string& text : {std::string("\0\xff\x10", 3), std::string(), std::string("abcd"),
                                  std::string("a text"), std::string("YQ==")})
    sent.seals.insert(sent.seals.end(), {Bytes(text), Bytes::received(Bytes(text))});
  const auto compare = [&](const Sealed& event) { seen.push_back(event.seals == sent.seals); };
  from("seal")
      .set_body([&](const Exchange&) { return sent; })
      .process(compare)
      .publish("outbox:e", [](Sealed event) { return event; });
  app.routes().from("outbox:e").handle("inbox", compare);
  send("seal", 0);
  let_time_pass();
  EXPECT_EQ(seen, (std::vector{1, 1}));
  EXPECT_EQ(Value("abcd").get<Bytes>().view(), "abcd");
}

TEST_F(TypedEvents, TheStepsOfAHandlerBindTheFieldsAndKeepTheText) {
  from("order").publish("outbox:e", [](int id) { return Paid{id}; });
  app.routes()
      .from("outbox:e")
      .handle(
          "inbox", [](const Paid&) {},
          [&](Steps& then) {
            then.process([&](const std::string& text) { EXPECT_EQ(text, R"({"id":4})"); });
            then.to("sql:INSERT INTO t VALUES (:#id)");
          });
  send("order", 4);
  let_time_pass();
  EXPECT_EQ(send("sql:SELECT id FROM t"), R"([{"id":4}])");
}

TEST_F(TypedEvents, AnEventThatIsNoJsonIsNotPublished) {
  from("order").publish("outbox:e", [](int) { return WrittenJson{"{nan"}; });
  EXPECT_EQ(send("order", 1).substr(0, 5), "data:");
  EXPECT_EQ(send("sql:SELECT id FROM outbox_e"), "[]");
}

async<Result<std::optional<Paid>>> pay_if_odd(int id) {
  if (id < 0) co_return declined();
  co_return id % 2 == 1 ? std::optional(Paid{id}) : std::nullopt;
}

TEST_F(TypedEvents, CommitTogetherAndReachTheHandlerOfTheirType) {
  from("order").transacted([](Steps& s) {
    s.publish("outbox:e", [](int id) { return Placed{id}; }).publish("outbox:e", pay_if_odd);
  });
  add_handlers(app.routes().from("outbox:e"));
  EXPECT_EQ(send("order", 1, {{"Content-Type", "text/csv"}}), "1");
  let_time_pass();
  EXPECT_EQ(send("order", -3), "rejected: declined");
  EXPECT_EQ(send("order", 2), "2");
  let_time_pass();
  EXPECT_EQ(seen, (std::vector{1, -1, 2}));
  EXPECT_EQ(
      send("sql:SELECT key, type, payload, headers FROM outbox_e WHERE id = 2"),
      R"([{"key":"1","type":"paid","payload":"{\"id\":1}","headers":"{\"drom.envelope\":{}}"}])");
}

TEST_F(TypedEvents, AHandlerSkipsRepeatsAndRefusesWhatItCannotRead) {
  add_handlers(from("in"));
  const Named headers = {{"eventType", "paid"}, {"eventId", "a"}};
  EXPECT_TRUE(send("in", "{}", headers)
                  .starts_with("data: cannot read the body: cannot read the field 'id'"));
  for (int i = 0; i < 2; ++i) send("in", Value::of(Paid{5}), headers);
  EXPECT_EQ(send("in", 1, {{"eventType", "other"}}), "1");
  EXPECT_TRUE(send("in", 1).starts_with("data: cannot read the header 'eventType'"));
  EXPECT_TRUE(
      send("in", 1, {{"eventType", "paid"}}).starts_with("data: cannot read the header 'eventId'"));
  EXPECT_EQ(seen, std::vector{-5});
}

TEST_F(TypedEvents, TheStepsBehindAHandlerGetTheEvent) {
  from("in").handle("inbox", [](const Placed&) { return Paid{900}; }, [](Steps&) {});
  EXPECT_EQ(send("in", Value::of(Placed{7}), {{"eventType", "placed"}, {"eventId", "a"}}),
            R"({"id":7})");
}

TEST_F(TypedEvents, ADeadLetterIsTheEventAndAPartIsRefused) {
  from("dead").process([this](const Placed& event) { seen.push_back(event.id); });
  from("in")
      .dead_letter_channel("direct:dead")
      .handle(
          "inbox", [](const Placed&) { return Paid{900}; },
          [](Steps& s) { s.process([](Exchange&) { return declined(); }); });
  from("parts").split(body(), [this](Steps& s) { add_handlers(s); });
  const Named headers = {{"eventType", "placed"}, {"eventId", "a"}};
  for (int i = 0; i < 2; ++i) send("in", Value::of(Placed{7}), headers);
  EXPECT_TRUE(
      send("parts", Value::of(std::vector<Placed>(2)), headers).starts_with("bug: the parts"));
  EXPECT_EQ(seen, (std::vector{7, 7}));
}

TEST(Converter, CanWriteStringsAndExponentsAndThrow) {
  EXPECT_EQ(Value::of(WrittenJson{R"({"a":[1.999E1,1.10]})"}).to_text(), R"({"a":[19.99,1.10]})");
  EXPECT_EQ(Value::of(WrittenJson{R"("paid")"}).get<WrittenJson>().text, R"("paid")");
  EXPECT_EQ(sql::publish(static_cast<sqlite3*>(nullptr), "t", WrittenJson()).error().kind,
            ErrorKind::data);
}

TEST_F(TypedEvents, JoinTheTransactionOfTheProgramsOwnConnection) {
  add_handlers(app.routes().from("outbox:e"));
  send("sql:SELECT 1");
  let_time_pass();
  sqlite3* own = nullptr;
  sqlite3_open(file.c_str(), &own);
  sqlite3_busy_timeout(own, 60'000);
  EXPECT_EQ(sql::publish(own, "outbox_e", Placed{1}).error().kind, ErrorKind::bug);
  int id = 1;
  for (const char* const end : {"ROLLBACK", "COMMIT"}) {
    sqlite3_exec(own, "BEGIN", nullptr, nullptr, nullptr);
    EXPECT_EQ(sql::publish(own, "outbox:e", Placed{1}).error().kind, ErrorKind::config);
    EXPECT_FALSE(sql::publish(own, "missing", Placed{1}).ok());
    EXPECT_TRUE(sql::publish(own, "outbox_e", Placed{++id}).ok());
    sqlite3_exec(own, end, nullptr, nullptr, nullptr);
  }
  sqlite3_close(own);
  app.registry().get<sql::Database>("db").cancel_waits();
  let_time_pass();
  EXPECT_EQ(seen, std::vector{3});
}

TEST_F(TypedEvents, PassThroughTheStepsOfASaga) {
  app.routes().bean("sagas", "drom.sqlSagaService");
  from("refund").process([this](const Placed& order) { seen.push_back(-order.id); });
  named_saga(from("order"), "order", simple("${body[id]}"), [this](SagaSteps& saga) {
    saga.step("pay", [](const Placed& order) { return Paid{order.id * 10}; })
        .compensation("direct:refund");
    saga.sleep("rest", 1s);
    saga.step("ship", [this](const Paid& paid) {
      seen.push_back(paid.id);
      return declined();
    });
  });
  send("order", Value::of(Placed{4}));
  let_time_pass();
  EXPECT_EQ(seen, (std::vector{40, -4}));
}

}  // namespace
}  // namespace drom::testing
