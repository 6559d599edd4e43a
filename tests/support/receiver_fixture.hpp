// An engine on SQLite that also serves the receiver of its own HTTP calls, at any path below /got.
#pragma once

#include "chaos/http_io.hpp"
#include "support/engine_fixture.hpp"

namespace drom::testing {

class ReceiverTest : public ::testing::Test {
 protected:
  using Texts = std::vector<std::string>;

  ReceiverTest() {
    register_builtin(engine.registry());
    route("platform-http:/got?matchOnUriPrefix=true",
          "{to: 'mock:got'}, {removeHeaders: {pattern: '*'}}, {setBody: {constant: ok}}");
  }
  ~ReceiverTest() override { engine.stop_now(); }

  // `steps` is the inside of a YAML flow list, in which @ stands for the server.
  void route(const std::string& from, const std::string& steps) {
    yaml += "- from: {uri: '" + from + "', steps: [" + steps + "]}\n";
  }
  void bean(const std::string& members) { yaml += "- beans: [{" + members + "}]\n"; }
  // Returns the diagnostics.
  std::string build(const std::string& database_options = "") {
    yaml.insert(0, "- beans: [{name: db, type: drom.sqlite, properties: {file: ':memory:', " +
                       database_options + "}}]\n");
    for (size_t at = yaml.find('@'); at != std::string::npos; at = yaml.find('@'))
      yaml.replace(at, 1, "http://127.0.0.1:" + port->number);
    ContextSpec spec;
    read_yaml(yaml, "test.yaml", engine.registry(), spec, engine.diagnostics());
    engine.add(std::move(spec));
    engine.build();
    return engine.diagnostics().items().empty() ? "" : engine.diagnostics().render();
  }
  void start(const std::string& database_options = "") {
    const std::string problems = build(database_options);
    if (!problems.empty()) throw std::runtime_error(problems);
    const Result<void> started = engine.start_now();
    ASSERT_TRUE(started.ok()) << started.error().message();
  }
  Exchange send(const std::string& uri, const std::string& body, Headers headers = {}) {
    return engine.send_now(uri, Exchange(Message{Value(body), std::move(headers)}));
  }
  Mock& mock(std::string_view name) { return mocks(engine.registry()).get(name); }
  // Waits for `count` messages. Gives a header of each, or its body if `name` is empty.
  Texts got(size_t count, const std::string& name, std::string_view at = "got") {
    EXPECT_TRUE(
        engine.drive_until([&] { return mock(at).count() >= count; }, milliseconds(120'000)));
    Texts out;
    for (size_t i = 0; i < mock(at).count(); ++i) {
      const Message message = mock(at).received(i).message;
      const Value* const value = name.empty() ? &message.body : message.headers.find(name);
      out.emplace_back(value ? value->raw() : "");
    }
    return out;
  }

  struct Port final : PropertySource {
    std::optional<std::string> property(std::string_view key) const override {
      if (key == "drom.http.host") return "127.0.0.1";
      return key == "drom.http.port" ? std::optional(number) : std::nullopt;
    }
    std::optional<std::string> environment(std::string_view) const override { return {}; }
    std::string number = std::to_string(chaos::free_port());
  };

  std::string yaml;
  std::shared_ptr<Port> port = std::make_shared<Port>();
  std::shared_ptr<CapturedLog> log = std::make_shared<CapturedLog>();
  Engine engine{[this] {
    EngineOptions options;
    options.properties = port;
    options.log = log;
    options.manual_time = true;
    return options;
  }()};
};

}  // namespace drom::testing
