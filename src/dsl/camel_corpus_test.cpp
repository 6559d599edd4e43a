// Builds the route files and kamelets of public Camel projects, each alone and with `--stub '*'`.
// Nothing is started. They are read from DROM_CAMEL_CORPUS or shared/corpus/camel-yaml beside the
// repository; without them the test is skipped.
//
// tests/golden/camel_corpus.tsv lists the files that do not load: verdict, file, errors.
// DROM_GOLDEN_UPDATE=1 rewrites it and keeps the verdicts. A new line gets `lacking`; change that
// to `invalid` if Camel 4 refuses the file too.
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <set>

#include "drom/app.hpp"
#include "dsl/yaml_reader.hpp"
#include "dsl/yaml_templates.hpp"
#include "rt/files/text_file.hpp"
#include "spi/specs/route_template.hpp"

namespace drom {
namespace {

namespace fs = std::filesystem;

fs::path corpus() {
  if (const char* given = std::getenv("DROM_CAMEL_CORPUS")) return given;
  const fs::path repository(DROM_SOURCE_DIR);
  for (const fs::path& parent : {repository.parent_path(), repository.parent_path().parent_path()})
    if (fs::is_directory(parent / "shared/corpus/camel-yaml"))
      return parent / "shared/corpus/camel-yaml";
  return {};
}

// A kamelet is built only where it is used. Required parameters get their example.
RouteSpec user_of(const RouteTemplateSpec& kamelet, const std::string& text) {
  Diagnostics ignored;
  const YamlNode root = parse_yaml(text, nullptr, ignored).value_or(YamlNode());
  RouteSpec route;
  route.steps.emplace_back().name = "to";
  const bool target = kamelet.route.from.text("uri").starts_with("kamelet:source");
  (target ? route.from : route.steps[0]).set("uri", "seda:corpus");
  StepSpec& use = (target ? route.steps[0] : route.from).set("uri", "kamelet:" + kamelet.id);
  for (const TemplateParameter& parameter : kamelet.parameters) {
    if (!parameter.required || parameter.fallback) continue;
    const auto& example =
        below(root, {"spec", "definition", "properties", parameter.name, "example"});
    OptionText& value = use.parameters.emplace_back();
    value.name = parameter.name;
    value.text = example.text.empty() ? "1" : example.text;
  }
  return route;
}

// Empty if the file loads.
std::string errors_of(const fs::path& file, bool kamelet, std::vector<std::string> stubs) {
  EngineOptions options;
  options.will_start = false;
  options.stub_schemes = std::move(stubs);
  App app(std::move(options));
  const std::string text = file::read_text(file).value_or("");
  ContextSpec spec;
  read_yaml(text, file, app.registry(), spec, app.engine().diagnostics());
  if (kamelet && !spec.templates.empty()) spec.routes.push_back(user_of(*spec.templates[0], text));
  app.engine().add(std::move(spec));
  app.build();
  std::string out;
  for (const Diagnostic& item : app.engine().diagnostics().items()) {
    EXPECT_NE(item.code, "E0406") << "a step of Camel is called unknown: " << item.what;
    const std::string error = item.code + " " + item.what.substr(0, item.what.find('\n'));
    if (item.severity == Severity::error && out.find(error) == std::string::npos)
      out += (out.empty() ? "" : " | ") + error;
  }
  return out;
}

TEST(CamelCorpus, LoadsWithStubsExceptForTheListedFiles) {
  if (corpus().empty())
    GTEST_SKIP() << "set DROM_CAMEL_CORPUS to a folder with route/ and kamelet/";
  const std::string list = DROM_SOURCE_DIR "/tests/golden/camel_corpus.tsv";
  const std::string expected = file::read_text(list).value_or("");
  std::string actual;
  for (const auto& [kind, percent] : {std::pair<std::string, int>{"route", 95}, {"kamelet", 85}}) {
    int loaded = 0;
    int unaided = 0;
    int valid = 0;
    for (const fs::path& file : std::set<fs::path>(fs::directory_iterator(corpus() / kind), {})) {
      const std::string error = errors_of(file, kind == "kamelet", {"*"});
      unaided += error.empty() && errors_of(file, kind == "kamelet", {}).empty() ? 1 : 0;
      const std::string name = "\t" + kind + "/" + file.filename().string() + "\t";
      const bool invalid = expected.find("invalid" + name) != std::string::npos;
      if (!error.empty()) actual += (invalid ? "invalid" : "lacking") + name + error + "\n";
      loaded += error.empty() ? 1 : 0;
      valid += error.empty() || !invalid ? 1 : 0;
    }
    std::printf("%s: %d of %d valid files load, %d without stubs\n", kind.c_str(), loaded, valid,
                unaided);
    EXPECT_GT(valid, 0) << kind;
    EXPECT_GE(loaded * 100, valid * percent) << kind;
  }
  if (std::getenv("DROM_GOLDEN_UPDATE")) {
    EXPECT_TRUE((std::ofstream(list) << actual).good()) << list;
  } else {
    EXPECT_EQ(actual, expected) << "if this is intended, run with DROM_GOLDEN_UPDATE=1";
  }
}

}  // namespace
}  // namespace drom
