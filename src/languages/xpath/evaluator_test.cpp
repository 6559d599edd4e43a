// The two ways to evaluate a path, against each other.
#include "languages/xpath/evaluator.hpp"

#include <gtest/gtest.h>

#include "drom/base/json.hpp"

namespace drom::xpath {
namespace {

struct XPathInProcess : ::testing::Test {
  static std::string shown(const Result<Value>& reply) {
    return reply ? to_json(*reply) : "error " + reply.error().message();
  }
  static Value settings(const char* form) { return List{form, *parse_json(R"({"p":"urn:p"})")}; }
  static std::string repeated(const std::string& text, int times) {
    std::string out;
    while (times-- > 0) out += text;
    return out;
  }
  std::optional<Result<Value>> run(InProcess& path, const Value& document) {
    exchange.message.body = document;
    return path.run(document, exchange, ask);
  }

  Exchange exchange;
  Sandbox::Ask ask = [](std::string_view, std::string_view name) {
    return name == "large" ? Value(std::string(2'000'000, 'x')) : Value(2);
  };
  Sandbox child{"xpath", make_evaluator};
};

TEST_F(XPathInProcess, RepliesAsTheChildDoes) {
  const List documents = {
      R"(<o id="7" xmlns:p="urn:p"><i n="1">a&amp;<!--c--></i><i n="2">é<p:t>1.14</p:t></i><?x y?></o>)",
      R"(<o><i n="9007199254740993"/>text</o>)",
      Bytes("<?xml version='1.0' encoding='ISO-8859-15'?><o><i>\xA4</i></o>"),
      Bytes::received(Bytes("<o><i>\xE9</i></o>"), "ISO-8859-1", "<o><i>é</i></o>"),
      "<o><i></o>",
      "<!DOCTYPE o [<!ENTITY e 'x'>]><o>&e;</o>"};
  for (const char* const text :
       {"/", "o/i", "//i", "/o/@id", "//p:t", "//node()", "//i[@n = $n]", "//i[last()]/..",
        "//i | //@n", "sum(//@n) + 1", "//i[contains(., '&')]", "translate(/o, 'aé', 'A')",
        "namespace-uri(//p:*)",
        "concat(substring-before(//p:t, '.'), substring-after(1.5, '.'), in:header('n'))",
        "//i[1]/following-sibling::node()", "//i[string-length() > 2][normalize-space(.)]",
        "/o/namespace::p"})
    for (const char* const form : {"NODESET", "NODE", "STRING", "NUMBER", "BOOLEAN"}) {
      InProcess path(text, settings(form));
      for (const Value& document : documents)
        EXPECT_EQ(shown(run(path, document).value_or(Value("gave up"))),
                  shown(child.call({text, settings(form), document},
                                   {milliseconds(60'000), 1 << 30}, ask)))
            << text << " as " << form << " of " << document.raw();
    }
}

TEST_F(XPathInProcess, GivesUpWhatIsExpensiveAndGoesOn) {
  const std::string many = "<a>" + repeated("<i/>", 2000) + "</a>";
  const std::string wordy = "<a>" + repeated("a", 60'000) + "</a>";
  const std::string deep = repeated("<a>", 200) + repeated("a", 60'000) + repeated("</a>", 200);
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"//i[count(//i[count(//i) = 1]) = 1]", many},
      {"//i/following::i", many},
      {"//i[string-length(/) = 1]", many},
      {"contains(/a, concat(substring(/a, 30000), 'b'))", wordy},
      {"translate(/a, /a, '')", wordy},
      {"//a", deep},
      {"/a[. = $large]", wordy},
      {"/a[no-such-function()]", wordy},
      {"/a", "<a>" + repeated("<i/>", 7000) + "</a>"},
      {"/a", "<a>" + repeated("a", 70'000) + "</a>"}};
  for (const auto& [text, document] : cases) {
    InProcess path(text, settings("NODESET"));
    ::testing::internal::CaptureStderr();
    EXPECT_FALSE(run(path, document)) << text;
    EXPECT_EQ(::testing::internal::GetCapturedStderr(), "") << text;
    EXPECT_TRUE(run(path, "<b/>")) << text;
  }
}

}  // namespace
}  // namespace drom::xpath
