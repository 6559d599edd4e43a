#include "net/aws/xml.hpp"

#include <gtest/gtest.h>

namespace drom::aws {
namespace {

TEST(AwsXml, KeepsTextExactly) {
  const Result<Xml> root = parse_xml(
      " \n<?xml version='1.0'?><!-- c --><s3:List xmlns:s3=\"a>b\"><C><Key> a\n&amp;lt;&#13;&#x1;"
      "&#x1F42A;<![CDATA[<&>]]> </Key></C><C><Key/></C></s3:List >\n");
  ASSERT_TRUE(root) << root.error().what;
  EXPECT_EQ(root->name, "List");
  EXPECT_EQ(root->text_of("C/Key"), " a\n&lt;\r\x01\xF0\x9F\x90\xAA<&> ");
  EXPECT_EQ(root->all("C").size(), 2U);
  EXPECT_EQ(root->find("C/None"), nullptr);
}

TEST(AwsXml, RefusesWhatIsCutOffOrHasADtd) {
  for (const char* const document :
       {"", "text", "<a>", "<a><b></a>", "<a></a", "<a/><b/>", "<a b></a>", "<a b='></a>",
        "<a>&nbsp;</a>", "<a>&</a>", "<a>&#xD800;</a>", "<a>&#;</a>", "<a><![CDATA[</a>",
        "<!DOCTYPE a [<!ENTITY e 'x'>]><a/>", "<a><!ENTITY e 'x'></a>"})
    EXPECT_FALSE(parse_xml(document)) << document;
}

TEST(AwsXml, LimitsDepthAndElements) {
  std::string deep;
  std::string wide = "<a>";
  for (size_t i = 0; i <= 256; ++i) deep += "<a>";
  for (size_t i = 0; i < kXmlElementsMax; ++i) wide += "<b/>";
  EXPECT_TRUE(parse_xml(deep).error().what.ends_with("nested elements"));
  EXPECT_TRUE(parse_xml(wide + "</a>").error().what.ends_with("200000 nodes"));
}

}  // namespace
}  // namespace drom::aws
