// Each Service is one start of a program on the same SQLite file.
#include <filesystem>

#include "support/engine_fixture.hpp"

namespace drom {
namespace {

class Service final : public testing::EngineTest {
 public:
  Service(const std::filesystem::path& file, const std::string& routes) {
    yaml = "- beans:\n  - {name: db, type: drom.sqlite, properties: {synchronous: 'OFF', file: '" +
           file.string() + "'}}\n  - {name: inbox, type: drom.sqlIdempotentRepository}\n" + routes +
           "- route: {id: sql, from: {uri: 'direct:names', steps: [{to: 'sql:SELECT group_concat("
           "DISTINCT consumer) FROM drom_inbox?outputType=SelectOne'}]}}\n"
           "- route: {id: keep, from: {uri: 'direct:keep', steps: [{to: 'sql:SELECT retention_ms "
           "FROM drom_inbox_info WHERE length(consumer) = 0?outputType=SelectOne'}]}}\n";
    start();
  }
  ~Service() override { engine.stop_now(); }
  Service(const Service&) = delete;
  Service& operator=(const Service&) = delete;

  // The keys that have passed an inbox so far.
  std::string handle(const std::string& uri, std::initializer_list<const char*> keys) {
    for (const char* const key : keys) EXPECT_FALSE(send(uri, key).failed());
    pass(milliseconds(100));
    return bodies("new");
  }
  std::string ask(const std::string& uri) { return send(uri).message.body.to_text(); }
  bool warns_of(const std::string& name) const { return log->contains(" '" + name + "'"); }
  bool warns() const { return log->contains("has no keys"); }

 private:
  void TestBody() override {}
};

std::string inbox(const std::string& options = "") {
  return "{transacted: {steps: [{idempotentConsumer: {" + options +
         " simple: '${body}', idempotentRepository: inbox, steps: [{to: 'mock:new'}]}}]}}";
}

std::string route(const std::string& from, const std::string& steps, const std::string& id = "") {
  return "- route: {" + (id.empty() ? "" : "id: " + id + ", ") + "from: {uri: '" + from +
         "', steps: [" + steps + "]}}\n";
}

class ConsumerNamesTest : public ::testing::Test {
 protected:
  void SetUp() override { std::filesystem::create_directories(folder); }
  void TearDown() override { std::filesystem::remove_all(folder); }

  // Stores a key as the releases did that named a consumer by its position.
  void store_by_position(const char* key) {
    Service(file, route("direct:a", inbox(), "route1")).handle("direct:a", {key});
  }

  const std::filesystem::path folder =
      std::filesystem::temp_directory_path() / ("drom-test-" + Rng(entropy_seed()).uuid());
  const std::filesystem::path file = folder / "test.db";
};

TEST_F(ConsumerNamesTest, TellsSubscribersApartAlsoBehindADirectRoute) {
  for (const std::string subscriber : {"billing", "mail"}) {
    const std::string source = "outbox:orders?subscriber=" + subscriber;
    Service service(file,
                    route(source, inbox() + ", {to: 'direct:a'}") + route("direct:a", inbox()));
    EXPECT_EQ(service.handle("direct:a", {"1", "1"}), "1") << subscriber;
    EXPECT_FALSE(service.warns());
    EXPECT_NE(service.ask("direct:names").find(source + ">direct:a/idempotentConsumer1"),
              std::string::npos);
  }
}

TEST_F(ConsumerNamesTest, KeepsKeysWhenRoutesAndCallersAreAdded) {
  const std::string first =
      route("timer:m?delay=1h", "{to: 'direct:a'}") + route("direct:a", inbox());
  Service(file, first).handle("direct:a", {"1"});
  Service service(file, route("timer:b?delay=1h", "{to: 'direct:a'}") + first);
  EXPECT_EQ(service.handle("direct:a", {"1", "2", "2"}), "2");
}

TEST_F(ConsumerNamesTest, GivesTwoInboxesOfARouteTheirOwnKeys) {
  Service service(file, route("direct:a", inbox() + ", " + inbox()));
  EXPECT_EQ(service.handle("direct:a", {"1", "1"}), "1 1");
}

TEST_F(ConsumerNamesTest, KeepsTheNamesThatAUserGave) {
  Service service(file, route("direct:a", inbox(), "x") + route("direct:b", inbox("name: y,")));
  service.handle("direct:a", {"1"});
  service.handle("direct:b", {"1"});
  EXPECT_EQ(service.ask("direct:names"), "x/idempotentConsumer1,y");
}

TEST_F(ConsumerNamesTest, HonoursKeysOfItsPositionAlsoAfterItHasMoved) {
  store_by_position("old");
  {
    const Service upgraded(file, route("direct:a", inbox()));
  }
  Service moved(file, route("direct:above", inbox()) + route("direct:a", inbox()));
  EXPECT_EQ(moved.handle("direct:a", {"old", "1"}), "1");
  EXPECT_EQ(moved.handle("direct:above", {"old"}), "1 old");
  EXPECT_FALSE(moved.warns());
}

TEST_F(ConsumerNamesTest, ReportsKeysThatARenameHasStranded) {
  store_by_position("old");
  const std::string above = route("direct:above", "{log: x}");
  EXPECT_TRUE(
      Service(file, above + route("direct:a", inbox())).warns_of("route1/idempotentConsumer1"));
  Service(file, route("direct:b", inbox(), "before")).handle("direct:b", {"1"});
  EXPECT_TRUE(
      Service(file, route("direct:b", inbox(), "after")).warns_of("before/idempotentConsumer1"));
  EXPECT_FALSE(Service(file, route("direct:b", inbox(), "before")).warns());
}

TEST_F(ConsumerNamesTest, RecordsTheRetentionInTheDatabase) {
  EXPECT_EQ(Service(file, "").ask("direct:keep"), "2592000000");
}

}  // namespace
}  // namespace drom
