#include "connectors/platform_http/exchange_mapping.hpp"

#include <gtest/gtest.h>

#include <algorithm>

#include "base/not_found.hpp"
#include "drom/base/json.hpp"
#include "support/harness.hpp"
#include "support/pieces.hpp"

namespace drom::http {
namespace {

class ExchangeMapping : public ::testing::Test {
 protected:
  // The message of a request whose head is `lines`. False: refused.
  bool receive(const std::string& lines, const std::string& body = {},
               Router::Parameters parameters = {}) {
    RequestReader reader(4096);
    const std::string length =
        body.empty() ? "" : "Content-Length: " + std::to_string(body.size()) + "\r\n";
    std::string input = lines + "Host: shop\r\n" + length + "\r\n" + body;
    input.erase(0, reader.consume(input));
    reader.consume(input);
    EXPECT_EQ(reader.state(), ReadState::complete);
    message = Message();
    return fill_message(message, reader.request(), parameters, "http", request_rules).ok();
  }
  void answer() { write_answer(out, std::move(message), rules, log); }
  bool says(std::string_view line) const {
    return ("\r\n" + out.lines).find("\r\n" + std::string(line) + "\r\n") != std::string::npos;
  }

  Message message;
  RequestRules request_rules;
  AnswerRules rules;
  Answer out;
  testing::CapturedLog log;
};

TEST_F(ExchangeMapping, MakesHeadersOfPathAndQuery) {
  ASSERT_TRUE(
      receive("GET /orders/7?size=10&name=a+b%26&size=11&id=8 HTTP/1.1\r\n", "", {{"id", "7"}}));
  EXPECT_EQ(message.headers.text("id"), "7");
  EXPECT_EQ(*message.headers.find("size"), Value(List{Value("10"), Value("11")}));
  EXPECT_EQ(message.headers.text("name"), "a b&");
  EXPECT_EQ(message.headers.text("CamelHttpMethod"), "GET");
  EXPECT_EQ(message.headers.text("CamelHttpPath"), "/orders/7");
  EXPECT_EQ(message.headers.text("CamelHttpQuery"), "size=10&name=a+b%26&size=11&id=8");
  EXPECT_EQ(message.headers.text("CamelHttpUri"), "/orders/7?size=10&name=a+b%26&size=11&id=8");
  EXPECT_EQ(message.headers.text("CamelHttpUrl"),
            "http://shop/orders/7?size=10&name=a+b%26&size=11&id=8");
  EXPECT_TRUE(message.body.is_null());
}

TEST_F(ExchangeMapping, LetsThePathChooseBeforeAllOthers) {
  request_rules.query = {"size", "id"};
  ASSERT_TRUE(
      receive("GET /orders/7?Size=10&id=8&X-User=admin&x-user=root HTTP/1.1\r\nid: 999\r\n"
              "size: 999\r\nX-User: guest\r\n",
              "", {{"id", "7"}}));
  EXPECT_EQ(message.headers.text("id"), "7");
  EXPECT_EQ(message.headers.text("size"), "10");       // declared
  EXPECT_EQ(message.headers.text("X-User"), "guest");  // a proxy has set it
}

// Browsers say by themselves where a page comes from; a proxy says who calls.
TEST_F(ExchangeMapping, LetsAParameterHideWhatEveryRequestHas) {
  ASSERT_TRUE(
      receive("GET /flights/x?origin=HAM&accept=3&range=9&host=h&date=d&X-User=admin&Cookie=c "
              "HTTP/1.1\r\nOrigin: https://shop\r\nAccept: */*\r\nRange: bytes=0-1\r\n"
              "X-User: guest\r\nCookie: s=1\r\nFrom: me@example.com\r\n",
              "", {{"from", "x"}}));
  for (const auto& [name, value] : {std::pair{"origin", "HAM"},
                                    {"accept", "3"},
                                    {"range", "9"},
                                    {"host", "h"},
                                    {"date", "d"},
                                    {"from", "x"},
                                    {"X-User", "guest"},
                                    {"Cookie", "s=1"}})
    EXPECT_EQ(message.headers.text(name), value) << name;
  // For a reverse proxy it is still there.
  EXPECT_TRUE(std::ranges::any_of(message.headers, [](const Headers::Entry& entry) {
    return entry.first == "Origin" && entry.second == Value("https://shop");
  }));
  ASSERT_TRUE(
      receive("POST / HTTP/1.1\r\nOrigin: https://shop\r\n"
              "Content-Type: application/x-www-form-urlencoded\r\n",
              "origin=HAM"));
  EXPECT_EQ(message.headers.text("Origin"), "HAM");
}

TEST_F(ExchangeMapping, ReadsJsonThatCallsItselfAForm) {
  const std::string head = "POST / HTTP/1.1\r\nContent-Type: application/x-www-form-urlencoded\r\n";
  for (const char* body : {R"({"a":1})", "%7B%22a%22%3A1%7D"}) {
    ASSERT_TRUE(receive(head, body));
    EXPECT_EQ(message.body.letters(), R"({"a":1})");
    EXPECT_EQ(message.headers.text("Content-Type"), "application/json");
  }
  request_rules.form = false;
  ASSERT_TRUE(receive(head, "{}"));
  EXPECT_EQ(message.headers.text("Content-Type"), "application/x-www-form-urlencoded");
}

TEST_F(ExchangeMapping, AnswersInTheCharsetOfTheContentType) {
  const std::string head = "POST / HTTP/1.1\r\nContent-Type: text/plain; charset=ISO-8859-1\r\n";
  ASSERT_TRUE(receive(head, "M\xFCller"));
  EXPECT_EQ(message.body.to_text(), "Müller");
  answer();
  EXPECT_EQ(out.body.raw(), "M\xFCller");
  EXPECT_TRUE(says("Content-Type: text/plain; charset=ISO-8859-1"));
  ASSERT_TRUE(receive(head, "M\xFCller"));
  message.body = Value("5 € for " + message.body.to_text());
  answer();
  EXPECT_EQ(out.body.raw(), "5 € for Müller");
  EXPECT_TRUE(says("Content-Type: text/plain; charset=utf-8"));
}

TEST_F(ExchangeMapping, SendsWhatDescribesABodyWithThatBodyOnly) {
  for (const bool changed : {false, true}) {
    ASSERT_TRUE(receive("GET / HTTP/1.1\r\n"));
    for (const char* name :
         {"ETag", "Cache-Control", "Content-Disposition", "Set-Cookie", "X-Rate"})
      message.headers.set(name, Value("x"), HeaderOrigin::answer);
    message.body = Value(Bytes(std::string("theirs")));
    message.described = BodyMark(message.body, nullptr);
    if (changed) message.body = Value("ours");
    answer();
    for (const char* name : {"ETag", "Cache-Control", "Content-Disposition", "Set-Cookie"})
      EXPECT_NE(says(std::string(name) + ": x"), changed) << name;
    EXPECT_TRUE(says("X-Rate: x"));
  }
}

TEST_F(ExchangeMapping, TakesNoTextThatIsNone) {
  EXPECT_FALSE(receive("GET /?a=%ff HTTP/1.1\r\n"));
  EXPECT_FALSE(receive("GET /?%ff=a HTTP/1.1\r\n"));
  ASSERT_TRUE(receive("GET / HTTP/1.1\r\nX-Raw: \xff\r\nX-Text: \xc3\xa4\r\n"));
  EXPECT_EQ(*message.headers.find("X-Raw"), Value(Bytes(std::string("\xff"))));
  EXPECT_EQ(*message.headers.find("X-Text"), Value("\xc3\xa4"));
}

TEST_F(ExchangeMapping, MakesAnObjectOfAForm) {
  const std::string head =
      "POST /?size=10 HTTP/1.1\r\nContent-Type: application/x-www-form-urlencoded\r\nX-Id: 1\r\n";
  const std::string form = "name=a+b&size=11&x-id=2&lines=a%0D%0Ab&name=c&Host=evil";
  ASSERT_TRUE(receive(head, form));
  EXPECT_EQ(to_json(message.body),
            R"({"name":["a b","c"],"size":"11","x-id":"2","lines":"a\r\nb","Host":"evil"})");
  EXPECT_EQ(message.headers.text("name"), "a b");
  EXPECT_EQ(message.headers.text("size"), "10");
  EXPECT_EQ(message.headers.text("X-Id"), "1");
  EXPECT_EQ(message.headers.text("Host"), "evil");
  EXPECT_EQ(message.headers.find("lines"), nullptr);
  EXPECT_EQ(message.headers.find("Content-Type"), nullptr);
  EXPECT_FALSE(receive(head, "a=%zz"));
  request_rules.form = false;
  ASSERT_TRUE(receive(head, form));
  EXPECT_EQ(message.body, Value(Bytes(form)));
}

TEST_F(ExchangeMapping, LetsNoQueryWriteEngineOrContentHeaders) {
  ASSERT_TRUE(
      receive("GET /?CamelHttpResponseCode=500&Content-Type=text/html&Host=evil HTTP/1.1\r\n"));
  EXPECT_EQ(message.headers.find("CamelHttpResponseCode"), nullptr);
  EXPECT_EQ(message.headers.find("Content-Type"), nullptr);
  EXPECT_FALSE(receive("GET /?a=%0d%0aX HTTP/1.1\r\n"));
  EXPECT_FALSE(receive("GET /?a=%zz HTTP/1.1\r\n"));
}

TEST_F(ExchangeMapping, SendsBackOnlyWhatTheRouteHasSet) {
  ASSERT_TRUE(
      receive("GET /?Location=http://evil HTTP/1.1\r\nAuthorization: Bearer x\r\nX-Id: 1\r\n"));
  message.headers.set("X-New", Value("n"));
  message.headers.set("X-Id", Value("1"));  // the same, but the route says it
  message.headers.set("kafka.topic", Value("t"));
  message.headers.set("Transfer-Encoding", Value("chunked"));
  message.headers.set("X-Bad", Value("a\r\nSet-Cookie: b"));
  message.body = Value("hello");
  answer();
  EXPECT_EQ(out.status, 200);
  EXPECT_EQ(out.lines, "X-Id: 1\r\nX-New: n\r\nContent-Type: text/plain; charset=utf-8\r\n");
  EXPECT_TRUE(log.contains("X-Bad"));
}

TEST_F(ExchangeMapping, SendsRequestHeadersBackWhenAskedTo) {
  rules.return_request_headers = true;
  ASSERT_TRUE(receive("GET /?Location=http://evil HTTP/1.1\r\nX-Id: 1\r\n"));
  answer();
  EXPECT_TRUE(says("X-Id: 1"));
  EXPECT_FALSE(says("Host: shop"));
  EXPECT_FALSE(says("Location: http://evil"));
}

TEST_F(ExchangeMapping, SaysOnceWhatOtherOriginsMayDo) {
  for (const bool ours : {true, false}) {
    ASSERT_TRUE(receive("GET / HTTP/1.1\r\n"));
    message.headers.set("access-control-allow-origin", Value("*"));
    rules.cors = ours;
    answer();
    EXPECT_NE(says("access-control-allow-origin: *"), ours);
  }
}

TEST_F(ExchangeMapping, ChoosesTheStatus) {
  ASSERT_TRUE(receive("GET / HTTP/1.1\r\n"));
  answer();
  EXPECT_EQ(out.status, 204);
  const std::pair<Value, int> cases[] = {{Value(201), 201},
                                         {Value("404"), 404},
                                         {Value(7), 500},
                                         {Value(101), 500},
                                         {Value("x"), 500}};
  for (const auto& [code, expected] : cases) {
    ASSERT_TRUE(receive("GET / HTTP/1.1\r\n"));
    message.headers.set("CamelHttpResponseCode", code);
    answer();
    EXPECT_EQ(out.status, expected);
    EXPECT_FALSE(says("CamelHttpResponseCode: 201"));
  }
}

TEST_F(ExchangeMapping, ChoosesTheMediaType) {
  ASSERT_TRUE(receive("POST / HTTP/1.1\r\ncontent-type: text/csv\r\n", "a;b"));
  EXPECT_EQ(message.body, Value(Bytes(std::string("a;b"))));
  answer();
  EXPECT_TRUE(says("Content-Type: text/csv"));

  ASSERT_TRUE(receive("POST / HTTP/1.1\r\ncontent-type: text/csv\r\n", "a;b"));
  message.body = *parse_json(R"({"a":1.10})");
  answer();
  EXPECT_TRUE(says("Content-Type: application/json"));
  EXPECT_EQ(out.body, Value(R"({"a":1.10})"));

  ASSERT_TRUE(receive("GET / HTTP/1.1\r\n"));
  message.body = Value(42);
  rules.produces = "application/json";
  answer();
  EXPECT_TRUE(says("Content-Type: application/json"));
  EXPECT_EQ(out.body, Value("42"));

  ASSERT_TRUE(receive("POST / HTTP/1.1\r\nContent-Type: application/json\r\n", "{}"));
  message.body = Value("hello");
  rules.produces = "text/plain";
  answer();
  EXPECT_TRUE(says("Content-Type: text/plain"));

  ASSERT_TRUE(receive("GET / HTTP/1.1\r\n"));
  message.headers.set("Content-Type", Value("image/png"));
  message.body = Value(Bytes(std::string("\x89PNG")));
  answer();
  EXPECT_TRUE(says("Content-Type: image/png"));
}

TEST_F(ExchangeMapping, AnswersWithNoStreamThatSomebodyHasRead) {
  for (const size_t reads : {0, 1}) {
    ASSERT_TRUE(receive("GET / HTTP/1.1\r\n"));
    auto upload = std::make_shared<testing::Pieces>(std::vector<std::string>{"x"});
    upload->reads = reads;
    message.stream = upload;
    answer();
    EXPECT_EQ(out.status, reads == 0 ? 200 : 204);
    EXPECT_EQ(out.stream != nullptr, reads == 0);
  }
}

TEST_F(ExchangeMapping, TellsTheMediaTypeToHeadWithoutABody) {
  for (const char* method : {"HEAD", "GET"}) {
    ASSERT_TRUE(receive(std::string(method) + " / HTTP/1.1\r\n"));
    message.headers.set("Content-Type", Value("text/csv"));
    answer();
    EXPECT_EQ(says("Content-Type: text/csv"), std::string(method) == "HEAD");
  }
}

TEST_F(ExchangeMapping, TellsClientsOnlyWhatTheyMayKnow) {
  const auto answer_to = [&](Error error) {
    Exchange failed;
    failed.fail(std::move(error));
    write_failure(out, failed, "drom-1-7", rules);
    return std::to_string(out.status) + " " + out.body.to_text();
  };
  EXPECT_EQ(answer_to(Error(ErrorKind::data, "no 'id'")),
            R"(400 {"error":{"kind":"data","message":"no 'id'","exchangeId":"drom-1-7"}})");
  EXPECT_EQ(
      answer_to(Error(ErrorKind::rejected, "unique key orders_pk")),
      R"(422 {"error":{"kind":"rejected","message":"the request was refused","exchangeId":"drom-1-7"}})");
  EXPECT_EQ(answer_to(not_found("no row")),
            R"(404 {"error":{"kind":"not_found","message":"no row","exchangeId":"drom-1-7"}})");
  EXPECT_TRUE(answer_to(Error(ErrorKind::denied, "wrong password")).starts_with("503 "));
  EXPECT_EQ(answer_to(Error(ErrorKind::bug, "secret")),
            R"(500 {"error":{"kind":"bug","message":"internal error","exchangeId":"drom-1-7"}})");
  Error busy(ErrorKind::transient, "database is locked");
  busy.retry_after = milliseconds(2500);
  EXPECT_EQ(answer_to(busy).substr(0, 3), "503");
  EXPECT_TRUE(says("Retry-After: 3"));
  EXPECT_EQ(out.body.to_text().find("locked"), std::string::npos);
  for (const ErrorKind kind : {ErrorKind::data, ErrorKind::rejected}) {
    Error thrown(kind, "inner");
    thrown.thrown = true;
    EXPECT_EQ(answer_to(thrown).substr(0, 3), "500") << "a step has thrown it";
    EXPECT_EQ(out.body.to_text().find("inner"), std::string::npos);
  }
  rules.mute_exception = true;
  EXPECT_EQ(answer_to(Error(ErrorKind::data, "no 'id'")).find("no 'id'"), std::string::npos);
  EXPECT_EQ(answer_to(not_found("no row")).find("no row"), std::string::npos);
  for (const ErrorKind kind : {ErrorKind::timeout, ErrorKind::not_connected, ErrorKind::cancelled})
    EXPECT_EQ(answer_to(Error(kind, "x")).substr(0, 3), "503");
}

TEST_F(ExchangeMapping, BlamesNoClientForWhatAnotherSystemHasAnswered) {
  Exchange failed;
  failed.message.answer = true;
  failed.fail(Error(ErrorKind::data, "the upstream's HTML is no JSON"));
  write_failure(out, failed, "drom-1-7", rules);
  EXPECT_EQ(out.status, 500);
  EXPECT_EQ(out.body.to_text().find("HTML"), std::string::npos);
}

}  // namespace
}  // namespace drom::http
