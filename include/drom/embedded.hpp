// An engine on a thread of its own, inside a program that keeps its main(), flags, signals, logger and locale.
//
//   drom::Embedded engine({.properties = {{"drom.management.port", "9090"}}});
//   engine.app().routes().from("direct:order").to("log:orders");
//   engine.start().value();
//   drom::Exchange done = engine.send("direct:order", "tea").get();
//
// Fill app() before start(). All other members are for any thread.
#pragma once

#include <future>

#include "drom/drom.hpp"
#include "drom/spi/off_loop.hpp"

namespace drom {

struct EmbeddedOptions {
  // As -D sets them. The environment is read too, and application.properties of `property_folders`.
  std::vector<std::pair<std::string, std::string>> properties = {};
  std::vector<std::string> property_folders = {};
  // Several threads call it. Null: text lines on standard error.
  std::function<void(LogLevel level, std::string_view category, std::string_view message)> log = {};
  LogLevel log_level = LogLevel::info;
  // These three as in EngineOptions.
  size_t threads = 1;
  milliseconds shutdown_timeout{30'000};
  milliseconds blocking_limit{500};
  // While so many sends have not ended, a further one fails with the kind transient.
  size_t sends_max = 10'000;
};

class Embedded {
 public:
  // An Exchange, a Message, or a body that Value::of() takes. An event brings its type and key.
  // NOLINTBEGIN(google-explicit-constructor)
  struct Input {
    Input(Exchange whole) : exchange(std::move(whole)) {}
    Input(Message message) : exchange(std::move(message)) {}
    template <class T>
    Input(const T& body) {
      try {
        cpp_detail::put_body(exchange, body, true);
      } catch (...) {
        refuse();
      }
    }
    Exchange exchange;
    std::optional<Error> refusal;  // of the conversion; the send ends with it

   private:
    void refuse();
  };
  // NOLINTEND(google-explicit-constructor)

  explicit Embedded(const EmbeddedOptions& options = {});
  ~Embedded();  // as stop(); not for a function that the engine calls
  Embedded(const Embedded&) = delete;
  Embedded& operator=(const Embedded&) = delete;

  App& app();
  // Builds the routes, opens the management port, and returns when they run. It waits for their databases; after
  // `timeout` it stops the engine. Mistakes in the routes give the kind config. An engine starts only once.
  Result<void> start(milliseconds timeout = std::chrono::minutes(1));
  // Finishes the messages that were accepted, and refuses others with the kind cancelled. The error says why the
  // engine has stopped by itself, or that the shutdown timeout has passed. In a function that the engine calls, it
  // only begins the stop.
  Result<void> stop();
  // False also if the engine has stopped by itself.
  bool running() const;

  // Each send ends exactly once, with the exchange as its target has left it; errors are on it. Sends to one URI
  // with the same Exchange::key run one after the other, and others at the same time. On an event loop of the
  // engine, where get() would never return, the form with a future fails.
  [[nodiscard]] std::future<Exchange> send(std::string uri, Input input);
  // `done` runs on the event loop and must not block; for a refusal, it can run before send() returns. Its error is logged.
  using Done = cpp_detail::Callback<void(Exchange)>;
  void send(std::string uri, Input input, Done done);
  // Resumes on the executor of the calling coroutine. Cancelling that does not end the wait.
  async<Exchange> async_send(std::string uri, Input input);

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace drom
