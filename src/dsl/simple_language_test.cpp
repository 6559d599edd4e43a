#include "support/language_fixture.hpp"

namespace drom {
namespace {

struct SimpleLanguage : testing::LanguageTest {
  SimpleLanguage() : LanguageTest("simple") {}
};

TEST_F(SimpleLanguage, HashesAndSigns) {
  check("abc", {{"${hash(${body})}",
                 R"("ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad")"},
                {"${hash(${body}, MD5, base64)}", R"("kAFQmDzST7DWlj99KOF/cg==")"},
                {"${hash(007).substring(0,8)}", R"("629f4cf9")"},
                {"${hash(${header.no})}", "null"},
                {"${hash(a,CRC)}", "refused: unknown hash algorithm"},
                {"${base64Encode()} ${base64Decode(YWI)}", R"("YWJj ab")"}});
  // RFC 4231, test case 2.
  check("what do ya want for nothing?",
        {{"${hmac(${body},Jefe)}",
          R"("5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843")"},
         {"${hmac(${body},${header.no})}", "data: the key of hmac() is empty"}});
  check(Value(), {{"${secureEquals(v=,v=${hmac(${body},k)})}", "false"},
                  {"${secureEquals(${header.no},${body})}", "false"},
                  {"${secureEquals(01,1)} ${secureEquals(ab,ac)} ${secureEquals(ab,ab)}",
                   R"("false false true")"}});
}

TEST_F(SimpleLanguage, ReadsWhatCamelFindsByReflection) {
  check("a\r\nb\n",
        {{"${exchange.pattern} ${exchange.getIn().getHeader('tenant')} ${exchange.properties[n]}",
          R"("InOnly acme 5")"},
         {"${exchange.nope}", "refused: the exchange has no 'nope'"},
         {"${type:org.apache.camel.Exchange.SPLIT_INDEX}", R"("CamelSplitIndex")"},
         {"${type:com.acme.A.B}", "refused: the Java constant"},
         {"${body.lines()}", R"(["a","b"])"},
         {"${body.class.simpleName} ${camelContext.name}", R"("String node1")"}});
  check(R"({"a":[1,2]})", {{"${body.count}${body.class}${body.lines}", R"("")"},
                           {"${simpleJsonpath(a[last])}", "2"}});
}

TEST_F(SimpleLanguage, EditsCopiesOutsideOfAScript) {
  check(List{"a", "b"}, {{"${listAdd(c)}${listRemove(a)}${listRemove(1)}${body.size()}",
                          R"("[\"a\",\"b\",\"c\"][\"b\"][\"a\"]2")"},
                         {"${mapRemove(${mapAdd(${map(a,1)},b,x)},a)}", R"({"b":"x"})"},
                         {"${shuffle()}", R"(["b","a"])"},
                         {"${setHeader(a,1)}", "data: setHeader() and setVariable() work only"}});
}

TEST_F(SimpleLanguage, QuotesAndAsserts) {
  check("a\"b", {{"${safeQuote()}", R"("\"a\\\"b\"")"},
                 {"${assert(${body} startsWith 'x','bad')}", "data: bad"},
                 {"${iif(${body} in 'x,y',1,2)}", "2"},
                 {"${throwException('boom')}", "data: boom"}});
}

TEST_F(SimpleLanguage, HasLocalValuesAndFunctions) {
  check(" ab ", {{"$init{ $a := 'x;'; $f ~:= ${trim()} ~> ${uppercase()}; }init$ $a $f() $f($a) $b",
                  R"("x; AB X; $b")"},
                 {"$init{ a = 1 }init$", "refused: this is no definition"}});
}

TEST_F(SimpleLanguage, HasOptions) {
  check(" ab ", {{"${body}", R"("ab")", {{"trimResult", "true"}}},
                 {"${body}", "refused: 'nested' would run", {{"nested", "true"}}},
                 {"${load(nope.txt?optional=true)}", "null"},
                 {"${originalBody}", "null"}});
  EXPECT_NE(problems.render().find("allowUseOriginalMessage"), std::string::npos);
}

TEST_F(SimpleLanguage, HasABudget) {
  exchange.properties.set("text", std::string(1'000'000, 'x'));
  check(Value(), {{"${filter(${range(99999)},${concat(${exchangeProperty.text},a)} == 'b')}",
                   "data: the expression needs too many steps"}});
}

}  // namespace
}  // namespace drom
