// An engine under a recording observer, which can be restarted on the same database.
#pragma once

#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>

#include "config/test_support.hpp"
#include "drom/app.hpp"
#include "drom/connectors/mock.hpp"
#include "dsl/yaml_reader.hpp"
#include "support/harness.hpp"
#include "support/span_recorder.hpp"

namespace drom::testing {

class SpansTest : public ::testing::Test {
 protected:
  SpansTest() { std::filesystem::create_directories(folder_); }
  ~SpansTest() override {
    engine.reset();
    std::filesystem::remove_all(folder_);
  }
  void TearDown() override {
    if (engine) engine->stop_now();
    if (seen.needs_ids) {
      EXPECT_EQ(seen.problems(), "");
    }
  }

  void route(const std::string& id, const std::string& from, const std::string& steps,
             const std::string& options = "") {
    yaml += "- route: {id: " + id + ", " + options + " from: {uri: '" + from + "', steps: [" +
            steps + "]}}\n";
  }
  // `beans` begins with a comma.
  void database(const std::string& beans = "", const std::string& options = "") {
    yaml += "- beans: [{name: db, type: drom.sqlite, properties: {" + options + " file: '" +
            (folder_ / "test.db").string() +
            "', init: 'create table if not exists t (v text primary key)'}}" + beans + "]\n";
  }
  void build(size_t threads = 1) {
    if (engine) engine->stop_now();
    engine.reset();
    EngineOptions options;
    options.properties = properties;
    options.log = log;
    options.manual_time = true;
    options.seed = 1;
    options.threads = threads;
    engine.emplace(std::move(options));
    register_builtin(engine->registry());
    if (add_parts) add_parts(engine->registry());
    ContextSpec spec;
    read_yaml(yaml, "test.yaml", engine->registry(), spec, engine->diagnostics());
    engine->add(std::move(spec));
    if (!engine->build()) throw std::runtime_error(engine->diagnostics().render());
  }
  void start(bool observed = true) {
    build();
    if (observed) board().add(seen);
    if (before_start) before_start();
    const Result<void> started = engine->start_now();
    if (!started) throw std::runtime_error(started.error().message());
    pass(milliseconds(1));
  }
  Exchange send(const std::string& uri, Value body = "x", Headers headers = {}) {
    return engine->send_now(uri, Exchange(Message{std::move(body), std::move(headers)}));
  }
  void pass(milliseconds time = milliseconds(3'000)) {
    engine->drive_until([] { return false; }, time);
  }
  ObserverBoard& board() { return ObserverBoard::of(engine->context()); }
  Mock& mock(std::string_view name) { return mocks(engine->registry()).get(name); }
  void without_steps() {
    seen.only = [](const StepPlace& place) { return place.level != SpanLevel::step; };
  }

  std::string yaml;
  std::shared_ptr<MapProperties> properties = std::make_shared<MapProperties>();
  std::shared_ptr<Log> log = std::make_shared<CapturedLog>();
  std::function<void(Registry&)> add_parts;
  std::function<void()> before_start;
  SpanRecorder seen;
  std::optional<Engine> engine;

 private:
  std::filesystem::path folder_ =
      std::filesystem::temp_directory_path() / ("drom-spans-" + std::to_string(getpid()));
};

}  // namespace drom::testing
