#include <gtest/gtest.h>

#include <boost/asio/read.hpp>

#include "drom/app.hpp"
#include "login/webhook_signature.hpp"
#include "rt/real_clock.hpp"
#include "support/endpoints.hpp"
#include "support/gzip.hpp"
#include "support/scripted_server.hpp"

namespace drom::http {
namespace {

using drom::testing::Harness;
using drom::testing::Options;
using drom::testing::ScriptedServer;
using login::SecretFormat;
using login::signature;
using login::signing_keys;

const char kOk[] = "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n";
const char kSecret[] = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";

// The example of the specification.
TEST(WebhookSignature, IsThatOfTheSpecification) {
  const Result<std::vector<std::string>> keys = signing_keys(kSecret);
  ASSERT_TRUE(keys.ok());
  EXPECT_EQ(
      signature(*keys, "msg_p5jXN8AQM9LWM0D4loKWxJek", "1614265330", "{\"test\": 2432232314}"),
      "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=");
}

TEST(WebhookSignature, SignsWithEveryKeyWhileOneReplacesTheOther) {
  const Result<std::vector<std::string>> keys = signing_keys("plain  whsec_YWJj");
  ASSERT_TRUE(keys.ok());
  EXPECT_EQ(*keys, (std::vector<std::string>{"plain", "abc"}));
  const std::string both = signature(*keys, "id", "1", "");
  EXPECT_EQ(both, signature({"plain"}, "id", "1", "") + " " + signature({"abc"}, "id", "1", ""));
}

// As the libraries of the specification read it.
TEST(WebhookSignature, ASecretNeedsNoPrefix) {
  const std::string_view bare = std::string_view(kSecret).substr(6);
  EXPECT_EQ(*signing_keys(bare), *signing_keys(kSecret));
  EXPECT_EQ(*signing_keys(bare, SecretFormat::raw), std::vector<std::string>{std::string(bare)});
  EXPECT_EQ(*signing_keys(kSecret, SecretFormat::raw), *signing_keys(kSecret));
}

TEST(WebhookSignature, AWrongSecretIsNotShown) {
  const Result<std::vector<std::string>> keys = signing_keys("whsec_no base64!");
  ASSERT_FALSE(keys.ok());
  EXPECT_EQ(keys.error().message().find("base64!"), std::string::npos);
}

class Webhook : public ::testing::Test {
 protected:
  Webhook() { register_builtin(harness.registry()); }
  ~Webhook() override {
    producer.reset();
    endpoint.reset();
    if (server) server->stop();
    harness.stop();
  }
  void serve(std::vector<std::string> script, Options options = {}) {
    server = std::make_unique<ScriptedServer>(harness, std::move(script));
    options.emplace_back("url", "http://127.0.0.1:" + std::to_string(server->port()) + "/hook");
    options.emplace_back("allowPrivateAddresses", "true");
    open(std::move(options));
  }
  void open(Options options) {
    endpoint = drom::testing::make_endpoint(harness, "webhook", options);
    Result<std::unique_ptr<Producer>> made = endpoint->make_producer();
    ASSERT_TRUE(made) << made.error().message();
    producer = std::move(*made);
  }
  Exchange send(std::string id = "e-1", std::string body = "{\"a\":1}") {
    Exchange exchange;
    exchange.message.body = Value(std::move(body));
    exchange.message.headers.set("outbox.eventId", Value(std::move(id)));
    exchange.message.headers.set("eventType", Value("order.created"));
    Batch batch;
    batch.push_back(std::move(exchange));
    Scope scope = harness.scope();
    harness.run(producer->run(batch, scope));
    return std::move(batch.front());
  }
  std::string header(size_t request, const std::string& name) const {
    const std::string& text = server->requests.at(request);
    const size_t at = text.find("\r\n" + name + ": ");
    if (at == std::string::npos) return "";
    const size_t from = at + name.size() + 4;
    return text.substr(from, text.find("\r\n", from) - from);
  }

  Harness harness;
  std::unique_ptr<Clock> real_clock = make_real_clock(harness.io());
  std::unique_ptr<ScriptedServer> server;
  std::unique_ptr<Endpoint> endpoint;
  std::unique_ptr<Producer> producer;
};

TEST_F(Webhook, SendsASignedRequestAndKeepsTheMessage) {
  serve({kOk}, {{"secret", kSecret}});
  const Exchange out = send();
  EXPECT_TRUE(out.running());
  EXPECT_EQ(out.message.body, Value("{\"a\":1}"));
  EXPECT_TRUE(server->requests.at(0).starts_with("POST /hook HTTP/1.1\r\n"));
  EXPECT_TRUE(server->requests.at(0).ends_with("\r\n\r\n{\"a\":1}"));
  EXPECT_EQ(header(0, "webhook-id"), "e-1");
  EXPECT_EQ(header(0, "eventType"), "order.created");
  EXPECT_EQ(header(0, "webhook-signature"),
            signature(*signing_keys(kSecret), "e-1", header(0, "webhook-timestamp"), "{\"a\":1}"));
}

TEST_F(Webhook, ASecretWithTwoReadingsSignsWithBothUnlessItsFormatIsGiven) {
  const auto signed_with = [&](const std::vector<std::string>& keys) {
    send();
    EXPECT_EQ(header(0, "webhook-signature"),
              signature(keys, "e-1", header(0, "webhook-timestamp"), "{\"a\":1}"));
    server->requests.clear();
  };
  serve({kOk, kOk, kOk}, {{"secret", "YWJj"}});
  signed_with({"abc", "YWJj"});
  const std::string url = "http://127.0.0.1:" + std::to_string(server->port());
  for (const auto& [format, key] : {std::pair("raw", "YWJj"), std::pair("base64", "abc")}) {
    producer.reset();
    open({{"url", url},
          {"allowPrivateAddresses", "true"},
          {"secret", "YWJj"},
          {"secretFormat", format}});
    signed_with({key});
  }
}

TEST_F(Webhook, KeepsItsIdAndRenewsItsTimeAtEveryAttempt) {
  serve({"HTTP/1.1 500 Oops\r\nContent-Length: 0\r\n\r\n", kOk}, {{"secret", kSecret}});
  EXPECT_EQ(send().error->kind, ErrorKind::transient);
  harness.advance(std::chrono::seconds(100));
  EXPECT_TRUE(send().running());
  EXPECT_EQ(header(0, "webhook-id"), header(1, "webhook-id"));
  EXPECT_NE(header(0, "webhook-timestamp"), header(1, "webhook-timestamp"));
  EXPECT_NE(header(0, "webhook-signature"), header(1, "webhook-signature"));
}

TEST_F(Webhook, HonoursRetryAfter) {
  serve({"HTTP/1.1 429 Slow\r\nRetry-After: 7\r\nContent-Length: 0\r\n\r\n"});
  const Exchange out = send();
  ASSERT_TRUE(out.failed());
  EXPECT_EQ(out.error->retry_after, std::chrono::seconds(7));
}

TEST_F(Webhook, ReadsTheDateInRetryAfterByTheClockOfTheServer) {
  serve(
      {"HTTP/1.1 404 Soon\r\nDate: Sun, 06 Nov 1994 08:49:00 GMT\r\n"
       "Retry-After: Sun, 06 Nov 1994 08:49:30 GMT\r\nContent-Length: 0\r\n\r\n"});
  EXPECT_EQ(send().error->retry_after, std::chrono::seconds(30));
}

TEST_F(Webhook, AFaultOfTheUrlOrTheSecretIsDeniedWithItsCureUntilItEnds) {
  const std::pair<std::string, std::string> cures[] = {{"302", "name its target"},
                                                       {"401", "`secret`"},
                                                       {"403", "`secret`"},
                                                       {"405", "POST"},
                                                       {"410", "remove the route"}};
  std::vector<std::string> script;
  for (const auto& [status, cure] : cures)
    script.push_back("HTTP/1.1 " + status + " No\r\nContent-Length: 2\r\n\r\nno");
  script.emplace_back(kOk);
  serve(script);
  for (const auto& [status, cure] : cures) {
    const Exchange out = send();
    ASSERT_TRUE(out.failed()) << status;
    EXPECT_EQ(out.error->kind, ErrorKind::denied) << status;
    EXPECT_TRUE(out.error->hint.starts_with("it said: no; ")) << status;
    EXPECT_NE(out.error->hint.find(cure), std::string::npos) << status;
  }
  EXPECT_TRUE(send().running());
}

TEST_F(Webhook, OnlyTheStatusDecides) {
  const std::string rests[] = {"Content-Length: 70000\r\n\r\n" + std::string(70'000, 'x'),
                               "Content-Length: 1\r\nContent-Length: 2\r\n\r\nok",
                               "Transfer-Encoding: odd\r\n\r\n",
                               "Transfer-Encoding: chunked\r\n\r\nno chunks\r\n",
                               "no colon\r\n\r\n",
                               "Content-Length: 9\r\n\r\nstalls",
                               "X-Stalls: in the he"};
  std::vector<std::string> script;
  for (const std::string& rest : rests) {
    script.push_back("HTTP/1.1 200\r\n" + rest);
    script.push_back("HTTP/1.1 429\r\nRetry-After: 7\r\n" + rest);
  }
  serve(script, {{"timeout", "1s"}});
  for (const std::string& rest : rests) {
    EXPECT_TRUE(send().running()) << rest.substr(0, 50);
    const Exchange refused = send();
    ASSERT_TRUE(refused.failed()) << rest.substr(0, 50);
    EXPECT_EQ(refused.error->retry_after, std::chrono::seconds(7)) << rest.substr(0, 50);
  }
  EXPECT_EQ(server->connections.size(), script.size());
}

TEST_F(Webhook, SendsAllOfAnEventToAReceiverThatAnswersBeforeItReads) {
  using boost::asio::ip::tcp;
  harness.real_clock = real_clock.get();  // manual time would pass while the sockets are full
  tcp::acceptor acceptor(harness.io(), {boost::asio::ip::address_v4::loopback(), 0});
  tcp::socket peer(harness.io());
  std::string got(12'000'000, ' ');  // more than the buffers of both sockets
  std::optional<size_t> bytes_read;
  acceptor.async_accept(peer, [&](const boost::system::error_code&) {
    peer.send(boost::asio::buffer(kOk, sizeof kOk - 1));
    boost::asio::async_read(peer, boost::asio::buffer(got),
                            [&](const boost::system::error_code&, size_t n) { bytes_read = n; });
  });
  open({{"url", "http://127.0.0.1:" + std::to_string(acceptor.local_endpoint().port())},
        {"allowPrivateAddresses", "true"}});
  EXPECT_TRUE(send("e-1", got).running());
  while (!bytes_read) harness.io().run_one();
  EXPECT_EQ(bytes_read, got.size());
}

TEST_F(Webhook, AnInformationIsNoStatus) {
  serve({"HTTP/1.1 100 Continue\r\n\r\n", "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 20"},
        {{"timeout", "1s"}});
  EXPECT_EQ(send().error->kind, ErrorKind::timeout);
  EXPECT_EQ(send().error->kind, ErrorKind::timeout);
}

TEST_F(Webhook, QuotesACompressedRefusal) {
  const std::string body = drom::testing::pack("no such order");
  serve({"HTTP/1.1 400 No\r\nContent-Encoding: gzip\r\nContent-Length: " +
         std::to_string(body.size()) + "\r\n\r\n" + body});
  EXPECT_EQ(send().error->hint, "it said: no such order");
}

TEST_F(Webhook, FollowsNoRedirect) {
  serve({"HTTP/1.1 302 Found\r\nLocation: /other\r\nContent-Length: 0\r\n\r\n", kOk});
  const Exchange out = send();
  ASSERT_TRUE(out.failed());
  EXPECT_EQ(out.error->kind, ErrorKind::denied);
  EXPECT_EQ(server->requests.size(), 1u);
}

TEST_F(Webhook, RefusesAddressesOfPrivateNetworks) {
  for (const char* url : {"http://127.0.0.1:9/x", "http://localhost:9/x", "http://10.1.2.3/x",
                          "http://[::ffff:127.0.0.1]:9/x", "http://169.254.169.254/latest"}) {
    const Result<std::unique_ptr<Endpoint>> refused =
        drom::testing::try_endpoint(harness, "webhook", {{"url", url}});
    ASSERT_FALSE(refused) << url;
    EXPECT_EQ(refused.error().kind, ErrorKind::config) << url;
    EXPECT_NE(refused.error().message().find("allowPrivateAddresses"), std::string::npos);
  }
}

TEST_F(Webhook, NeedsAnIdFitForTheWire) {
  serve({kOk});
  const Exchange out = send("a\r\nX: y");
  ASSERT_TRUE(out.failed());
  EXPECT_EQ(out.error->kind, ErrorKind::data);
  EXPECT_TRUE(server->requests.empty());
}

TEST_F(Webhook, WaitsForTheCommit) {
  serve({});
  EXPECT_TRUE(producer->defers_in_transaction());
}

}  // namespace
}  // namespace drom::http
