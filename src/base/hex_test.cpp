#include "base/hex.hpp"

#include <gtest/gtest.h>

namespace drom {
namespace {

TEST(Hex, BytesGoThereAndBack) {
  const std::string bytes("\0\x7F\xAB\xFF", 4);
  EXPECT_EQ(to_hex(bytes), "007fabff");
  EXPECT_EQ(from_hex("007FabFf"), bytes);
  EXPECT_EQ(from_hex(""), "");
  std::string text = "x";
  append_hex(text, "A");
  EXPECT_EQ(text, "x41");
}

TEST(Hex, OnlyPairsOfDigitsAreRead) {
  for (const char* text : {"abc", "0g", "-1", " 1", "0x10"})
    EXPECT_EQ(from_hex(text), std::nullopt) << text;
}

TEST(Hex, ANumberHasAFixedWidth) {
  EXPECT_EQ(hex_number(0xAB), "00000000000000ab");
  EXPECT_EQ(hex_number(UINT64_MAX), "ffffffffffffffff");
  EXPECT_EQ(hex_number(0x12345, 4), "2345");
}

}  // namespace
}  // namespace drom
