// The endpoints of an engine put their outboxes on the WorkBoard.
#include "outbox/table/sql.hpp"
#include "spi/stored_work.hpp"
#include "support/engine_fixture.hpp"

namespace drom::outbox {
namespace {

// Each store with the target of its first event.
async<> describe_stores(Engine& engine, std::string& out) {
  sql::Database& database = *engine.registry().find<sql::Database>("db");
  const work::WorkBoard& board = work::WorkBoard::of(engine.context());
  Result<void> done = co_await database.open();
  const work::WorkBoard::Found none = co_await board.find();
  EXPECT_TRUE(none.stores.empty() && none.problems.empty());
  for (const std::string table : {"events", "events__mail", "outbox_sends"}) {
    std::string text = outbox_ddl(database.dialect(), table) + "INSERT INTO " + table +
                       " (type) VALUES ('mock:out');";
    if (done) done = co_await database.script(std::move(text));
  }
  EXPECT_TRUE(done.ok());
  const work::WorkBoard::Found found = co_await board.find();
  for (const std::shared_ptr<work::StoredWork>& store : found.stores) {
    const Result<work::Detail> first = co_await store->show("1");
    out += store->info().name + ">" + (first ? first->item.wait.target : first.error().what) + " ";
  }
  co_await database.close();
}

TEST(OutboxEndpoints, HaveStoresBeforeTheStart) {
  Engine engine;
  register_builtin(engine.registry());
  ContextSpec spec;
  read_yaml(R"(
- beans: [{name: db, type: drom.sqlite, properties: {file: ":memory:", outbox: sends}}]
- route: {from: {uri: "direct:in", steps: [{to: "outbox:orders?table=events"}]}}
- route: {id: mails, from: {uri: "outbox:orders?table=events&subscriber=mail", steps: [{to: "mock:out"}]}}
)",
            "test.yaml", engine.registry(), spec, engine.diagnostics());
  engine.add(std::move(spec));
  ASSERT_TRUE(engine.build()) << engine.diagnostics().render();
  std::string stores;
  engine.run_now(describe_stores(engine, stores));
  EXPECT_EQ(stores, "orders> orders.mail>mails sends>mock:out ");
}

}  // namespace
}  // namespace drom::outbox
