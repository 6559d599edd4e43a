#include <cmath>

#include "drom/base/json.hpp"
#include "support/eip_fixture.hpp"
#include "support/formats.hpp"
#include "support/pieces.hpp"

namespace drom {
void register_json_lines_format(Registry& registry);
}  // namespace drom

namespace drom::testing {
namespace {

std::string records_of(std::string text, const std::string& options = "") {
  const Result<Value> read =
      Formats().make("jsonLines", options)->unmarshal(Bytes(std::move(text)));
  return read ? to_json(*read) : read.error().what;
}

TEST(JsonLines, ReadsWhatToolsWrite) {
  EXPECT_EQ(records_of("1\r\n\x1A"), "[1]");
  EXPECT_EQ(records_of("\uFEFF{\"a\":1.10}\r\n\r\n \t\n[2]\n\uFEFFnull\n\"x\u2028\u0085\""),
            "[{\"a\":1.10},[2],null,\"x\u2028\u0085\"]");
  EXPECT_EQ(records_of(std::string("\xFF\xFE"
                                   "1\0\r\0\n\0"
                                   "2\0",
                                   10)),
            "[1,2]");
  EXPECT_EQ(records_of(""), "[]");
}

TEST(JsonLines, NamesTheLineOfAMistake) {
  EXPECT_EQ(records_of("1\r\n\r\n{\"a\":"),
            "line 3: not valid JSON: the text ends too early at byte 5");
  EXPECT_EQ(records_of("1\n{}{}\n"),
            "line 2: not valid JSON: something follows the value at byte 2");
}

TEST(JsonLines, LimitsAllRecordsTogether) {
  std::string text;
  for (int i = 0; i < 100; ++i) text += "0\n";
  EXPECT_EQ(records_of(text, "maxResultSize=1KB"),
            "the records need more than 1024 bytes of memory");
}

TEST(JsonLines, EndsEveryLineThatItWrites) {
  const std::unique_ptr<DataFormat> format = Formats().make("jsonLines");
  EXPECT_EQ(*format->marshal(*parse_json(R"([{"a":"x\ny"},[1],null])")),
            Value("{\"a\":\"x\\ny\"}\n[1]\nnull\n"));
  EXPECT_EQ(*format->marshal(Object()), Value("{}\n"));
  EXPECT_EQ(*format->marshal(List()), Value(""));
  EXPECT_FALSE(format->marshal(List{std::nan("")}).ok());
}

class JsonLinesStream : public EipTest {
 protected:
  JsonLinesStream() { register_json_lines_format(harness.registry()); }
  static StepSpec lines(std::string name) {
    StepSpec out = step(std::move(name));
    out.clauses.push_back(step("jsonLines").set("lazyLoad", "true"));
    return out;
  }
  // The steps stay alive, because a lazy stream refers to their formats.
  Exchange through(const std::vector<StepSpec>& specs, std::vector<std::string> chunks) {
    source = std::make_shared<Pieces>(std::move(chunks));
    std::vector<Step> steps;
    for (const StepSpec& spec : specs) steps.push_back(make(spec));
    pipeline = std::make_unique<Pipeline>(std::move(steps));
    Batch batch;
    batch.push_back(streamed(source));
    Scope scope = harness.scope();
    harness.run(pipeline->run(batch, scope));
    return std::move(batch.front());
  }
  std::shared_ptr<Pieces> source;
  std::unique_ptr<Pipeline> pipeline;
};

TEST_F(JsonLinesStream, GivesASplitEachRecordAsItArrives) {
  std::string seen;
  StepSpec split =
      step("split", {call([&](Exchange& part) {
             seen += to_json(part.message.body) + "@" + std::to_string(source->reads) + " ";
           })});
  split.set("expression", simple("${body}")).set("streaming", "true");
  const Exchange out = through({lines("unmarshal"), split}, {"[1]\r\n[2]\r\n[", "3]\r", "\n\n[4"});
  EXPECT_EQ(seen, "[1]@1 [2]@3 [3]@4 ");
  ASSERT_TRUE(out.failed());
  EXPECT_NE(out.error->what.find("line 5: not valid JSON"), std::string::npos) << out.error->what;
}

TEST_F(JsonLinesStream, WritesEachRecordAsItArrives) {
  const Exchange out =
      through({lines("unmarshal"), lines("marshal")}, {"[ 1 ]\n[", " 2", " ]\n\n3"});
  ASSERT_TRUE(out.message.stream);
  EXPECT_EQ(out.message.headers.text("Content-Type"), "application/x-ndjson");
  EXPECT_EQ(*harness.run(out.message.stream->next()), "[1]\n");
  EXPECT_EQ(source->reads, 1U);
  EXPECT_EQ(*harness.run(next_block(*out.message.stream, 100)), "[2]\n3\n");
}

TEST_F(JsonLinesStream, FailsItsReaderAtABadRecord) {
  const Exchange out = through({lines("unmarshal"), lines("marshal")}, {"1\n", "x\n"});
  EXPECT_TRUE(
      harness.run(next_block(*out.message.stream, 100)).error().what.starts_with("line 2: "));
}

TEST_F(JsonLinesStream, GivesAStepTheWholeText) {
  const Exchange out = through({lines("unmarshal"), lines("marshal"), append("!")}, {"[ 1 ]\n2"});
  EXPECT_EQ(out.message.body, Value("[1]\n2\n!"));
}

}  // namespace
}  // namespace drom::testing
