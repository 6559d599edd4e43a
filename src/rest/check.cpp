#include "rest/check.hpp"

#include <algorithm>

#include "drom/base/json.hpp"

namespace drom {
namespace {

struct ParamRule {
  std::string name;
  std::string kind;  // "query", "header", "path", "formData"
  bool required = false;
  std::vector<std::string> allowed;
  std::optional<std::string> fallback;

  bool is_field() const { return kind == "formData"; }
};

struct Rules {
  std::vector<ParamRule> params;
  bool validate = false;
  bool needs_body = false;
  bool json = false;
};

bool is_empty(const Value& body) {
  return body.is_null() || ((body.is_text() || body.is_bytes()) && body.raw().empty());
}

// The parameter's value: a field of the form, or a header of the request, its path or its query.
const Value* value_of(const ParamRule& rule, const Message& message) {
  if (!rule.is_field()) return message.headers.find(rule.name);
  const Object* const form = message.body.as_object();
  return form ? form->find(rule.name) : nullptr;
}

// Makes ${header.name} the validated field, even if another header has that name.
void name_field(const ParamRule& rule, Message& message) {
  const Value* field = value_of(rule, message);
  if (field && field->is_list()) field = &field->as_list()->front();
  if (field && field->is_text() && !has_header_injection(field->raw()))
    message.headers.set(rule.name, *field, HeaderOrigin::parameter);
  else
    message.headers.erase(rule.name);
}

void add_default(const ParamRule& rule, Message& message) {
  if (rule.is_field() && is_empty(message.body)) message.body = Value(Object());
  if (rule.is_field() && message.body.is_object())
    message.body.object().set(rule.name, Value(*rule.fallback));
  message.headers.set(rule.name, Value(*rule.fallback), HeaderOrigin::parameter);
}

std::string complaint(const ParamRule& rule, const Message& message) {
  const Value* const value = value_of(rule, message);
  if (!value)
    return rule.required ? "the " + rule.kind + " parameter '" + rule.name + "' is missing" : "";
  const auto is_allowed = [&](const Value& one) {
    return std::ranges::find(rule.allowed, one.to_text()) != rule.allowed.end();
  };
  const List* const all = value->as_list();
  if (rule.allowed.empty() || (all ? std::ranges::all_of(*all, is_allowed) : is_allowed(*value)))
    return {};
  return "the " + rule.kind + " parameter '" + rule.name + "' has a value that is not allowed";
}

// Decides by the media type, or by the first character if the type is generic (a browser's
// sendBeacon labels everything text/plain).
bool is_json(std::string_view type, std::string_view body) {
  if (type.empty() || type.find("json") != std::string_view::npos) return true;
  if (!type.starts_with("text/plain") && !type.starts_with("application/octet-stream"))
    return false;
  const size_t first = body.find_first_not_of(" \t\r\n");
  return first != std::string_view::npos && (body[first] == '{' || body[first] == '[');
}

// False if the request was refused.
bool bind_json(Exchange& exchange) {
  Message& message = exchange.message;
  if (is_empty(message.body) || !(message.body.is_text() || message.body.is_bytes())) return true;
  if (!is_json(message.headers.text("Content-Type"), message.body.letters())) return true;
  Result<Value> parsed = read_json(message.body.letters());
  if (!parsed) {
    refuse_request(exchange, 400, "the body is no JSON: " + parsed.error().message());
    return false;
  }
  message.body = std::move(*parsed);
  return true;
}

void apply(const Rules& rules, Exchange& exchange) {
  Message& message = exchange.message;
  for (const ParamRule& rule : rules.params) {
    if (rule.is_field()) name_field(rule, message);
    if (rule.fallback && !value_of(rule, message)) add_default(rule, message);
  }
  if (rules.validate) {
    for (const ParamRule& rule : rules.params) {
      const std::string wrong = complaint(rule, message);
      if (!wrong.empty()) return refuse_request(exchange, 400, wrong);
    }
    if (rules.needs_body && is_empty(message.body))
      return refuse_request(exchange, 400, "the body is missing");
  }
  if (rules.json) bind_json(exchange);
}

}  // namespace

ProcessFunction make_rest_check(const RestOperation& operation) {
  Rules rules;
  rules.validate = operation.validate;
  rules.json = operation.json;
  bool prepares = false;  // also without validation
  for (const RestParam& param : operation.params) {
    const std::string& kind = param.options.text("type");
    if (kind == "body") {
      rules.needs_body = rules.needs_body || param.options.flag("required");
      continue;
    }
    ParamRule rule{param.options.text("name"), kind, param.options.flag("required"), param.allowed,
                   std::nullopt};
    if (kind != "path" && param.options.given("defaultValue"))
      rule.fallback = param.options.text("defaultValue");
    prepares = prepares || rule.fallback || rule.is_field();
    rules.params.push_back(std::move(rule));
  }
  const bool checks = rules.validate && (rules.needs_body || !rules.params.empty());
  if (!prepares && !checks && !rules.json) return {};
  return [rules = std::move(rules)](Exchange& exchange) { apply(rules, exchange); };
}

void refuse_request(Exchange& exchange, int status, std::string_view message) {
  Object details;
  details.append("kind", "request");
  details.append("message", Value(message));
  Object body;
  body.append("error", Value(std::move(details)));
  exchange.message.body = Value(to_json(Value(std::move(body))));
  exchange.message.headers.set("CamelHttpResponseCode", status);
  exchange.message.headers.set("Content-Type", "application/json");
  exchange.stop();
}

}  // namespace drom
