#include "connectors/exec/worker_line.hpp"

#include "base/base64.hpp"
#include "base/controls.hpp"
#include "base/text.hpp"
#include "drom/base/json.hpp"
#include "model/header_nature.hpp"

namespace drom::exec {
namespace {

constexpr std::string_view kBinaryBody = "bodyBase64";

const Value* given(const Object& object, std::string_view name) {
  const Value* const value = object.find(name);
  return value && !value->is_null() ? value : nullptr;
}

bool is_binary(const Value& body) { return body.is_bytes() && !body.is_readable(); }

// Typed languages write their zero value for "none". {} is no such value: it is what JavaScript
// makes of an Error.
bool is_failure(const Value& reported) {
  return !is_among(to_json(reported), {"null", "false", "\"\"", "0", "[]"});
}

Error reported_error(const Value& reported) {
  constexpr const char* kUnnamed = "the worker has reported an error";
  if (reported.as_bool()) return {ErrorKind::data, kUnnamed};
  if (!reported.is_object()) return {ErrorKind::data, reported.to_text()};
  const auto text = [&](std::string_view name, const char* otherwise) {
    const Value* const value = given(*reported.as_object(), name);
    return value ? value->to_text() : otherwise;
  };
  Error out(ErrorKind::data, text("message", kUnnamed));
  out.type = text("type", "");
  const std::string kind = text("kind", "data");
  using enum ErrorKind;
  for (const ErrorKind known : {data, transient, timeout, not_connected, rejected, denied}) {
    if (to_string(known) != kind) continue;
    out.kind = known;
    return out;
  }
  out.what += " (the worker's kind '" + kind + "' is unknown, and counts as data)";
  return out;
}

// A header that comes back as it went keeps its type and origin.
void apply_headers(const Object& answered, Headers& headers) {
  for (const auto& [name, value] : answered) {
    if (is_engine_header(name)) continue;
    const Value* const old = headers.find(name);
    if (old && (*old == value || to_json(*old) == to_json(value))) continue;
    if (value.is_null())
      headers.erase(name);
    else
      headers.set(name, value);
  }
}

// A worker that changes the request and prints it has the old member beside the new one.
Result<Value> answered_body(const Object& answer, const Value& sent) {
  const Value* const body = answer.find("body");
  const Value* const binary = given(answer, kBinaryBody);
  if (!binary) return body ? *body : sent;
  const std::string encoded = binary->to_text();
  std::optional<std::string> bytes = encoded.empty() ? encoded : decode_base64(encoded);
  if (!bytes)
    return Error(ErrorKind::data, "bodyBase64 in the worker's answer is no base64",
                 "write it with padding, and without line breaks");
  if (!body) return Value(Bytes(std::move(*bytes)));
  if (bytes->empty() || *bytes == (is_binary(sent) ? sent.raw() : body->letters())) return *body;
  // The worker has seen times and decimals as JSON.
  const Result<Value> seen = read_json(to_json(sent));
  if (body->is_null() || *body == Value("") || (seen && *body == *seen))
    return Value(Bytes(std::move(*bytes)));
  return Error(ErrorKind::data, "the worker's answer has a new body and a new bodyBase64",
               "leave one of them out");
}

}  // namespace

std::string request_line(const Message& message, int64_t id) {
  Object headers;
  for (const auto& [name, value] : message.headers)
    if (nature_of(name) != HeaderNature::credential && !headers.find(name))
      headers.append(name, value);
  std::string out = "{\"id\":" + std::to_string(id) + ",\"headers\":";
  append_json(out, std::move(headers));
  out.append(",\"").append(is_binary(message.body) ? kBinaryBody : "body").append("\":");
  append_json(out, message.body);
  out = escape_json_controls(std::move(out));  // some readers end a line at U+0085 or U+2028
  out += "}\n";
  return out;
}

bool is_meant_as_answer(std::string_view text, int64_t id, int64_t answered_id) {
  text = trim(text, " \t\r\n");
  if (!text.starts_with('{')) return false;
  const Result<Value> parsed = read_json(text);
  // An answer with NaN, but not Python's {'a': 1} or Node's { a: 1 }.
  if (!parsed) return trim(text.substr(1), " \t\r\n").starts_with('"');
  const Object& members = *parsed->as_object();
  const auto has_any = [&](std::initializer_list<std::string_view> names) {
    return std::ranges::any_of(names, [&](auto name) { return members.find(name) != nullptr; });
  };
  const Value* const echoed = members.find("id");
  if (echoed && answered_id > 0 && *echoed == Value(answered_id)) return false;
  const bool has_id = echoed && *echoed == Value(id);
  if (has_any({"body", kBinaryBody, "headers"})) return true;
  // Records of a log can have both words.
  const bool is_record = has_any({"level", "levelname", "severity"});
  return has_any({"error"}) ? has_id || !is_record : has_id && !is_record;
}

Result<Object> read_answer(std::string_view line, int64_t id) {
  Result<Value> answer = read_json(line);
  const Value* const echoed = answer && answer->is_object() ? answer->object().find("id") : nullptr;
  if (echoed && *echoed == Value(id)) return std::move(answer->object());
  return Error(ErrorKind::rejected,
               "the worker's output is no answer: " +
                   (answer ? "it lacks the id of the request" : answer.error().what),
               "write one JSON object with that id on one line, and all else to standard error");
}

Result<void> apply_answer(const Object& answer, Message& message) {
  if (const Value* const error = answer.find("error"); error && is_failure(*error))
    return reported_error(*error);
  const Value* const headers = given(answer, "headers");
  if (headers && !headers->is_object())
    return Error(ErrorKind::data, "the worker's answer has a member of the wrong type",
                 "headers is an object");
  Result<Value> body = answered_body(answer, message.body);
  if (!body) return std::move(body.error());
  if (headers) apply_headers(*headers->as_object(), message.headers);
  message.body = std::move(*body);
  message.answer = true;
  return {};
}

}  // namespace drom::exec
