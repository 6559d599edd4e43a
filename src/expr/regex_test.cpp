#include "expr/regex.hpp"

#include <gtest/gtest.h>

namespace drom::expr {
namespace {

using Parts = std::vector<std::string>;

bool matches(std::string_view pattern, std::string_view text) {
  const Result<Regex> regex = Regex::compile(pattern);
  EXPECT_TRUE(regex.ok()) << pattern << ": " << (regex ? "" : regex.error().hint);
  if (!regex) return false;
  const Result<bool> answer = regex->matches_all(text);
  EXPECT_TRUE(answer.ok()) << pattern;
  return answer && *answer;
}

std::string replace(std::string_view pattern, std::string_view text, std::string_view with) {
  const Result<Regex> regex = Regex::compile(pattern);
  if (!regex) return "wrong: " + regex.error().hint;
  const Result<std::string> out = regex->replace(text, with, false);
  return out ? *out : "failed: " + out.error().what;
}

TEST(Regex, MatchesWholeTextsAsJavaDoes) {
  const Regex regex = *Regex::compile("^\\d{3}");
  EXPECT_TRUE(*regex.matches_all("123"));
  EXPECT_FALSE(*regex.matches_all("1234"));
  EXPECT_TRUE(*regex.found_in("1234"));
  EXPECT_TRUE(matches("(?i)ab", "AB"));
  EXPECT_TRUE(matches("", ""));
  EXPECT_TRUE(matches("x|.b", "ab"));
  EXPECT_FALSE(matches("a$", "a\n"));
}

TEST(Regex, WorksOnCharacters) {
  EXPECT_TRUE(matches(".{6}", "Müller"));
  EXPECT_TRUE(matches("\\p{L}+", "Müller"));
  EXPECT_TRUE(matches("M[äöü]ller", "Müller"));
  EXPECT_TRUE(matches("\\u00fc\\uD83D\\uDE00", "ü😀"));
  EXPECT_EQ(replace(".", "é😀a", "x"), "xxx");
  EXPECT_EQ(replace("[éè]", "à la carte", "e"), "à la carte");
  EXPECT_EQ(replace("\\w", "aé", "x"), "xé");
  EXPECT_EQ(replace("\\p{InCombiningDiacriticalMarks}|[\\p{InGREEK}]", "e\u0301Ωя", ""), "eя");
  EXPECT_EQ(replace("\\P{InCyrillic}", "aя日", ""), "я");
  EXPECT_EQ(replace(".", "a\xFF", "x"), "failed: line 1: the text is not UTF-8");
}

TEST(Regex, DotAndAnchorsKeepToJavasRulesForLines) {
  EXPECT_FALSE(matches(".*", "a\nb"));
  EXPECT_TRUE(matches("(?s).*", "a\nb"));
  EXPECT_EQ(replace("a.b", "a\nb", "X"), "a\nb");
  EXPECT_EQ(replace("^", "a\nb", ">"), ">a\nb");
  EXPECT_EQ(replace("$", "a\nb", ";"), "a\nb;");
  EXPECT_EQ(replace("$", "a\r\n", "!"), "a!\r\n!");
  EXPECT_EQ(replace("(?m)^", "a\nb", ">"), ">a\n>b");
}

TEST(Regex, KnowsTheSyntaxThatOnlyJavaHas) {
  EXPECT_TRUE(matches("[a-z&&[^aeiou]]+", "xyz"));
  EXPECT_FALSE(matches("[a-z&&[^aeiou]]+", "xaz"));
  EXPECT_TRUE(matches("[^a-z&&[^aeiou]]+", "A1a"));
  EXPECT_TRUE(matches("[a-c[x-z]_]+", "ay_"));
  EXPECT_TRUE(matches("[\\p{Alpha}_]+\\p{Punct}\\P{Digit}", "ab_!x"));
  EXPECT_TRUE(matches("\\p{IsLatin}\\p{IsAlphabetic}\\p{javaUpperCase}\\pL", "äbCd"));
  EXPECT_TRUE(matches("\\x41\\0102\\QC.\\E", "ABC."));
  EXPECT_TRUE(matches("(?x) a [b] # a comment with ( and [\n c", "abc"));
  EXPECT_TRUE(matches("[[:digit:]]+", "12"));
  // (?i) is for A to Z, unless (?u) is said.
  EXPECT_FALSE(matches("(?i)müller", "MÜLLER"));
  EXPECT_FALSE(matches("(?i)m[äöü]ller", "MÜLLER"));
  EXPECT_TRUE(matches("(?iu)müller", "MÜLLER"));
  EXPECT_TRUE(matches("(?U)\\w+", "Müller"));
  EXPECT_EQ(replace("(?U)\\b", "über", "|"), "|über|");
  EXPECT_EQ(replace("(?U)\\p{Alpha}", "ü1", "x"), "x1");
  EXPECT_TRUE(matches("(?i)m(?-i)[üx]L", "MüL"));
}

TEST(Regex, Replaces) {
  const Regex digits = *Regex::compile("(\\d)");
  EXPECT_EQ(*digits.replace("a1b2", "<$1>", false), "a<1>b<2>");
  EXPECT_EQ(*digits.replace("a1b2", "-", true), "a-b2");
  EXPECT_EQ(replace("x*", "ab", "-"), "-a-b-");
  EXPECT_EQ(replace("x*", "xa", "-"), "--a-");
  EXPECT_EQ(replace("(?<first>\\d+)-(\\d+)", "12-34", "$2-${first} $0 $10"), "34-12 12-34 120");
  EXPECT_EQ(replace("l", "l", "\\$1\\\\"), "$1\\");
  EXPECT_EQ(replace("l", "l", "$3"), "failed: the regular expression has no group 3");
  EXPECT_EQ(replace("l", "l", "$"), "failed: the regular expression has no group behind '$'");
  EXPECT_EQ(replace("l", "l", "${x}"), "failed: the regular expression has no group 'x'");
  EXPECT_EQ(replace("(?=G)", "a GmbH", "-"), "a -GmbH");
  EXPECT_EQ(replace("l++", "all", "-"), "a-");
}

TEST(Regex, SplitsAsJavaDoes) {
  const auto split = [](std::string_view pattern, std::string_view text, int64_t limit = 0) {
    return *Regex::compile(pattern)->split(text, limit);
  };
  EXPECT_EQ(split("\\s*,\\s*", "a , b,,c,,"), (Parts{"a", "b", "", "c"}));
  EXPECT_EQ(split("|", "a|b"), (Parts{"a", "|", "b"}));
  EXPECT_EQ(split("", "äb"), (Parts{"ä", "b"}));
  EXPECT_EQ(split(",", ",a"), (Parts{"", "a"}));
  EXPECT_EQ(split("x", "abc"), (Parts{"abc"}));
  EXPECT_EQ(split(",", ""), (Parts{""}));
  EXPECT_EQ(split(",", ","), Parts());
  EXPECT_EQ(split(".", "a.b"), Parts());
  EXPECT_EQ(split(",", "a,b,c", 2), (Parts{"a", "b,c"}));
  EXPECT_EQ(split(",", "a,b,,", -1), (Parts{"a", "b", "", ""}));
}

TEST(Regex, WrongAndLargePatternsAreDataErrors) {
  for (const std::string& pattern :
       {std::string("("), std::string("a{2,1}"), std::string("[z-a]"), std::string("(?<n"),
        std::string("\\"), std::string("["), std::string("[a"), std::string("[a&&"),
        std::string("\\p{Nonsense}"), std::string("\\p{"), std::string("\\u12"),
        std::string(5000, 'a'), std::string(2000, '(') + std::string(2000, ')'),
        std::string(2000, '[') + std::string(2000, ']')}) {
    const Result<Regex> regex = Regex::compile(pattern);
    ASSERT_FALSE(regex.ok()) << pattern;
    EXPECT_EQ(regex.error().kind, ErrorKind::data);
  }
}

TEST(Regex, HostileTextsEndInAnErrorInsteadOfAHang) {
  const std::string text = std::string(50'000, 'a') + "!";
  for (const std::string& pattern :
       {std::string("(a+)+b"), std::string("(a|a)*b"), std::string("(.*a){20}b"),
        std::string("(a*)*c"), std::string(200, 'a') + "?(a+)+b|(x+x+)+y"}) {
    const Result<bool> answer = Regex::compile(pattern)->matches_all(text);
    ASSERT_FALSE(answer.ok()) << pattern;
    EXPECT_EQ(answer.error().kind, ErrorKind::data);
  }
  EXPECT_TRUE(*Regex::compile("a*")->matches_all(std::string(size_t{4} << 20, 'a')));
  EXPECT_FALSE(
      Regex::compile("a")->replace(std::string(1000, 'a'), std::string(20'000, 'b'), false).ok());
}

TEST(Regex, ASearchFromManyPlacesIsBoundedAsAWhole) {
  const std::string text(size_t{1} << 20, 'a');
  for (const char* pattern : {"a*b|c", "a*(?=b)", "a*?b|c"}) {
    EXPECT_FALSE(Regex::compile(pattern)->found_in(text).ok()) << pattern;
    EXPECT_FALSE(Regex::compile(pattern)->replace(text, "", false).ok()) << pattern;
  }
}

TEST(Regex, LargeTextsWithOrdinaryPatternsAreFine) {
  const std::string text = std::string(500'000, 'x') + "error" + std::string(500'000, 'y');
  EXPECT_TRUE(*Regex::compile(".*error.*")->matches_all(text));
  EXPECT_FALSE(*Regex::compile(".*failure.*")->matches_all(text));
  EXPECT_TRUE(*Regex::compile("[a-z]+")->matches_all(text));
  EXPECT_EQ(Regex::compile("[xy]")->replace(text, "", false)->size(), 5U);
}

}  // namespace
}  // namespace drom::expr
