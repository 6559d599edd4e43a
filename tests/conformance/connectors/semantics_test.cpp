// What a connector tells `drom prove` of its server (spi/delivery_semantics.hpp) must be what the server does.
#include "spi/delivery_semantics.hpp"

#include "conformance/connectors/running.hpp"
#include "spi/forwarding.hpp"

namespace drom::conformance {
namespace {

class SemanticsTest : public ConnectorTest {};

// Two deliveries of one event, then another event, all of one key. The route fails at first.
TEST_P(SemanticsTest, RedeliversAndNamesMessagesAsItsModel) {
  Running running(*connector_, queue_);
  BuildContext& context = running.engine().context();
  const auto semantics_of = [&](const std::string& uri) {
    return context.endpoint(uri, {}, {})->traits().semantics;
  };
  const ComponentInfo& component = *context.registry().component_of(connector_->source(queue_));
  const std::optional<DeliverySemantics> source = semantics_of(connector_->source(queue_));
  ASSERT_EQ(source.has_value(), !component.stays_in_process() && !component.local);
  if (!source) return;  // a proof runs the real one
  const bool calls = source->source == DeliverySemantics::Source::caller;
  EXPECT_EQ(source->source == DeliverySemantics::Source::redelivers, connector_->features().keeps);
  EXPECT_EQ(source->channel,
            semantics_of(connector_->sink(queue_)).value_or(DeliverySemantics()).channel);

  std::vector<Message> attempts;
  running.out().fail_when(
      [&](const Exchange& exchange) {
        attempts.push_back(exchange.message);
        return attempts.size() == 1;
      },
      Error(ErrorKind::transient, "not now"));
  for (const std::string event : {"a", "a", "b"}) {
    Exchange exchange(Message{event, {}});
    exchange.message.headers.set("eventId", event);
    exchange.message.headers.set("key", exchange.key = "k");
    ASSERT_FALSE(running.engine().send_now("direct:send", std::move(exchange)).failed());
  }
  // The model drops no repeat: that is left to the receiver, since a server forgets ids in time.
  std::vector<std::string> expected = {"a", "a", "b"};
  if (connector_->features().drops_repeats) expected.erase(expected.begin());
  ASSERT_TRUE(running.until_out(expected.size())) << running.said();
  ASSERT_EQ(attempts.size(), expected.size() + 1);
  if (source->in_order || calls) {
    EXPECT_EQ(texts(running.out()), expected);
  }

  const auto header = [](const Message& message, const std::string& name) {
    const Value* const value = message.headers.find(name);
    return value ? value->to_text() : std::string();
  };
  std::map<std::string, std::set<std::string>> ids;  // by body
  std::map<std::string, int> deliveries;             // by what names a delivery
  for (const Message& message : attempts) {
    EXPECT_EQ(header(message, "eventId"), message.body.to_text());
    for (const auto& [name, value] : source->headers)
      EXPECT_EQ(header(message, name), value.to_text()) << name;
    if (!source->key_header.empty()) {
      EXPECT_EQ(header(message, source->key_header), "k");
    }
    ids[message.body.to_text()].insert(header(message, source->id_header));
    std::string name;
    for (const std::string& part : component.message_id_headers)
      name += header(message, part) + "/";
    ++deliveries[name];
  }
  if (!source->id_header.empty()) {
    EXPECT_EQ(ids["a"].size(), 1U);
    EXPECT_NE(ids["a"], ids["b"]);
  }
  if (calls) return;
  // The failed message has come again under its name.
  const bool named_by_sender = component.message_id_headers == std::vector{source->id_header};
  EXPECT_EQ(deliveries.size(), named_by_sender ? 2U : expected.size());
}

INSTANTIATE_TEST_SUITE_P(All, SemanticsTest, ::testing::ValuesIn(names(&Features::again, false)),
                         name_of);

}  // namespace
}  // namespace drom::conformance
