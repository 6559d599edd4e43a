#include "testing/mock_reply.hpp"

#include <algorithm>

#include "config/option_value.hpp"
#include "model/typed_body.hpp"
#include "spi/delivery_semantics.hpp"

namespace drom::text_test {
namespace {

// "200-299,304", which the real endpoint has checked.
bool lists_status(const std::string& ranges, int status) {
  return std::ranges::any_of(split_list(ranges), [&](const std::string& range) {
    const size_t dash = range.find('-');
    return status >= Value(range.substr(0, dash)).to_int() &&
           status <= Value(range.substr(dash == std::string::npos ? 0 : dash + 1)).to_int();
  });
}

void take_reply(const MockScript& script, const PassedHeaders& passed, Exchange& exchange) {
  Message& message = exchange.message;
  if (script.status >= 300) MockReply::forget_failure(exchange);
  for (const auto& [name, value] : script.headers) passed.take(message.headers, name, value);
  // A body that stays in place of a reply is none that the route has made after the call.
  const bool as_real = script.reply || message.has_its_own_body();
  if (script.status != 0) {
    passed.take(message.headers, "CamelHttpResponseCode", Value(script.status));
    message.headers.set_origin_if(HeaderOrigin::route, [&](const Headers::Entry& entry) {
      return !as_real && entry.origin == HeaderOrigin::answer &&
             iequals(entry.first, "CamelHttpResponseCode");
    });
  }
  if (!script.reply) return;
  message.body = *script.reply;
  message.answer = true;
  message.described = BodyMark(message.body, message.stream);
}

}  // namespace

std::vector<std::string> spellings_of(const Endpoint& endpoint, const ComponentInfo& component,
                                      const Config& config) {
  constexpr std::string_view kStubScheme = "stub:";
  std::vector<std::string> out{endpoint.uri()};
  if (component.stands_in && out[0].starts_with(kStubScheme))
    out.push_back(out[0].substr(kStubScheme.size()));
  for (const OptionSpec& option : component.spec().options)
    if (option.path && option.type == OptionType::text)
      out.push_back(component.scheme + ":" + config.text(option.name));
  return out;
}

MockReply::MockReply(MockScript script, Endpoint& real, const ComponentInfo& component,
                     const Config& config)
    : script_(std::move(script)) {
  const ConfigSpec spec = component.spec();
  const auto has = [&](std::string_view name) {
    return std::ranges::count(spec.options, name, &OptionSpec::name) > 0;
  };
  if (has("returnHeaders"))
    passed_ = PassedHeaders(config, has("bridgeEndpoint") && config.flag("bridgeEndpoint"));
  if (!has("okStatusCodeRange")) return;
  ok_statuses_ = config.text("okStatusCodeRange");
  throws_ = config.flag("throwExceptionOnFailure");
  if (script_.status == 0) script_.status = 200;
  if (!script_.reply || script_.reply->is_null()) return;
  const bool typed = std::ranges::any_of(
      script_.headers, [](const auto& header) { return iequals(header.first, "Content-Type"); });
  if (!typed)
    script_.headers.set("Content-Type",
                        script_.reply->is_text() ? "text/plain" : "application/json");
  const auto semantics = real.traits().semantics;
  if (script_.reply->is_list() && semantics && semantics->answers_items) return;
  script_.reply = received_body(Bytes(script_.reply->to_text()), "");
}

void MockReply::give(Exchange& exchange, Attempt* attempt, int status) const {
  MockScript script = script_;
  if (status != 0) {
    script.status = status;
    if (script.reply) script.reply = Value();
  }
  const bool fine =
      ok_statuses_.empty() ? script.status < 300 : lists_status(ok_statuses_, script.status);
  if (fine || (!throws_ && !attempt)) return take_reply(script, passed_, exchange);
  if (!throws_)
    attempt->accept = [script, passed = passed_](Exchange& given_up) {
      take_reply(script, passed, given_up);
    };
  script.answer(exchange);
}

void MockReply::forget_failure(Exchange& exchange) {
  exchange.properties.erase("CamelHttpResponseCode");
  exchange.properties.erase("CamelHttpResponseBody");
}

}  // namespace drom::text_test
