// The project's text tests give the same results under an observer, and their spans form trees.
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>

#include "drom/engine/engine.hpp"
#include "support/span_recorder.hpp"
#include "testing/text_tests.hpp"

namespace drom {
namespace {

TEST(ObservedTextTests, PassUnchanged) {
  namespace fs = std::filesystem;
  // Those of the durable stores wait long, and run only on request.
  const bool all = std::getenv("DROM_OBSERVE_ALL") != nullptr;  // lint: allow(environment) a test
  size_t spans = 0;
  for (const char* folder : {"tests/routes", all ? "src" : "src/eip"}) {
    for (const fs::directory_entry& entry :
         fs::recursive_directory_iterator(fs::path(DROM_SOURCE_DIR) / folder)) {
      const std::string file = entry.path();
      if (!file.ends_with("_test.yaml")) continue;
      std::deque<testing::SpanRecorder> recorders;
      const RouteTestReport report = run_route_tests(file, "", "", [&](Engine& engine) {
        ObserverBoard::of(engine.context()).add(recorders.emplace_back());
      });
      EXPECT_EQ(report.errors, "") << file;
      ASSERT_EQ(recorders.size(), report.results.size()) << file;
      for (size_t i = 0; i < recorders.size(); ++i) {
        const RouteTestResult& result = report.results[i];
        EXPECT_EQ(result.problems, std::vector<std::string>()) << file << ": " << result.name;
        EXPECT_EQ(recorders[i].problems(), "") << file << ": " << result.name;
        spans += recorders[i].spans.size();
      }
    }
  }
  EXPECT_GT(spans, 1000U);
}

}  // namespace
}  // namespace drom
