#include "connectors/platform_http/exchange_mapping.hpp"

#include <algorithm>
#include <span>

#include "base/not_found.hpp"
#include "base/refusal.hpp"
#include "base/text.hpp"
#include "connectors/platform_http/partial.hpp"
#include "drom/base/json.hpp"
#include "model/common_fields.hpp"
#include "model/header_nature.hpp"
#include "model/typed_body.hpp"
#include "net/http/server/peer.hpp"
#include "net/http/wire/form_reader.hpp"
#include "net/http/wire/header_rules.hpp"
#include "rt/files/file_source.hpp"

namespace drom::http {
namespace {

constexpr size_t kErrorTextMax = 500;
constexpr size_t kFurtherHeaders = 12;  // of the source and the first steps

// Headers that control body parsing. A parameter must not set them.
bool says_how_to_read(std::string_view name) {
  return iequals(name, "Content-Type") || iequals(name, "Content-Encoding");
}

// A header keeps its name, except that a parameter overrides common request fields and a declared
// parameter overrides all. `parameters` has each name once, so they are not compared with each other.
void add_parameters(Headers& headers, Object& parameters, std::span<const std::string> declared) {
  headers.reserve(headers.size() + parameters.size() + kFurtherHeaders);
  auto earlier = static_cast<std::ptrdiff_t>(headers.size());
  for (auto& [name, value] : parameters) {
    if (name.empty() || is_engine_header(name) || says_how_to_read(name)) continue;
    const auto same = [&wanted = name](std::string_view other) { return iequals(other, wanted); };
    const auto end = headers.begin() + earlier;
    const auto old = std::ranges::find_if(headers.begin(), end, same, &Headers::Entry::first);
    if (old == end) {
      headers.append(std::move(name), std::move(value), HeaderOrigin::parameter);
    } else if (old->origin == HeaderOrigin::request &&
               (is_of_every_request(name) || std::ranges::any_of(declared, same))) {
      headers.set_before(name, std::move(value), HeaderOrigin::parameter);
      ++earlier;
    }
  }
}

// A repeated parameter becomes a list.
bool add_query(Headers& headers, std::string_view query, const RequestRules& rules) {
  if (query.empty()) return true;
  Object parameters;
  parameters.ignore_case();
  parameters.reserve(1 + std::ranges::count(query, '&'));
  while (!query.empty()) {
    std::string_view pair = take_field(query, '&');
    auto name = percent_decode(take_field(pair, '='), true);
    auto value = percent_decode(pair, true);
    if (!name || !value) return false;
    add_field(parameters, std::move(*name), Value(std::move(*value)));
  }
  add_parameters(headers, parameters, rules.query);
  return true;
}

void take_document(Message& message, Bytes body, std::string_view type) {
  if (!type.empty()) message.headers.set("Content-Type", Value(type), HeaderOrigin::request);
  message.body = received_body(std::move(body), message.headers.text("Content-Type"));
}

// The form's fields become the body, and the first text of each name also becomes a header. An
// empty form gives no body.
Result<void> add_form(Message& message, std::string body, size_t fields_max) {
  if (body.empty()) return {};
  Result<Object> form =
      read_form(message.headers.text("Content-Type"), std::move(body), fields_max);
  if (!form) return std::move(form.error());
  if (const std::string* const json = escaped_json(*form)) {
    take_document(message, Bytes(*json), "application/json");
    return {};
  }
  message.headers.erase("Content-Type");  // it described the raw form
  Object texts;
  texts.ignore_case();
  for (const auto& [name, value] : *form) {
    const Value& first = value.is_list() ? value.as_list()->front() : value;
    if (first.is_text() && !has_header_injection(name) && !has_header_injection(first.raw()) &&
        !texts.find(name))
      texts.append(name, first);
  }
  add_parameters(message.headers, texts, {});
  message.body = Value(std::move(*form));
  return {};
}

std::optional<int> response_code(const Message& message) {
  const Value* const value = chosen_status(message);
  if (!value) return std::nullopt;
  const auto code = value->to_int();
  return code && *code >= 200 && *code <= 599 ? static_cast<int>(*code) : 500;
}

// Browsers reject duplicate CORS headers.
bool is_cors_header(std::string_view name) {
  constexpr std::string_view kPrefix = "Access-Control-";
  return name.size() > kPrefix.size() && iequals(name.substr(0, kPrefix.size()), kPrefix);
}

void append_answer_headers(std::string& out, const Headers& headers, bool own_body,
                           const AnswerRules& rules, Log& log) {
  for (const Headers::Entry& entry : headers) {
    if (entry.origin == HeaderOrigin::request &&
        (!rules.return_request_headers || is_private_header(entry.first)))
      continue;
    if (is_local_header(entry) || is_transport_header(entry.first) ||
        iequals(entry.first, "Content-Type") || !goes_into_answer(entry, own_body) ||
        (rules.cors && is_cors_header(entry.first)))
      continue;
    if (!append_header(out, entry.first, entry.second))
      log.warn("http", "the header '" + entry.first + "' cannot be sent: bad characters");
  }
}

// Precedence: the type set by the route, or by a server for this same body; `produces`; the last
// type received, unless the body is a list or object; the default for the body.
std::string content_type(const Headers& headers, bool structured, bool own_body,
                         std::string_view by_body, const AnswerRules& rules) {
  // A pattern or a list is not a valid Content-Type.
  const bool one =
      !rules.produces.empty() && rules.produces.find_first_of(",*") == std::string_view::npos;
  for (const Headers::Entry& entry : headers) {
    if (!iequals(entry.first, "Content-Type")) continue;
    std::string type = entry.second.to_text();
    const bool describes = own_body || (structured && type.find("json") != std::string::npos);
    const bool right =
        entry.origin == HeaderOrigin::route || (entry.origin == HeaderOrigin::answer && describes);
    if ((right || !(structured || one)) && !has_header_injection(type)) return type;
  }
  return std::string(one ? rules.produces : by_body);
}

struct Failure {
  int status;
  std::string_view message;  // empty: the error's own
  bool retry;
};

// The client sees the error text only if its own data caused the error.
Failure failure_of(const Error& error, bool own_data) {
  if (is_not_found(error)) return {404, "", false};
  if (error.type == kThrottled) return {429, "too many requests, try again later", true};
  switch (error.kind) {
    case ErrorKind::data:
      if (!own_data || error.thrown) break;
      return {400, "", false};
    case ErrorKind::rejected:
      if (error.thrown) break;
      return {422, "the request was refused", false};
    case ErrorKind::transient:
    case ErrorKind::timeout:
    case ErrorKind::not_connected:
    case ErrorKind::denied:
    case ErrorKind::cancelled: return {503, "temporarily not available, try again", true};
    default: break;
  }
  return {500, "internal error", false};
}

void append_retry_after(std::string& out, milliseconds wait) {
  const auto seconds = std::max<int64_t>(1, std::chrono::ceil<std::chrono::seconds>(wait).count());
  out += "Retry-After: " + std::to_string(seconds) + "\r\n";
}

void write_error(Answer& out, const Error& error, const Failure& failure, std::string_view id,
                 bool mute) {
  out.stream = nullptr;
  out.status = failure.status;
  out.lines = "Content-Type: application/json\r\n";
  if (failure.retry)
    append_retry_after(out.lines, error.retry_after.value_or(std::chrono::seconds(1)));
  Object details;
  details.append("kind", Value(is_not_found(error) ? kNotFound : to_string(error.kind)));
  if (!failure.message.empty()) {
    details.append("message", Value(failure.message));
  } else {
    const std::string_view muted =
        is_not_found(error) ? "not found" : "the request cannot be processed";
    details.append("message", Value(mute ? muted : error.what.substr(0, kErrorTextMax)));
  }
  if (!id.empty()) details.append("exchangeId", Value(id));
  Object body;
  body.append("error", Value(std::move(details)));
  out.body = Value(to_json(Value(std::move(body))));
}

// Selects the requested range of a file. False if the response is an error.
bool take_part(Answer& out, file::FileSource& file, Headers& headers) {
  const uint64_t size = *file.size();
  if (const std::optional<WallTime> modified = file.modified())
    describe_file(headers, size, *modified);
  const Partial part = partial_answer(headers, size);
  out.status = part.status;
  if (part.status == 412 || part.status == 416) {
    const bool changed = part.status == 412;
    write_error(out,
                Error(ErrorKind::data, changed ? "the file has changed" : "the file is shorter"),
                {part.status, "", false}, "", false);
    if (!changed) out.lines += "Content-Range: bytes */" + std::to_string(size) + "\r\n";
    return false;
  }
  if (part.status == 304) {
    out.stream = nullptr;
    return true;
  }
  out.lines += "Accept-Ranges: bytes\r\n";
  if (part.status != 206) return true;
  file.cut(part.begin, part.end);
  out.lines += "Content-Range: bytes " + std::to_string(part.begin) + "-" +
               std::to_string(part.end - 1) + "/" + std::to_string(size) + "\r\n";
  return true;
}

}  // namespace

Result<void> fill_message(Message& message, Request& request, Router::Parameters& parameters,
                          std::string_view scheme, const RequestRules& rules) {
  Headers& headers = message.headers;
  headers = std::move(request.headers);
  headers.set_origin(HeaderOrigin::request);
  if (!add_query(headers, request.query, rules))
    return Error(ErrorKind::data, "the query has a bad escape, a line break, or no UTF-8");
  headers.reserve(headers.size() + parameters.size() + 8);
  message.stream = std::move(request.stream);
  if (request.has_body && !message.stream) {
    const std::string_view type = headers.text("Content-Type");
    const std::string_view right =
        rules.form ? type_of_mislabelled(type, request.body) : std::string_view();
    if (rules.form && right.empty() && is_form(type)) {
      Result<void> added = add_form(message, std::move(request.body), rules.form_fields_max);
      if (!added) return added;
    } else {
      take_document(message, Bytes(std::move(request.body)), right);
    }
  }
  message.described = BodyMark(message.body, message.stream);
  for (auto& [name, value] : parameters)
    if (!is_engine_header(name))
      headers.set_before(name, Value(std::move(value)), HeaderOrigin::parameter);
  // Not HeaderOrigin::route: `http:` uses the origin to detect headers set by a step.
  const auto add = [&](const char* name, Value value) {
    headers.append(name, std::move(value), HeaderOrigin::request);
  };
  add("CamelHttpMethod", Value(to_string(request.method)));
  add("CamelHttpPath", Value(request.path));
  add("CamelHttpQuery", Value(request.query));
  add("CamelHttpUri", Value(request.target));
  std::string url(scheme);
  url.append("://").append(request.host).append(request.target);
  add("CamelHttpUrl", Value(std::move(url)));
  if (!request.peer) return {};
  add("CamelHttpRemoteAddress", Value(request.peer->address));
  if (!request.peer->certificate.empty())
    add("CamelHttpClientCertSubjectName", Value(request.peer->certificate));
  return {};
}

void write_answer(Answer& out, Message message, const AnswerRules& rules, Log& log) {
  const bool structured = message.body.is_list() || message.body.is_object();
  const bool own_body = message.has_its_own_body();
  const std::optional<int> code = response_code(message);
  WireBody wire = to_wire_body(std::move(message.body));
  out.body = std::move(wire.body);
  out.stream = std::move(message.stream);
  if (out.stream && !out.stream->rewind())
    out.stream = nullptr;  // already consumed by a file or a server
  if (out.stream) wire.content_type = "application/octet-stream";
  out.lines.clear();
  const bool empty = !out.stream && out.body.raw().empty();
  const bool answers_head = message.headers.text("CamelHttpMethod") == "HEAD" &&
                            !message.headers.text("Content-Type").empty();
  out.status = code.value_or(empty ? 204 : 200);
  auto* const served = code ? nullptr : dynamic_cast<file::FileSource*>(out.stream.get());
  if (served && !take_part(out, *served, message.headers)) return;
  append_answer_headers(out.lines, message.headers, own_body, rules, log);
  if ((empty && !answers_head) || (served && !out.stream)) return;
  std::string type = content_type(message.headers, structured, own_body, wire.content_type, rules);
  if (std::optional<Value> fitting = fit_charset(out.body, type)) out.body = std::move(*fitting);
  out.lines.append("Content-Type: ").append(type).append("\r\n");
  const Value* const length =
      answers_head && own_body ? message.headers.find("Content-Length") : nullptr;
  if (length && length->is_int())  // of the document that GET would answer with
    out.lines.append("Content-Length: ").append(length->to_text()).append("\r\n");
}

void write_failure(Answer& out, const Exchange& failed, std::string_view id,
                   const AnswerRules& rules) {
  const Error& error = *failed.error;
  write_error(out, error, failure_of(error, !failed.message.answer), id, rules.mute_exception);
}

int answer_status(const Exchange& ended) {
  const Message& message = ended.message;
  if (ended.failed()) return failure_of(*ended.error, !message.answer).status;
  if (const std::optional<int> code = response_code(message)) return *code;
  if (message.stream) return dynamic_cast<file::FileSource*>(message.stream.get()) ? 0 : 200;
  const Value& body = message.body;
  return body.is_null() || ((body.is_text() || body.is_bytes()) && body.raw().empty()) ? 204 : 200;
}

void write_refusal(Answer& out, const Error& error) {
  write_error(out, error, failure_of(error, true), "", false);
}

void write_unavailable(Answer& out) {
  write_refusal(out, Error(ErrorKind::cancelled, "given back"));
}

}  // namespace drom::http
