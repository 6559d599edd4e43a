// The kit on a broker in memory, in virtual time.
#include <gtest/gtest.h>

#include <deque>
#include <set>

#include "broker/publisher.hpp"
#include "broker/source.hpp"
#include "spi/capabilities.hpp"
#include "support/harness.hpp"

namespace drom::broker {
namespace {

using Texts = std::vector<std::string>;
using std::chrono::seconds;

struct Stored final : Delivery {
  std::string handle;
};

// What the broker has, and what it was told.
struct FakeQueue {
  void put(const std::string& id, const std::string& key = "", int64_t deliveries = 1) {
    auto message = std::make_shared<Stored>();
    message->id = id;
    message->key = key;
    message->deliveries = deliveries;
    message->handle = id + "#" + std::to_string(deliveries);
    ready.push_back(message);
    arrived->ring();
  }

  std::unique_ptr<Alarm> arrived;
  Deliveries ready{};
  Texts acknowledged{}, dead{}, released{}, renewed{};
  std::optional<Error> fetch_error{}, dead_letter_error{};
  bool ignores_interrupt = false;
  std::set<std::string> refused{}, expired{};  // by id; a refusal happens once
  bool takes_back = false;                     // a message whose failure counts
  Texts returned{};
};

Texts handles_of(const Deliveries& deliveries) {
  Texts out;
  for (const DeliveryPtr& one : deliveries) out.push_back(static_cast<Stored&>(*one).handle);
  std::ranges::sort(out);
  return out;
}

class FakeSubscription final : public Subscription {
 public:
  explicit FakeSubscription(FakeQueue& queue) : queue_(queue) {}
  async<Result<void>> open() override { co_return Result<void>(); }
  async<Result<Deliveries>> fetch(size_t max) override {
    if (queue_.ready.empty()) co_await queue_.arrived->wait(seconds(1));
    if (queue_.fetch_error) co_return *queue_.fetch_error;
    const auto end =
        queue_.ready.begin() + static_cast<std::ptrdiff_t>(std::min(max, queue_.ready.size()));
    const Deliveries out(queue_.ready.begin(), end);
    queue_.ready.erase(queue_.ready.begin(), end);
    co_return out;
  }
  void fill(Exchange& exchange, const DeliveryPtr& delivery) const override {
    exchange.message.body = delivery->id;
  }
  async<Result<void>> acknowledge(const Deliveries& done) override {
    Deliveries taken;
    for (const DeliveryPtr& one : done) {
      if (queue_.refused.erase(one->id) > 0) one->refusal = Error(ErrorKind::data, "no commit");
      if (!one->refusal) taken.push_back(one);
    }
    for (const std::string& handle : handles_of(taken)) queue_.acknowledged.push_back(handle);
    co_return Result<void>();
  }
  bool admit(Delivery& delivery) override { return !queue_.expired.contains(delivery.id); }
  bool settles(Delivery& delivery, const Error& /*error*/, const Verdict& verdict) override {
    if (!queue_.takes_back || !verdict.counts) return false;
    queue_.returned.push_back(delivery.id);
    return true;
  }
  async<> dead_letter(std::vector<DeadLetter>& letters) override {
    for (DeadLetter& letter : letters) {
      letter.failure = queue_.dead_letter_error;
      if (!letter.failure) queue_.dead.push_back(letter.delivery->id);
    }
    co_return;
  }
  async<Result<void>> renew(const Deliveries& held) override {
    queue_.renewed = handles_of(held);
    co_return Result<void>();
  }
  async<Result<void>> release(const Deliveries& held) override {
    queue_.released = handles_of(held);
    co_return Result<void>();
  }
  void interrupt() override {
    if (!queue_.ignores_interrupt) queue_.arrived->ring();
  }
  void close() override { queue_.arrived->ring(); }

 private:
  FakeQueue& queue_;
};

class BrokerSource : public ::testing::Test {
 protected:
  void TearDown() override {
    close();
    harness.settle();
  }

  void open() {
    SourceParts parts;
    parts.system = parts.uri = "fake";
    parts.dead_letter_option = parts.state->dead_letters = "dead";
    parts.options.prefetch = 10;
    parts.options.deliveries_max = 3;
    parts.features = {.repeats_held = true, .releases_after_error = true};
    parts.state->rules = rules;
    parts.subscribe = [this] { return std::make_unique<FakeSubscription>(queue); };
    consumer = make_source(std::move(parts), harness);
    ASSERT_TRUE(harness.run(consumer->open()));
    harness.settle();
  }
  void close() {
    consumer->stop();
    harness.run(consumer->close());
  }
  Batch poll(size_t max = 1) { return *harness.run(consumer->poll(max)); }
  // Returns the ids.
  Texts settle(Batch batch, std::optional<ErrorKind> failure = std::nullopt) {
    Texts out;
    std::vector<Receipt> receipts;
    for (Exchange& exchange : batch) {
      out.push_back(exchange.message.body.to_text());
      if (failure) exchange.fail(Error(*failure, "no"));
      if (failure && blame) exchange.error->blame = *blame;
      receipts.push_back({std::move(exchange), failure ? Outcome::failed : Outcome::done});
    }
    EXPECT_TRUE(harness.run(consumer->settle(std::move(receipts))));
    harness.settle();
    return out;
  }

  testing::Harness harness;
  FakeQueue queue{harness.clock().make_alarm()};
  std::unique_ptr<Consumer> consumer;
  std::optional<RetryRules> rules;
  std::optional<Blame> blame;  // of the failures
};

constexpr RetryRules kQuickRules{.attempts_max = 3,
                                 .backoff = {milliseconds(1), 2, milliseconds(20), 0},
                                 .repeats_permanent = true};

TEST_F(BrokerSource, AMessageRunsAgainIfItsAcknowledgementIsRefused) {
  rules = kQuickRules;
  queue.refused = {"a"};
  queue.put("a", "k");
  open();
  EXPECT_EQ(settle(poll()), Texts{"a"});
  queue.put("b", "k");
  EXPECT_EQ(queue.acknowledged, Texts());
  EXPECT_EQ(settle(poll()), Texts{"a"});
  EXPECT_EQ(settle(poll()), Texts{"b"});
  EXPECT_EQ(queue.acknowledged, (Texts{"a#1", "b#1"}));
}

TEST_F(BrokerSource, AMessageThatIsNotAdmittedFreesItsKey) {
  queue.expired = {"a"};
  queue.put("a", "k");
  queue.put("b", "k");
  open();
  EXPECT_EQ(settle(poll()), Texts{"b"});
  close();
  EXPECT_EQ(queue.released, Texts());
}

TEST_F(BrokerSource, ATargetThatIsDownGetsOneProbeForEachPause) {
  rules = kQuickRules;
  for (int i = 0; i < 10; ++i) queue.put(std::to_string(i));
  open();
  const SteadyTime end = harness.clock().steady() + seconds(2);
  size_t calls = 0;
  while (harness.clock().steady() < end) calls += settle(poll(10), ErrorKind::not_connected).size();
  EXPECT_GT(calls, 90U);
  EXPECT_LT(calls, 130U);
  EXPECT_EQ(queue.dead, Texts());
}

TEST_F(BrokerSource, BadMessagesThatLookLikeAnOutageDoNotStarveAGoodOne) {
  rules = kQuickRules;
  blame = Blame::suspect;
  for (const char* const id : {"1", "2", "3", "4", "5", "good"}) queue.put(id);
  open();
  size_t calls = 0;
  while (calls < 100 && settle(poll(), ErrorKind::transient) != Texts{"good"}) ++calls;
  EXPECT_LE(calls, 10U);
}

TEST_F(BrokerSource, ProbesThatAnAggregatorHoldsDoNotBlockTheRestOfTheirKey) {
  for (const char* const id : {"1", "2", "3"}) queue.put(id, "k");
  open();
  settle(poll(), ErrorKind::not_connected);
  for (const char* const id : {"1", "2", "3"}) {
    const Batch batch = poll(3);
    ASSERT_EQ(batch.size(), 1U);
    EXPECT_EQ(batch[0].message.body, id);
    interface_of<HoldAware>(*consumer)->held(batch[0]);
  }
}

// The failure of a second message suggests an outage, which costs no attempt.
TEST_F(BrokerSource, AReturnedMessageIsRecognisedAndAnEqualOneIsNot) {
  rules = kQuickRules;
  blame = Blame::suspect;
  queue.takes_back = true;
  open();
  for (const bool redelivered : {false, true, false}) {
    queue.put("a");
    queue.ready.back()->fingerprint = 7;
    queue.ready.back()->redelivered = redelivered;
    settle(poll(), ErrorKind::transient);
  }
  EXPECT_EQ(queue.returned, (Texts{"a", "a"}));
}

TEST_F(BrokerSource, KeepsAndRenewsAKeyThroughAnOutageOfAnyLength) {
  queue.put("1", "a");
  queue.put("2", "a");
  open();
  for (int i = 0; i < 50; ++i) ASSERT_EQ(settle(poll(), ErrorKind::not_connected), Texts{"1"});
  EXPECT_EQ(queue.renewed, (Texts{"1#1", "2#1"}));
  EXPECT_EQ(settle(poll()), Texts{"1"});
  EXPECT_EQ(settle(poll()), Texts{"2"});
  EXPECT_EQ(queue.acknowledged, (Texts{"1#1", "2#1"}));
  EXPECT_EQ(queue.dead, Texts{});
}

TEST_F(BrokerSource, GivesUpABadMessageAndGoesOnWithItsKey) {
  queue.put("1", "a");
  queue.put("2", "a");
  open();
  settle(poll(), ErrorKind::data);
  EXPECT_EQ(settle(poll()), Texts{"2"});
  EXPECT_EQ(queue.dead, Texts{"1"});
  EXPECT_EQ(queue.acknowledged, Texts{"2#1"});
}

TEST_F(BrokerSource, ReturnsAMessageThatTheDeadLettersRefuse) {
  queue.dead_letter_error = Error(ErrorKind::denied, "no right");
  queue.put("1");
  open();
  settle(poll(), ErrorKind::data);
  const Result<Batch> next = harness.run(consumer->poll(1));
  ASSERT_FALSE(next);
  EXPECT_EQ(next.error().what, "cannot write to dead: no right");
  close();
  EXPECT_EQ(queue.acknowledged, Texts{});
  EXPECT_EQ(queue.released, Texts{"1#1"});
}

TEST_F(BrokerSource, RunsARepeatedMessageOnceAndAcknowledgesItsLatestDelivery) {
  queue.put("1");
  open();
  Batch running = poll();
  queue.put("1", "", 2);
  queue.put("2");
  harness.settle();
  settle(std::move(running));
  EXPECT_EQ(settle(poll(10)), Texts{"2"});
  EXPECT_EQ(queue.acknowledged, (Texts{"1#2", "2#1"}));
}

TEST_F(BrokerSource, FetchesNoMoreThanItsPrefetch) {
  for (int i = 0; i < 25; ++i) queue.put(std::to_string(i));
  open();
  EXPECT_EQ(queue.ready.size(), 15U);
  settle(poll(4));
  EXPECT_EQ(queue.ready.size(), 11U);
}

TEST_F(BrokerSource, ReleasesWhatTheLastFetchBringsAfterAStop) {
  queue.ignores_interrupt = true;
  queue.put("1");
  open();
  consumer->stop();
  queue.put("2");
  harness.run(consumer->close());
  EXPECT_EQ(queue.released, (Texts{"1#1", "2#1"}));
}

TEST_F(BrokerSource, ReopensAfterAFetchThatWasCancelledWithoutAStop) {
  queue.fetch_error = Error(ErrorKind::cancelled, "closed");
  open();
  const Result<Batch> polled = harness.run(consumer->poll(1));
  ASSERT_FALSE(polled);
  EXPECT_EQ(polled.error().kind, ErrorKind::not_connected);
}

TEST_F(BrokerSource, SetsAsideOnlyTheFirstSuspectAndRunsTheOthersAlone) {
  for (const char* const id : {"1", "2", "3"}) queue.put(id, "", 11);
  open();
  EXPECT_EQ(settle(poll(10)), Texts{"2"});
  EXPECT_EQ(settle(poll(10)), Texts{"3"});
  EXPECT_EQ(queue.dead, Texts{"1"});
}

struct Letter final : Outgoing {
  void finish(Exchange& exchange) override { exchange.message.headers.set("sentAs", id); }
  std::string body, id;
};

// It takes a second for everything, and refuses the body "bad".
class FakePublisher final : public Publisher {
 public:
  explicit FakePublisher(Clock& clock) : clock_(clock) {}
  Result<OutgoingPtr> prepare(const Exchange& exchange, Scope&, const Identity& identity) override {
    auto out = std::make_shared<Letter>();
    out->body = exchange.message.body.to_text();
    out->bytes = out->body.size();
    out->id = identity.id;
    return OutgoingPtr(out);
  }
  bool connected() const override { return connected_; }
  async<Result<void>> connect() override {
    ++connects;
    co_await clock_.sleep(seconds(1));
    connected_ = !refusal;
    if (refusal) co_return *refusal;
    co_return Result<void>();
  }
  async<> publish(const std::vector<OutgoingPtr>& batch) override {
    std::string& bodies = batches.emplace_back();
    for (const OutgoingPtr& message : batch) {
      const std::string& body = static_cast<Letter&>(*message).body;
      bodies += (bodies.empty() ? "" : " ") + body;
      if (body == "bad") message->failure = Error(ErrorKind::rejected, "no");
    }
    co_await clock_.sleep(seconds(1));
  }
  void close() override { connected_ = false; }

  int connects = 0;
  std::optional<Error> refusal;
  Texts batches;

 private:
  Clock& clock_;
  bool connected_ = false;
};

class BrokerTarget : public ::testing::Test {
 protected:
  // Each body is sent by a call of its own.
  void send(const Texts& bodies) {
    for (const std::string& body : bodies) {
      Batch& batch = calls.emplace_back(1);
      batch[0].message.body = body;
      harness.spawn(producer->run(batch, scope));
    }
    harness.advance(seconds(10));
  }

  testing::Harness harness;
  Scope scope = harness.scope();
  std::shared_ptr<FakePublisher> broker = std::make_shared<FakePublisher>(harness.clock());
  std::unique_ptr<Producer> producer = std::move(*make_target(
      {.uri = "fake", .scope = "fake", .limits = {3, 10, 2}, .publisher = broker}, harness));
  std::deque<Batch> calls;
};

TEST_F(BrokerTarget, GathersCallsIntoBatchesWithinTheLimits) {
  send({"a", "b", "c", "d", "123456789012", "e", "123456789", "f"});
  EXPECT_EQ(broker->batches, (Texts{"a b c", "d", "123456789012", "e 123456789", "f"}));
  EXPECT_EQ(broker->connects, 1);
}

TEST_F(BrokerTarget, GivesEachMessageOfABatchItsOwnOutcomeAndId) {
  calls.emplace_back(1)[0].message.headers.set("drom.messageId", "event-1");
  harness.spawn(producer->run(calls[0], scope));
  send({"bad", "good"});
  EXPECT_EQ(calls[0][0].message.headers.text("sentAs"), "event-1");
  ASSERT_TRUE(calls[1][0].error);
  EXPECT_EQ(calls[1][0].error->what, "fake: no");
  EXPECT_FALSE(calls[2][0].error);
  EXPECT_EQ(calls[2][0].message.headers.text("sentAs").size(), 36U);
}

TEST_F(BrokerTarget, SharesOneFailedConnectAndBlamesNoMessage) {
  broker->refusal = Error(ErrorKind::timeout, "no answer");
  send({"a", "b", "c", "d"});
  EXPECT_EQ(broker->connects, 1);
  for (const Batch& call : calls) {
    ASSERT_TRUE(call[0].error);
    EXPECT_EQ(call[0].error->kind, ErrorKind::not_connected);
  }
  broker->refusal.reset();
  send({"e"});
  EXPECT_EQ(broker->batches, Texts{"e"});
}

}  // namespace
}  // namespace drom::broker
