#include "spi/trace_context.hpp"

#include <gtest/gtest.h>

namespace drom {
namespace {

const std::string kIds = "0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331";
const std::string kSampled = "00-" + kIds + "-01";

std::string read_again(const std::string& text) {
  const std::optional<SpanContext> context = parse_traceparent(text);
  return context ? to_traceparent(*context) : "bad";
}

std::string all_headers(const Exchange& exchange) {
  std::string out;
  for (const Headers::Entry& entry : exchange.message.headers)
    out += entry.first + "=" + entry.second.to_text() + "/" +
           std::to_string(static_cast<int>(entry.origin)) + " ";
  return out;
}

TEST(TraceContext, ReadsWhatW3cAllows) {
  EXPECT_EQ(read_again(kSampled), kSampled);
  EXPECT_EQ(read_again(" \t" + kSampled + " "), kSampled);
  EXPECT_EQ(read_again("00-" + kIds + "-00"), "00-" + kIds + "-00");
  EXPECT_EQ(read_again("00-" + kIds + "-0b"), kSampled);
  EXPECT_EQ(read_again("cc-" + kIds + "-01-later-fields"), kSampled);
}

TEST(TraceContext, RefusesTheRest) {
  const std::vector<std::string> texts = {
      "",
      "ff-" + kIds + "-01",
      "0g-" + kIds + "-01",
      "00-" + kIds + "-1",
      "00-" + kIds + "-0G",
      "00_" + kIds + "-01",
      kSampled + "-more",
      kSampled + "," + kSampled,
      "cc-" + kIds + "-01.more",
      "00-0AF7651916CD43DD8448EB211C80319C-b7ad6b7169203331-01",
      "00-00000000000000000000000000000000-b7ad6b7169203331-01",
      "00-0af7651916cd43dd8448eb211c80319c-0000000000000000-01"};
  for (const std::string& text : texts) EXPECT_EQ(read_again(text), "bad") << text;
}

TEST(TraceContext, DropsAStateWithABadMember) {
  EXPECT_EQ(checked_tracestate(" a=1 ,, t@v=x y,"), "a=1,t@v=x y");
  std::string many;
  for (int i = 0; i < 33; ++i) many += "k" + std::to_string(i) + "=1,";
  const std::vector<std::string> texts = {
      "a=1,B=2", "a=", "=1", "a", "a=1=2", "a=1\r\nx: y", "a=" + std::string(257, 'x'), many};
  for (const std::string& text : texts) EXPECT_EQ(checked_tracestate(text), "") << text;
}

TEST(TraceContext, ShortensALongStateByWholeMembers) {
  const std::string big = "big=" + std::string(200, 'x'), small = "=" + std::string(100, 'y');
  const std::string four = "a" + small + ",b" + small + ",c" + small + ",d" + small;
  EXPECT_EQ(checked_tracestate(big + ",a=1"), big + ",a=1");
  EXPECT_EQ(checked_tracestate(big + "," + four), four);
  EXPECT_EQ(checked_tracestate(four + ",e" + small + ",f=1"), four);
}

TEST(TraceContext, ARequestParameterIsNoContext) {
  Headers headers;
  headers.set("traceparent", kSampled, HeaderOrigin::parameter);
  EXPECT_FALSE(trace_in(headers));
}

TEST(TraceContext, ASendLeavesTheHeadersAsTheyWere) {
  Exchange exchange;
  Headers& headers = exchange.message.headers;
  headers.set("Traceparent", "junk", HeaderOrigin::request);
  headers.set_before("traceparent", "query", HeaderOrigin::parameter);
  headers.set("tracestate", "of=junk", HeaderOrigin::request);
  const std::string before = all_headers(exchange);
  set_trace(exchange, restored_trace(kSampled));
  CarriedTrace carried(exchange);
  EXPECT_EQ(all_headers(exchange), "traceparent=" + kSampled + "/0 ");
  carried.restore(exchange);
  EXPECT_EQ(headers.text("tracestate"), "of=junk");
  EXPECT_EQ(headers.text("traceparent"), "query");
  EXPECT_EQ(all_headers(exchange).size(), before.size());
}

TEST(TraceContext, AContextThatAStepHasSetIsSent) {
  const std::string own = "00-11111111111111111111111111111111-2222222222222222-01";
  Exchange exchange;
  exchange.message.headers.set("traceparent", own);
  set_trace(exchange, restored_trace(kSampled + "a=1"));
  const CarriedTrace carried(exchange);
  EXPECT_EQ(all_headers(exchange), "traceparent=" + own + "/0 ");
  EXPECT_EQ(stored_trace(exchange), kSampled + "a=1");
}

}  // namespace
}  // namespace drom
