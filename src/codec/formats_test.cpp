// Limits and load errors of the data formats. Their results are tested in tests/routes.
#include "support/formats.hpp"

#include <gtest/gtest.h>

namespace drom {
namespace {

using ::testing::IsSubstring;

// Each # becomes the number of the repetition.
std::string repeated(std::string_view text, int count) {
  std::string out;
  for (int i = 0; i < count; ++i)
    for (const char c : text) out += c == '#' ? std::to_string(i) : std::string(1, c);
  return out;
}

std::string shop() {
  return "descriptorSet=" DROM_SOURCE_DIR "/tests/routes/schemas/shop.desc&instanceClass=";
}

TEST(Formats, StopAtTheirLimits) {
  const std::array<std::string, 4> cases[] = {
      {"jacksonXml", "", repeated("<a>", 100'000), "256 nested elements"},
      {"jacksonXml", "", "<a" + repeated(" a#=''", 100'000) + "/>", "1000 attributes"},
      {"jacksonXml", "", "<a" + repeated(" xmlns:a#='u'", 10'000) + "/>", "1000 namespaces"},
      {"jacksonXml", "", "<a>" + repeated("<a#/>", 110'000) + "</a>", "different names"},
      {"jacksonXml", "maxResultSize=1024", "<a>" + repeated("<b/>", 4) + "</a>", "4 nodes"},
      {"yaml", "", repeated("[", 100'000), "deeper than 256"},
      {"yaml", "maxAliasesForCollections=999", "- &a x\n" + repeated("- &a [*a]\n", 300),
       "deeper than 256"},
      {"yaml", "", "- &a x\n" + repeated("- &a [*a, *a]\n", 25), "result needs more"},
      {"yaml", "", repeated("%TAG !a#! x\n", 101), "directives"},
      {"avro", R"(schema={"type":"array","items":"null"})", "\xFE\xFF\xFF\xFF\x7F",
       "result needs more"},
      {"avro", R"(schema={"type":"record","name":"A","fields":[{"name":"a","type":"A"}]})", "",
       "deeper than 256"},
      {"protobuf", shop() + "Order&maxResultSize=1KB", repeated("\x1A\x02\x10\x01", 20),
       "result needs more"},
  };
  testing::Formats formats;
  for (const auto& [name, options, input, error] : cases) {
    if (!formats.has(name)) continue;
    const Result<Value> read = formats.make(name, options)->unmarshal(Bytes(input));
    EXPECT_PRED_FORMAT2(IsSubstring, error, read ? "" : read.error().what);
  }
}

TEST(Formats, RefuseWrongOptionsWhenTheyLoad) {
  const std::array<std::string, 3> cases[] = {
      {"json", "enableFeatures=UNWRAP_ROOT_VALUE", "'UNWRAP_ROOT_VALUE' is not supported"},
      {"json", "collectionType=java.util.HashSet", "HashSet"},
      {"base64", "lineSeparator=\\n", "letter of base64"},
      {"jacksonXml", "rootName=1", "not an XML name"},
      {"yaml", "unmarshalType=org.Order", "org.Order"},
      {"avro", "", "needs a schema"},
      {"avro", "schema=none.avsc", "no schema file"},
      {"avro", R"(schema={"type":"array","items":"Item"})", "$.items: unknown type 'Item'"},
      {"avro", R"(schema={"type":"fixed","name":"A","size":-2})", "$.size"},
      {"protobuf", shop() + "shop.Ordr", "did you mean 'shop.Order'"},
      {"protobuf", "instanceClass=A&descriptorSet=" DROM_SOURCE_DIR "/LICENSE",
       "not a descriptor set"},
  };
  for (const auto& [name, options, error] : cases) {
    testing::Formats formats;
    if (!formats.has(name)) continue;
    EXPECT_FALSE(formats.make(name, options)) << options;
    EXPECT_PRED_FORMAT2(IsSubstring, error, formats.harness.problems.render());
  }
}

}  // namespace
}  // namespace drom
