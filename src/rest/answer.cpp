#include "rest/answer.hpp"

#include "config/option_value.hpp"
#include "drom/base/json.hpp"
#include "net/http/wire/header_rules.hpp"

namespace drom {
namespace {

bool is_empty_document(const Value& body) {
  if (body.is_list()) return body.as_list()->empty();
  if (body.is_object()) return body.as_object()->empty();
  return trimmed(body.raw()) == "[]" || trimmed(body.raw()) == "{}";
}

// Camel also quotes a text that is a JSON document, which no client expects.
bool needs_quotes(const Message& message) {
  if (!message.body.is_text() || !message.headers.text("Content-Type").contains("json"))
    return false;
  const Result<Value> parsed = parse_json(message.body.raw());
  return !parsed || !(parsed->is_list() || parsed->is_object());
}

void set_json(Message& message, std::string text) {
  message.body = std::move(text);
  const std::string type(message.headers.text("Content-Type"));
  message.headers.set("Content-Type", !type.contains("json") ? "application/json" : type);
}

}  // namespace

ProcessFunction make_rest_answer(const RestModel& model, const RestOperation& operation) {
  const bool pretty = model.pretty && operation.json;
  if (!pretty && !operation.quotes_text && !operation.no_content) return {};
  return [pretty, quotes = operation.quotes_text,
          no_content = operation.no_content](Exchange& exchange) {
    Message& message = exchange.message;
    const Value* const code = http::chosen_status(message);
    const int64_t status = code ? code->to_int().value_or(200) : 200;
    if (no_content && status == 200 && is_empty_document(message.body)) {
      message.body = Value();
      message.headers.set("CamelHttpResponseCode", 204);
    } else if (pretty && (message.body.is_list() || message.body.is_object())) {
      set_json(message, to_json_pretty(message.body));
    } else if (quotes && status < 300 && needs_quotes(message)) {
      set_json(message, to_json(message.body));
    }
  };
}

}  // namespace drom
