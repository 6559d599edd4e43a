#include "model/typed_body.hpp"

#include <gtest/gtest.h>

#include "model/body_text.hpp"

namespace drom {
namespace {

using namespace std::string_view_literals;

Value received(std::string_view bytes, std::string_view type) {
  return received_body(Bytes(std::string(bytes)), type);
}

// The bytes that leave, and behind them the type.
std::string sent(const Value& body, std::string type) {
  const std::optional<Value> fitting = fit_charset(body, type);
  return std::string((fitting ? *fitting : body).raw()) + "|" + type;
}

TEST(ReceivedBody, IsReadByTheCharsetOfItsTypeAndKeepsItsBytes) {
  const std::pair<std::string_view, std::string_view> cases[] = {
      {"M\xFCller"sv, "text/plain; charset=ISO-8859-1"},
      {"M\xFCller"sv, "text/plain; format=flowed; Charset=\"windows-1252\""},
      {"M\0\xFC\0l\0l\0e\0r\0"sv, "text/plain; charset=utf-16le"},
      {"\0M\0\xFC\0l\0l\0e\0r"sv, "text/plain; charset=utf-16"},
      {"\xFF\xFEM\0\xFC\0l\0l\0e\0r\0"sv, "text/csv"},  // PowerShell says nothing
      {"M\xC3\xBCller"sv, "text/plain; charset=utf-8"},
      {"M\xC3\xBCller"sv, "text/plain"}};
  for (const auto& [bytes, type] : cases) {
    const Value body = received(bytes, type);
    EXPECT_EQ(body.letters(), "Müller") << type;
    EXPECT_TRUE(body.is_readable()) << type;
    EXPECT_EQ(body.raw(), bytes) << type;
  }
  EXPECT_EQ(received("\x93\xFA\x96\x7B", "text/plain; charset=Shift_JIS").letters(), "日本");
  EXPECT_EQ(received("5 \x80", "text/plain; charset=iso-8859-1").letters(), "5 €");
}

TEST(ReceivedBody, StaysBytesWhereItIsNoText) {
  for (const auto& [bytes, type] : {std::pair{"\x89PNG\r\n\x1A"sv, "image/png"sv},
                                    {"\xFF\xFE\0\0"sv, "image/x"sv},
                                    {"%PDF-1.4\n1 0 obj"sv, ""sv},
                                    {"%PDF-1.4\n%\xE2\xE3"sv, "application/pdf;charset=latin1"sv},
                                    {"\xFC"sv, "text/plain; charset=klingon"sv},
                                    {"\xFC"sv, "text/plain; charset=utf-8"sv},
                                    {"a\x01\xFC"sv, "application/x-key; charset=ISO-8859-1"sv}}) {
    EXPECT_FALSE(received(bytes, type).is_readable()) << type;
    EXPECT_EQ(received(bytes, type).letters(), bytes) << type;
  }
}

TEST(ReceivedBody, BelievesTheTypeOfJsonToo) {
  constexpr auto kType = "application/json; charset=ISO-8859-1"sv;
  EXPECT_EQ(received("\"\xC3\xBC\"", kType).letters(), "\"Ã¼\"");
  EXPECT_EQ(received("\"\xFC\"", kType).letters(), "\"ü\"");
}

TEST(ReceivedBody, ThatDoesNotFitItsCharsetIsPassedOnAndHasNoText) {
  const std::string_view cases[][3] = {
      {"a\nM\xFCller", "text/plain", "line 2: the text is not UTF-8"},
      {"\xFC", "text/csv; charset=Shift_JIS", "line 1: the text is not Shift_JIS"},
      {"ü", "text/plain; charset=klingon", "line 1: the character set 'klingon' is not known"},
      {"M\0\xFC\0"sv, "text/plain; charset=utf-16",
       "line 1: the text looks like UTF-16 without a byte order mark"}};
  for (const auto& [bytes, type, cause] : cases) {
    const Value body = received(bytes, type);
    EXPECT_EQ(sent(body, std::string(type)), std::string(bytes) + "|" + std::string(type));
    const Result<void> checked = check_labelled(body);
    ASSERT_FALSE(checked) << type;
    EXPECT_EQ(checked.error().what, cause);
    EXPECT_TRUE(checked.error().hint.contains("`charset`"));
  }
  EXPECT_TRUE(check_labelled(received("\xFC", "image/png")));
  EXPECT_EQ(received("plain", "text/plain; charset=binary").letters(), "plain");
}

TEST(FitCharset, EncodesATextAsItsTypeSays) {
  EXPECT_EQ(sent(Value("Müller"), "text/plain; charset=ISO-8859-1"),
            "M\xFCller|text/plain; charset=ISO-8859-1");
  EXPECT_EQ(sent(Value("Müller"), "text/plain; charset=utf-8"), "Müller|text/plain; charset=utf-8");
  EXPECT_EQ(sent(Value("Müller"), "text/plain"), "Müller|text/plain");
  EXPECT_EQ(sent(received("M\xC3\xBCller", ""), "text/csv; charset=latin1"),
            "M\xFCller|text/csv; charset=latin1");
}

TEST(FitCharset, CorrectsTheTypeWhereItCannotBeRight) {
  EXPECT_EQ(sent(Value("5 €"), "text/plain; charset=ISO-8859-1; format=flowed"),
            "5 €|text/plain; format=flowed; charset=utf-8");
  EXPECT_EQ(sent(Value("1"), "application/json; charset=UTF-16LE"),
            "1|application/json; charset=utf-8");
  EXPECT_EQ(sent(Value("ü"), "text/plain; charset=us-ascii"), "ü|text/plain; charset=utf-8");
  EXPECT_EQ(sent(Value("ü"), "text/plain; charset=klingon"), "ü|text/plain; charset=utf-8");
  EXPECT_EQ(sent(Value("\"ü\""), "application/json; charset=ISO-8859-1"),
            "\"ü\"|application/json; charset=utf-8");
}

TEST(FitCharset, PassesOnWhatCameAsItCame) {
  const Value latin = received("M\xFCller", "text/plain; charset=ISO-8859-1");
  EXPECT_EQ(sent(latin, "text/plain; charset=iso-8859-1"),
            "M\xFCller|text/plain; charset=iso-8859-1");
  EXPECT_EQ(sent(latin, "application/octet-stream"), "M\xFCller|application/octet-stream");
  EXPECT_EQ(sent(latin, "text/plain"), "Müller|text/plain");  // nobody would know otherwise
  EXPECT_EQ(sent(latin, "text/plain; charset=utf-8"), "Müller|text/plain; charset=utf-8");
  const Value image(Bytes(std::string("\x89PNG")));
  EXPECT_EQ(sent(image, "image/png; charset=ISO-8859-1"), "\x89PNG|image/png; charset=ISO-8859-1");
}

TEST(ReadByType, BelievesTheType) {
  const auto letters = [](std::string bytes, std::string_view type) {
    Value body(Bytes::received(Bytes(std::move(bytes))));
    read_by_type(body, type);
    return std::string(body.letters());
  };
  EXPECT_EQ(letters("M\xFCller", "text/plain; charset=ISO-8859-1"), "Müller");
  EXPECT_EQ(letters("Müller", "text/plain; charset=ISO-8859-1"), "MÃ¼ller");
  EXPECT_EQ(letters(std::string("M\0\xFC\0", 4), "text/plain; charset=UTF-16LE"), "Mü");
  EXPECT_EQ(letters("M\xFCller", "text/plain"), "M\xFCller");
}

TEST(FitUtf8, ChangesOnlyTheCharset) {
  const auto fitted = [](std::string type) {
    fit_utf8(type);
    return type;
  };
  EXPECT_EQ(fitted("text/csv; charset=latin1; header=present"),
            "text/csv; header=present; charset=utf-8");
  EXPECT_EQ(fitted("text/csv; charset=UTF-8"), "text/csv; charset=UTF-8");
  EXPECT_EQ(fitted("text/csv"), "text/csv");
}

TEST(TypeParameter, ReadsQuotesAndPassesOverWhatItDoesNotUnderstand) {
  EXPECT_EQ(type_parameter("a/b; x; y=\"1;\\\"2\" ;Z = 3", "z"), "3");
  EXPECT_EQ(type_parameter("a/b; x; y=\"1;\\\"2\" ;Z = 3", "Y"), "1;\"2");
  EXPECT_EQ(type_parameter("multipart/x; boundary=----=_Part_1:2", "boundary"), "----=_Part_1:2");
  EXPECT_EQ(type_parameter("a/b; y=\"open", "y"), "");
  EXPECT_EQ(type_parameter("a/b", "y"), "");
}

TEST(TypedBodyWithItsOwnCharset, IsReadByItsMarkAndSentAsItIsDeclared) {
  const Bytes marked(std::string("\xEF\xBB\xBFü"));
  EXPECT_EQ(received_body(marked, "text/csv; charset=ISO-8859-1").to_text(), "ü");
  const std::string head = "<?xml version='1.0' encoding='ISO-8859-2'?>";
  const Value file(Bytes::received(Bytes(head + "\xA3"), "ISO-8859-2", head + "Ł"));
  std::string type = "application/xml";
  EXPECT_FALSE(fit_charset(file, type));
}

}  // namespace
}  // namespace drom
