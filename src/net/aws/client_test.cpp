#include "net/aws/client.hpp"

#include <gtest/gtest.h>

#include "net/aws/long_poll.hpp"
#include "rt/real_clock.hpp"
#include "support/scripted_server.hpp"

namespace drom::aws {
namespace {

std::string reply(int status, const std::string& body = "{}") {
  return "HTTP/1.1 " + std::to_string(status) +
         " X\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body;
}

std::string fault(int status, const std::string& code) {
  return reply(status, "<Error><Code>" + code + "</Code></Error>");
}

// Has new keys after each refusal.
struct CountedKeys final : KeySource {
  async<Result<Keys>> keys() override { co_return Keys{"key" + std::to_string(count), "s", ""}; }
  bool refused(const Keys&) override { return ++count > 0; }
  int count = 0;
};

class AwsClient : public ::testing::Test {
 protected:
  AwsClient() {
    harness.real_clock = clock.get();
    settings.service = "s3";
    settings.region = "eu-west-1";
    settings.http.target = {false, "127.0.0.1", server.port()};
    settings.keys = std::make_shared<CountedKeys>();
    request.doing = "Call";
  }
  ~AwsClient() override {
    server.stop();
    harness.stop();
  }

  async<> call() {
    const std::shared_ptr<Client> client = *Client::make(harness, settings);
    const Result<http::Response> response = co_await client->call(request);
    outcome = response ? "ok" : to_string(response.error().kind);
    if (!response) outcome += " " + response.error().type;
  }
  // The outcome, and how many requests it took.
  std::string answered(std::vector<std::string> script) {
    server.script = std::move(script);
    server.requests.clear();
    harness.run(call());
    return outcome + " " + std::to_string(server.requests.size());
  }

  drom::testing::Harness harness;
  std::unique_ptr<Clock> clock = make_real_clock(harness.io());
  drom::testing::ScriptedServer server{harness, {}};
  Settings settings;
  Request request;
  std::string outcome;
};

TEST_F(AwsClient, RepeatsOnlyWhatCannotHaveASecondEffect) {
  EXPECT_EQ(answered({fault(500, "InternalError")}), "transient InternalError 1");
  EXPECT_EQ(answered({""}), "transient  1");
  EXPECT_EQ(answered({fault(503, "SlowDown"), reply(200)}), "ok 2");
  request.repeatable = true;
  EXPECT_EQ(answered({reply(500), reply(502), reply(200)}), "ok 3");
  EXPECT_EQ(answered({reply(500), reply(500), reply(500)}), "transient  3");
  EXPECT_EQ(answered({fault(400, "Invalid")}), "rejected Invalid 1");
}

TEST_F(AwsClient, RepeatsOnceWithNewKeys) {
  const std::string expired = fault(400, "ExpiredToken");
  EXPECT_EQ(answered({expired, reply(200)}), "ok 2");
  EXPECT_NE(server.requests.back().find("Credential=key1/"), std::string::npos);
  EXPECT_EQ(answered({expired, expired}), "denied ExpiredToken 2");
  EXPECT_EQ(answered({fault(403, "AccessDenied")}), "denied AccessDenied 1");
}

TEST_F(AwsClient, FindsAnErrorInA200AndInAStream) {
  request.fails_with_200 = true;
  EXPECT_EQ(answered({fault(200, "InternalError")}), "transient InternalError 1");
  EXPECT_EQ(answered({reply(200, "  ")}), "transient  1");
  EXPECT_EQ(answered({reply(200, " <Result/>")}), "ok 1");
  request.fails_with_200 = false;
  request.streams = true;
  const std::string padded = std::string(30'000, ' ') + "<Error><Code>NoSuchKey</Code></Error>";
  EXPECT_EQ(answered({reply(404, padded)}), "rejected NoSuchKey 1");
}

TEST_F(AwsClient, RefusesAHeaderWithALineBreak) {
  request.headers = {{"x-amz-meta-a", "b\r\nx-amz-acl: public-read"}};
  EXPECT_EQ(answered({reply(200)}), "data  0");
}

TEST_F(AwsClient, NamesTheWholeUrlToAProxy) {
  settings.http.proxy =
      std::make_shared<http::Proxy>(http::Proxy{"127.0.0.1", server.port(), {}, {}});
  settings.http.target.port = 1;
  request.path = "/a b";
  EXPECT_EQ(answered({reply(200)}), "ok 1");
  EXPECT_TRUE(server.requests.front().starts_with("POST http://127.0.0.1:1/a%20b HTTP/1.1\r\n"));
}

TEST_F(AwsClient, ALongPollHoldsNoVirtualTimeAndCanBeInterrupted) {
  LongPoll poll(harness.shard());
  request.poll = &poll;
  request.wait = std::chrono::hours(1);
  EXPECT_EQ(answered({reply(200)}), "ok 1");
  outcome.clear();
  harness.spawn(call());
  while (server.requests.size() < 2) harness.run(clock->sleep(milliseconds(1)));
  EXPECT_EQ(server.connections.size(), 1U);
  EXPECT_FALSE(Outside::of(harness.io()).is_awaited());
  poll.interrupt();
  while (outcome.empty()) harness.run(clock->sleep(milliseconds(1)));
  EXPECT_EQ(outcome, "cancelled ");
  EXPECT_EQ(answered({reply(200)}), "cancelled  0");
  poll.resume();
  EXPECT_EQ(answered({reply(200)}), "ok 1");
  EXPECT_EQ(answered({"", reply(200)}), "ok 2");
  harness.run(poll.close());
}

}  // namespace
}  // namespace drom::aws
