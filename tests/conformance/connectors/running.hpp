// What the files of the conformance suite share: a running engine around one connector, and the
// fixture that makes the connector and its queue.
#pragma once

#include <gtest/gtest.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/io_context.hpp>
#include <deque>
#include <mutex>
#include <set>
#include <stdexcept>

#include "conformance/connectors/connector.hpp"
#include "drom/connectors/mock.hpp"
#include "drom/rt/random.hpp"
#include "observe/counters.hpp"
#include "support/harness.hpp"
#include "support/slowdown.hpp"

namespace drom::conformance {

using std::chrono::seconds;

inline constexpr seconds kPatience{60};  // a bound for a broken build, no promise

struct Variant {
  std::function<void(Steps&)> steps;  // before mock:out
  std::string dead_letters;           // URI
  bool only_sends = false;            // nothing is taken from the connector
  std::string given_up;               // URI of a source whose messages go to mock:given-up
  std::string stall_after;            // a duration
};

// The end of a log that several threads write.
class LogEnd final : public Log {
 public:
  bool enabled(LogLevel) const override { return true; }
  void write(LogLevel, std::string_view category, std::string_view message) override {
    const std::lock_guard lock(mutex_);
    lines_.push_back(std::string(category) + ": " + std::string(message) + "\n");
    if (lines_.size() > 30) lines_.pop_front();
  }
  std::string text() const {
    const std::lock_guard lock(mutex_);
    std::string out;
    for (const std::string& line : lines_) out += line;
    return out;
  }

 private:
  mutable std::mutex mutex_;
  std::deque<std::string> lines_;
};

// An engine with two routes: `direct:send` into the connector, the connector into `mock:out`.
class Running {
 public:
  Running(Connector& connector, const std::string& queue, const Variant& setup = {}) {
    EngineOptions options;
    options.threads = connector.features().spreads ? kThreads : 1;
    options.log = log_;
    options.shutdown_timeout = seconds(20);
    Diagnostics problems;
    auto properties = connector.properties();
    if (!setup.stall_after.empty()) properties.emplace_back("drom.stallAfter", setup.stall_after);
    options.properties = load_properties(properties, {}, problems);
    app_ = std::make_unique<App>(std::move(options));
    app_->registry().per_thread([all = std::make_shared<Mocks>()](Registry& registry) {
      registry.bind("mocks", all);  // they lock
      registry.allow_copies(PartKind::component, "mock");
    });
    connector.prepare(app_->routes(), queue);
    Route& send = app_->routes().from("direct:send").route_id("send");
    send.on_exception("java.lang.Exception")
        .maximum_redeliveries(-1)
        .redelivery_delay(milliseconds(100));
    send.to(connector.sink(queue));
    Route& take = app_->routes().from(connector.source(queue)).route_id("take");
    if (!setup.dead_letters.empty())
      take.dead_letter_channel(setup.dead_letters, {{"useOriginalMessage", "true"}});
    take.auto_startup(!setup.only_sends);
    if (setup.steps) setup.steps(take);
    take.to("mock:out");
    if (!setup.given_up.empty()) app_->routes().from(setup.given_up).to("mock:given-up");
    if (!app_->build()) throw std::runtime_error(app_->engine().diagnostics().render());
    for (const RoutePlacement& route : engine().placement())
      if (route.route == "take") {
        EXPECT_EQ(route.threads, kThreads) << route.text();
      }
    const Result<void> started = engine().start_now();
    if (!started) throw std::runtime_error(started.error().message());
  }
  ~Running() { engine().stop_now(); }

  Engine& engine() { return app_->engine(); }
  Mock& out() { return mock("out"); }
  Mock& mock(const std::string& name) { return mocks(app_->registry()).get(name); }
  const RouteCounters& taken() { return engine().counters().routes().at("take"); }
  std::string said() const { return log_->text(); }

  void send(Value body, Headers headers = {}) {
    const Exchange sent =
        engine().send_now("direct:send", Exchange(Message{std::move(body), std::move(headers)}));
    EXPECT_FALSE(sent.failed()) << sent.error->message();
  }
  // All at once; `ended` counts those that have ended well.
  void send_beside(std::vector<std::string> bodies) {
    for (std::string& body : bodies)
      boost::asio::co_spawn(engine().io(), send_one(std::move(body)), boost::asio::detached);
  }
  size_t ended() const { return ended_; }
  bool until(const std::function<bool()>& ready) {
    return engine().drive_until(ready, slowed(kPatience));
  }
  bool until_out(size_t count) {
    return until([&] { return out().count() >= count; });
  }
  // A moment in which something unwanted would come.
  void look_on() {
    engine().drive_until([] { return false; }, milliseconds(300));
  }

 private:
  async<> send_one(std::string body) {
    Exchange exchange(Message{Value(std::move(body)), {}});
    const Exchange sent = co_await engine().send("direct:send", std::move(exchange));
    if (!sent.failed()) ++ended_;
  }

  std::shared_ptr<LogEnd> log_ = std::make_shared<LogEnd>();
  std::unique_ptr<App> app_;
  size_t ended_ = 0;
};

inline std::vector<std::string> texts(const Mock& mock) {
  std::vector<std::string> out;
  for (const Value& body : mock.bodies()) out.push_back(body.to_text());
  return out;
}

inline std::vector<std::string> numbered(const std::string& prefix, size_t count) {
  std::vector<std::string> out;
  for (size_t i = 0; i < count; ++i) out.push_back(prefix + std::to_string(i));
  return out;
}

inline std::set<std::string> set_of(const std::vector<std::string>& texts) {
  return {texts.begin(), texts.end()};
}

class ConnectorTest : public ::testing::TestWithParam<std::string> {
 protected:
  virtual std::string prefix() const { return "q"; }
  void SetUp() override {
    for (const auto& [name, make] : connectors())
      if (name == GetParam()) connector_ = make();
    ASSERT_TRUE(connector_);
    if (const auto missing = connector_->missing()) {
      if (std::getenv("DROM_CI")) FAIL() << *missing << ", but DROM_CI is";
      GTEST_SKIP() << *missing;
    }
    queue_ = prefix() + std::to_string(entropy_seed() % 1'000'000'000);
    connector_->create(queue_);
  }

  std::unique_ptr<Connector> connector_;
  std::string queue_;
};

// The cases on several threads are a test of their own, `conformance.threads`.
inline std::vector<std::string> names(bool Features::* promised,
                                      bool also_spread = std::getenv("DROM_CONFORMANCE_THREADS") !=
                                                         nullptr) {
  std::vector<std::string> out;
  for (const auto& [name, make] : connectors())
    if (make()->features().*promised && (also_spread || !make()->features().spreads))
      out.push_back(name);
  return out;
}

inline std::string name_of(const ::testing::TestParamInfo<std::string>& info) { return info.param; }

}  // namespace drom::conformance
