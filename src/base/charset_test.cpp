#include "base/charset.hpp"

#include <gtest/gtest.h>

#include <random>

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
  for (const char* const named : {"UTF-16", ""})
    EXPECT_EQ(decoded("x\0y\0"sv, named),
              "error: line 1: the text looks like UTF-16 without a byte order mark");
}

TEST(Charset, NamesTheLineThatIsWrong) {
  EXPECT_EQ(decoded("a\r\nb\r\xFC", "utf-8"), "error: line 3: the text is not UTF-8");
  EXPECT_EQ(decoded("a\n\xFC", "Shift_JIS"), "error: line 2: the text is not Shift_JIS");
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
  for (const char* name : {"klingon", "latin1//TRANSLIT", "../../x", "a b"}) {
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
                                  {"", latin + "ü</a>", latin + "Ã¼</a>"},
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

TEST(Charset, OfAnXmlDeclarationFollowsTheBytes) {
  const auto document = [](const std::string& charset, const char* letter) {
    return "<?xml version='1.0' encoding='" + charset + "'?><a>" + letter + "</a>";
  };
  EXPECT_EQ(decoded(document("ISO-8859-2", "\xA3"), ""), document("UTF-8", "Ł"));
  EXPECT_EQ(decoded(document("ISO-8859-2", "L"), ""), document("ISO-8859-2", "L"));
  EXPECT_EQ(encoded(document("UTF-8", "Ł"), "ISO-8859-2"), document("ISO-8859-2", "\xA3"));
  EXPECT_EQ(encoded(document("ISO-8859-2", "Ł"), "utf-8"), document("utf-8", "Ł"));
}

// Whole or in chunks, any bytes give the same text or an error, and a text gives the same bytes back.
TEST(Charset, NeverInventsOrDropsAByte) {
  std::mt19937 random(117);
  const std::string pieces[] = {"a",    "line\n", "ü",        "日本",        "😀",
                                "\xFC", "\x81",   "\xE6\x97", "\xED\xA0\x80"};
  for (int round = 0; round < 3000; ++round) {
    std::string bytes = "id";
    for (size_t count = random() % 30; count > 0; --count)
      bytes += pieces[random() % (round % 2 == 0 ? 5 : std::size(pieces))];
    const char* const named = std::array{"", "windows-1250", "ISO-8859-1", "EUC-JP"}[random() % 4];
    TextDecoder decoder(named);
    std::string streamed;
    bool fits = true;
    for (size_t at = 0, size = 1 + random() % 9; at < bytes.size() && fits; at += size)
      fits = decoder.add(bytes.substr(at, size), streamed).ok();
    fits = fits && decoder.add("", streamed).ok();
    const Result<std::string> whole = decode_text(bytes, named);
    ASSERT_EQ(whole.ok(), fits) << round;
    ASSERT_TRUE(fits || round % 2 == 1 || *named != '\0') << round;
    if (!fits) continue;
    ASSERT_EQ(*whole, streamed) << round;
    ASSERT_EQ(encoded(*whole, *named != '\0' ? named : "UTF-8"), bytes) << round;
  }
}

TEST(Utf8, AnInvalidByteIsFoundWhereverItStands) {
  for (const std::string letter : {"a", "я", "日", "😀"}) {
    std::string text;
    for (; text.size() < 200; text += letter) {
      ASSERT_EQ(find_invalid_utf8(text), std::string::npos);
      for (const char* const bad :
           {"\x80", "\xC0\xAF", "\xED\xA0\x80", "\xF4\x90\x80\x80", "\xE6\x97"})
        ASSERT_EQ(find_invalid_utf8(text + bad + text), text.size());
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
