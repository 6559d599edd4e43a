// The producer against a real broker.
#include "connectors/rabbitmq/rabbitmq_fixture.hpp"

namespace drom::testing {
namespace {

class RabbitProducerTest : public RabbitQueueTest {
 protected:
  void SetUp() override {
    RabbitQueueTest::SetUp();
    if (!peer) return;
    exchange_ = fresh("ev");
    peer->exchange(exchange_, "topic");
    peer->queue(queue_);
  }
  std::string exchange_;
};

TEST_F(RabbitProducerTest, SendsWithPropertiesAndTypedHeaders) {
  peer->bind(queue_, exchange_, "order.#");
  const auto to = producer(exchange_, {{"routingKey", "order.${header.region}"},
                                       {"messageId", "m-${header.region}"},
                                       {"type", "OrderPlaced"},
                                       {"contentType", "application/json"},
                                       {"correlationId", "c1"},
                                       {"replyTo", "answers"},
                                       {"expiration", "60000"},
                                       {"priority", "5"}});
  Headers headers;
  headers.set("region", Value("eu"));
  headers.set("count", Value(7));
  headers.set("good", Value(true));
  headers.set("raw", Value(Bytes(std::string("\xff\0", 2))));
  headers.set("text", Value(Bytes::received(Bytes("M\xFCller"), "ISO-8859-1", "Müller")));
  headers.set("none", Value());
  headers.set("list", Value(List{Value(1), Value("two")}));
  headers.set("kafka.topic", Value("not sent on"));
  headers.set("CC", Value(List{Value("elsewhere")}));
  headers.set("X-API-Key", Value("secret"));
  headers.set("Set-Cookie", Value("session=1"));
  headers.set("X-User", Value("admin"), HeaderOrigin::parameter);  // of a link
  const Exchange done = sent(*to, exchange_of(Value("{}"), headers));
  EXPECT_FALSE(done.failed()) << error_of(done);
  const std::optional<Got> got = get(queue_);
  ASSERT_TRUE(got);
  EXPECT_EQ(got->message.body.raw(), "{}");
  const Headers& in = got->message.headers;
  EXPECT_EQ(in.text("rabbitmq.messageId"), "m-eu");
  EXPECT_EQ(in.text("rabbitmq.type"), "OrderPlaced");
  EXPECT_EQ(in.text("rabbitmq.contentType"), "application/json");
  EXPECT_EQ(in.text("rabbitmq.correlationId"), "c1");
  EXPECT_EQ(in.text("rabbitmq.replyTo"), "answers");
  EXPECT_EQ(in.text("rabbitmq.expiration"), "60000");
  EXPECT_EQ(*in.find("rabbitmq.priority"), Value(5));
  EXPECT_EQ(*in.find("rabbitmq.persistent"), Value(true));
  EXPECT_EQ(*in.find("count"), Value(7));
  EXPECT_EQ(*in.find("good"), Value(true));
  ASSERT_TRUE(in.find("raw")->is_bytes());
  EXPECT_EQ(in.text("raw"), std::string_view("\xff\0", 2));
  EXPECT_EQ(*in.find("text"), Value("Müller")) << "a body that a step has put into a header";
  EXPECT_TRUE(in.find("none")->is_null());
  EXPECT_EQ(*in.find("list"), Value(List{Value(1), Value("two")}));
  EXPECT_EQ(in.find("kafka.topic"), nullptr);
  EXPECT_EQ(in.find("CC"), nullptr);
  EXPECT_EQ(in.find("X-API-Key"), nullptr);
  EXPECT_EQ(in.find("Set-Cookie"), nullptr);
  EXPECT_EQ(in.find("X-User"), nullptr);
  close(*to);
}

TEST_F(RabbitProducerTest, SmallAndLargeBodiesKeepTheirOrder) {
  peer->bind(queue_, exchange_, "#");
  const auto to = producer(exchange_, {{"routingKey", "k"}});
  const std::vector<size_t> sizes{1, 4001, 0, 4000, 300'000, 2, 3};
  Batch batch;
  for (const size_t size : sizes) batch.push_back(exchange_of(Value(std::string(size, 'x'))));
  run(*to, batch);
  for (const size_t size : sizes) EXPECT_EQ(get(queue_)->message.body.raw().size(), size);
  close(*to);
}

TEST_F(RabbitProducerTest, ThousandsAreConfirmedInOrderThroughASmallWindow) {
  peer->bind(queue_, exchange_, "#");
  const auto to = producer(exchange_, {{"routingKey", "k"}, {"confirmWindow", "50"}});
  Batch batch;
  for (int i = 0; i < 3000; ++i) batch.push_back(exchange_of(Value(std::to_string(i))));
  run(*to, batch);
  for (const Exchange& exchange : batch) ASSERT_FALSE(exchange.failed()) << error_of(exchange);
  EXPECT_TRUE(until([&] { return peer->count(queue_) == 3000; }));
  for (int i = 0; i < 3000; ++i) {
    const std::optional<Got> got = peer->get(queue_);
    ASSERT_TRUE(got) << i;
    ASSERT_EQ(got->message.body.raw(), std::to_string(i));
  }
  close(*to);
}

TEST_F(RabbitProducerTest, C29AMessageRefusedHereDoesNotShiftTheConfirms) {
  peer->bind(queue_, exchange_, "#");
  const auto to =
      producer(exchange_, {{"routingKey", "k"}, {"correlationId", "${header.correlation}"}});
  Batch batch;
  for (const size_t length : {1, 256, 3}) {
    Headers headers;
    headers.set("correlation", Value(std::string(length, 'c')));
    batch.push_back(exchange_of(Value(std::to_string(length)), headers));
  }
  run(*to, batch);
  EXPECT_FALSE(batch[0].failed()) << error_of(batch[0]);
  EXPECT_FALSE(batch[2].failed()) << error_of(batch[2]);
  ASSERT_TRUE(batch[1].failed());
  EXPECT_EQ(batch[1].error->kind, ErrorKind::data);
  EXPECT_NE(error_of(batch[1]).find(exchange_), std::string::npos) << error_of(batch[1]);
  EXPECT_NE(error_of(batch[1]).find("256"), std::string::npos) << error_of(batch[1]);
  EXPECT_EQ(get(queue_)->message.body.raw(), "1");
  EXPECT_EQ(get(queue_)->message.body.raw(), "3");
  // The next one is confirmed as itself.
  const Exchange next = sent(*to, exchange_of(Value("next")));
  EXPECT_FALSE(next.failed()) << error_of(next);
  close(*to);
}

TEST_F(RabbitProducerTest, C30AnUnroutableMessageFailsAndOnlyThatOne) {
  peer->bind(queue_, exchange_, "good");
  const auto to = producer(exchange_, {{"routingKey", "${header.key}"}});
  Batch batch;
  for (int i = 0; i < 200; ++i) {
    Headers headers;
    headers.set("key", Value(i % 7 == 3 ? "a.b" : "good"));
    batch.push_back(exchange_of(Value(std::to_string(i)), headers));
  }
  run(*to, batch);
  size_t failed = 0;
  for (int i = 0; i < 200; ++i) {
    ASSERT_EQ(batch[static_cast<size_t>(i)].failed(), i % 7 == 3) << i;
    if (i % 7 != 3) continue;
    ++failed;
    EXPECT_EQ(batch[static_cast<size_t>(i)].error->kind, ErrorKind::rejected);
    EXPECT_NE(error_of(batch[static_cast<size_t>(i)]).find("312"), std::string::npos);
  }
  EXPECT_EQ(peer->count(queue_), 200 - failed);
  // Sent again when there is a binding, it arrives once.
  peer->bind(queue_, exchange_, "a.b");
  const size_t before = peer->count(queue_);
  Headers headers;
  headers.set("key", Value("a.b"));
  EXPECT_FALSE(sent(*to, exchange_of(Value("3"), headers)).failed());
  EXPECT_EQ(peer->count(queue_), before + 1);
  close(*to);
}

TEST_F(RabbitProducerTest, AMissingQueueThatTheTargetNamesIsDeniedSoThatMessagesWaitForIt) {
  const std::string direct = fresh("direct");
  const std::string later = fresh("later");
  peer->exchange(direct);
  for (const std::string& exchange : {std::string("default"), direct}) {
    const auto to = producer(exchange, {{"routingKey", later}});
    const Exchange early = sent(*to, exchange_of(Value("early")));
    ASSERT_TRUE(early.failed());
    EXPECT_EQ(early.error->kind, ErrorKind::denied) << error_of(early);
    EXPECT_NE(error_of(early).find(later), std::string::npos) << error_of(early);
    peer->queue(later);
    if (exchange == direct) peer->bind(later, direct, later);
    EXPECT_FALSE(sent(*to, exchange_of(Value("again"))).failed());
    peer->remove(later);
    close(*to);
  }
}

TEST_F(RabbitProducerTest, AnEventForSubscribersThatNobodyHasBoundFailsForGood) {
  for (const char* type : {"topic", "fanout", "headers"}) {
    const std::string exchange = fresh(type);
    peer->exchange(exchange, type);
    const auto to = producer(exchange, {{"routingKey", "k"}});
    for (int i = 0; i < 3; ++i) {
      const Exchange event = sent(*to, exchange_of(Value("x")));
      ASSERT_TRUE(event.failed());
      EXPECT_EQ(event.error->kind, ErrorKind::rejected) << error_of(event);
    }
    close(*to);
  }
}

TEST_F(RabbitProducerTest, WhoMayNotAskForTheTypeOfAnExchangeIsToldToNameIt) {
  const std::string user = fresh("user");
  ASSERT_TRUE(manage("users/" + user, R"({"password": "secret", "tags": ""})"));
  ASSERT_TRUE(manage("permissions/%2F/" + user, R"({"configure": "", "write": ".*", "read": ""})"));
  const std::string exchange = fresh("direct");
  peer->exchange(exchange);
  Options options = {{"routingKey", "k"}, {"username", user}, {"password", "secret"}};
  const auto unknown = producer(exchange, options);
  const Exchange dead = sent(*unknown, exchange_of(Value("x")));
  ASSERT_TRUE(dead.failed());
  EXPECT_EQ(dead.error->kind, ErrorKind::rejected);
  EXPECT_NE(error_of(dead).find("exchangeType=direct"), std::string::npos) << error_of(dead);
  close(*unknown);
  options.emplace_back("exchangeType", "direct");
  const auto known = producer(exchange, options);
  const Exchange waits = sent(*known, exchange_of(Value("x")));
  ASSERT_TRUE(waits.failed());
  EXPECT_EQ(waits.error->kind, ErrorKind::denied) << error_of(waits);
  close(*known);
}

TEST_F(RabbitProducerTest, UnroutableMessagesAreParkedOrDroppedWhenToldSo) {
  const std::string parked = fresh("parked");
  const auto park = producer(exchange_, {{"routingKey", "nowhere"},
                                         {"expiration", "1000"},
                                         {"unroutable", "park"},
                                         {"parkQueue", parked}});
  const Exchange kept = sent(*park, exchange_of(Value("kept")));
  EXPECT_FALSE(kept.failed()) << error_of(kept);
  const std::optional<Got> got = get(parked);
  ASSERT_TRUE(got);
  EXPECT_EQ(got->message.body.raw(), "kept");
  EXPECT_EQ(got->message.headers.text("x-unroutable-routing-key"), "nowhere");
  EXPECT_EQ(got->message.headers.text("x-unroutable-exchange"), exchange_);
  EXPECT_EQ(got->message.headers.find("rabbitmq.expiration"), nullptr);
  // And where that queue has gone too, it is declared again.
  peer->remove(parked);
  const Exchange late = sent(*park, exchange_of(Value("late")));
  ASSERT_TRUE(late.failed());
  EXPECT_EQ(late.error->kind, ErrorKind::transient) << error_of(late);
  EXPECT_FALSE(sent(*park, exchange_of(Value("late"))).failed());
  EXPECT_EQ(get(parked)->message.body.raw(), "late");
  peer->remove(parked);
  close(*park);

  const auto drop = producer(exchange_, {{"routingKey", "nowhere"}, {"unroutable", "drop"}});
  EXPECT_FALSE(sent(*drop, exchange_of(Value("gone"))).failed());
  close(*drop);
}

TEST_F(RabbitProducerTest, AFullQueueThatRejectsIsTransient) {
  const std::string full = fresh("full");
  Headers arguments;
  arguments.set("x-max-length", Value(1));
  arguments.set("x-overflow", Value("reject-publish"));
  peer->queue(full, arguments);
  const auto to = producer("default", {{"routingKey", full}});
  Batch batch;
  for (int i = 0; i < 5; ++i) batch.push_back(exchange_of(Value("x")));
  run(*to, batch);
  EXPECT_FALSE(batch[0].failed()) << error_of(batch[0]);
  ASSERT_TRUE(batch[4].failed());
  EXPECT_EQ(batch[4].error->kind, ErrorKind::transient);
  close(*to);
  peer->remove(full);
}

TEST_F(RabbitProducerTest, WhatWasNotConfirmedWhenTheConnectionBreaksFailsAndCanBeSentAgain) {
  peer->bind(queue_, exchange_, "#");
  FaultProxy proxy(place.port);
  const auto to = producer(exchange_, {{"routingKey", "k"}, {"addresses", address_of(proxy)}});
  EXPECT_FALSE(sent(*to, exchange_of(Value("before"))).failed());
  proxy.set({ProxyMode::mute});
  Batch batch;
  for (int i = 0; i < 10; ++i) batch.push_back(exchange_of(Value(std::to_string(i))));
  Scope scope = harness.scope();
  bool ended = false;
  const auto go = [](Producer& p, Batch& b, Scope& s, bool& done) -> async<> {
    co_await p.run(b, s);
    done = true;
  };
  harness.spawn(go(*to, batch, scope, ended));
  ASSERT_TRUE(until([&] { return peer->count(queue_) == 11; }));
  EXPECT_FALSE(ended);
  proxy.cut();
  proxy.heal();
  ASSERT_TRUE(until([&] { return ended; }));
  for (const Exchange& exchange : batch) {
    ASSERT_TRUE(exchange.failed());
    EXPECT_EQ(exchange.error->kind, ErrorKind::transient);
    EXPECT_NE(error_of(exchange).find("not known"), std::string::npos) << error_of(exchange);
  }
  const Exchange again = sent(*to, exchange_of(Value("again")));
  EXPECT_FALSE(again.failed()) << error_of(again);
  EXPECT_TRUE(harness.captured.contains("the connection is lost"));
  EXPECT_TRUE(harness.captured.contains("confirms again"));
  close(*to);
}

TEST_F(RabbitProducerTest, ABrokerThatConfirmsNothingIsATimeoutAndTheConnectionIsMadeAnew) {
  peer->bind(queue_, exchange_, "#");
  FaultProxy proxy(place.port);
  const auto to = producer(
      exchange_,
      {{"routingKey", "k"}, {"addresses", address_of(proxy)}, {"confirmTimeout", "300ms"}});
  proxy.set({ProxyMode::mute});
  const Exchange slow = sent(*to, exchange_of(Value("slow")));
  ASSERT_TRUE(slow.failed());
  EXPECT_EQ(slow.error->kind, ErrorKind::timeout);
  proxy.heal();
  Exchange next;
  ASSERT_TRUE(until([&] {
    next = sent(*to, exchange_of(Value("next")));
    return !next.failed();
  })) << error_of(next);
  close(*to);
}

TEST_F(RabbitProducerTest, RequestsThatTimeOutEndASilentConnection) {
  peer->bind(queue_, exchange_, "#");
  FaultProxy proxy(place.port);
  const auto to = producer(exchange_, {{"routingKey", "k"},
                                       {"replyTimeout", "400ms"},
                                       {"confirmTimeout", "10m"},
                                       {"heartbeat", "10m"},
                                       {"addresses", address_of(proxy)}});
  proxy.set({ProxyMode::mute});
  for (int i = 0; i < 10 && !harness.captured.contains("listening for replies"); ++i) {
    Exchange request = exchange_of(Value("?"));
    request.pattern = ExchangePattern::in_out;
    EXPECT_TRUE(sent(*to, std::move(request)).failed());
  }
  EXPECT_TRUE(until([&] { return harness.captured.contains("listening for replies"); }));
  proxy.heal();
  close(*to);
}

TEST_F(RabbitProducerTest, DeclaresItsExchangeAtEveryConnect) {
  const std::string own = fresh("own");
  FaultProxy proxy(place.port);
  const auto to = producer(own, {{"exchangeType", "fanout"},
                                 {"autoDeclareProducer", "true"},
                                 {"addresses", address_of(proxy)}});
  peer->bind(queue_, own, "");
  EXPECT_FALSE(sent(*to, exchange_of(Value("1"))).failed());
  proxy.cut();
  Exchange next;
  ASSERT_TRUE(until([&] {
    next = sent(*to, exchange_of(Value("2")));
    return !next.failed();
  })) << error_of(next);
  close(*to);
}

TEST_F(RabbitProducerTest, AMissingExchangeIsDeniedAndDoesNotHammer) {
  FaultProxy proxy(place.port);
  const auto to =
      producer(fresh("missing"), {{"routingKey", "k"}, {"addresses", address_of(proxy)}});
  for (int i = 0; i < 50; ++i) {
    const Exchange exchange = sent(*to, exchange_of(Value("x")));
    ASSERT_TRUE(exchange.failed());
    EXPECT_EQ(exchange.error->kind, ErrorKind::denied);
    EXPECT_NE(error_of(exchange).find("404"), std::string::npos) << error_of(exchange);
  }
  EXPECT_LE(proxy.connections(), 10U);
  close(*to);
}

TEST_F(RabbitProducerTest, OnAHeadersExchangeOnlyTheMessagesFailThatReachNoQueue) {
  const std::string exchange = fresh("headers");
  const auto binds = consumer(exchange, {{"queues", queue_},
                                         {"exchangeType", "headers"},
                                         {"arg.exchange.autoDelete", "true"},
                                         {"arg.binding.good", "1"}});
  const auto to = producer(exchange, {{"type", "${header.type}"}, {"messageId", "${header.id}"}});
  size_t wrong = 0;
  // The connection is used again: the library has old bytes in its buffers.
  for (int round = 0; round < 10; ++round) {
    Batch batch;
    for (int i = 0; i < 100; ++i) {
      Headers headers;
      headers.set("good", Value(i % 2));
      if (i % 3 == 0) headers.set("type", Value("T" + std::to_string(i)));
      if (i % 5 == 0) headers.set("id", Value("M" + std::to_string(i)));
      batch.push_back(exchange_of(Value("same"), headers));
    }
    run(*to, batch);
    for (size_t i = 0; i < 100; ++i) wrong += batch[i].failed() == (i % 2 == 0) ? 0 : 1;
  }
  EXPECT_EQ(wrong, 0U);
  close(*to);
  close(*binds);
}

TEST_F(RabbitProducerTest, AMessageOverTheLimitCostsNoOtherOneAnything) {
  peer->bind(queue_, exchange_, "#");
  const auto to = producer(exchange_, {{"routingKey", "k"}});
  const std::string large(17 * 1024 * 1024, 'x');
  for (int i = 0; i < 4; ++i) {
    Batch batch;
    batch.push_back(exchange_of(Value(large)));
    for (int j = 0; j < 5; ++j) batch.push_back(exchange_of(Value(j)));
    run(*to, batch);
    ASSERT_TRUE(batch[0].failed());
    EXPECT_EQ(batch[0].error->kind, ErrorKind::rejected);
    EXPECT_NE(error_of(batch[0]).find("max_message_size"), std::string::npos);
    for (size_t j = 1; j < 6; ++j) EXPECT_FALSE(batch[j].failed()) << error_of(batch[j]);
  }
  EXPECT_EQ(peer->count(queue_), 20U);
  close(*to);
}

TEST_F(RabbitProducerTest, AKeyThatTheUserMayNotWriteCostsNoOtherMessageItsLife) {
  peer->bind(queue_, exchange_, "#");
  const std::string user = add_user();
  ASSERT_TRUE(manage("topic-permissions/%2F/" + user,
                     R"({"write": "^open", "read": ".*", "exchange": ")" + exchange_ + "\"}"));
  const auto to = producer(
      exchange_, {{"routingKey", "${header.key}"}, {"username", user}, {"password", "secret"}});
  Batch batch;
  for (int i = 0; i < 100; ++i) {
    Headers headers;
    headers.set("key", Value(i == 50 ? "closed" : "open." + std::to_string(i)));
    batch.push_back(exchange_of(Value(i), headers));
  }
  run(*to, batch);
  for (size_t i = 0; i < 100; ++i) {
    if (i > 50) EXPECT_FALSE(batch[i].failed()) << i << ": " << error_of(batch[i]);
    if (i >= 50 || !batch[i].failed()) continue;
    EXPECT_EQ(batch[i].error->kind, ErrorKind::transient) << i << ": " << error_of(batch[i]);
  }
  ASSERT_TRUE(batch[50].failed());
  EXPECT_EQ(batch[50].error->kind, ErrorKind::rejected);
  EXPECT_NE(error_of(batch[50]).find("403"), std::string::npos) << error_of(batch[50]);
  close(*to);
}

TEST_F(RabbitProducerTest, ABrokerThatRefusesTheConnectionIsNoFaultOfTheMessages) {
  const std::string user = add_user();
  FaultProxy proxy(place.port);
  const auto to = producer(exchange_, {{"routingKey", "k"},
                                       {"username", user},
                                       {"password", "secret"},
                                       {"addresses", address_of(proxy)}});
  ASSERT_TRUE(manage("user-limits/" + user + "/max-connections", R"({"value": 0})"));
  proxy.cut();
  Exchange refused;
  ASSERT_TRUE(until([&] {
    refused = sent(*to, exchange_of(Value("x")));
    EXPECT_TRUE(refused.failed());
    EXPECT_NE(refused.error->kind, ErrorKind::rejected) << error_of(refused);
    return error_of(refused).find("530") != std::string::npos;
  })) << error_of(refused);
  close(*to);
}

TEST_F(RabbitProducerTest, TargetsThatDifferInTheKeyHaveOneConnection) {
  peer->bind(queue_, exchange_, "#");
  FaultProxy proxy(place.port);
  std::vector<std::unique_ptr<Producer>> all;
  for (int i = 0; i < 5; ++i)
    all.push_back(producer(
        exchange_, {{"routingKey", "k" + std::to_string(i)}, {"addresses", address_of(proxy)}}));
  for (const auto& to : all) EXPECT_FALSE(sent(*to, exchange_of(Value("x"))).failed());
  EXPECT_EQ(proxy.connections(), 1U);
  EXPECT_EQ(peer->count(queue_), 5U);
  // It lasts as long as somebody uses it, and can be made again.
  for (size_t i = 0; i < 4; ++i) close(*all[i]);
  EXPECT_FALSE(sent(*all[4], exchange_of(Value("x"))).failed());
  EXPECT_EQ(proxy.connections(), 1U);
  close(*all[4]);
  EXPECT_TRUE(harness.run(all[0]->open()).ok());
  EXPECT_FALSE(sent(*all[0], exchange_of(Value("x"))).failed());
  EXPECT_EQ(proxy.connections(), 2U);
  close(*all[0]);
}

TEST_F(RabbitProducerTest, TheEndDoesNotWaitForABrokerThatHasStoppedReading) {
  FaultProxy proxy(place.port);
  const auto to = producer(exchange_, {{"routingKey", "k"}, {"addresses", address_of(proxy)}});
  proxy.set({ProxyMode::blackhole});
  Batch batch;
  batch.push_back(exchange_of(Value(std::string(15 * 1024 * 1024, 'x'))));
  send_and_close(harness, *to, batch);
  ASSERT_TRUE(batch[0].failed());
}

TEST_F(RabbitProducerTest, NothingWaitsForAConfirmBeyondTheEnd) {
  peer->bind(queue_, exchange_, "#");
  for (size_t i = 0; i < 30; ++i) {  // the end meets the messages at any place on their way
    const auto to = producer(exchange_, {{"routingKey", "k"}, {"confirmWindow", "2"}});
    Batch batch;
    for (size_t n = 0; n < 5 + i; ++n) batch.push_back(exchange_of(Value("x")));
    send_and_close(harness, *to, batch);
    ASSERT_TRUE(batch.back().failed());
    EXPECT_EQ(batch.back().error->kind, ErrorKind::cancelled) << error_of(batch.back());
  }
}

TEST_F(RabbitProducerTest, WhoWaitsForAReplyCannotSendItElsewhere) {
  const auto to = producer(exchange_, {{"routingKey", "k"}, {"replyTo", "answers"}});
  Exchange request = exchange_of(Value("?"));
  request.pattern = ExchangePattern::in_out;
  request = sent(*to, std::move(request));
  ASSERT_TRUE(request.failed());
  EXPECT_NE(error_of(request).find("InOnly"), std::string::npos) << error_of(request);
  close(*to);
}

}  // namespace
}  // namespace drom::testing
