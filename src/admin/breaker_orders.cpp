#include "admin/breaker_orders.hpp"

#include "drom/base/json.hpp"
#include "resilience/breaker_board.hpp"

namespace drom {
namespace {

constexpr size_t kTokenMin = 16;

// The time does not depend on where the two differ.
bool is_secret(std::string_view given, std::string_view secret) {
  size_t difference = given.size() ^ secret.size();
  for (size_t i = 0; i < given.size(); ++i)
    difference |= static_cast<unsigned char>(given[i] ^ secret[i % secret.size()]);
  return difference == 0;
}

Page say(int status, std::string text) {
  return {status, "text/plain; charset=utf-8", std::move(text)};
}

}  // namespace

BreakerOrders::BreakerOrders(BuildContext& context, PageMask& mask)
    : context_(context), mask_(mask) {
  const std::string token = resolved_property(context.properties(), kManagementToken).value_or("");
  if (token.size() >= kTokenMin)
    authorization_ = "Bearer " + token;
  else if (!token.empty())
    context.log().warn("management",
                       "drom.management.token has fewer than 16 characters and is not used");
}

Page BreakerOrders::operator()(const http::Request& request) const {
  if (authorization_.empty())
    return say(
        403,
        "this process takes no orders (start it with 16 or more characters in DROM_MANAGEMENT_TOKEN)");
  if (!is_secret(request.headers.text("Authorization"), authorization_))
    return say(403,
               "the token is missing or wrong (set DROM_MANAGEMENT_TOKEN as the process has it)");
  const Result<Value> order = parse_json(request.body);
  const auto field = [&](std::string_view name) {
    const Value* const value =
        order && order->is_object() ? order->as_object()->find(name) : nullptr;
    return std::string(value ? value->raw() : "");
  };
  using enum Breaker::State;
  for (const Breaker::State state : {forced_open, closed, forced_closed}) {
    if (field("state") != to_string(state)) continue;
    const Result<void> set = BreakerBoard::of(context_).set(mask_.original(field("name")), state,
                                                            context_.clock().steady());
    if (!set) return say(404, mask_.masked(set.error().message()));
    const std::string news = "the breaker '" + field("name") + "' is " + to_string(state);
    context_.log().warn("management", news + " by an operator's order");
    return say(200, news);
  }
  return say(400, R"(expected {"name": ..., "state": "held open" | "closed" | "held closed"})");
}

}  // namespace drom
