// The groups of a Redis repository as stored work, on the server of DROM_TEST_REDIS.
#include "support/work_board.hpp"

namespace drom::redis {
namespace {

using work::Phase;

class RedisGroupWork : public testing::OperatedTest {
 protected:
  void SetUp() override {
    const char* const server = std::getenv("DROM_TEST_REDIS");
    if (!server) GTEST_SKIP() << "DROM_TEST_REDIS is not set";
    yaml +=
        "- beans: [{name: groups, type: drom.redisAggregationRepository, properties: {endpoint: '" +
        std::string(server) + "', maximumRedeliveries: 1, recoveryInterval: 1h, mapName: 'g*" +
        Rng(entropy_seed()).uuid() + "'}}]\n";
    route("collect", "direct:in",
          "aggregate: {correlationExpression: {simple: '${body}'}, completionSize: 2, "
          "aggregationStrategy: GroupedBodyAggregationStrategy, aggregationRepository: groups, "
          "steps: [to: 'mock:out', validate: {simple: \"${body[0]} !contains 'bad'\"}]}");
    start();
  }
  void add(const std::string& key, int count) {
    for (int i = 0; i < count; ++i) ASSERT_FALSE(send("direct:in", key).failed());
  }
  std::vector<work::Item> all(work::Query query) {
    std::vector<work::Item> out;
    do {
      const work::Page page = value(store("group").list(query));
      out.insert(out.end(), page.items.begin(), page.items.end());
      query.after = page.next;
    } while (!query.after.empty());
    return out;
  }
  int64_t count(Phase phase) { return value(store("group").count()).of.at(size_t(phase)); }
  bool reaches(Phase phase, int64_t wanted) {
    for (int i = 0; i < 2000 && count(phase) != wanted; ++i) pass(milliseconds(10));
    return count(phase) == wanted;
  }
  int64_t act(const std::string& action, const std::string& id) {
    return value(store("group").act({action, {id}, "ann", "why"})).count;
  }
};

TEST_F(RedisGroupWork, ListsCompletesAndDiscardsOpenGroups) {
  for (const char* key : {"ann", "order.42", "zed"}) add(key, 1);
  ASSERT_EQ(all({.limit = 1}).size(), 3U);
  const work::Item one = all({.text = "order.42"}).at(0);
  for (const std::string& text : {one.id, one.event_id}) EXPECT_EQ(all({.text = text}).size(), 1U);
  EXPECT_EQ(value(store("group").show(one.id)).messages.at(0).body, "order.42");
  EXPECT_EQ(act("retry", one.id), 0);
  EXPECT_EQ(act("discard", all({.key = "ann"}).at(0).id), 1);
  pass();  // the step looks for due groups only so often
  EXPECT_EQ(act("complete", one.id), 1);
  EXPECT_TRUE(reaches(Phase::open, 1));
  for (int i = 0; i < 2000 && bodies("out").empty(); ++i) count(Phase::due);
  EXPECT_EQ(bodies("out"), R"(["order.42"])");
  EXPECT_EQ(await(store("group").show(one.id)).error().kind, ErrorKind::rejected);
}

TEST_F(RedisGroupWork, RetriesAndDiscardsFailedGroups) {
  add("bad", 4);
  ASSERT_TRUE(reaches(Phase::retrying, 1));
  const work::Item first = all({.phase = Phase::retrying}).at(0);
  const work::Item second = all({.phase = Phase::due}).at(0);
  EXPECT_FALSE(first.error.empty());
  EXPECT_EQ(second.wait.item, first.id);
  EXPECT_EQ(all({.key = "bad", .limit = 1}).size(), 2U);
  EXPECT_EQ(act("discard", second.id), 1);
  pass(std::chrono::minutes(61));
  ASSERT_TRUE(reaches(Phase::dead, 1));
  EXPECT_EQ(act("retry", first.id), 1);
  ASSERT_TRUE(reaches(Phase::retrying, 1));
  EXPECT_EQ(mock("out").bodies().size(), 3U);
  const work::Detail detail = value(store("group").show(first.id));
  EXPECT_EQ(detail.messages.size(), 2U);
  EXPECT_EQ(detail.events.at(0).what + detail.events[0].actor, "retryann");
  EXPECT_EQ(act("discard", first.id), 1);
  EXPECT_EQ(act("retry", first.id), 0);
  EXPECT_EQ(value(store("group").count()).of, work::Counts().of);
}

TEST_F(RedisGroupWork, ScansMoreGroupsThanItSorts) {
  for (int i = 0; i < 1010; ++i) add("bad" + std::to_string(i), 2);
  const auto distinct = [this](const work::Query& query) {
    std::set<std::string> keys;
    for (const work::Item& item : all(query)) keys.insert(item.key);
    return keys.size();
  };
  ASSERT_TRUE(reaches(Phase::retrying, 1010));
  EXPECT_EQ(distinct({.limit = 300}), 1010U);
  EXPECT_EQ(distinct({.text = "bad77"}), 1U);
  pass(std::chrono::minutes(61));
  ASSERT_TRUE(reaches(Phase::dead, 1010));
  EXPECT_EQ(distinct({.phase = Phase::dead, .limit = 300}), 1010U);
}

}  // namespace
}  // namespace drom::redis
