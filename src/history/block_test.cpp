#include "history/block.hpp"

#include <gtest/gtest.h>

#include "history/tray.hpp"

namespace drom::history {
namespace {

std::string two_moments() {
  BlockBuilder builder("shop");
  builder.add(
      {.at = 300, .took = 2, .span = 1, .level = SpanLevel::route, .route = "r", .key = "42"});
  builder.add({.at = 299,
               .span = 2,
               .parent = 1,
               .outcome = SpanEnd::failed,
               .attempt = 3,
               .route = "r",
               .error = "no",
               .key = "42",
               .aliases = {"r"}});
  const Block block = builder.take();
  EXPECT_EQ(block.terms, (std::vector{term_of("42"), term_of("r")}));
  return block.bytes;
}

TEST(HistoryBlock, TheStoredFormStays) {
  using namespace std::string_literals;
  const std::string first = "\0\xD8\4\2\1\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\3r\0\0\0\00542\0"s;
  const std::string second = "\x69\1\0\2\0\0\0\0\0\0\0\1\0\0\0\0\0\0\0\4\0\0\0\6\0\3\0\5no\1\4"s;
  EXPECT_EQ(two_moments(), "\1\x09shop" + first + second);
  EXPECT_EQ(static_cast<uint32_t>(term_of("a")), 0xE40C292CU);
}

TEST(HistoryBlock, DamageEndsTheReading) {
  const std::string whole = two_moments();
  const auto count = [](const std::string& bytes) {
    BlockReader reader(bytes);
    int found = 0;
    for (Entry entry; reader.next(entry); ++found) reader.moment(entry);
    return found;
  };
  EXPECT_EQ(count(whole), 2);
  EXPECT_EQ(count("\2" + whole.substr(1)), 0);
  for (size_t at = 0; at < whole.size(); ++at) {
    EXPECT_LT(count(whole.substr(0, at)), 2);
    for (const char byte : {'\0', '\x7F', '\xFF'})
      EXPECT_LE(count(std::string(whole).replace(at, 1, 1, byte)), 2);
  }
}

TEST(HistoryTray, DropsAndCountsWhatDoesNotFit) {
  int wakes = 0;
  Tray tray("shop", 1, [&] { ++wakes; });
  for (int i = 0; i < 5000; ++i) tray.add({.at = i});
  const std::vector<Block> blocks = tray.take();
  ASSERT_EQ(blocks.size(), 1U);
  EXPECT_GT(tray.dropped(), 0);
  EXPECT_EQ(blocks[0].moments + tray.dropped(), 5000);
  tray.add({});
  EXPECT_EQ(tray.take().size(), 1U);
  EXPECT_EQ(wakes, 2);
}

TEST(HistoryMoment, ABodyIsMaskedAndCutBetweenCharacters) {
  std::string body = R"({"pwd":"x","a":"+)";
  while (body.size() < 70'000) body += "ä";
  Exchange exchange(Message{Value(body), {}});
  exchange.message.headers.set("Authorization", "Bearer x");
  const Error error(ErrorKind::denied, "https://u:pw@host refuses");
  const Moment moment = moment_of({}, exchange, {.context = {}, .error = &error}, true);
  ASSERT_TRUE(moment.message);
  EXPECT_TRUE(moment.message->body.starts_with(R"({"pwd":"***","a":"+ä)"));
  EXPECT_EQ(moment.message->body.size(), 65'535U);
  EXPECT_EQ(*moment.message->headers.find("Authorization"), Value("***"));
  EXPECT_EQ(moment.error, "https://u:**@host refuses");
  EXPECT_FALSE(moment_of({}, exchange, {}, false).message);
}

}  // namespace
}  // namespace drom::history
