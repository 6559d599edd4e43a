// How fast a route forwards 20,000 persistent messages of 200 B from one queue of Artemis to another,
// each accepted there before it is settled, against a bare Proton loop with the same credit.
// Promise: 70 % of the bare loop.
#ifdef DROM_AMQP
#include <deque>

#include "bare/stores.hpp"
#include "bare/verdict.hpp"
#include "connectors/amqp/test/bare_proton.hpp"
#include "observe/counters.hpp"

namespace drom::bench {
namespace {

using testing::BareProton;

constexpr int kWindow = 1000;

void fill(const std::string& queue, size_t count) {
  BareProton client;
  const std::string body(200, 'x');
  pn_message_set_durable(client.message(), true);
  pn_data_put_string(pn_message_body(client.message()), pn_bytes(body.size(), body.data()));
  pn_link_t* const out = client.sender(queue);
  pn_delivery_t* last = nullptr;
  client.run([&] {
    for (; count > 0 && pn_link_credit(out) > 0; --count) last = client.send(out);
    return count == 0 && pn_delivery_settled(last);
  });
  client.close();
}

double by_hand(const std::string& from, const std::string& to, size_t count) {
  const auto start = std::chrono::steady_clock::now();
  BareProton client;
  pn_link_t* const in = client.receiver(from);
  pn_link_t* const out = client.sender(to);
  std::deque<std::pair<pn_delivery_t*, pn_delivery_t*>> open;  // taken, sent
  size_t done = 0;
  pn_link_flow(in, kWindow);
  client.run([&] {
    while (pn_delivery_t* const taken = client.read(in)) open.emplace_back(taken, client.send(out));
    for (; !open.empty() && pn_delivery_remote_state(open[0].second) == PN_ACCEPTED; ++done) {
      pn_delivery_settle(open[0].second);
      BareProton::accept(open[0].first);
      open.pop_front();
      pn_link_flow(in, 1);
    }
    return done == count;
  });
  client.close();
  return static_cast<double>(count) / seconds_since(start);
}

double with_engine(const std::string& from, const std::string& to, size_t count) {
  App app;
  app.routes().bean("broker", "drom.amqp", {{"brokerUrl", std::getenv("DROM_TEST_AMQP")}});
  app.routes().from("amqp:" + from).route_id("forward").to("amqp:" + to);
  const bool built = app.build();
  Engine& engine = app.engine();
  check(built, "the route", engine.diagnostics().render());
  const auto start = std::chrono::steady_clock::now();
  check(engine.start_now().ok(), "start");
  const RouteCounters& counters = engine.counters().routes().at("forward");
  engine.drive_until([&] { return counters.completed >= count; }, std::chrono::minutes(5));
  engine.stop_now();
  return static_cast<double>(count) / seconds_since(start);
}

// The same messages go back and forth. A first round warms the JVM up and gives them their JMS fields.
bool bench() {
  const size_t count = scaled(20'000);
  const std::string a = "bench.a";
  const std::string b = "bench.b";
  fill(a, count);
  with_engine(a, b, count);
  Race race;
  for (size_t round = 0; round < rounds(); ++round) {
    race.bare.push_back(by_hand(b, a, count));
    race.engine.push_back(with_engine(a, b, count));
  }
  BareProton client;
  size_t arrived = 0;
  client.drain(client.receiver(b), [&] { ++arrived; });
  client.close();
  check(arrived == count, "not every message has arrived once", std::to_string(arrived));
  return race.report("forward AMQP 1.0", "messages/s", 0.7);
}

}  // namespace
}  // namespace drom::bench

// Artemis starts only on request. Benchmarks run in the root of the repository.
int main(int, char** arguments) {
  if (std::getenv("DROM_TEST_AMQP")) return drom::bench::verdict(drom::bench::bench());
  ::execlp("env", "env", "DROM_SERVERS=amqp", "tests/support/with_servers.sh", arguments[0],
           nullptr);
  return 1;
}
#else
int main() { return 0; }
#endif
