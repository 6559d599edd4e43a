// The OpenAPI 3.1 document of the operations.
#include "base/text.hpp"
#include "connectors/webhook/customers/http_api.hpp"
#include "connectors/webhook/customers/operations.hpp"
#include "drom/base/json.hpp"

namespace drom::webhooks {
namespace {

// By Field::Type.
constexpr std::array kFieldSchemas{
    R"({"type": "string"})",
    R"({"type": "integer", "minimum": 0})",
    R"({"type": "array", "items": {"type": "string"}})",
    R"({"type": "object", "additionalProperties": {"type": "string"}})",
    R"({"type": "string", "format": "date-time"})",
    R"({"type": "string", "examples": ["24h"]})"};

constexpr const char* kAnswerSchemas = R"({
"Endpoint": {"type": "object", "properties": {
  "id": {"type": "string"}, "url": {"type": "string"}, "description": {"type": "string"},
  "eventTypes": {"type": "array", "items": {"type": "string"}},
  "headers": {"type": "object", "additionalProperties": {"const": "***"}},
  "login": {"type": "object", "additionalProperties": {"type": "string"}},
  "rateLimit": {"type": "integer"}, "locked": {"type": "boolean"},
  "state": {"enum": ["active", "paused", "disabled"]},
  "failingSince": {"type": ["string", "null"], "format": "date-time"},
  "error": {"type": "string", "description": "Why it began to fail, or was disabled."},
  "secret": {"type": "string", "description": "Only from `add`."},
  "waiting": {"type": "integer", "description": "Only from `show`; counted up to about 10,000."}}},
"Attempt": {"type": "object", "properties": {
  "id": {"type": "integer"}, "eventId": {"type": "string"}, "eventType": {"type": "string"},
  "url": {"type": ["string", "null"]}, "attempt": {"type": "integer"},
  "outcome": {"enum": ["delivered", "retrying", "failed", "resent", "test_failed"]},
  "time": {"type": "string", "format": "date-time"},
  "status": {"type": ["integer", "null"]}, "durationMs": {"type": "integer"}, "error": {"type": "string"},
  "answer": {"type": "string", "description": "Its first 1,024 bytes."},
  "request": {"type": "object", "description": "Not in lists.",
              "properties": {"contentType": {"type": "string"}, "body": {"type": "string"}}}}},
"Secret": {"type": "object", "properties": {
  "secret": {"type": "string"}, "oldSecretUntil": {"type": ["string", "null"], "format": "date-time"},
  "oldSecretsUntil": {"type": "array", "items": {"type": "string", "format": "date-time"}}}},
"EventType": {"type": "object", "properties": {
  "name": {"type": "string"}, "description": {"type": "string"},
  "example": {"type": ["object", "array", "string", "number", "boolean", "null"]}}},
"Queued": {"type": "object", "properties": {"queued": {"type": "integer"}}},
"Link": {"type": "object", "properties": {
  "url": {"type": "string"}, "expiresAt": {"type": "string", "format": "date-time"}}},
"Error": {"type": "object", "properties": {"error": {"type": "object", "properties": {
  "kind": {"type": "string"}, "message": {"type": "string"}}}}}
})";

Value schema_of(Field::Type type) {
  return parse_json(kFieldSchemas.at(static_cast<size_t>(type))).value();
}

Value json_content(const Value& schema) {
  return fields_of_json({{"application/json", fields_of_json({{"schema", schema}})}});
}

Value response_of(const char* description, std::string_view answer) {
  Object out = fields_of_json({{"description", description}});
  if (answer.empty()) return out;
  const bool list = answer.ends_with("[]");
  const Value one =
      fields_of_json({{"$ref", "#/components/schemas/" + std::string(trim(answer, "[]"))}});
  out.set("content",
          json_content(list ? Value(fields_of_json({{"type", "array"}, {"items", one}})) : one));
  return out;
}

Value operation_json(const Operation& operation, const std::string& path) {
  List parameters, required;
  for (const std::string_view segment : fields_of(path, '/'))
    if (segment.starts_with('{'))
      parameters.emplace_back(fields_of_json({{"name", trim(segment, "{}")},
                                              {"in", "path"},
                                              {"required", true},
                                              {"schema", schema_of(Field::Type::text)}}));
  Object properties;
  for (const Field& field : operation.fields) {
    Value schema = schema_of(field.type);
    schema.object().set("description", field.doc);
    if (operation.method == std::string_view("GET"))
      parameters.emplace_back(
          fields_of_json({{"name", field.name}, {"in", "query"}, {"schema", schema}}));
    else
      properties.set(field.name, schema);
    if (field.required) required.emplace_back(field.name);
  }
  Object out = fields_of_json(
      {{"operationId", operation.name},
       {"summary", operation.summary},
       {"parameters", parameters},
       {"responses",
        fields_of_json({{std::to_string(operation.status), response_of("Done.", operation.answer)},
                        {"default", response_of("Refused, or failed.", "Error")}})}});
  if (properties.empty()) return out;
  const Value body = fields_of_json({{"type", "object"},
                                     {"properties", properties},
                                     {"required", required},
                                     {"additionalProperties", false}});
  out.set("requestBody",
          fields_of_json({{"required", !required.empty()}, {"content", json_content(body)}}));
  return out;
}

}  // namespace

Value openapi_document(const std::string& base) {
  Object paths;
  for (const Operation& operation : operations()) {
    if (*operation.method == '\0') continue;
    const std::string path =
        (operation.has_customer ? "/customers/{customer}" : "") + std::string(operation.path);
    if (!paths.find(path)) paths.set(path, Object());
    paths.find(path)->object().set(ascii_lower(operation.method), operation_json(operation, path));
  }
  return fields_of_json(
      {{"openapi", "3.1.0"},
       {"info", fields_of_json({{"title", "Webhook endpoints"}, {"version", "1"}})},
       {"servers", List(1, fields_of_json({{"url", base.empty() ? "/" : base}}))},
       {"paths", paths},
       {"components", fields_of_json({{"schemas", parse_json(kAnswerSchemas).value()}})}});
}

}  // namespace drom::webhooks
