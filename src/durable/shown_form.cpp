#include "durable/shown_form.hpp"

#include <algorithm>

#include "drom/base/json.hpp"
#include "durable/stored_message.hpp"
#include "spi/trace_context.hpp"

namespace drom::durable {
namespace {

std::string text_of_body(const Value& body) {
  return body.is_bytes() ? std::string(body.as_bytes()->in_utf8()) : body.to_text();
}

// True for a row of SQL, for example. An object tells it only by its lookups.
bool ignores_case(const Object& object) {
  for (const auto& [name, value] : object) {
    std::string other = name;
    for (char& c : other)
      if (std::isalpha(static_cast<unsigned char>(c)) != 0) c ^= ' ';
    if (other != name) return object.find(other) == &value;
  }
  return false;
}

// JSON has no times and no bytes, so what reads as before is taken from `stored`.
Value with_stored_kinds(Value edited, const Value& stored) {
  if (edited.is_object() && stored.is_object()) {
    for (auto& [name, value] : edited.object())
      if (const Value* const before = stored.as_object()->find(name))
        value = with_stored_kinds(std::move(value), *before);
    if (ignores_case(*stored.as_object())) edited.object().ignore_case();
    return edited;
  }
  if (edited.is_list() && stored.is_list()) {
    List& items = edited.list();
    for (size_t i = 0; i < std::min(items.size(), stored.as_list()->size()); ++i)
      items[i] = with_stored_kinds(std::move(items[i]), (*stored.as_list())[i]);
    return edited;
  }
  return to_json(edited) == to_json(stored) ? stored : edited;
}

Result<Value> edited_body(const Value& stored, const std::string& text) {
  if (const Bytes* const bytes = stored.as_bytes(); bytes && !bytes->encoded())
    return Value(bytes->is_received() ? Bytes::received(Bytes(text)) : Bytes(text));
  const bool tree = stored.is_list() || stored.is_object();
  if (!tree && !stored.is_number() && !stored.is_bool()) return Value(text);
  Result<Value> parsed = parse_json(text);
  if (parsed) return with_stored_kinds(std::move(*parsed), stored);
  if (!tree) return Value(text);
  return Error(ErrorKind::data, "the new body is no JSON: " + parsed.error().what,
               "the stored body is a list or an object, and its route expects one");
}

Headers edited_headers(const Headers& stored, const Object& edited) {
  Headers out;
  for (const auto& [name, value] : edited) {
    const auto before = std::ranges::find_if(
        stored, [&wanted = name](const Headers::Entry& one) { return iequals(one.first, wanted); });
    if (before == stored.end()) {
      out.set(name, value);
    } else if (value.is_text() && value.raw() == before->second.to_text()) {
      out.set(name, before->second, before->origin);
    } else {
      out.set(name, with_stored_kinds(value, before->second), before->origin);
    }
  }
  return out;
}

work::StoredMessage shown_message(const Message& message) {
  work::StoredMessage out{.body = text_of_body(message.body)};
  for (const auto& [name, value] : message.headers)
    if (!out.headers.find(name)) out.headers.append(name, value);
  return out;
}

std::string trace_id(const Exchange& exchange) {
  TracePtr trace = trace_of(exchange);
  if (!trace) trace = trace_in(exchange.message.headers);
  return trace ? to_hex(trace->context.trace) : "";
}

}  // namespace

Result<work::StoredMessage> shown_form(std::string_view stored) {
  const Result<Exchange> exchange = restore_message(stored);
  if (!exchange) return exchange.error();
  return shown_message(exchange->message);
}

Result<std::string> edited_form(std::string_view stored, const work::StoredMessage& edited) {
  Result<Exchange> exchange = restore_message(stored);
  if (!exchange) return exchange.error();
  Message& message = exchange->message;
  if (edited.body != text_of_body(message.body)) {
    Result<Value> body = edited_body(message.body, edited.body);
    if (!body) return body.error();
    message.body = std::move(*body);
    message.described = BodyMark();
  }
  message.headers = edited_headers(message.headers, edited.headers);
  return store_message(*exchange);
}

void add_message(std::string_view stored, work::Detail& detail) {
  const Result<Exchange> exchange = restore_message(stored);
  if (!exchange) return detail.more.set("unreadable", exchange.error().what);
  if (detail.messages.empty()) detail.item.trace_id = trace_id(*exchange);
  detail.messages.push_back(shown_message(exchange->message));
  if (const Value* const note = exchange->properties.find(kLetterNote); note && note->is_object())
    for (const auto& [name, value] : *note->as_object()) detail.more.set(name, value);
}

std::string trace_id_of(std::string_view stored) {
  const Result<Exchange> exchange = restore_message(stored);
  return exchange ? trace_id(*exchange) : "";
}

}  // namespace drom::durable
