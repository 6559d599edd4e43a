#include "connectors/xslt/parameter_use.hpp"

#include <gtest/gtest.h>

namespace drom::xslt {
namespace {

std::string uses_of_gift(const std::string& sheet) {
  const ParameterUse use = use_of_parameter(sheet, "gift");
  return std::string(use.compared ? "compared" : "") + (use.tested ? "tested" : "");
}

TEST(ParameterUse, AComparisonWithANodeOrATextIsFound) {
  for (const char* const path : {"line[@gift = $gift]", "line[$gift!=gift]", "line[@gift=($gift)]",
                                 "$gift = 'true'", "line[string(@gift)\n=\n$gift and @sku]"})
    EXPECT_EQ(uses_of_gift("<xsl:for-each select=\"" + std::string(path) + "\"/>"), "compared")
        << path;
}

TEST(ParameterUse, AConditionIsNoComparison) {
  for (const char* const test :
       {"$gift", "not($gift)", "@a = 1 and $gift", "$gift or @a = 1", "$gift = true()", "$gift = 0",
        "not(//z[f(a)]) = $gift", "false() != $gift", "line[$gift]"})
    EXPECT_EQ(uses_of_gift("<xsl:if test = '" + std::string(test) + "'/>"), "tested") << test;
}

TEST(ParameterUse, AVariableOrParenthesesLeaveItOpen) {
  for (const char* const test : {"$gift = $other", "$other != $gift", "(@a > 1) = $gift"})
    EXPECT_EQ(uses_of_gift("<xsl:if test='" + std::string(test) + "'/>"), "comparedtested") << test;
}

TEST(ParameterUse, OtherNamesAndOutputDoNotCount) {
  EXPECT_EQ(uses_of_gift(R"(<xsl:if test="$gift-wrap = @a"/><xsl:value-of select="$gift"/>)"), "");
}

TEST(ParameterUse, CopiesAreFollowed) {
  EXPECT_EQ(uses_of_gift(R"(<xsl:if test="@gift = $b"/><xsl:if test="$gift"/>
      <xsl:with-param select="$a" name="b"/><xsl:variable name="a" select="$gift"/>
      <xsl:with-param name="gift" select="$b"/>)"),
            "comparedtested");
}

}  // namespace
}  // namespace drom::xslt
