#include <gtest/gtest.h>

#include <random>

#include "drom/app.hpp"
#include "drom/base/json.hpp"
#include "drom/spi/data_format.hpp"
#include "spi/step_support.hpp"
#include "support/harness.hpp"

namespace drom {
namespace {

using namespace std::string_literals;

class Csv : public ::testing::Test {
 protected:
  Csv() { register_builtin(harness.registry()); }

  // "useMaps&delimiter=;": a name alone is true.
  static StepSpec clause(std::string_view options) {
    StepSpec out;
    out.name = "csv";
    while (!options.empty()) {
      const std::string one(options.substr(0, options.find('&')));
      const size_t equals = one.find('=');
      out.set(one.substr(0, equals), equals == std::string::npos ? "true" : one.substr(equals + 1));
      options.remove_prefix(std::min(options.size(), one.size() + 1));
    }
    return out;
  }
  std::unique_ptr<DataFormat> make(std::string_view options) {
    const FormatInfo& info = *harness.registry().format("csv");
    return info.make(clause_config(info.spec(), clause(options), harness), harness);
  }
  // The rows as JSON with single quotes, or the error.
  std::string read(std::string bytes, std::string_view options = "") {
    const Result<Value> rows = make(options)->unmarshal(Bytes(std::move(bytes)));
    std::string out = rows ? to_json(*rows) : rows.error().what;
    std::ranges::replace(out, '"', '\'');
    return out;
  }
  std::string write(std::string json, std::string_view options = "") {
    std::ranges::replace(json, '\'', '"');
    const Result<Value> text = make(options)->marshal(*parse_json(json));
    return text ? text->to_text() : text.error().what;
  }

  testing::Harness harness;
};

TEST_F(Csv, ReadsOneTableHoweverItWasExported) {
  for (const std::string& text :
       {"x,y\n1,ü"s, "x,y\r\n1,ü\r\n"s, "x,y\r1,ü\r"s, "\xEF\xBB\xBF\"x\",\"y\"\n1,\"ü\""s,
        "\nx,y\n\n,\n1,ü\n \n"s, "x,y,,\n1,ü,,\n"s, "x;y\n1;ü"s, "sep=;\nx;y\n1;ü"s,
        "\xFF\xFEx\0\t\0y\0\n\0\x31\0\t\0\xFC\0"s, "\xFE\xFF\0x\0|\0y\0\n\0\x31\0|\0\xFC"s})
    EXPECT_EQ(read(text, "useMaps"), "[{'x':'1','y':'ü'}]") << text;
}

TEST_F(Csv, NamesTheCauseAndTheLine) {
  EXPECT_EQ(read("a\r\nb\r\xFC"), "line 3: the text is not UTF-8");
  EXPECT_EQ(read("x\0,\0"s), "line 1: the text looks like UTF-16 without a byte order mark");
  EXPECT_EQ(read("\"a\nb\"\n\"c\nd"), "line 3: a quoted field is not closed");
  EXPECT_EQ(read("\"a\"b"), "line 1: a quoted field has text behind its closing quote");
  EXPECT_EQ(read("a,a", "useMaps"), "line 1: two columns are called 'a'");
  EXPECT_EQ(read("a,,b", "useMaps"), "line 1: column 2 has no name");
  EXPECT_EQ(read("Title\na,b", "useMaps"), "line 2: the row has 2 fields, the header has 1");
  EXPECT_EQ(read("Title\na;b\n1;2", "useMaps"), "line 2: the row has 2 fields, the header has 1");
  EXPECT_EQ(read(std::string(100'000, ',')), "line 1: the row has more than 100000 fields");
  EXPECT_EQ(read("a", "maxResultSize=9"), "line 1: the rows need more than 9 bytes");
}

TEST_F(Csv, ReadsFieldsByItsOptions) {
  EXPECT_EQ(read("a;b\n,\n\n007,=1"), "[['a;b'],['',''],['007','=1']]");
  EXPECT_EQ(read("1,5;2,5", "delimiter=auto"), "[['1,5','2,5']]");
  EXPECT_EQ(read("a\n\n#b", "ignoreEmptyLines=false&commentMarker=#"), "[['a'],['']]");
  EXPECT_EQ(read(" a , \" b\" ", "ignoreSurroundingSpaces"), "[['a',' b']]");
  EXPECT_EQ(read(" a ,\" b\",", "trim&trailingDelimiter"), "[['a','b']]");
  EXPECT_EQ(read("a\t\tN", "format=TDF&nullString=N"), "[['a','',null]]");
  EXPECT_EQ(read("~a,b~", "quote=~"), "[['a,b']]");
  EXPECT_EQ(read("~a,b~", "quote=~&quoteDisabled"), "[['~a','b~']]");
}

TEST_F(Csv, ReadsColumnsByItsOptions) {
  EXPECT_EQ(read("\"Title\na;b\n1", "useOrderedMaps&skipLines=1"), "[{'a':'1'}]");
  EXPECT_EQ(read("a\n1;2\n3", "useMaps"), "[{'a':'1;2'},{'a':'3'}]");
  EXPECT_EQ(read("1,2", "useMaps&header=p"), "line 1: the row has 2 fields, the header has 1");
  EXPECT_EQ(read("a\n1", "useMaps&header=p&skipHeaderRecord"), "[{'p':'1'}]");
  EXPECT_EQ(read("a\n1,2", "useMaps&ignoreExtraFields"), "[{'a':'1'}]");
  EXPECT_EQ(read(",,a\n1,2,3", "useMaps&allowMissingColumnNames"), "[{'':'2','a':'3'}]");
  const Value rows = *make("useMaps&ignoreHeaderCase")->unmarshal("ID\n1");
  EXPECT_EQ(make("header=id")->marshal(rows)->to_text(), "id\r\n1\r\n");
}

TEST_F(Csv, SkipsATitleThatCannotBeData) {
  for (const char* text :
       {"Stock\n\na,b\n1,2", "Stock;\nMay;\na;b\n1;2", "Stock, May\r\n\r\na;b\r\n1;2"})
    EXPECT_EQ(read(text, "useMaps"), "[{'a':'1','b':'2'}]") << text;
  EXPECT_EQ(read("Stock\na,b", "skipTitle"), "[['a','b']]");
  EXPECT_EQ(read("a\nb", "skipTitle"), "[['a'],['b']]");
  for (const std::string& result :
       {read("name\nDoe, J\nRoe, K", "useMaps"), read("a,\n1,2\n3,4", "useMaps"),
        read("Stock,\na,b", "useMaps&skipTitle=false")})
    EXPECT_EQ(result, "line 2: the row has 2 fields, the header has 1");
}

TEST_F(Csv, TakesNoRowsForATitle) {
  for (const char* text :
       {"part,\nK-7,\nK-8,gone\nK-9,late", "part,\nK-7,\n,\nK-8,gone\nK-9,", "name,\nAnn,ill\nBob,",
        "name,\nAnn,\nBob,ill", "name,\nAnn,\nBob,ill\nCy,ill", "name,\nAnn,ill",
        "name\nAnn\n\nDoe, J\nRoe", "name,,\nAnn,,\nBob,ill,May\nCy,,"})
    EXPECT_NE(read(text, "useMaps").find(" fields, the header has 1"), std::string::npos) << text;
  EXPECT_EQ(read("Staff,\nname,city\nAnn,Ulm", "useMaps"), "[{'name':'Ann','city':'Ulm'}]");
  EXPECT_EQ(read("Stock,\npart,note\nK-7,", "useMaps"), "[{'part':'K-7','note':''}]");
  EXPECT_EQ(read("Staff\n\nname,note\nAnn,", "useMaps"), "[{'name':'Ann','note':''}]");
  EXPECT_EQ(read("Stock,,\na,b,c\n", "useMaps"), "[]");
}

TEST_F(Csv, TakesTheDelimiterThatFitsBestOrNamesTheTie) {
  EXPECT_EQ(read("id;kg, net\n1;0,5", "useMaps"), "[{'id':'1','kg, net':'0,5'}]");
  EXPECT_EQ(read("id;x, y, z\n1;a, b, c", "useMaps"), "[{'id':'1','x, y, z':'a, b, c'}]");
  EXPECT_EQ(read("a;b;c,d\n1;2;x,y", "useMaps"), "[{'a':'1','b':'2','c,d':'x,y'}]");
  EXPECT_EQ(read("a,b,c;d\n1,2,x;y", "useMaps"), "[{'a':'1','b':'2','c;d':'x;y'}]");
  EXPECT_EQ(read("a\tb,c,d", "delimiter=auto"), "[['a','b,c,d']]");
  EXPECT_EQ(read("a,b;c\n1,2;3", "useMaps"), "line 1: the delimiter can be ',' or ';'");
  EXPECT_EQ(read("a;b,c,d", "delimiter=auto"), "line 1: the delimiter can be ',' or ';'");
}

TEST_F(Csv, DropsBlanksAroundColumnNames) {
  EXPECT_EQ(read("a ,b\xC2\xA0\n1, 2", "useMaps"), "[{'a':'1','b':' 2'}]");
  EXPECT_EQ(read("a, \"b\"\n1, \"x, y\"", "useMaps"), "[{'a':'1','b':'x, y'}]");
  EXPECT_EQ(read("a , b\n1,2", "useMaps&ignoreSurroundingSpaces=false"), "[{'a ':'1',' b':'2'}]");
  EXPECT_EQ(read("a, \"b\",c", "useMaps"), "line 1: a space stands before the quoted name 'b'");
}

TEST_F(Csv, TellsACutOffRowFromAShortOne) {
  for (const char* options : {"", "useMaps"})
    EXPECT_EQ(read("a,b\n1,2\n3", options),
              "line 3: the text ends within a row, after 1 of 2 fields");
  for (const std::string& rows :
       {read("a,b\n1,2\n3", "useMaps&allowShortLastRow"), read("a,b\n1,2\n3\n", "useMaps")})
    EXPECT_EQ(rows, "[{'a':'1','b':'2'},{'a':'3'}]");
  EXPECT_EQ(read("a,b\n1\n3", "useMaps"), "[{'a':'1'},{'a':'3'}]");
}

TEST_F(Csv, EndsAtCtrlZ) {
  for (const char* text : {"a\r\n1\r\n\x1A", "a\r\n1\x1A", "a\r\n1\r\n\x1A\r\n"})
    EXPECT_EQ(read(text, "useMaps"), "[{'a':'1'}]");
}

TEST_F(Csv, CapturesTheHeaderOfEachMessage) {
  StepSpec spec;
  spec.name = "unmarshal";
  spec.clauses = {clause("captureHeaderRecord")};
  Step step = harness.make_step(spec);
  Scope scope = harness.scope();
  for (const std::string name : {"a", "b"}) {
    Exchange exchange(Message{Value(name + "\n1"), {}});
    harness.run(run_one(step, exchange, scope));
    EXPECT_EQ(to_json(exchange.message.body), R"([["1"]])");
    const Value* const names = exchange.message.headers.find("CamelCsvHeaderRecord");
    ASSERT_TRUE(names);
    EXPECT_EQ(to_json(*names), "[\"" + name + "\"]");
  }
}

TEST_F(Csv, AlignsMapsByTheirKeys) {
  EXPECT_EQ(write("[{'a':1,'b':2},{'c':3,'a':4}]", "writeHeader"), "a,b,c\r\n1,2,\r\n4,,3\r\n");
  EXPECT_EQ(write("{'a':1,'b':2}", "header=b,a&skipHeaderRecord"), "2,1\r\n");
  EXPECT_EQ(write("[]", "header=a&recordSeparator=\\n"), "a\n");
  EXPECT_EQ(write("{'b':1}", "header=a&headerDisabled&recordSeparatorDisabled"), "1");
}

TEST_F(Csv, QuotesByItsOptions) {
  const std::string row = "[[1.10,null,'a','b,']]";
  EXPECT_EQ(write(row), "1.10,,a,\"b,\"\r\n");
  EXPECT_EQ(write(row, "quote=~&quoteMode=ALL&nullString=N"), "~1.10~,~N~,~a~,~b,~\r\n");
  EXPECT_EQ(write(row, "quote=~&quoteMode=NON_NUMERIC"), "1.10,,~a~,~b,~\r\n");
  EXPECT_EQ(write(row, "format=MYSQL"), "1.10\t\\N\ta\tb,\n");
  EXPECT_EQ(write("[[null]]"), "\"\"\r\n");
  EXPECT_EQ(write(row, "quoteDisabled"), "row 1: a field holds the delimiter or a line end");
  EXPECT_EQ(write(row, "maxResultSize=9"), "row 1: the text needs more than 9 bytes");
  EXPECT_EQ(write("[[],'a']"), "row 2: expected a list or a map, found text");
}

TEST_F(Csv, WritesFormulasAsText) {
  EXPECT_EQ(write("[['=1','@A','-1+A1',' +A']]"), "'=1,'@A,'-1+A1,' +A\r\n");
  EXPECT_EQ(write("[[-1,'-1.5','-1e3','+49 30','-']]"), "-1,-1.5,-1e3,+49 30,-\r\n");
  EXPECT_EQ(write("[['+1-555-0100','+49 (30) 1/2','-5%','-5 €','-2kg']]"),
            "+1-555-0100,+49 (30) 1/2,-5%,-5 €,-2kg\r\n");
  EXPECT_EQ(write("[['-1+NAME','+1 F(2)','-2|x']]"), "'-1+NAME,'+1 F(2),'-2|x\r\n");
  EXPECT_EQ(write("{'=1':2}", "writeHeader"), "'=1\r\n2\r\n");
  EXPECT_EQ(write("[['=1']]", "escapeFormulas=false"), "=1\r\n");
}

TEST_F(Csv, ReportsWrongOptionsAtLoadTime) {
  for (const char* options : {"delimiter=", "delimiter=\n", "quote=,", "escape=ab",
                              "quoteMode=NONE", "header=a,a", "nullString=a,b"}) {
    EXPECT_FALSE(make(options)) << options;
    EXPECT_TRUE(std::exchange(harness.problems, {}).has_errors()) << options;
  }
  EXPECT_TRUE(make("lazyLoad&captureHeaderRecord"));
  EXPECT_EQ(harness.problems.items().at(0).severity, Severity::warning);
}

constexpr const char* kDialects[] = {"",
                                     "delimiter=||",
                                     "delimiter=§",
                                     "commentMarker=N",
                                     "trailingDelimiter",
                                     "format=TDF",
                                     "format=MYSQL",
                                     "format=INFORMIX_UNLOAD",
                                     "format=POSTGRESQL_CSV",
                                     "format=EXCEL&quoteMode=NONE&escape=\\&commentMarker=N"};

std::string random_text(std::mt19937& random, size_t pieces_max) {
  constexpr const char* kPieces[] = {"n",  "N",  ",",  "|", "\"", "\\",
                                     "\r", "\n", "\t", " ", "§",  "°"};
  std::string out;
  for (size_t n = random() % pieces_max; n > 0; --n) out += kPieces[random() % std::size(kPieces)];
  return out;
}

TEST_F(Csv, ReadsBackRandomRows) {
  std::mt19937 random(1);
  for (const char* dialect : kDialects) {
    const auto format = make(dialect);
    for (int i = 0; i < 1000; ++i) {
      Value rows = List(random() % 4);
      for (Value& row : rows.list()) {
        row = List(1 + random() % 3);
        for (Value& field : row.list()) field = random_text(random, 5);
      }
      const Result<Value> again = format->unmarshal(*format->marshal(rows));
      ASSERT_EQ(again ? to_json(*again) : again.error().what, to_json(rows)) << dialect;
    }
  }
}

TEST_F(Csv, ReadsRandomTextOrNamesALine) {
  std::mt19937 random(2);
  const auto maps = make("useMaps");
  for (const char* dialect : kDialects) {
    const auto format = make(dialect);
    for (int i = 0; i < 1000; ++i) {
      const std::string text = random_text(random, 20);
      const Result<Value> rows = format->unmarshal(text);
      for (const Result<Value>& result : {rows, maps->unmarshal(text)})
        ASSERT_TRUE(result.ok() || result.error().what.starts_with("line ")) << text;
      if (!rows) continue;
      ASSERT_EQ(to_json(*format->unmarshal(*format->marshal(*rows))), to_json(*rows)) << dialect;
    }
  }
}

}  // namespace
}  // namespace drom
