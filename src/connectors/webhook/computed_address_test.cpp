// URLs and secrets that a message fills in, and what the load says about them.
#include "support/receiver_fixture.hpp"

namespace drom {
namespace {

constexpr const char* kSecret = "whsec_c2VjcmV0LW9mLWEtMDEyMzQ1Njc4OWFiY2RlZmdoaWo=";

class ComputedAddress : public testing::ReceiverTest {
 protected:
  void call(const std::string& to, const std::string& path, Headers headers = {}) {
    route("direct:in", "{toD: " + to + "}");
    start();
    headers.set("url", "http://127.0.0.1:" + port->number + path);
    const Exchange sent = send("direct:in", "order", std::move(headers));
    ASSERT_FALSE(sent.failed()) << sent.error->message();
  }
  static Object row() {
    Object out;
    out.set("secret", kSecret);
    return out;
  }
  std::string one(const std::string& header) { return got(1, header).at(0); }

  const std::string hook =
      "{uri: 'webhook:${header.url}', parameters: {allowPrivateAddresses: true, secret: "
      "'${header.row[secret]}'}}";
};

TEST_F(ComputedAddress, BehindAWrittenSchemeKeepsItsQuery) {
  Headers headers;
  headers.set("row", row());
  call(hook, "/got?code=a%2Bb+c&timeout=1&flag#part", headers);
  EXPECT_EQ(one("CamelHttpQuery"), "code=a%2Bb+c&timeout=1&flag");
}

TEST_F(ComputedAddress, BesideWrittenOptionsBringsNoOption) {
  call(
      "{uri: '${header.url}', allowedSchemes: [http], parameters: {authBearerToken: t0ken, httpMethod: GET}}",
      "/got?page=2&httpMethod=DELETE");
  EXPECT_EQ(one("CamelHttpQuery"), "page=2&httpMethod=DELETE");
  EXPECT_EQ(one("CamelHttpMethod"), "GET");
  EXPECT_EQ(one("Authorization"), "Bearer t0ken");
}

TEST_F(ComputedAddress, AsAWholeUriKeepsItsOptions) {
  call("{uri: '${header.url}', allowedSchemes: [http]}", "/got?page=2&httpMethod=PUT");
  EXPECT_EQ(one("CamelHttpQuery"), "page=2");
  EXPECT_EQ(one("CamelHttpMethod"), "PUT");
}

TEST_F(ComputedAddress, InAPathCannotBeginAQuery) {
  Headers headers;
  headers.set("name", "a?b=1");
  call("'webhook:${header.url}/${header.name}?allowPrivateAddresses=true'", "/got", headers);
  EXPECT_EQ(one("CamelHttpPath"), "/got/a%3Fb=1");
}

TEST_F(ComputedAddress, LeavesTheHeaderWithItsSecretAtHome) {
  route("direct:relay", "{toD: " + hook + "}, {to: '@/got'}");
  start();
  Headers headers;
  headers.set("row", row());
  headers.set("url", "http://127.0.0.1:" + port->number + "/got");
  ASSERT_FALSE(send("direct:relay", "order", headers).failed());
  EXPECT_NE(got(2, "webhook-signature").at(0), "");
  EXPECT_EQ(got(2, "row"), (Texts{"", ""}));
}

TEST_F(ComputedAddress, WithoutItsSecretIsRefused) {
  route("direct:in", "{toD: " + hook + "}");
  start();
  Headers headers;
  headers.set("url", "http://127.0.0.1:" + port->number + "/got");
  const Exchange sent = send("direct:in", "order", headers);
  ASSERT_TRUE(sent.failed());
  EXPECT_EQ(sent.error->type, "E0801");
  EXPECT_EQ(mock("got").count(), 0U);
}

TEST_F(ComputedAddress, InAFixedUrlIsRefused) {
  route("direct:a", "{to: '@/got/${body}'}");
  route("direct:b", "{to: '@/got?id=${body}'}");
  route("direct:c", "{to: '@/got?idempotencyKey=${body}'}");
  const std::string said = build();
  EXPECT_NE(said.find("'httpUri' is used as it is written"), std::string::npos) << said;
  EXPECT_NE(said.find("'id' is used as it is written"), std::string::npos) << said;
  EXPECT_EQ(said.find("'idempotencyKey' is used"), std::string::npos) << said;
}

TEST_F(ComputedAddress, WithAMisspeltOptionIsWarnedOf) {
  route("direct:a", "{toD: 'webhook:${body}?secrett=${header.a}&timeout=${header.b}'}");
  const std::string said = build();
  EXPECT_NE(said.find("unknown option 'secrett'"), std::string::npos) << said;
  EXPECT_EQ(said.find("error["), std::string::npos) << said;
}

}  // namespace
}  // namespace drom
