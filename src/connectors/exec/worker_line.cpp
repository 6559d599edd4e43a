#include "connectors/exec/worker_line.hpp"

#include "base/base64.hpp"
#include "drom/base/json.hpp"
#include "model/header_nature.hpp"

namespace drom::exec {
namespace {

constexpr std::string_view kBinaryBody = "bodyBase64";

const Value* given(const Object& object, std::string_view name) {
  const Value* const value = object.find(name);
  return value && !value->is_null() ? value : nullptr;
}

Error reported_error(const Value& reported) {
  if (!reported.is_object()) return {ErrorKind::data, reported.to_text()};
  const auto text = [&](std::string_view name, const char* otherwise) {
    const Value* const value = given(*reported.as_object(), name);
    return value ? value->to_text() : otherwise;
  };
  Error out(ErrorKind::data, text("message", "the worker has reported an error"));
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

}  // namespace

std::string request_line(const Message& message, int64_t id) {
  Object headers;
  for (const auto& [name, value] : message.headers)
    if (nature_of(name) != HeaderNature::credential && !headers.find(name))
      headers.append(name, value);
  const bool binary = message.body.is_bytes() && !message.body.is_readable();
  std::string out = "{\"id\":" + std::to_string(id) + ",\"headers\":";
  append_json(out, std::move(headers));
  out.append(",\"").append(binary ? kBinaryBody : "body").append("\":");
  append_json(out, message.body);
  out += "}\n";
  return out;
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
  if (const Value* const error = given(answer, "error")) return reported_error(*error);
  const Value* const headers = given(answer, "headers");
  const Value* const body = answer.find("body");
  const Value* const binary = body ? nullptr : given(answer, kBinaryBody);
  std::optional<std::string> bytes = binary ? decode_base64(binary->to_text()) : std::nullopt;
  if ((headers && !headers->is_object()) || (binary && !bytes))
    return Error(ErrorKind::data, "the worker's answer has a member of the wrong type",
                 "headers is an object, and bodyBase64 is base64");
  if (headers) apply_headers(*headers->as_object(), message.headers);
  if (body) message.body = *body;
  if (bytes) message.body = Bytes(std::move(*bytes));
  message.answer = true;
  return {};
}

}  // namespace drom::exec
