#include "net/http/client/answer_text.hpp"

#include <gtest/gtest.h>

#include "support/gzip.hpp"

namespace drom::http {
namespace {

using drom::testing::pack;

std::string shown_answer(std::string body, const std::string& type = "",
                         const std::string& coding = "", size_t bytes_max = 100) {
  Response response;
  response.body = std::move(body);
  response.headers.set("Content-Type", Value(type));
  response.headers.set("Content-Encoding", Value(coding));
  return answer_text(response, bytes_max);
}

TEST(AnswerText, UnpacksTheStartOfABody) {
  EXPECT_EQ(shown_answer(pack("ungültig"), "", "gzip"), "ungültig");
  EXPECT_EQ(shown_answer(pack("no", drom::testing::Packing::bare), "", "deflate"), "no");
  EXPECT_EQ(shown_answer(pack(std::string(1'000'000, 'x')), "", "gzip"), std::string(100, 'x'));
  std::string numbers;
  for (int i = 0; i < 5'000; ++i) numbers += std::to_string(i * 7919);
  EXPECT_EQ(shown_answer(pack(numbers).substr(0, 1024), "", "gzip"), numbers.substr(0, 100));
}

TEST(AnswerText, ShowsABodyThatIsNotWhatItsCodingSays) {
  EXPECT_EQ(shown_answer("plain", "", "gzip"), "plain");
  EXPECT_EQ(shown_answer("plain", "", "utf-8"), "plain");
}

TEST(AnswerText, ReadsTheCharsetThatIsNamed) {
  EXPECT_EQ(shown_answer("caf\xe9 \x80", "text/plain; charset=ISO-8859-1"), "café €");
  EXPECT_EQ(shown_answer("\xed\xe5\xf2", "text/plain; charset=windows-1251"), "нет");
  EXPECT_EQ(shown_answer(std::string("\xff\xfen\0o\0!", 7)), "no");
  EXPECT_EQ(shown_answer("\x93\xfa\x96", "text/plain; charset=Shift_JIS"), "日");
}

TEST(AnswerText, MarksBytesThatDoNotFitTheCharset) {
  EXPECT_EQ(shown_answer("ung\xfcltig", "application/json; charset=utf-8"), "ung\uFFFDltig");
  EXPECT_EQ(shown_answer("ungültig", "text/plain; charset=odd"), "ungültig");
  EXPECT_EQ(shown_answer("ü \xff and more"), "ü \uFFFD and more");
}

TEST(AnswerText, EndsBetweenTwoCharacters) {
  EXPECT_EQ(shown_answer("ä\xe2\x82"), "ä");
  EXPECT_EQ(shown_answer("abc\xc3", "", "", 4), "abc");
  EXPECT_EQ(shown_answer("\xe4\xe4\xe4\xe4\xe4", "text/plain; charset=latin1", "", 5), "ää");
}

TEST(AnswerText, DescribesWhatIsNoText) {
  EXPECT_EQ(shown_answer(pack("without its header")), "(binary data)");
  EXPECT_EQ(shown_answer("\x08\x01\x12\x02ok"), "(binary data)");
  EXPECT_EQ(shown_answer("\x1b[31mfailed\n"), " [31mfailed\n");
  EXPECT_EQ(shown_answer(std::string("ok\0", 3)), "ok");
  EXPECT_EQ(shown_answer(""), "");
}

}  // namespace
}  // namespace drom::http
