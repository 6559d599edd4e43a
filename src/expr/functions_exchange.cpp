

#include "base/hex.hpp"
#include "base/host_name.hpp"
#include "expr/functions.hpp"
#include "model/thread_name.hpp"

namespace drom::expr {
namespace {

Result<Operand> exchange_id(const Call& c) {
  std::string out(c.frame().scope.env.instance());
  out += '-';
  out += std::to_string(c.frame().exchange.serial);
  return Operand(Value(std::move(out)));
}

Result<Operand> route_id(const Call& c) { return or_null(c.frame().scope.route); }
Result<Operand> step_id(const Call& c) { return or_null(c.frame().scope.step); }

Result<Operand> from_route_id(const Call& c) {
  const std::string* const first = c.frame().exchange.from_route;
  return first ? or_null(*first) : route_id(c);
}

Result<Operand> route_group(const Call& c) {
  return or_null(c.frame().scope.env.route_group(c.frame().scope.route));
}

// Like Camel with its history switched off: the first route and the current step.
Result<Operand> message_history(const Call& c) {
  const EvalScope& scope = c.frame().scope;
  return Operand(from_route_id(c)->get().to_text() + " ... " + std::string(scope.route) + "/" +
                 std::string(scope.step));
}

Result<Operand> original_body(const Call& c) {
  const auto& original = c.frame().exchange.original;
  return Operand::borrow(original ? &original->body : nullptr);
}

Result<Operand> camel_id(const Call& c) {
  const EvalEnv& env = c.frame().scope.env;
  return Operand(env.property("camel.main.name").value_or(std::string(env.instance())));
}

Result<Operand> host(const Call&) { return or_null(host_name()); }

// All routes run on one thread.
Result<Operand> thread_name(const Call& c) {
  const Value* const name = c.frame().exchange.properties.find(kThreadName);
  return name ? or_null(std::string(name->raw())) : Operand("main");
}
Result<Operand> thread_id(const Call&) { return Operand(1); }

// A message has no attachments.
template <class Empty>
Result<Operand> attachments(const Call&) {
  return Operand(Empty());
}

Result<Operand> pattern(const Call& c) {
  return Operand(Value(c.frame().exchange.pattern == ExchangePattern::in_out ? "InOut" : "InOnly"));
}

// The source timestamp in milliseconds since 1970; 0 if unknown.
Result<Operand> message_timestamp(const Call& c) {
  const Value* found = c.frame().exchange.message.headers.find("CamelMessageTimestamp");
  if (!found) return Operand(Value(int64_t{0}));
  if (const WallTime* time = found->as_time())
    return Operand(Value(int64_t{time->time_since_epoch().count() / 1000}));
  return Operand(Value(found->to_int().value_or(0)));
}

Result<Operand> body_type(const Call& c) {
  return Operand(Value(to_string(c.frame().body.kind())));
}

// A random UUID (version 4); `short` is 16 random digits, `simple` the UUID without dashes.
Result<Operand> uuid(const Call& c) {
  const Result<std::string> kind =
      c.size() > 0 ? c.text(0) : Result<std::string>(std::string("default"));
  if (!kind) return kind.error();
  const EvalEnv& env = c.frame().scope.env;
  if (*kind == "short") return Operand(Value(hex_number(env.random())));
  const uint64_t high = (env.random() & ~uint64_t{0xF000}) | 0x4000;
  const uint64_t low = (env.random() & ~(uint64_t{3} << 62)) | (uint64_t{1} << 63);
  std::string out = hex_number(high) + hex_number(low);
  if (*kind == "simple") return Operand(Value(std::move(out)));
  if (*kind != "default" && *kind != "classic" && *kind != "random")
    return data_error("there is no uuid of the kind '" + *kind + "'",
                      "use default, classic, random, short or simple");
  for (const size_t at : {size_t{20}, size_t{16}, size_t{12}, size_t{8}}) out.insert(at, 1, '-');
  return Operand(Value(std::move(out)));
}

Result<Operand> null(const Call&) { return Operand(Value()); }

Result<Operand> empty(const Call& c) {
  const Result<std::string> kind = c.text(0);
  if (!kind) return kind.error();
  if (iequals(*kind, "string")) return Operand(Value(""));
  if (iequals(*kind, "list") || iequals(*kind, "set")) return Operand(Value(List()));
  if (iequals(*kind, "map")) return Operand(Value(Object()));
  return data_error("there is no empty '" + *kind + "'", "use string, list or map");
}

Result<Operand> val(const Call& c) { return c.value(0); }

Result<Operand> iif(const Call& c) {
  const Result<bool> answer = c.node(0).test(c.frame());
  if (!answer) return answer.error();
  return c.value(*answer ? 1 : 2);
}

Result<Operand> negation(const Call& c) {
  if (c.size() == 0) return Operand(Value(!is_truthy(c.frame().body)));
  const Result<bool> answer = c.node(0).test(c.frame());
  if (!answer) return answer.error();
  return Operand(Value(!*answer));
}

Reads reads_outside(const Nodes&) { return {.outside = true}; }
Reads reads_timestamp(const Nodes&) { return {.headers = {.known = {"CamelMessageTimestamp"}}}; }

constexpr Function kExchangeFunctions[] = {
    {"exchangeId", 0, 0, 0, true, exchange_id, Words::typed, nullptr, reads_varying},
    {"id", 0, 0, 0, true, exchange_id, Words::typed, nullptr, reads_varying},
    {"routeId", 0, 0, 0, true, route_id},
    {"stepId", 0, 0, 0, true, step_id},
    {"fromRouteId", 0, 0, 0, true, from_route_id},
    {"routeGroup", 0, 0, 0, true, route_group, Words::typed, nullptr, reads_outside},
    {"messageHistory", 0, 1, 0, true, message_history},
    {"originalBody", 0, 0, 0, true, original_body, Words::typed, nullptr, reads_outside},
    {"camelId", 0, 0, 0, true, camel_id, Words::typed, nullptr, reads_outside},
    {"hostname", 0, 0, 0, true, host},
    {"hostName", 0, 0, 0, true, host},
    {"threadName", 0, 0, 0, true, thread_name},
    {"threadId", 0, 0, 0, true, thread_id},
    {"attachments", 0, 0, 0, true, attachments<Object>},
    {"attachmentsKeys", 0, 0, 0, true, attachments<List>},
    {"attachmentsSize", 0, 0, 0, true, attachments<int>},
    {"exchangePattern", 0, 0, 0, true, pattern},
    {"messageTimestamp", 0, 0, 0, true, message_timestamp, Words::typed, nullptr, reads_timestamp},
    {"bodyType", 0, 0, 1, true, body_type},
    {"uuid", 0, 1, 0, true, uuid, Words::typed, nullptr, reads_varying},
    {"null", 0, 0, 0, true, null},
    {"empty", 1, 1, 0, false, empty},
    {"newEmpty", 1, 1, 0, false, empty},
    {"createEmpty", 1, 1, 0, false, empty},
    {"val", 1, 1, 0, false, val},
    {"iif", 3, 3, 0, false, iif},
    {"not", 0, 1, 1, false, negation},
};

}  // namespace

std::span<const Function> exchange_functions() { return kExchangeFunctions; }

}  // namespace drom::expr
