// Payments charges and refunds orders, and fails on request:
//   shop-payments -D failurePercent=30 -D seed=1 -D delay=200ms
#include <drom/drom.hpp>
#include <map>

using namespace drom;

namespace {

// Throws a number from 0 to 99. It depends on seed, path, customer and attempt but not on the order
// of requests, so an experiment can be repeated.
class Dice {
 public:
  void operator()(Exchange& call) {
    if (attempts_.size() > 100'000) attempts_.clear();
    const std::string key(call.message.headers.text("Idempotency-Key"));
    uint64_t state = ++attempts_[key];
    for (const char c : call.property<std::string>("seed"))
      state = Rng(state + static_cast<uint8_t>(c)).next();
    call.properties.set("dice", Rng(state).between(0, 99));
  }

 private:
  std::map<std::string, uint64_t> attempts_;
};

void define(Routes& routes) {
  routes.bean(
      "payments", "drom.jdbc",
      {{"url", "{{shop.database:jdbc:sqlite:}}payments"},
       {"init",
        "CREATE TABLE IF NOT EXISTS charges (id text PRIMARY KEY, amount integer, state text)"}});
  routes.bean("keys", "drom.idempotencyKeys", {{"required", "true"}, {"lease", "3s"}});
  const Named once = {{"httpMethodRestrict", "POST"}, {"idempotencyKeys", "keys"}};

  // The row of a void makes this INSERT fail, and the answer is 422.
  routes.from("platform-http:/charges", once)
      .route_id("charge")
      .unmarshal_json()
      .to("direct:trouble")
      .to("sql:INSERT INTO charges VALUES (:#id, :#amount, 'charged')");

  // A refund can overtake its charge, so a refund of nothing is remembered as a void.
  routes.from("platform-http:/refunds", once)
      .route_id("refund")
      .unmarshal_json()
      .to("direct:trouble")
      .to("sql:INSERT INTO charges VALUES (:#id, 0, 'void') ON CONFLICT (id) "
          "DO UPDATE SET state = 'refunded' WHERE charges.state = 'charged'");

  routes.from("direct:trouble")
      .route_id("trouble")
      .delay(constant("{{delay:0}}"))
      .set_property("seed", simple("{{seed:1}} ${header.CamelHttpPath} ${body[customer]}"))
      .process(Dice())
      .filter(simple("${exchangeProperty.dice} < {{failurePercent:0}}"), [](Steps& steps) {
        steps.set_header("CamelHttpResponseCode", constant(503)).stop();
      });

  routes.from("platform-http:/revenue?httpMethodRestrict=GET")
      .route_id("revenue")
      .to("sql:SELECT count(*) AS charges, coalesce(sum(amount), 0) AS amount "
          "FROM charges WHERE state = 'charged'",
          {{"outputType", "SelectOne"}});
}

}  // namespace

int main(int argc, char** argv) {
  App app(argc, argv, {{"drom.http.host", "127.0.0.1"}, {"drom.http.port", "{{shop.port:8083}}"}});
  define(app.routes());
  return app.run();
}
