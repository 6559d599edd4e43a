// Serves platform-http endpoints as the engine does, and talks to them: by bytes, or by http
// producers.
#pragma once

#include <gtest/gtest.h>

#include "drom/app.hpp"
#include "net/http/server/server.hpp"
#include "support/endpoints.hpp"
#include "support/raw_http.hpp"

namespace drom::http {

using drom::testing::Harness;
using drom::testing::make_endpoint;
using drom::testing::Options;
using drom::testing::RawClient;
using drom::testing::RawReply;
using drom::testing::try_endpoint;

// Runs a consumer as the engine does: polls, lets `work` act, settles. Ends when the consumer
// stops.
inline async<> serve(Consumer& consumer, std::function<Outcome(Exchange&)> work, bool& stopping) {
  Result<void> opened = co_await consumer.open();
  DROM_ASSERT(opened);
  while (true) {
    Result<Batch> batch = co_await consumer.poll(10);
    if (batch->empty() && stopping) break;
    std::vector<Receipt> receipts;
    for (Exchange& exchange : *batch) {
      const Outcome outcome = work(exchange);
      receipts.push_back(Receipt{std::move(exchange), outcome});
    }
    const Result<void> settled = co_await consumer.settle(std::move(receipts));
    EXPECT_TRUE(settled.ok());
  }
  co_await consumer.close();
}

class PlatformHttp : public ::testing::Test {
 protected:
  PlatformHttp() {
    harness.property_map["drom.http.host"] = "127.0.0.1";
    harness.property_map["drom.http.port"] = "0";
    register_builtin(harness.registry());
  }
  ~PlatformHttp() override {
    stop();
    consumers.clear();
    harness.stop();
  }
  void add(const Options& options, std::function<Outcome(Exchange&)> work) {
    endpoints.push_back(make_endpoint(harness, "platform-http", options));
    Result<std::unique_ptr<Consumer>> made = endpoints.back()->make_consumer();
    ASSERT_TRUE(made) << made.error().message();
    consumers.push_back(std::move(*made));
    works.push_back(std::move(work));
  }
  void start() {
    const Result<void> started = harness.start();
    ASSERT_TRUE(started) << started.error().message();
    server = *HttpServer::of(harness);
    for (size_t i = 0; i < consumers.size(); ++i)
      harness.spawn(serve(*consumers[i], works[i], stopping));
    harness.settle();
  }
  void stop() {
    stopping = true;
    for (auto& consumer : consumers) consumer->stop();
    harness.settle();
    harness.advance(milliseconds(100));
  }
  RawReply ask(std::string_view text) { return RawClient(harness, server->port()).ask(text); }
  std::string url(const std::string& path) const {
    return "http://127.0.0.1:" + std::to_string(server->port()) + path;
  }
  // Sends through an http producer; the exchange holds what came back.
  Exchange send(const Options& options, Message message) {
    endpoints.push_back(make_endpoint(harness, "http", options));
    Result<std::unique_ptr<Producer>> made = endpoints.back()->make_producer();
    EXPECT_TRUE(made.ok()) << (made.ok() ? "" : made.error().message());
    Exchange exchange(std::move(message), ExchangePattern::in_out);
    if (!made) return exchange;
    drom::testing::send(harness, **made, exchange);
    return exchange;
  }

  Harness harness;
  std::vector<std::unique_ptr<Endpoint>> endpoints;
  std::vector<std::unique_ptr<Consumer>> consumers;
  std::vector<std::function<Outcome(Exchange&)>> works;
  HttpServer* server = nullptr;
  bool stopping = false;
};

}  // namespace drom::http
