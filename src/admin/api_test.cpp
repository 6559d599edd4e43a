// The admin API over a store in memory.
#include "admin/api.hpp"

#include "admin/api_json.hpp"
#include "admin/cause.hpp"
#include "drom/base/json.hpp"
#include "support/engine_fixture.hpp"

namespace drom::admin {
namespace {

using work::Phase;

class MemoryStore final : public work::StoredWork {
 public:
  explicit MemoryStore(Clock& clock) : clock_(clock) {}

  void add(int count, const std::string& error) {
    for (int i = 0; i < count; ++i) {
      const int id = ++last_;
      items[id] = {.id = std::to_string(id),
                   .state = "dead",
                   .phase = Phase::dead,
                   .error = error + " for order " + std::to_string(id)};
    }
  }
  int64_t in(Phase phase) const {
    return std::ranges::count_if(items, [&](const auto& one) { return one.second.phase == phase; });
  }

  const work::Info& info() const override { return info_; }
  async<Result<work::Counts>> count() override {
    co_await clock_.sleep(delay);
    co_return work::Counts();
  }
  async<Result<work::Page>> list(work::Query query) override {
    work::Page out;
    for (auto at = items.upper_bound(query.after.empty() ? 0 : std::stoi(query.after));
         at != items.end() && out.next.empty(); ++at) {
      if (!query.phase || at->second.phase == query.phase) out.items.push_back(at->second);
      if (out.items.size() == query.limit) out.next = at->second.id;
    }
    listed += out.items.size();
    co_return out;
  }
  async<Result<work::Detail>> show(std::string id) override {
    const auto at = items.find(std::stoi(id));
    if (at == items.end()) co_return Error(ErrorKind::rejected, "no item " + id);
    co_return work::Detail{at->second, {message}};
  }
  async<Result<work::Changed>> act(work::Order order) override {
    co_await clock_.sleep(delay);
    if (orders.size() == fails_at) co_return Error(ErrorKind::not_connected, "the server is gone");
    orders.push_back(order);
    for (const std::string& id : order.ids) items.at(std::stoi(id)).phase = Phase::due;
    co_return work::Changed{static_cast<int64_t>(order.ids.size())};
  }

  std::map<int, work::Item> items;
  work::StoredMessage message;
  std::vector<work::Order> orders;
  milliseconds delay{0};
  size_t fails_at = SIZE_MAX;
  size_t listed = 0;

 private:
  Clock& clock_;
  int last_ = 0;
  work::Info info_{"outbox", "orders", "db", {{"retry", {Phase::dead}}, {"edit", {Phase::dead}}}};
};

async<Result<work::WorkBoard::Stores>> only(std::shared_ptr<MemoryStore> store) {
  co_return work::WorkBoard::Stores{store};
}

async<> ask_into(Api& api, ApiRequest request, std::optional<ApiReply>& out) {
  out = co_await api.handle(std::move(request));
}

// The value at a path such as "jobs/0/id", as text.
std::string at(const Value& document, std::string_view path) {
  if (path.empty()) return document.to_text();
  const std::string name(path.substr(0, path.find('/')));
  path.remove_prefix(std::min(path.size(), name.size() + 1));
  if (document.is_list() && name == "#") return std::to_string(document.as_list()->size());
  if (document.is_list()) return at(document.as_list()->at(std::stoul(name)), path);
  const Value* const field = document.as_object()->find(name);
  return field ? at(*field, path) : "missing in " + to_json(document);
}

class AdminApi : public testing::EngineTest {
 protected:
  void SetUp() override {
    route("main", "direct:in",
          "{choice: {when: [{simple: '${body} == 1', steps: [{throwException: {message: one}}]}], "
          "otherwise: {steps: [{delay: {constant: 20}}]}}}, {to: 'direct:out'}");
    route("out", "direct:out", "{to: 'mock:out'}");
    work::WorkBoard::of(engine.context()).add("memory", std::bind_front(only, store));
    start();
    api = Api::make(engine, true);
  }
  void TearDown() override { run(api->stop()); }

  void run(async<> work) {
    bool done = false;
    boost::asio::co_spawn(engine.io(), std::move(work),
                          [&](const std::exception_ptr&) { done = true; });
    ASSERT_TRUE(engine.drive_until([&] { return done; }, milliseconds(100'000)));
  }
  Value ask(ApiRequest request) {
    std::optional<ApiReply> reply;
    run(ask_into(*api, std::move(request), reply));
    status = reply ? reply->status : 0;
    return *parse_json(reply ? reply->json : "{}");
  }
  Value get(std::string path, std::map<std::string, std::string> query = {}) {
    return ask({"GET", std::move(path), std::move(query)});
  }
  Value post(std::string path, std::string body) {
    return ask({"POST", std::move(path), {}, std::move(body), "token from ::1"});
  }
  Value order(const std::string& fields) {
    return post("jobs", R"({"store":"outbox:orders",)" + fields + "}");
  }
  Value command(const std::string& path, const Value& job) {
    return post(path, R"({"id":")" + at(job, "id") + R"("})");
  }
  Value again(const std::string& path, const Value& job) {
    return get(path, {{"id", at(job, "id")}});
  }

  std::shared_ptr<MemoryStore> store = std::make_shared<MemoryStore>(engine.clock());
  std::shared_ptr<Api> api;
  int status = 0;
};

TEST_F(AdminApi, APlannedJobActsOnExactlyTheItemsThatItCounted) {
  store->add(1200, "no stock");
  store->add(3, "no address");
  const Value job = order(R"("action":"retry","dryRun":true,"actor":"ada","reason":"restocked",
                             "filter":{"cause":"no stock for order #"})");
  EXPECT_EQ(at(job, "state") + " " + at(job, "total") + " " + at(job, "sample/#"),
            "planned 1200 20");
  EXPECT_TRUE(store->orders.empty());
  store->add(5, "no stock");
  EXPECT_EQ(at(command("jobs/start", job), "changed"), "1200");
  EXPECT_EQ(store->in(Phase::dead), 8);
  EXPECT_EQ(store->orders.at(2).actor + store->orders.at(2).reason,
            "ada (token from ::1)restocked");
  EXPECT_TRUE(
      log->contains("retry outbox:orders: 1200 of 1200, by ada (token from ::1): restocked"));
  command("jobs/start", job);
  EXPECT_EQ(status, 409);
}

TEST_F(AdminApi, AJobGoesOnWithoutItsCallerAndCanBeCancelled) {
  store->add(5000, "no stock");
  store->delay = milliseconds(700);
  const Value job = order(R"("action":"retry","filter":{})");
  EXPECT_EQ(at(job, "state"), "running");
  pass(milliseconds(2000));
  EXPECT_EQ(at(get("jobs"), "jobs/0/handled"), "1000");
  command("jobs/cancel", job);
  pass();
  EXPECT_EQ(at(again("jobs", job), "state"), "cancelled");
  EXPECT_EQ(at(again("jobs", job), "changed"), "1500");
  EXPECT_EQ(store->in(Phase::dead), 3500);
}

TEST_F(AdminApi, AJobActsInTheOrderOfTheRows) {
  store->add(10, "no stock");
  order(R"("action":"retry","ids":["10","2","9"])");
  EXPECT_EQ(store->orders.at(0).ids, (std::vector<std::string>{"2", "9", "10"}));
}

TEST_F(AdminApi, AnOutageEndsAJobAndSaysHowFarItCame) {
  store->add(1200, "no stock");
  store->fails_at = 1;
  const Value job = order(R"("action":"retry","filter":{})");
  EXPECT_EQ(at(job, "state") + " " + at(job, "changed") + " " + at(job, "error"),
            "failed 500 the server is gone");
}

TEST_F(AdminApi, AJobSaysThatItHasLeftItemsOut) {
  store->add(100'001, "");
  const Value job = order(R"("action":"retry","filter":{},"dryRun":true)");
  EXPECT_EQ(at(job, "total") + " " + at(job, "more"), "100000 true");
}

TEST_F(AdminApi, ADryRunNamesTheIdsThatWouldBeRefused) {
  store->add(2, "no stock");
  store->items[2] = {.id = "2", .state = "sent", .phase = Phase::done};
  const Value job = order(R"("action":"retry","ids":["1","1","2","3"],"dryRun":true)");
  EXPECT_EQ(at(job, "total"), "1");
  EXPECT_EQ(at(job, "refused"), R"(["2 is sent, so retry does not apply","no item 3"])");
}

TEST_F(AdminApi, AWrongRequestIsNamedAndChangesNothing) {
  store->add(1, "no stock");
  const std::pair<const char*, const char*> wrong[] = {
      {R"("action":"retry","filter":{},"dryrun":true)", "there is no field 'dryrun'"},
      {R"("action":"retry","filter":{"kye":"7"})", "there is no field 'filter.kye'"},
      {R"("action":"retry","filter":{"key":""})", "filter.key is empty"},
      {R"("action":"retry","filter":{},"dryRun":"true")", "expected true or false"},
      {R"("action":"retry","filter":{"phase":"gone"})", "expected one of open|"},
      {R"("action":"retry","filter":{"from":1e30})", "expected a whole number"},
      {R"("action":"retry","ids":[1])", "a part of ids is '1'; expected a text"},
      {R"("action":"retry")", "expected either ids or a filter"},
      {R"("action":"retry","action":"edit","ids":[])", "the body is no JSON"},
      {R"("action":"purge","ids":["1"])", "outbox:orders has no action 'purge'"},
      {R"("action":"edit","ids":["1"])", "takes one id and a replacement"},
      {R"("action":"edit","ids":["1"],"replacement":{"body":"?","encoding":"base64"})", "base64"},
      {R"("ids":["1"])", "the field action is missing"}};
  for (const auto& [fields, message] : wrong) {
    const std::string said = at(order(fields), "error/message");
    EXPECT_NE(said.find(message), std::string::npos) << said;
    EXPECT_EQ(status, 400) << fields;
  }
  ask({"POST", "jobs", {}, R"({"store":"outbox:orders","action":"retry","filter":{}})", "", false});
  EXPECT_EQ(status, 403);
  EXPECT_EQ(at(get("items", {{"store", "outbox:order"}}), "error/hint"),
            "did you mean 'outbox:orders'?");
  get("items", {{"store", "outbox:orders"}, {"limit", "501"}});
  EXPECT_EQ(status, 400);
  EXPECT_TRUE(store->orders.empty());
  EXPECT_EQ(at(get("jobs"), "jobs/#"), "0");
}

TEST_F(AdminApi, AnEditKeepsDigitsSecretsAndTheTypesOfHeaders) {
  store->add(1, "no stock");
  store->message.body = R"({"z": 9007199254740993, "password":"hunter2", "a":1.10, "item":"tee"})";
  store->message.headers.set("count", 3);
  store->message.headers.set("Authorization", "Bearer abc");
  const Value shown = get("item", {{"store", "outbox:orders"}, {"id", "1"}});
  EXPECT_EQ(to_json(shown).find("hunter2"), std::string::npos);
  EXPECT_EQ(at(shown, "messages/0/headers"), R"({"count":"3","Authorization":"***"})");
  std::string body = at(shown, "messages/0/body");
  body.replace(body.find("tee"), 3, "tea");
  order(R"("action":"edit","ids":["1"],"replacement":{"body":)" + to_json(Value(body)) +
        R"(,"headers":)" + at(shown, "messages/0/headers") + "}");
  const work::StoredMessage stored = store->orders.at(0).replacement.value_or(store->message);
  EXPECT_EQ(stored.body,
            R"({"z": 9007199254740993, "password":"hunter2", "a":1.10, "item":"tea"})");
  EXPECT_EQ(to_json(Value(stored.headers)), R"({"count":3,"Authorization":"Bearer abc"})");
}

TEST_F(AdminApi, BytesAndLargeBodiesAreMarked) {
  store->add(1, "bad \xFF byte, password=hunter2");
  store->message.body = "\xFF\xFE";
  const Value shown = get("item", {{"store", "outbox:orders"}, {"id", "1"}});
  EXPECT_EQ(at(shown, "messages/0/encoding") + " " + at(shown, "messages/0/body"), "base64 //4=");
  EXPECT_EQ(at(shown, "item/error"), "bad \uFFFD byte, password=******* for order 1");
  store->message.body = std::string((size_t{1} << 20) - 1, 'x') + "é";
  const Value large = get("item", {{"store", "outbox:orders"}, {"id", "1"}});
  EXPECT_EQ(at(large, "messages/0/encoding") + " " + at(large, "messages/0/cut"), "text true");
}

TEST_F(AdminApi, DeadLettersAreGroupedFromABoundedSample) {
  store->add(2, "no address");
  store->add(20'000, "no stock");
  const Value dead = get("dead-letters");
  EXPECT_EQ(at(dead, "groups/#"), "2");
  EXPECT_EQ(at(dead, "groups/0/cause") + at(dead, "groups/0/count") + at(dead, "groups/0/capped"),
            "no stock for order #998true");
  EXPECT_EQ(store->listed, 1000U);
}

TEST_F(AdminApi, AFrozenStoreGivesAnAnswer) {
  store->delay = std::chrono::hours(1);
  EXPECT_EQ(at(get("stores"), "error/code"), "timeout");
  EXPECT_EQ(at(get("routes"), "routes/#"), "2");
}

TEST_F(AdminApi, StepsAreTimedWhileSomebodyAsks) {
  get("routes", {{"id", "main"}});
  send("direct:in", "1");
  send("direct:in", "2");
  const Value routes = get("routes", {{"id", "main"}});
  const auto step = [&](int i) {
    const std::string path = "routes/0/steps/" + std::to_string(i) + "/";
    return at(routes, path + "name") + " " + at(routes, path + "count") + " " +
           at(routes, path + "errors");
  };
  EXPECT_EQ(step(0) + ", " + step(1) + ", " + step(2) + ", " + step(3),
            "choice 2 1, throwException 1 1, delay 1 0, to 1 0");
  EXPECT_EQ(at(routes, "routes/0/steps/2/parent"), at(routes, "routes/0/steps/0/place"));
  EXPECT_EQ(at(routes, "routes/0/steps/2/seconds"), "0.02");
  EXPECT_EQ(at(routes, "routes/0/calls"), R"(["out"])");
  EXPECT_EQ(at(routes, "routes/0/count") + " " + at(routes, "routes/0/errors"), "2 1");
  pass(milliseconds(61'000));
  send("direct:in", "2");
  EXPECT_EQ(at(get("routes", {{"id", "main"}}), "routes/0/steps/0/count"), "2");
}

TEST_F(AdminApi, ATapEndsByItsLimitOrItsTime) {
  const std::string place = at(get("routes", {{"id", "out"}}), "routes/0/steps/0/place");
  const Value few = post("taps", R"({"limit":2,"place":")" + place + R"("})");
  const Value brief = post("taps", R"({"seconds":5,"place":")" + place + R"("})");
  for (const char* const body : {"a", R"({"token":"abc"})", "c"}) send("direct:in", body);
  EXPECT_EQ(at(again("taps", few), "ended") + at(again("taps", few), "moments/#"), "true2");
  EXPECT_EQ(at(again("taps", few), "moments/1/message/body"), R"({"token":"***"})");
  EXPECT_EQ(at(again("taps", brief), "ended"), "false");
  pass();
  send("direct:in", "d");
  EXPECT_EQ(at(again("taps", brief), "ended") + at(again("taps", brief), "moments/#"), "true3");
  EXPECT_EQ(bodies("out"), R"(a {"token":"abc"} c d)");
}

TEST_F(AdminApi, ARouteIsSuspendedAndResumed) {
  post("routes/state", R"({"id":"out","action":"suspend","dryRun":true})");
  EXPECT_FALSE(send("direct:in").failed());
  EXPECT_EQ(at(post("routes/state", R"({"id":"out","action":"suspend"})"), "routes/1/state"),
            "suspended");
  post("routes/state", R"({"id":"out","action":"resume","reason":"mended"})");
  pass();
  EXPECT_EQ(at(get("routes"), "routes/1/state"), "started");
  EXPECT_EQ(at(get("jobs"), "jobs/0/store") + " " + at(get("jobs"), "jobs/0/reason"),
            "route:out mended");
}

TEST(Cause, DropsWhatDiffersBetweenMessages) {
  EXPECT_EQ(cause_of("order 404 of 'ada@example.com' has no column 'item'\nat line 3", ""),
            "order # of '#' has no column 'item'");
  EXPECT_EQ(cause_of("POST http://10.0.0.7:8080/orders/9f8e-77 answered 503", ""),
            "POST http://10.0.0.7:8080/orders/# answered 503");
  EXPECT_EQ(cause_of("shipping/to3: E0412 for ada, who doesn't pay 12", "ada"),
            "shipping/to3: E0412 for #, who doesn't pay #");
  EXPECT_EQ(cause_of("", ""), "no reason is stored");
  EXPECT_EQ(cause_of(std::string(639, 'x') + "é", ""), std::string(639, 'x'));
}

TEST(Cause, KeepsTheWordsAndCodesOfAReceiver) {
  EXPECT_EQ(cause_of(R"({"error":"customer 17 is blocked","at":"2026-01-02 10:00"})", ""),
            R"({"error":"customer # is blocked","at":"#"})");
  EXPECT_EQ(cause_of(R"({"errors":["ada@example.com is unknown."]})", ""),
            R"({"errors":["# is unknown."]})");
  EXPECT_EQ(cause_of(R"({"message":"Card 4 Expired"})", ""), R"({"message":"Card # Expired"})");
  for (const char* same : {R"({"errorCode":"B17"})", R"({"error":"card_3ds_failed"})"})
    EXPECT_EQ(cause_of(same, ""), same);
  EXPECT_EQ(cause_of("no street '12 Main Street'", ""), "no street '#'");
}

}  // namespace
}  // namespace drom::admin
