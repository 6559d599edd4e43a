// A whole engine with all plugins, on manual time, for tests that write their routes in YAML.
#pragma once

#include <gtest/gtest.h>

#include "drom/app.hpp"
#include "drom/connectors/mock.hpp"
#include "dsl/yaml_reader.hpp"
#include "support/harness.hpp"

namespace drom::testing {

class EngineTest : public ::testing::Test {
 protected:
  EngineTest() { register_builtin(engine.registry()); }

  // `steps` is the inside of a YAML flow list; `options` ends with a comma.
  void route(const std::string& id, const std::string& from, const std::string& steps,
             const std::string& options = "") {
    yaml += "- route: {id: " + id + ", " + options + " from: {uri: '" + from + "', steps: [" +
            steps + "]}}\n";
  }
  // Builds the routes and returns the diagnostics.
  std::string build() {
    ContextSpec spec;
    read_yaml(yaml, "test.yaml", engine.registry(), spec, engine.diagnostics());
    engine.add(std::move(spec));
    return engine.build() ? "" : engine.diagnostics().render();
  }
  void start() {
    const std::string problems = build();
    if (!problems.empty()) throw std::runtime_error(problems);
    ASSERT_TRUE(engine.start_now().ok());
    pass(milliseconds(1));
  }
  Exchange send(const std::string& uri, const std::string& body = "x") {
    return engine.send_now(uri, Exchange(Message{Value(body), {}}));
  }
  void pass(milliseconds time = milliseconds(10'000)) {
    engine.drive_until([] { return false; }, time);
  }
  Mock& mock(std::string_view name) { return mocks(engine.registry()).get(name); }
  // The bodies that a mock has received, separated by spaces.
  std::string bodies(std::string_view name) {
    std::string out;
    for (const Value& body : mock(name).bodies()) out += (out.empty() ? "" : " ") + body.to_text();
    return out;
  }

  std::string yaml;
  std::shared_ptr<CapturedLog> log = std::make_shared<CapturedLog>();
  Engine engine{[this] {
    EngineOptions options;
    options.log = log;
    options.manual_time = true;
    return options;
  }()};
};

}  // namespace drom::testing
