// What a request of the http producer has of the request and the answers that came before it.
#include "connectors/http/producer_fixture.hpp"
#include "net/http/wire/header_rules.hpp"

namespace drom::http {
namespace {

class HttpHeaders : public ProducerFixture {
 protected:
  // A request that the route is to answer, as platform-http makes it.
  static Message from_caller(const std::vector<std::pair<std::string, std::string>>& headers) {
    Message out = with_body(Value(Bytes::received(Bytes(std::string("theirs")))));
    for (const auto& [name, value] : headers)
      out.headers.set(name, Value(value), HeaderOrigin::request);
    out.described = BodyMark(out.body, nullptr);
    return out;
  }
  std::string sent(size_t request, const std::string& name) {
    return header(servers.back()->requests.at(request), name);
  }
};

TEST_F(HttpHeaders, CredentialsOfTheCallerStayHereUnlessForwarded) {
  ScriptedServer& server = serve({answer(200), answer(200)});
  const Message message = from_caller({{"Authorization", "Bearer t"},
                                       {"Cookie", "c=1"},
                                       {"X-API-Key", "k"},
                                       {"X-Amz-Security-Token", "a"},
                                       {"X-Tenant", "acme"}});
  send_to(server, {{"forwardHeaders", "*"}}, message);
  send_to(server, {{"forwardCredentials", "true"}}, message);
  for (const char* name : {"Authorization", "Cookie", "X-API-Key", "X-Amz-Security-Token"}) {
    EXPECT_EQ(sent(0, name), "-") << name;
    EXPECT_NE(sent(1, name), "-") << name;
  }
  EXPECT_EQ(sent(0, "X-Tenant"), "acme");
}

TEST_F(HttpHeaders, WhatAStepHasSetIsSent) {
  ScriptedServer& server = serve({answer(200)});
  Message message = from_caller({{"Authorization", "Bearer caller"}, {"If-None-Match", "e"}});
  for (const char* name : {"Authorization", "Cookie", "X-API-Key", "Range", "ETag"})
    message.headers.set(name, Value("ours"));
  message.body = Value("ours, too");
  send_to(server, {}, message);
  for (const char* name : {"Authorization", "Cookie", "X-API-Key", "Range", "ETag"})
    EXPECT_EQ(sent(0, name), "ours") << name;
  EXPECT_EQ(sent(0, "Accept-Encoding"), "identity") << "a part of a packed body is of no use";
}

TEST_F(HttpHeaders, AServerKeepsItsOwnSecretsToo) {
  ScriptedServer& server =
      serve({answer(200, "Set-Cookie: s=1\r\nX-Auth-Token: t\r\nX-Rate: 9\r\n", "a"), answer(200),
             answer(200)});
  Exchange first = send_to(server, {{"returnHeaders", "*"}});
  EXPECT_EQ(first.message.headers.text("X-Auth-Token"), "t");
  Exchange second =
      send_to(server, {{"forwardCredentials", "true"}, {"forwardHeaders", "*"}}, first.message);
  EXPECT_EQ(sent(1, "Set-Cookie"), "-");
  EXPECT_EQ(sent(1, "X-Auth-Token"), "-");
  EXPECT_EQ(sent(1, "X-Rate"), "9");
  second.message.headers.set("X-Auth-Token", second.message.headers.text("X-Auth-Token"));
  send_to(server, {}, second.message);
  EXPECT_EQ(sent(2, "X-Auth-Token"), "t") << "a step says so";
}

TEST_F(HttpHeaders, CredentialsThatAStepHasSetForAServerAreForItsNextRequestsButForNoCaller) {
  ScriptedServer& server = serve({answer(200), answer(500), answer(200)});
  Message message;
  message.headers.set("Authorization", Value("Bearer ours"));
  message.headers.set("Set-Cookie", Value("s=1"));
  message.headers.set("X-Tenant", Value("acme"));
  const auto for_callers = [](const Exchange& exchange) {
    std::string names;
    for (const Headers::Entry& entry : exchange.message.headers)
      if (!is_engine_header(entry.first) && goes_into_answer(entry, false))
        names += entry.first + " ";
    return names;
  };
  Exchange first = send_to(server, {}, message);
  EXPECT_EQ(for_callers(first), "Set-Cookie X-Tenant ");
  EXPECT_EQ(for_callers(send_to(server, {}, message)), "Set-Cookie X-Tenant ") << "after an error";
  Exchange last = send_to(server, {}, first.message);
  EXPECT_EQ(sent(2, "Authorization"), "Bearer ours");
  last.message.headers.set("Authorization", Value("Bearer for the caller"));
  EXPECT_EQ(for_callers(last), "Authorization Set-Cookie X-Tenant ");
}

TEST_F(HttpHeaders, CredentialsOfAStepFollowNoRedirectToAnotherHost) {
  ScriptedServer& stranger = serve({answer(200)});
  ScriptedServer& first = serve({answer(302, "Location: " + url(stranger) + "\r\n")});
  Message message;
  message.headers.set("X-API-Key", Value("k"));
  message.headers.set("X-Tenant", Value("acme"));
  EXPECT_TRUE(send_to(first, {{"followRedirects", "true"}}, message).running());
  EXPECT_EQ(header(first.requests.at(0), "X-API-Key"), "k");
  EXPECT_EQ(header(stranger.requests.at(0), "X-API-Key"), "-");
  EXPECT_EQ(header(stranger.requests.at(0), "X-Tenant"), "acme");
}

TEST_F(HttpHeaders, AQuestionForOneDocumentIsNoneForAnother) {
  ScriptedServer& server = serve({answer(200), answer(200), answer(200)});
  const Message message = from_caller({{"If-None-Match", "\"e\""},
                                       {"Range", "bytes=0-1"},
                                       {"Origin", "https://shop"},
                                       {"If-Match", "\"v1\""},
                                       {"Accept-Language", "de"}});
  send_to(server, {{"httpMethod", "GET"}, {"forwardHeaders", "*"}}, message);
  send_to(server, {{"httpMethod", "GET"}, {"bridgeEndpoint", "true"}}, message);
  send_to(server, {{"httpMethod", "PUT"}, {"forwardHeaders", "*"}}, message);
  for (const char* name : {"If-None-Match", "Range", "Origin"}) {
    EXPECT_EQ(sent(0, name), "-") << name;
    EXPECT_NE(sent(1, name), "-") << name;
    EXPECT_EQ(sent(2, name), "-") << name;
  }
  EXPECT_EQ(sent(0, "If-Match"), "-");
  EXPECT_EQ(sent(2, "If-Match"), "\"v1\"") << "or another one's change would be lost";
  EXPECT_EQ(sent(0, "Accept-Language"), "de");
}

TEST_F(HttpHeaders, WhatDescribesABodyGoesWithThatBodyOnly) {
  ScriptedServer& server = serve({answer(200), answer(200)});
  Message message = from_caller({{"Content-MD5", "m"}, {"Content-Disposition", "inline"}});
  send_to(server, {}, message);
  message.body = Value("ours");
  send_to(server, {}, message);
  for (const char* name : {"Content-MD5", "Content-Disposition"}) {
    EXPECT_NE(sent(0, name), "-") << name;
    EXPECT_EQ(sent(1, name), "-") << name;
  }
}

TEST_F(HttpHeaders, TextsAreReadAndSentInTheCharsetOfTheirType) {
  const std::string latin = "Content-Type: text/plain; charset=ISO-8859-1\r\n";
  ScriptedServer& server = serve({answer(200, latin, "M\xFCller"), answer(200), answer(200)});
  Exchange got = send_to(server);
  EXPECT_EQ(got.message.body.to_text(), "Müller");
  send_to(server, {}, got.message);
  EXPECT_EQ(body_of(server.requests[1]), "M\xFCller") << "passed on as it came";
  got.message.body = Value("Grüße");
  send_to(server, {}, got.message);
  EXPECT_EQ(body_of(server.requests[2]),
            "Gr\xFC\xDF"
            "e");
  EXPECT_EQ(sent(2, "Content-Type"), "text/plain; charset=ISO-8859-1");
}

}  // namespace
}  // namespace drom::http
