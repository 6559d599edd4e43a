#include "net/http/client/status_error.hpp"
#include "support/unknown_errors.hpp"

#include <gtest/gtest.h>

namespace drom::http {
namespace {

Error of(int status) {
  Response response;
  response.status = status;
  response.headers.set("Retry-After", Value("7"));
  return status_error("http:shop", response, WallTime());
}

TEST(StatusError, TellsWhetherAnotherTryHelps) {
  for (const int status : {408, 425, 429, 500, 502, 503, 504}) {
    EXPECT_EQ(of(status).kind, ErrorKind::transient) << status;
    EXPECT_EQ(of(status).retry_after, std::chrono::seconds(7)) << status;
  }
  for (const int status : {301, 400, 404, 409, 410, 413, 422}) {
    EXPECT_EQ(of(status).kind, ErrorKind::rejected) << status;
    EXPECT_EQ(of(status).retry_after, std::nullopt) << status;
  }
  for (const int status : {401, 403, 407}) EXPECT_EQ(of(status).kind, ErrorKind::denied) << status;
  EXPECT_EQ(of(503).what, "http:shop answered 503 Service Unavailable");
}

TEST(StatusError, SuspectsTheMessageWhereTheServerFailedOnIt) {
  for (const int status : {301, 302, 307, 308, 500, 501, 507})
    EXPECT_EQ(of(status).blame, Blame::suspect) << status;
  for (const int status : {303, 404, 429, 502, 503, 504})
    EXPECT_EQ(of(status).blame, Blame::unclear);
}

TEST(StatusError, QuotesWhatTheServerSaid) {
  const auto hint = [](std::string body) {
    Response response;
    response.status = 422;
    response.body = std::move(body);
    return status_error("http:shop", response, WallTime()).hint;
  };
  EXPECT_EQ(hint("{\"error\":\n  \"no customer\"}\r\n"), R"(it said: {"error": "no customer"})");
  EXPECT_EQ(hint("password=tea"), "it said: password=***");
  EXPECT_EQ(hint(std::string(399, 'x') + "ä and more"),
            "it said: " + std::string(399, 'x') + "...");
  EXPECT_EQ(hint("<s:Fault><faultcode>1</faultcode><faultstring>no stock</faultstring></s:Fault>"),
            "it said: no stock");
  EXPECT_EQ(hint("<e:Reason><e:Text xml:lang='en'>too late</e:Text></e:Reason>"),
            "it said: too late");
  EXPECT_EQ(hint("ung\xfcltig"), "it said: ung\uFFFDltig");
  for (const char* nothing : {"", " \n", "<html>no</html>", "\xff\xfe", "\x89\x01\x02"})
    EXPECT_EQ(hint(nothing), "");
}

TEST(StatusError, OtherMessagesDecideOnAnUnknownErrorOfTheServer) {
  drom::testing::expect_others_decide(
      [](Dice& dice) { return of(static_cast<int>(dice.between(512, 599))); });
}

}  // namespace
}  // namespace drom::http
