// publish() and handle() of a struct, beside the same steps written by hand. SQLite is in memory, so that no sync
// hides a difference. The two engines take turns in short passes.
#include <boost/describe/class.hpp>
#include <boost/json.hpp>

#include "bare/stores.hpp"
#include "bare/verdict.hpp"

namespace drom::bench {

struct OrderPlaced {
  static constexpr auto kEventType = "order.placed";
  int64_t event_key() const { return id; }
  int64_t id = 0;
  std::string item = "green tea";
};
BOOST_DESCRIBE_STRUCT(OrderPlaced, (), (id, item))

}  // namespace drom::bench

template <>
struct drom::ValueConverter<drom::bench::OrderPlaced> {
  using Event = bench::OrderPlaced;
  static std::string to_json(const Event& event) {
    return boost::json::serialize(boost::json::value_from(event));
  }
  static Event from_json(std::string_view text) {
    return boost::json::value_to<Event>(boost::json::parse(text));
  }
};

namespace drom::bench {
namespace {

using Json = ValueConverter<OrderPlaced>;

void add_typed(Routes& routes, int64_t& sum) {
  routes.from("direct:order").transacted([](Steps& steps) {
    steps.publish("outbox:orders", [](int64_t id) { return OrderPlaced{id}; });
  });
  routes.from("outbox:orders").handle("inbox", [&sum](const OrderPlaced& event) {
    sum += event.id;
  });
}

void add_by_hand(Routes& routes, int64_t& sum) {
  routes.from("direct:order").transacted([](Steps& steps) {
    steps.process([](Exchange& order) {
      const OrderPlaced event{order.message.body.to_int().value_or(0)};
      order.key = std::to_string(event.id);
      order.message.body = Json::to_json(event);
    });
    steps.to("outbox:orders?type=order.placed");
  });
  const auto once = [&sum](Steps& steps) {
    steps.process([&sum](Exchange& event) { sum += Json::from_json(event.message.body.raw()).id; });
  };
  routes.from("outbox:orders")
      .filter(simple("${header.eventType} == 'order.placed'"), [&](Steps& chosen) {
        chosen.transacted(
            [&](Steps& steps) { steps.idempotent_consumer(header("eventId"), "inbox", once); });
      });
}

class Side {
 public:
  explicit Side(void (*add)(Routes&, int64_t&)) {
    app_.routes()
        .bean("db", "drom.sqlite", {{"file", ":memory:"}})
        .bean("inbox", "drom.sqlIdempotentRepository");
    add(app_.routes(), sum_);
    check(app_.build() && app_.engine().start_now(), "start");
  }

  double events_per_second() {
    constexpr int64_t kEvents = 500;
    const auto start = std::chrono::steady_clock::now();
    sum_ = 0;
    for (int64_t id = 1; id <= kEvents; ++id)
      app_.engine().send_now("direct:order", Exchange(Message{id, {}}));
    check(app_.engine().drive_until([this] { return sum_ == kEvents * (kEvents + 1) / 2; }, 1min),
          "not every event was handled once");
    return kEvents / seconds_since(start);
  }

 private:
  int64_t sum_ = 0;
  App app_;
};

}  // namespace
}  // namespace drom::bench

int main() {
  using namespace drom::bench;
  Side by_hand(add_by_hand), typed(add_typed);
  Race race;
  for (size_t pass = 0; pass < 15 * rounds(); ++pass) {
    race.bare.push_back(by_hand.events_per_second());
    race.engine.push_back(typed.events_per_second());
  }
  return drom::bench::verdict(race.report("typed publish and handle", "events/s", 1 / 1.1));
}
