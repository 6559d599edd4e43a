#include "base/charset.hpp"

#include <gtest/gtest.h>

#include "base/text_decoder.hpp"
#include "base/utf8.hpp"

namespace drom {
namespace {

using namespace std::literals;

std::string decoded(std::string_view bytes, std::string_view charset) {
  const Result<std::string> out = decode_text(bytes, charset);
  return out ? *out : "error: " + out.error().what;
}

std::string encoded(std::string_view text, std::string_view charset) {
  const Result<std::string> out = encode_text(text, charset);
  return out ? *out : "error: " + out.error().what;
}

TEST(Charset, ReadsTheNamesThatContentTypesAndJavaUse) {
  for (const char* name : {"ISO-8859-1", "iso-8859-1", "latin1", "windows-1252", "cp1252"})
    EXPECT_EQ(decoded("M\xFCller", name), "Müller") << name;
  EXPECT_EQ(decoded("\x80", "windows-1252"), "€");
  EXPECT_EQ(decoded("\x93\xFA\x96\x7B", "Shift_JIS"), "日本");
  EXPECT_EQ(decoded("\\~", "Shift_JIS"), "\\~");  // not ¥ and ‾: JSON escapes with it
}

TEST(Charset, LeavesOutTheByteOrderMark) {
  EXPECT_EQ(decoded("\xEF\xBB\xBFx", "UTF-8"), "x");
  EXPECT_EQ(decoded("\xFF\xFEx\0"sv, "UTF-16"), "x");
  EXPECT_EQ(decoded("\xFE\xFF\0x"sv, "UTF-16"), "x");
}

TEST(Charset, TakesUtf16WithoutAMarkForBigEndian) {
  EXPECT_EQ(decoded("\0x\0y"sv, "UTF-16"), "xy");
  EXPECT_EQ(decoded("x\0y\0"sv, "UTF-16LE"), "xy");
}

TEST(Charset, NamesTheByteThatIsWrong) {
  EXPECT_EQ(decoded("ab\xFC", "utf-8"), "error: byte 2 of the text is no UTF-8");
  EXPECT_EQ(decoded("ab\xFC", "Shift_JIS"), "error: byte 2 of the text is no Shift_JIS");
}

TEST(Charset, WritesWhatTheSetHas) {
  EXPECT_EQ(encoded("Müller", "ISO-8859-1"), "M\xFCller");
  EXPECT_EQ(encoded("Müller", "utf8"), "Müller");
  EXPECT_EQ(encoded("5 €", "ISO-8859-1"), "error: the character set ISO-8859-1 has no '€'");
}

TEST(Charset, ConvertsLongTextsWhole) {
  std::string latin(100'000, '\xFC');
  const std::string text = decoded(latin, "ISO-8859-1");
  EXPECT_EQ(text.size(), 200'000U);
  EXPECT_EQ(encoded(text, "ISO-8859-1"), latin);
}

TEST(Charset, KnowsNoNameThatIsMoreThanAName) {
  for (const char* name : {"", "klingon", "latin1//TRANSLIT", "../../x", "a b"}) {
    EXPECT_FALSE(is_known_charset(name)) << name;
    EXPECT_TRUE(decoded("x", name).starts_with("error: ")) << name;
  }
  EXPECT_TRUE(is_known_charset("windows-1252"));
}

TEST(Charset, OfAStreamIsWhatItStatesWhereverItsChunksEnd) {
  const std::string polish = "<?xml version='1.0' encoding='ISO-8859-2'?><a>";
  const std::string latin = "<?xml version='1.0' encoding='ISO-8859-1'?><a>";
  const std::string cases[][3] = {{"", polish + "\xA3", polish + "Ł"},
                                  {"", latin + "\xFC\x80</a>", latin + "ü€</a>"},
                                  {"", latin + "ü</a>", latin + "ü</a>"},
                                  {"UTF-8", polish + "Ł", polish + "Ł"},
                                  {"latin1", "\xEF\xBB\xBFü", "ü"}};
  for (const auto& [named, bytes, text] : cases) {
    for (const size_t size : {1U, 7U, 999U}) {
      TextDecoder decoder(named);
      std::string out;
      for (size_t at = 0; at < bytes.size(); at += size)
        ASSERT_TRUE(decoder.add(bytes.substr(at, size), out).ok());
      ASSERT_TRUE(decoder.add("", out).ok());
      EXPECT_EQ(out, text);
    }
  }
}

TEST(PlainText, EveryByteCountsWhereverItStands) {
  for (const size_t at : {0, 31, 511, 512, 1099}) {
    for (int byte = 0; byte < 256; ++byte) {
      std::string text(1100, 'a');
      text[at] = static_cast<char>(byte);
      EXPECT_EQ(is_plain_text(text), (byte >= 9 && byte <= 13) || (byte >= 32 && byte < 128))
          << byte << " at " << at;
    }
  }
  EXPECT_TRUE(is_plain_text(std::string(511, 'a') + "\xC3\xBC"));
}

}  // namespace
}  // namespace drom
