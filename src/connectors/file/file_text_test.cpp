#include "files/file_text.hpp"

#include <gtest/gtest.h>

namespace drom::file {
namespace {

using namespace std::literals;

const std::string kBlob = "\x9C\xB3\x17\0q\xE2\xA8\xBFz\xD1\x8C\xF0\xB6k\xA4\x99\xDF"s;

std::string written(const Value& body, const std::string& charset = "") {
  const Result<Bytes> bytes = bytes_of(body, charset);
  return bytes ? std::string(bytes->view()) : "error: " + bytes.error().what;
}

TEST(FileText, OfAMarkedFileIsUtf8AndTheFileKeepsItsBytes) {
  const std::pair<std::string, std::string> files[] = {
      {"\xFF\xFE"
       "x\0\xFC\0"s,
       "xü"},
      {"\xFE\xFF\0x\0\xFC"s, "xü"},
      {"\xEF\xBB\xBFMüller", "Müller"},
      {"Müller", "Müller"},
      {"", ""},
  };
  for (const auto& [bytes, text] : files) {
    const ReadText read = read_body(bytes, "");
    EXPECT_TRUE(read.body.is_readable()) << text;
    EXPECT_EQ(read.body.to_text(), text);
    EXPECT_EQ(written(read.body), bytes) << text;
    EXPECT_EQ(written(read.body, "utf-8"), text) << "a charset is for all texts";
  }
}

TEST(FileText, IsReadAsTheFileStates) {
  const std::string polish = "<?xml version='1.0' encoding='ISO-8859-2'?>";
  const std::string utf8 = "<?xml version='1.0' encoding='UTF-8'?>";
  const std::string latin = "<?xml version='1.0' encoding='ISO-8859-1'?>";
  EXPECT_EQ(read_body(polish + "P\xD3\xA3", "").body.to_text(), utf8 + "PÓŁ");
  EXPECT_EQ(read_body(latin + "\x80\xFC", "").body.to_text(), utf8 + "€ü");
  EXPECT_EQ(read_body(latin + "ü", "").body.to_text(), utf8 + "Ã¼");
  EXPECT_EQ(read_body("\xEF\xBB\xBFü", "iso-8859-1").body.to_text(), "ü");
  EXPECT_EQ(read_body("\xFE\xFF\0\xFC"s, "utf-16le").body.to_text(), "ü");
  EXPECT_EQ(read_body("\xFF\xFE\0\0\xFC\0\0\0"s, "").body.to_text(), "ü");
  EXPECT_EQ(written(Value(polish + "Ł")), polish + "\xA3");
  EXPECT_TRUE(written(Value(polish + "€")).starts_with("error: by its XML declaration"));
}

TEST(FileText, IsNeverGuessed) {
  for (const std::string bytes :
       {"K\xF6ln", "\xEF\xBB\xBFK\xF6ln", "München K\xF6ln", "K\xF6ln Łask K\xF6ln",
        "<?xml version='1.0' encoding='utf-8'?><a>K\xF6ln</a>"}) {
    const ReadText read = read_body(bytes, "");
    EXPECT_FALSE(read.body.is_readable()) << bytes;
    EXPECT_EQ(written(read.body), bytes);
    EXPECT_EQ(written(read.body, "utf-8"), "error: line 1: the text is not UTF-8");
  }
  EXPECT_EQ(read_body("ein \x84Gru\xDF\x93 an alle", "windows-1252").body.to_text(),
            "ein „Gruß“ an alle");
  EXPECT_EQ(read_body("K\xF6ln\r\n\x1A", "windows-1252").body.to_text(), "Köln\r\n\x1A");
}

TEST(FileText, IsNotWhatBinaryFilesHold) {
  for (const std::string& bytes : {kBlob, "\x1F\x8B\x08\0\xFC"s, "PK\x03\x04\0\xFC"s}) {
    const ReadText read = read_body(bytes, "");
    EXPECT_FALSE(read.body.is_readable());
    EXPECT_EQ(read.body.raw(), bytes);
    EXPECT_EQ(written(read.body, "iso-8859-1"), bytes);
  }
}

TEST(FileText, IsNotBinaryDataWhateverTheCharset) {
  for (const std::string& bytes :
       {"%PDF-1.3\n%\x93\x8C\x8B\x9E\n1 0 obj\n<<>>\nendobj\n"s, "%PDF-1.4\n1 0 obj\n"s,
        "\r\n%PDF-1.7\n%âãÏÓ\n"s, "PK\x03\x04\0\xFC"s, "\x1F\x8B\x08\0\xFC"s})
    for (const char* const charset : {"", "iso-8859-1", "utf-8"}) {
      const ReadText read = read_body(bytes, charset);
      EXPECT_FALSE(read.error || read.body.is_readable()) << bytes << charset;
      EXPECT_EQ(read.body.as_bytes()->in_utf8(), bytes) << "what a broker gets";
      EXPECT_EQ(written(read.body, "utf-16le"), bytes);
    }
  EXPECT_TRUE(read_body("%PDF-files,12\n", "").body.is_readable());
}

TEST(FileText, IsReadInTheCharsetThatIsNamed) {
  EXPECT_EQ(read_body("\x93\xFA\x96\x7B", "Shift_JIS").body.to_text(), "日本");
  EXPECT_EQ(read_body("\xEF\xBB\xBFx", "utf-8").body.to_text(), "x");
  const ReadText wrong = read_body("caf\xE9", "utf-8");
  ASSERT_TRUE(wrong.error);
  EXPECT_EQ(wrong.error->kind, ErrorKind::data);
  EXPECT_EQ(wrong.body.raw(), "caf\xE9");
}

TEST(FileText, IsNeverWrittenWithALetterThatTheCharsetLacks) {
  EXPECT_EQ(written(Value("5 €"), "iso-8859-1").find("error: "), 0u);
  EXPECT_TRUE(written(Value("é"), "US-ASCII").starts_with("error: "));
  EXPECT_EQ(written(read_body("caf\xE9\0"s, "windows-1252").body, "utf-8"), "café\0"s);
  EXPECT_TRUE(written(read_body("a\0b\0"s, "").body, "utf-8").starts_with("error: "));
  EXPECT_FALSE(read_body("PK\x03\x04\x14\0\0\0\x08\xD8!"s, "utf-16le").error);
  EXPECT_EQ(written(Value(5), "utf-16le"), "5\0"s);
}

}  // namespace
}  // namespace drom::file
