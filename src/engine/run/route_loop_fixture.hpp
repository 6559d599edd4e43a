// Drives a RouteLoop by hand: a source that gives what the test offers, and steps that wait until
// the test lets them go. Shared by the tests of the loop.
#pragma once

#include <gtest/gtest.h>

#include <deque>
#include <map>
#include <set>

#include "engine/run/route_loop.hpp"
#include "rt/wait_list.hpp"
#include "support/harness.hpp"

namespace drom::loop_test {

using testing::Harness;

// What the test and the consumer share; the loop owns the consumer itself.
struct Source {
  ConsumerTraits traits;
  std::deque<Result<Batch>> polls;
  std::deque<Result<void>> opens;    // empty: opening works
  std::vector<std::string> settled;  // "body:outcome"
  std::vector<size_t> asked;         // how many each poll() wanted at most
  std::set<std::string> unwanted;    // bodies that must not begin any more
  int opened = 0, closed = 0, stops = 0;
  bool stopped = false;
  bool slow_open = false;    // until the test says otherwise
  milliseconds patience{0};  // poll() waits so long before it fails
  Result<void> settle_answer;
  std::unique_ptr<Alarm> alarm;

  void offer(std::initializer_list<std::pair<const char*, const char*>> bodies_and_keys) {
    Batch batch;
    for (const auto& [body, key] : bodies_and_keys) {
      batch.emplace_back(Message{Value(body), {}});
      batch.back().key = key;
    }
    polls.emplace_back(std::move(batch));
    alarm->ring();
  }
};

class FakeConsumer final : public Consumer {
 public:
  explicit FakeConsumer(Source& source) : source_(source) {}
  ConsumerTraits traits() const override { return source_.traits; }
  async<Result<void>> open() override {
    ++source_.opened;
    while (source_.slow_open) co_await source_.alarm->wait(milliseconds::max());
    source_.stopped = false;
    if (source_.opens.empty()) co_return Result<void>();
    Result<void> answer = source_.opens.front();
    source_.opens.pop_front();
    co_return answer;
  }
  async<Result<Batch>> poll(size_t max) override {
    source_.asked.push_back(max);
    while (source_.polls.empty() && !source_.stopped)
      co_await source_.alarm->wait(milliseconds::max());
    if (source_.stopped && (!source_.traits.internal || source_.polls.empty())) co_return Batch();
    Result<Batch> out = std::move(source_.polls.front());
    source_.polls.pop_front();
    if (!out.ok() && source_.patience.count() > 0) co_await source_.alarm->wait(source_.patience);
    co_return out;
  }
  async<Result<void>> settle(std::vector<Receipt> receipts) override {
    for (const Receipt& receipt : receipts) {
      const char* outcome = receipt.outcome == Outcome::done     ? "done"
                            : receipt.outcome == Outcome::failed ? "failed"
                                                                 : "released";
      source_.settled.push_back(receipt.exchange.message.body.to_text() + ":" + outcome);
    }
    co_return source_.settle_answer;
  }
  bool wants(const Exchange& exchange) const override {
    return !source_.unwanted.contains(exchange.message.body.to_text());
  }
  void stop() override {
    ++source_.stops;
    source_.stopped = true;
    source_.alarm->ring();
  }
  async<> close() override {
    ++source_.closed;
    co_return;
  }

 private:
  Source& source_;
};

// A step that waits until the test lets the exchange with that body go.
class Gate final : public AsyncProcessor {
 public:
  explicit Gate(Clock& clock) : clock_(clock) {}
  async<> run(Batch& batch, Scope&) override {
    for (Exchange& exchange : batch) {
      const std::string body = exchange.message.body.to_text();
      running.push_back(body);
      if (open) continue;
      auto& alarm = waiting_[body];
      alarm = clock_.make_alarm();
      co_await alarm->wait(milliseconds::max());
      const auto fails = failures.find(body);
      if (fails != failures.end()) exchange.fail(Error(fails->second, "asked to fail"));
    }
  }
  void let(const std::string& body) { waiting_.at(body)->ring(); }
  std::vector<std::string> running;
  std::map<std::string, ErrorKind> failures;
  bool open = false;

 private:
  Clock& clock_;
  std::map<std::string, std::unique_ptr<Alarm>> waiting_;
};

// A send that takes whole batches and ends an exchange when the test says so.
class Window final : public AsyncProcessor {
 public:
  explicit Window(Clock& clock) : clock_(clock) {}
  bool pipelines() const override { return true; }
  async<> run(Batch& batch, Scope&) override {
    std::string sent;
    for (Exchange& exchange : batch) sent += exchange.message.body.to_text() + " ";
    calls.push_back(sent);
    for (Exchange& exchange : batch) {
      const std::string body = exchange.message.body.to_text();
      while (!open && !ended_.contains(body)) co_await changed_.wait(clock_, milliseconds::max());
      const auto fails = failures.find(body);
      if (fails == failures.end()) continue;
      exchange.fail(Error(fails->second, "asked to fail"));
      failures.erase(fails);
      ended_.erase(body);
    }
  }
  void end(const std::string& body) {
    ended_.insert(body);
    changed_.ring_all();
  }
  std::vector<std::string> calls;
  std::map<std::string, ErrorKind> failures;  // the next time only
  bool open = false;

 private:
  Clock& clock_;
  WaitList changed_;
  std::set<std::string> ended_;
};

class RouteLoopTest : public ::testing::Test {
 protected:
  RouteLoopTest() { source_.alarm = harness_.manual_clock.make_alarm(); }

  void start(ConsumerTraits traits, Step step, std::unique_ptr<RoutePolicy> policy = nullptr) {
    source_.traits = traits;
    std::vector<Step> steps;
    steps.push_back(std::move(step));
    runner_.set_body(std::make_unique<Pipeline>(std::move(steps)), std::move(policy));
    LoopServices services{harness_.manual_clock,
                          harness_.captured,
                          harness_.rng(),
                          tasks_,
                          stop_,
                          serial_,
                          [this](const Error& error) { fatal_ = error.what; },
                          &transactions_,
                          [this] { ++sources_known_; }};
    loop_ = std::make_unique<RouteLoop>(std::move(services), runner_,
                                        std::make_unique<FakeConsumer>(source_), "fake:x");
    tasks_.spawn("loop", loop_->run());
    harness_.settle();
  }
  void start_gated(ConsumerTraits traits) {
    auto gate = std::make_unique<Gate>(harness_.manual_clock);
    gate_ = gate.get();
    start(traits, Step(std::unique_ptr<AsyncProcessor>(std::move(gate))));
  }
  void start_window(ConsumerTraits traits, std::unique_ptr<RoutePolicy> policy = nullptr) {
    auto window = std::make_unique<Window>(harness_.manual_clock);
    window_ = window.get();
    start(traits, Step(std::unique_ptr<AsyncProcessor>(std::move(window))), std::move(policy));
  }
  void end(std::initializer_list<const char*> bodies) {
    for (const char* body : bodies) window_->end(body);
    harness_.settle();
  }
  void offer(std::initializer_list<std::pair<const char*, const char*>> bodies_and_keys) {
    source_.offer(bodies_and_keys);
    harness_.settle();
  }
  void let(const std::string& body) {
    gate_->let(body);
    harness_.settle();
  }
  void stop() {
    stop_.stop();
    loop_->stop();
    harness_.settle();
  }
  void TearDown() override {
    if (!loop_) return;
    if (gate_) gate_->open = true;
    if (window_) window_->open = true;
    if (window_) end({});
    stop();
    harness_.advance(std::chrono::minutes(1));
    EXPECT_TRUE(loop_->done());
  }
  using Texts = std::vector<std::string>;

  Harness harness_;
  StopSource stop_;
  RouteCounters counters_;
  uint64_t serial_ = 0;
  std::string fatal_;
  int sources_known_ = 0;  // calls of LoopServices::source_known
  Source source_;
  TransactionTable transactions_;
  RouteRunner runner_{"orders", harness_, counters_};
  TaskGroup tasks_{harness_.io(), harness_.manual_clock, harness_.captured};
  Gate* gate_ = nullptr;
  Window* window_ = nullptr;
  std::unique_ptr<RouteLoop> loop_;
};

inline ConsumerTraits many(size_t in_flight_max, bool keyed = false) {
  ConsumerTraits traits;
  traits.in_flight_max = in_flight_max;
  traits.poll_max = 100;
  traits.keyed = keyed;
  return traits;
}

}  // namespace drom::loop_test
