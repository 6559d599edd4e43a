#include "connectors/http/outgoing.hpp"

#include <algorithm>
#include <cctype>

#include "base/text.hpp"
#include "model/attachment.hpp"
#include "model/header_nature.hpp"
#include "model/typed_body.hpp"
#include "net/http/wire/content_coding.hpp"
#include "net/http/wire/header_rules.hpp"
#include "net/http/wire/multipart.hpp"
#include "spi/deliveries.hpp"
#include "spi/load/call_sites.hpp"
#include "spi/trace_context.hpp"

namespace drom::http {
namespace {

constexpr size_t kKeyMax = 256;

// Without a copy; valid as long as `body` is unchanged.
Value view_of(const Value& body) { return Value(Bytes(nullptr, body.raw())); }

bool has_body(const ProducerOptions& options, std::string_view method, bool empty) {
  if (method == "GET") return options.get_with_body;
  if (method == "DELETE") return options.delete_with_body || (options.bridge && !empty);
  return method == "POST" || method == "PUT" || method == "PATCH";
}

bool is_content_header(std::string_view name) {
  return name.size() > 8 && iequals(name.substr(0, 8), "Content-");
}

Result<std::string> evaluate(const ExpressionPtr& expression, const Exchange& exchange,
                             const Scope& scope) {
  if (!expression) return std::string();
  Result<Value> value = expression->evaluate(exchange, scope.eval());
  if (!value) return std::move(value.error());
  return value->to_text();
}

// The part of the request path below the route's path.
std::string_view path_below(const Headers& headers) {
  const Value* own = headers.find("CamelServletContextPath");
  std::string_view path = headers.text("CamelHttpPath");
  if (!own) return {};
  const std::string_view begin = own->raw();
  const bool below =
      path.starts_with(begin) && (path.size() == begin.size() || path[begin.size()] == '/');
  return below ? path.substr(begin.size()) : path;  // else the route has written another one
}

Result<void> take_request(const ProducerOptions& options, const Headers& headers, Outgoing& out) {
  if (options.preserve_host) {
    Result<Url> url = parse_url(headers.text("CamelHttpUrl"));
    if (url) out.host = url->target.authority();
  }
  if (!options.bridge) return {};
  Result<std::string> path =
      extend_path(out.path, path_below(headers), headers.text("CamelHttpQuery"));
  if (!path) return std::move(path.error());
  out.path = std::move(*path);
  const Method method = parse_method(headers.text("CamelHttpMethod"));
  if (out.method.empty() && method != Method::unknown) out.method = to_string(method);
  return {};
}

// Stored with messages, in place of the headers that an outbox does not keep.
constexpr const char* kKeptMethod = "drom.keptMethod";
constexpr std::string_view kKeptSteering = "drom.steering.";

// Method, Uri, Path or Query if a step has set Camel's header for it; else empty.
std::string_view steered_part(const Headers::Entry& entry) {
  if (entry.origin != HeaderOrigin::route) return {};
  const std::string_view name = entry.first;
  for (const std::string_view prefix : {std::string_view("CamelHttp"), kKeptSteering}) {
    if (!iequals(name.substr(0, prefix.size()), prefix)) continue;
    for (const std::string_view part : {"Method", "Uri", "Path", "Query"})
      if (iequals(name.substr(prefix.size()), part)) return part;
  }
  return {};
}

// In Camel these headers control the request. Ignoring them would send a different request than the
// author intended, so fail instead.
Result<void> refuse_steering(const ProducerOptions& options, const Headers& headers,
                             const Outgoing& out) {
  if (options.bridge) return {};
  for (const Headers::Entry& entry : headers) {
    const std::string what(steered_part(entry));
    if (what.empty()) continue;
    const Value& value = entry.second;
    const bool method = iequals(what, "Method");
    if (method ? !options.method.empty() || iequals(value.to_text(), out.method)
               : value.to_text().empty())
      continue;
    return Error(ErrorKind::config,
                 "a step has set the header CamelHttp" + what + ", which steers no request",
                 method ? "say httpMethod=" + value.to_text() + " at the endpoint"
                        : "write the target with toD, where ${...} may stand in the URL");
  }
  return {};
}

// Encodes the body in the charset of the message's Content-Type, or corrects that type.
void fit_to_type(const ProducerOptions& options, const Message& message, Outgoing& out) {
  if (options.skip_request_headers) return;
  const auto type = std::ranges::find_if(message.headers, [](const Headers::Entry& entry) {
    return iequals(entry.first, "Content-Type") && !is_local_header(entry);
  });
  if (type == message.headers.end() || !type->second.is_text()) return;
  std::string fitting(type->second.raw());
  const bool whole = message.body.is_text() || message.body.is_bytes();
  std::optional<Value> body = fit_charset(whole ? message.body : out.body, fitting);
  if (body) out.body = std::move(*body);
  if (fitting == type->second.raw()) return;
  out.content_type = std::move(fitting);
  out.own_type = true;
}

Result<void> make_multipart(const ProducerOptions& options, const Exchange& exchange, Scope& scope,
                            Outgoing& out) {
  Result<std::string> file_name = evaluate(options.multipart_file_name, exchange, scope);
  if (!file_name) return std::move(file_name.error());
  const std::string_view type = exchange.message.headers.text("Content-Type");
  MultipartBody form =
      write_multipart(exchange.message.body, options.multipart_name, *file_name, type, scope.rng);
  out.body = Value(Bytes(std::move(form.body)));
  out.content_type = std::move(form.content_type);
  out.own_type = true;
  return {};
}

// The method that the route has chosen by a constant; else empty.
std::string written_method(const Headers& headers) {
  std::string out(headers.text(kKeptMethod));
  for (const Headers::Entry& entry : headers)
    if (entry.origin == HeaderOrigin::route && iequals(entry.first, "CamelHttpMethod"))
      out = entry.second.raw() == headers.text(kWrittenMethod) ? entry.second.raw() : "";
  for (char& c : out) c = capital_letter(c);
  return parse_method(out) == Method::unknown ? "" : out;
}

}  // namespace

void keep_steering(Headers& headers) {
  Headers kept;
  if (const std::string method = written_method(headers); !method.empty())
    kept.append(kKeptMethod, Value(method));
  for (const Headers::Entry& entry : headers) {
    const std::string part(steered_part(entry));
    if (part.empty() || entry.second.to_text().empty()) continue;
    // An address can hold credentials.
    kept.set(std::string(kKeptSteering) + part, part == "Method" ? entry.second : Value("set"));
  }
  for (const auto& [name, value] : kept) headers.set(name, value);
}

Result<Outgoing> begin_request(const ProducerOptions& options, const Exchange& exchange,
                               Scope& scope) {
  Outgoing out;
  out.client = &options.client;
  const auto page = options.paging ? attached<PagePath>(exchange) : nullptr;
  out.path = page ? page->path : options.url.path;
  out.traced = options.skip_request_headers && carries_trace(exchange);
  const Value& body = exchange.message.body;
  out.method = options.method.empty() ? written_method(exchange.message.headers) : options.method;
  const bool chosen = !out.method.empty();
  out.host = options.host_header;
  Result<void> taken = take_request(options, exchange.message.headers, out);
  if (!taken) return std::move(taken.error());
  const std::shared_ptr<BodyStream>& stream = exchange.message.stream;
  const bool empty =
      !stream && (body.is_null() || ((body.is_text() || body.is_bytes()) && body.raw().empty()));
  const bool form = !options.upload_directory.empty() || options.multipart;
  const bool query = !form && out.path.find('?') != std::string::npos;
  if (out.method.empty()) {
    const bool delivers =
        query && !options.get_with_body && delivery_of(exchange, scope).carries_body;
    out.method = form || (!empty && (!query || delivers)) ? "POST" : "GET";
    if (empty && exchange.kept && exchange.message.answer && !form)
      out.lost_body = LostBody::empty_answer;
  }
  Result<void> steered = refuse_steering(options, exchange.message.headers, out);
  if (!steered) return std::move(steered.error());
  out.takes_body = has_body(options, out.method, empty);
  if (!empty && !out.takes_body && !chosen)
    out.lost_body = options.bridge && exchange.message.headers.find("CamelHttpMethod")
                        ? LostBody::bridged_method
                        : LostBody::query;
  Result<std::string> key = evaluate(options.idempotency_key, exchange, scope);
  if (!key) return std::move(key.error());
  out.own_key = !key->empty();
  if (!out.own_key) *key = saga_key(exchange);
  if (key->size() > kKeyMax || has_header_injection(*key))
    return Error(ErrorKind::data, "idempotencyKey gives no fit key",
                 "it must be 1 to 256 characters without line breaks");
  out.idempotency_key = std::move(*key);
  if (!out.takes_body) return out;
  if (!options.upload_directory.empty()) {
    out.content_type = "application/octet-stream";
    return out;
  }
  if (stream) {
    out.source = stream;
    out.content_type = "application/octet-stream";
    return out;
  }
  if (options.multipart) {
    Result<void> made = make_multipart(options, exchange, scope, out);
    if (!made) return std::move(made.error());
    return out;
  }
  if (body.is_text()) {
    out.body = view_of(body);
    out.content_type = kTextType;
  } else {
    WireBody wire = to_wire_body(body);
    out.body = std::move(wire.body);
    out.content_type = wire.content_type;
  }
  fit_to_type(options, exchange.message, out);
  return out;
}

void name_call(const Exchange& exchange, const Scope& scope, const Receiver& to, Outgoing& out) {
  // A read has no effect, so the write after it is still the first call.
  if (out.method == "GET" || out.method == "HEAD" || out.method == "OPTIONS") return;
  out.event_id = event_id(exchange, scope, to);
  if (out.own_key) return;
  (out.idempotency_key.empty() ? out.passed_key : out.idempotency_key) =
      idempotency_key(exchange, scope, to);
}

Result<SendPreview> preview_request(const ProducerOptions& options, const Exchange& exchange,
                                    Scope& scope, const Receiver& to) {
  Result<Outgoing> out = begin_request(options, exchange, scope);
  if (!out) return std::move(out.error());
  name_call(exchange, scope, to, *out);
  SendPreview seen{.operation = out->method + " " + out->path, .content_type = out->content_type};
  const Headers::Entry* const type = sent_header(exchange.message.headers, "Content-Type");
  if (type && !out->own_type && !options.skip_request_headers)
    seen.content_type = type->second.to_text();
  if (is_repeatable(out->method))
    seen.effect =
        out->method == "PUT" || out->method == "DELETE" ? SendEffect::repeatable : SendEffect::none;
  const auto sent = [&](std::string_view name, const std::string& replaced) {
    const Headers::Entry* const header = sent_header(exchange.message.headers, name);
    if (!header || options.skip_request_headers) return std::string();
    return replaced.empty() ? header->second.to_text() : replaced;
  };
  // A service that is given a key goes by it.
  std::string id = out->idempotency_key;
  if (id.empty()) id = sent(kIdempotencyKey, out->passed_key);
  if (id.empty()) id = sent(kEventId, out->event_id);
  if (!id.empty()) seen.ids = {std::move(id)};
  return seen;
}

// A key that only passes through from an HTTP caller does not say that the target honours keys.
bool can_repeat(const ProducerOptions& options, const Outgoing& out, const Headers& headers) {
  if (is_repeatable(out.method) || !out.idempotency_key.empty()) return true;
  return !options.skip_request_headers &&
         std::ranges::any_of(headers, [](const Headers::Entry& entry) {
           if (entry.origin != HeaderOrigin::route || !iequals(entry.first, "Idempotency-Key"))
             return false;
           std::string line;
           return !entry.second.to_text().empty() && append_header(line, entry.first, entry.second);
         });
}

WireRequest write_request(const ProducerOptions& options, const Outgoing& out,
                          const Message& message, std::string_view authorization, Scope& scope) {
  WireRequest wire;
  wire.body = view_of(out.body);
  if (out.takes_body) wire.source = out.source;
  wire.sink = out.sink;
  wire.caller = CallSites::step_key(scope.route, scope.step);
  if (options.stream_answers)
    wire.streams = [&options](int status) { return options.is_ok(status); };
  wire.chunked = out.takes_body && (options.chunked || (out.source && !out.source->size()));
  wire.head_only = out.method == "HEAD";
  wire.idempotent = is_repeatable(out.method) || !out.idempotency_key.empty();
  const ClientOptions& client = *out.client;
  const std::string authority = client.target.authority();
  std::string& head = wire.head;
  head.reserve(512);
  head.append(out.method).append(" ");
  if (client.asks_proxy()) head.append("http://").append(authority);
  head.append(out.path).append(" HTTP/1.1\r\nHost: ");
  head.append(out.host.empty() ? authority : out.host).append("\r\n");
  bool typed = out.own_type;
  bool agent = !options.user_agent.empty();
  bool keyed = !out.idempotency_key.empty();
  bool partial = false;
  RequestPassage passage;
  passage.own_body = message.has_its_own_body();
  passage.writes = out.method != "GET" && out.method != "HEAD";
  passage.bridged = options.bridge;
  passage.forwarded = options.forward_credentials;
  passage.credentials = out.credentials;
  const PassedHeaders& passed = options.passed.for_request(message.headers);
  for (const Headers::Entry& entry : message.headers) {
    const std::string& name = entry.first;
    const bool traces = out.traced && (iequals(name, kTraceparent) || iequals(name, kTracestate));
    if (options.skip_request_headers && !traces) continue;
    if (is_local_header(entry) || is_transport_header(name) || iequals(name, "Accept-Encoding") ||
        !goes_into_request(entry, passage, passed))
      continue;
    if (!authorization.empty() && iequals(name, "Authorization")) continue;
    if (is_content_header(name) &&
        (!out.takes_body || (out.own_type && iequals(name, "Content-Type"))))
      continue;
    if (agent && iequals(name, "User-Agent")) continue;
    if (keyed && iequals(name, "Idempotency-Key")) continue;
    const bool appended = !out.passed_key.empty() && iequals(name, kIdempotencyKey)
                              ? append_header(head, name, Value(out.passed_key))
                          : !out.event_id.empty() && iequals(name, kEventId)
                              ? append_header(head, name, Value(out.event_id))
                              : append_header(head, name, entry.second);
    if (!appended) {
      scope.log.warn(scope.route, "the header '" + name + "' cannot be sent to " + options.uri +
                                      ": its name or value does not fit on the wire");
      continue;
    }
    typed = typed || iequals(name, "Content-Type");
    agent = agent || iequals(name, "User-Agent");
    partial = partial || iequals(name, "Range");
  }
  if (!authorization.empty()) head.append("Authorization: ").append(authorization).append("\r\n");
  if (client.asks_proxy() && !client.proxy->authorization.empty())
    head.append("Proxy-Authorization: ").append(client.proxy->authorization).append("\r\n");
  if (!options.user_agent.empty())
    head.append("User-Agent: ").append(options.user_agent).append("\r\n");
  else if (!agent)
    head += "User-Agent: drom/" DROM_VERSION "\r\n";
  if (keyed) head.append("Idempotency-Key: ").append(out.idempotency_key).append("\r\n");
  // A range of a compressed body cannot be decoded, and HEAD should report the uncompressed size.
  if (options.decode)
    head.append("Accept-Encoding: ")
        .append(partial || wire.head_only ? "identity" : accepted_codings())
        .append("\r\n");
  if (options.connection_close) head += "Connection: close\r\n";
  if (out.takes_body) {
    if ((out.own_type || !typed) && !out.content_type.empty())
      head.append("Content-Type: ").append(out.content_type).append("\r\n");
    if (wire.chunked)
      head += "Transfer-Encoding: chunked\r\n";
    else
      head.append("Content-Length: ")
          .append(std::to_string(out.source ? *out.source->size() : out.body.raw().size()))
          .append("\r\n");
  }
  head += "\r\n";
  return wire;
}

std::string_view withheld_credential(const ProducerOptions& options, const Headers& headers) {
  if (!options.bridge || options.decides_credentials || options.skip_request_headers) return {};
  for (const Headers::Entry& entry : headers)
    if (entry.origin == HeaderOrigin::request &&
        nature_of(entry.first) == HeaderNature::credential &&
        !iequals(entry.first, "Authorization") && !iequals(entry.first, "Cookie") &&
        !is_transport_header(entry.first))
      return entry.first;
  return {};
}

Redirected redirect(const Response& response, Outgoing& out) {
  const int status = response.status;
  if (status != 301 && status != 302 && status != 303 && status != 307 && status != 308)
    return Redirected::no;
  const Target& now = out.client->target;
  const std::string_view location = response.headers.text("Location");
  if (location.empty()) return Redirected::refused;
  const Url base{now, out.path};
  Result<Url> url = resolve_url(base, location);
  if (!url || (now.tls && !url->target.tls)) return Redirected::refused;
  url->target.public_only = now.public_only;
  if (url->target != now) {
    auto elsewhere = std::make_unique<ClientOptions>(*out.client);
    elsewhere->target = url->target;
    elsewhere->key.clear();
    elsewhere->tls.drop_identity();
    out.elsewhere = std::move(elsewhere);
    out.client = out.elsewhere.get();
    out.credentials = false;
    out.host.clear();
  }
  out.path = std::move(url->path);
  const bool becomes_get =
      (status == 303 && out.method != "HEAD") || (status <= 302 && out.method == "POST");
  if (becomes_get) {
    if (status != 303) out.lost_body = LostBody::redirect;
    out.method = "GET";
    out.body = Value();
    out.takes_body = false;
    out.own_type = false;
  }
  return Redirected::yes;
}

std::string_view explain(LostBody why) {
  switch (why) {
    case LostBody::bridged_method:
      return " takes its method from the incoming request, and the body is not sent: say httpMethod";
    case LostBody::empty_answer:
      return " is called with GET, because an empty answer has replaced the body: give the earlier call variableReceive, or say httpMethod";
    case LostBody::redirect:
      return " has redirected a POST, which goes on as GET without the body: name the new target";
    default:
      return " has a query, which makes the method GET, and the body is not sent: say httpMethod";
  }
}

}  // namespace drom::http
