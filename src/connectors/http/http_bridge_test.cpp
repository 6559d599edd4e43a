// The http producer as a reverse proxy behind platform-http.
#include "connectors/http/producer_fixture.hpp"
#include "net/http/wire/url.hpp"

namespace drom::http {
namespace {

class HttpBridge : public ProducerFixture {
 protected:
  // What platform-http:/shop with matchOnUriPrefix makes of a request.
  static Message request(const std::string& method, const std::string& path,
                         const std::string& query = "") {
    Message out;
    out.headers.set("CamelHttpMethod", Value(method));
    out.headers.set("CamelHttpPath", Value(path));
    out.headers.set("CamelHttpQuery", Value(query));
    out.headers.set("CamelHttpUrl", Value("http://shop.example:81" + path));
    out.headers.set("CamelServletContextPath", Value("/shop"));
    out.headers.set_origin(HeaderOrigin::request);
    return out;
  }
  static std::string first_line(const std::string& request) {
    return request.substr(0, request.find("\r\n"));
  }
  const Options bridge{{"bridgeEndpoint", "true"}};
};

TEST_F(HttpBridge, SendsOnMethodPathAndQuery) {
  ScriptedServer& server = serve({answer(200), answer(200), answer(200), answer(200)});
  send(open(url(server, "/v1"), bridge), request("GET", "/shop/a%20b/7", "x=1&y=%26"));
  EXPECT_EQ(first_line(server.requests[0]), "GET /v1/a%20b/7?x=1&y=%26 HTTP/1.1");
  Message remove = request("DELETE", "/shop");
  remove.body = Value("why");
  send(open(url(server, "/v1?key=k"), bridge), remove);
  EXPECT_EQ(first_line(server.requests[1]), "DELETE /v1?key=k HTTP/1.1");
  EXPECT_EQ(body_of(server.requests[1]), "why");
  send(open(url(server, "/v1/?key=k"), bridge), request("HEAD", "/shop/a/", "x=1"));
  EXPECT_EQ(first_line(server.requests[2]), "HEAD /v1/a/?key=k&x=1 HTTP/1.1");
  send(open(url(server, "/v1")), request("DELETE", "/shop/a", "x=1"));
  EXPECT_EQ(first_line(server.requests[3]), "GET /v1 HTTP/1.1") << "nobody has said bridgeEndpoint";
}

TEST_F(HttpBridge, SendsCredentialsProviderAsAParameterWhileNoBeanGivesCredentials) {
  ScriptedServer& server = serve({answer(200)});
  send(open(url(server, "/users"), {{"credentialsProvider", "ldap"}}), Message());
  EXPECT_EQ(first_line(server.requests[0]), "GET /users?credentialsProvider=ldap HTTP/1.1");
}

TEST_F(HttpBridge, NamesOnceTheKeyThatItLeavesBehind) {
  ScriptedServer& server = serve({answer(200), answer(200), answer(200)});
  Message keyed = request("GET", "/shop");
  keyed.headers.set("Authorization", Value("Bearer t"), HeaderOrigin::request);
  keyed.headers.set("X-API-Key", Value("k"), HeaderOrigin::request);
  send(open(url(server), {{"bridgeEndpoint", "true"}, {"forwardCredentials", "false"}}), keyed);
  Producer& producer = open(url(server), bridge);
  send(producer, keyed);
  send(producer, keyed);
  ASSERT_EQ(harness.captured.lines.size(), 1U);
  EXPECT_TRUE(harness.captured.contains("'X-API-Key'"));
  EXPECT_TRUE(harness.captured.contains("forwardCredentials=true"));
}

TEST_F(HttpBridge, TellsThatTheMethodOfTheRequestLeavesABodyBehind) {
  ScriptedServer& server = serve({answer(200)});
  Message filled = request("GET", "/shop");
  filled.body = Value("set by a step");
  send(open(url(server), bridge), filled);
  EXPECT_TRUE(harness.captured.contains("the body is not sent"));
}

TEST_F(HttpBridge, AConflictWithRetryAfterIsTemporaryOnlyForAKeyedRequest) {
  const std::string busy = answer(409, "Retry-After: 2\r\n");
  ScriptedServer& server = serve({busy, busy});
  Producer& producer = open(url(server), bridge);
  Message message = request("POST", "/shop");
  EXPECT_EQ(send(producer, message).error->kind, ErrorKind::rejected);
  message.headers.set("Idempotency-Key", Value("k"), HeaderOrigin::request);
  const Exchange keyed = send(producer, message);
  EXPECT_EQ(keyed.error->kind, ErrorKind::transient);
  EXPECT_EQ(keyed.error->retry_after, std::chrono::seconds(2));
}

TEST_F(HttpBridge, StaysBelowItsUrl) {
  ScriptedServer& server = serve({answer(200)});
  Producer& producer = open(url(server, "/v1"), bridge);
  for (const char* path : {"/shop/..", "/shop/a/%2e%2E/b", "/shop/..%5Cx", "/shop/a%2f..%2fb",
                           "/shop/./a", "/elsewhere/../x"}) {
    const Exchange out = send(producer, request("GET", path));
    ASSERT_TRUE(out.failed()) << path;
    EXPECT_EQ(out.error->kind, ErrorKind::rejected);
  }
  send(producer, request("GET", "/shopping?/#x"));  // a path that the route has written itself
  EXPECT_EQ(first_line(server.requests.at(0)), "GET /v1/shopping%3F/%23x HTTP/1.1");
}

// In Camel they choose the request: another one than the one that was meant must not go out.
TEST_F(HttpBridge, RefusesToSendWhatAStepWantedOtherwise) {
  ScriptedServer& server = serve({answer(200), answer(200)});
  Producer& plain = open(url(server));
  Message put = with_body(Value("x"));
  put.headers.set("CamelHttpMethod", Value("PUT"));
  EXPECT_EQ(wrong(send(plain, put)),
            "config: a step has set the header CamelHttpMethod, which steers no request (say "
            "httpMethod=PUT at the endpoint)");
  for (const char* name : {"CamelHttpUri", "CamelHttpPath", "CamelHttpQuery"}) {
    Message message;
    message.headers.set(name, Value("/b"));
    EXPECT_TRUE(send(plain, message).failed()) << name;
  }
  EXPECT_TRUE(server.requests.empty());
  EXPECT_EQ(wrong(send(open(url(server), {{"httpMethod", "PUT"}}), put)), "no error");
  put.headers.set("CamelHttpMethod", Value("POST"));
  EXPECT_EQ(wrong(send(plain, put)), "no error");  // as it goes anyhow
}

TEST_F(HttpBridge, KeepsOrReplacesTheHost) {
  ScriptedServer& server = serve({answer(200), answer(200)});
  send(open(url(server), {{"preserveHostHeader", "true"}}), request("GET", "/shop"));
  EXPECT_EQ(header(server.requests[0], "Host"), "shop.example:81");
  send(open(url(server), {{"customHostHeader", "other"}}), request("GET", "/shop"));
  EXPECT_EQ(header(server.requests[1], "Host"), "other");
}

}  // namespace
}  // namespace drom::http
