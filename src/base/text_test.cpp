#include "base/text.hpp"

#include <gtest/gtest.h>

#include <cctype>

#include "base/byte_order.hpp"

namespace drom {
namespace {

TEST(Text, ClassesAndCaseAreThoseOfTheLocaleC) {
  for (int byte = 0; byte < 256; ++byte) {
    const auto c = static_cast<char>(byte);
    EXPECT_EQ(is_letter_or_digit(c), std::isalnum(byte) != 0) << byte;
    EXPECT_EQ(is_word_byte(c), std::isalnum(byte) != 0 || c == '_' || byte > 127) << byte;
    EXPECT_EQ(ascii_upper({&c, 1})[0], static_cast<char>(std::toupper(byte))) << byte;
    EXPECT_EQ(ascii_lower({&c, 1})[0], static_cast<char>(std::tolower(byte))) << byte;
  }
}

TEST(Text, AReplacementIsNotSearchedAgain) {
  EXPECT_EQ(replace_all("aaa", "a", "aa"), "aaaaaa");
  EXPECT_EQ(replace_all("aaa", "aa", "a"), "aa");
  EXPECT_EQ(replace_all("abc", "", "x"), "abc");
}

TEST(Text, BlanksAndDigits) {
  EXPECT_EQ(with_single_spaces("\t a \t b\nc ", " \t"), "a b\nc");
  EXPECT_EQ(zero_padded(7, 3), "007");
  EXPECT_EQ(zero_padded(1234, 3), "1234");
}

TEST(ByteOrder, TheHighestByteIsFirst) {
  std::string out;
  append_big_endian(out, 0x01FF02, 3);
  EXPECT_EQ(out, "\x01\xFF\x02");
  EXPECT_EQ(big_endian(out), 0x01FF02U);
}

}  // namespace
}  // namespace drom
