#include "connectors/platform_http/partial.hpp"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "net/http/wire/http_text.hpp"

namespace drom::http {
namespace {

const WallTime kModified = *parse_http_date("Sun, 06 Nov 2022 08:49:37 GMT") + milliseconds(250);
constexpr const char* kBefore = "Sun, 06 Nov 2022 08:49:36 GMT";
constexpr const char* kThen = "Sun, 06 Nov 2022 08:49:37 GMT";
constexpr const char* kNonsense = "yesterday";

using Fields = std::vector<std::pair<std::string, std::string>>;

Headers asked(const std::string& method, const Fields& fields) {
  Headers out;
  out.append("CamelHttpMethod", method, HeaderOrigin::request);
  for (const auto& [name, value] : fields) out.append(name, value, HeaderOrigin::request);
  return out;
}

// "206 0-4": the bytes from 0 up to before 4, of a file of ten.
std::string told(Headers headers, uint64_t size = 10) {
  const Partial part = partial_answer(headers, size);
  std::string out = std::to_string(part.status);
  if (part.status == 206) out += " " + std::to_string(part.begin) + "-" + std::to_string(part.end);
  return out;
}
std::string told(const Fields& fields, const std::string& method = "GET") {
  Headers headers = asked(method, fields);
  headers.set("ETag", R"("a,b")");
  describe_file(headers, 10, kModified);
  return told(std::move(headers));
}

TEST(Partial, TakesOneRange) {
  const std::pair<const char*, const char*> cases[] = {
      {"bytes=0-3", "206 0-4"},
      {"Bytes=0-0", "206 0-1"},
      {"bytes=4-", "206 4-10"},
      {"bytes=-3", "206 7-10"},
      {"bytes=8-99", "206 8-10"},
      {"bytes=-99", "206 0-10"},
      {"bytes=0-99999999999999999999999", "206 0-10"},
      {"bytes=10-", "416"},
      {"bytes=99999999999999999999999-", "416"},
      {"bytes=-0", "416"},
  };
  for (const auto& [range, expected] : cases)
    EXPECT_EQ(told({{"Range", range}}), expected) << range;
}

TEST(Partial, IgnoresWhatIsNoSingleRange) {
  for (const char* range : {"bytes=0-1,5-6", "bytes=3-1", "bytes=-", "bytes=", "bytes: 0-3", "0-3",
                            "-", "bytes=+1-3", "bytes=a-b", "lines=0-3", "bytes=1-2-3"})
    EXPECT_EQ(told({{"Range", range}}), "200") << range;
  EXPECT_EQ(told({{"Range", "bytes=0-3"}}, "HEAD"), "200");
  EXPECT_EQ(told({{"Range", "bytes=0-3"}}, "POST"), "200");
  EXPECT_EQ(told(asked("GET", {{"Range", "bytes=0-"}}), 0), "200") << "an empty file has none";
}

TEST(Partial, SendsNothingThatTheClientHas) {
  for (const char* method : {"GET", "HEAD"}) {
    for (const char* tag :
         {R"("a,b")", R"(W/"a,b")", R"("x", "a,b")", R"("x",W/"y" , W/"a,b")", "*"})
      EXPECT_EQ(told({{"If-None-Match", tag}}, method), "304") << tag;
    EXPECT_EQ(told({{"If-Modified-Since", kThen}}, method), "304");
  }
  for (const char* tag : {R"("b")", R"("a)", "a,b", R"("x" "y")", R"(")"})
    EXPECT_EQ(told({{"If-None-Match", tag}}), "200") << tag;
  EXPECT_EQ(told({{"If-Modified-Since", kBefore}}), "200");
  EXPECT_EQ(told({{"If-Modified-Since", kNonsense}}), "200");
  EXPECT_EQ(told({{"If-None-Match", "*"}}, "POST"), "200");
  EXPECT_EQ(told({{"If-None-Match", "*"}, {"Range", "bytes=0-3"}}), "304");
}

// A file of another release may be older than the one that the client has.
TEST(Partial, AsksNoDateWhereThereIsATag) {
  EXPECT_EQ(told({{"If-None-Match", R"("old")"}, {"If-Modified-Since", kThen}}), "200");
  EXPECT_EQ(told({{"If-Match", R"("a,b")"}, {"If-Unmodified-Since", kBefore}}), "200");
}

TEST(Partial, SendsNoPartOfAnotherFile) {
  const std::pair<std::string, std::string> range{"Range", "bytes=0-3"};
  for (const char* same : {R"("a,b")", kThen})
    EXPECT_EQ(told({range, {"If-Range", same}}), "206 0-4") << same;
  for (const char* other : {R"("b")", R"(W/"a,b")", kBefore, kNonsense})
    EXPECT_EQ(told({range, {"If-Range", other}}), "200") << other;
  EXPECT_EQ(told({range, {"If-Match", R"("b")"}}), "412");
  EXPECT_EQ(told({range, {"If-Match", R"(W/"a,b")"}}), "412");
  EXPECT_EQ(told({range, {"If-Unmodified-Since", kBefore}}), "412");
  EXPECT_EQ(told({range, {"If-Unmodified-Since", kThen}}), "206 0-4");
}

TEST(Partial, GoesByTheFieldThatAParameterHides) {
  Headers headers = asked("GET", {{"Range", "bytes=0-3"}});
  headers.set_before("range", "5", HeaderOrigin::parameter);
  EXPECT_EQ(told(headers), "206 0-4");
  headers.set("Range", "bytes=1-1");  // for a server that the route asks
  EXPECT_EQ(told(headers), "200");
}

TEST(Partial, DescribesAFileUnlessTheRouteHas) {
  Headers headers;
  describe_file(headers, 10, kModified);
  const std::string tag(headers.text("ETag"));
  EXPECT_EQ(headers.text("Last-Modified"), kThen);
  for (const auto& [size, modified] :
       {std::pair{11, kModified}, std::pair{10, kModified + milliseconds(1)}}) {
    Headers other;
    describe_file(other, static_cast<uint64_t>(size), modified);
    EXPECT_NE(other.text("ETag"), tag);
  }
  headers.set("ETag", R"("v7")");
  describe_file(headers, 10, kModified);
  EXPECT_EQ(headers.text("ETag"), R"("v7")");
}

}  // namespace
}  // namespace drom::http
