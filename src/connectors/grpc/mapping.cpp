#include "connectors/grpc/mapping.hpp"

#include <algorithm>

#include "base/text.hpp"
#include "drom/base/json.hpp"
#include "model/header_nature.hpp"
#include "net/http/wire/header_rules.hpp"

namespace drom::grpc {
namespace {

constexpr const char* kEventType = "CamelGrpcEventType";
constexpr std::string_view kEvents[] = {"onNext", "onCompleted", "onError"};

// The hints of the decoder name options of the data format.
Error with_hint(Error error) {
  error.hint = error.reason != ErrorReason::over_limit
                   ? "check that both sides have the same schema"
                   : "option maxBufferSize";
  return error;
}

// The tree of a wrapper, a Timestamp and the like can be a text or bytes.
bool is_own_tree(const Value& body, const protobuf::Messages& type, const Options& options) {
  return options.format == BodyFormat::tree && (type.scalar || (!type.plain && body.is_text()));
}

// Parses JSON; other bodies stay as they are.
Result<Value> parsed(const Value& body, const protobuf::Messages& type, const Options& options) {
  if (!body.is_text() && !body.is_bytes()) return body;
  const std::string_view text = body.letters();
  const size_t begin = text.find_first_not_of(" \t\r\n");
  const bool document = begin < text.size() && (text[begin] == '{' || text[begin] == '[');
  if (is_own_tree(body, type, options) && (type.scalar || !document)) return body;
  if (text.empty()) return Value();
  if (document && begin == 0) return parse_json(text);
  if (body.is_text()) {
    // A table returns a message as text if its bytes are valid UTF-8.
    Result<Value> tree = parse_json(text);
    if (tree || !type.starts_with_field(text) ||
        !type.read(text, {.bytes_max = options.buffer_max}))
      return tree;
    return Value(Bytes(std::string(text)));
  }
  // A message whose first field has 123 bytes begins with "\n{".
  if (document && body.is_readable() && options.format != BodyFormat::protobuf)
    if (Result<Value> tree = parse_json(text)) return tree;
  return body;
}

Result<std::string> encode_one(const Value& body, const protobuf::Messages& type,
                               const Options& options) {
  if (body.is_null() || type.empty) return std::string();
  const protobuf::Options limits{
      .with_defaults = false, .opens_any = false, .bytes_max = options.buffer_max};
  if (!body.is_bytes() || is_own_tree(body, type, options)) return type.write(body, limits);
  // Many short texts are valid messages of unknown fields.
  if (body.is_readable() && !type.starts_with_field(body.raw()))
    return Error(ErrorKind::data, "the body is neither JSON nor a message of the method",
                 "make it a map of the fields, with setBody or unmarshal");
  if (Result<Value> tree = type.read(body.raw(), limits); !tree) return with_hint(tree.error());
  return std::string(body.raw());
}

size_t memory_of(const Value& value) {
  size_t out = sizeof value + value.raw().size();
  if (const List* const list = value.as_list())
    for (const Value& item : *list) out += memory_of(item);
  if (const Object* const object = value.as_object())
    for (const auto& [name, item] : *object) out += sizeof(std::string) + memory_of(item);
  return out;
}

bool is_of_the_protocol(std::string_view name) {
  const HeaderNature nature = nature_of(name);
  return name.starts_with("grpc-") || name.starts_with(':') || name == "content-type" ||
         name == "user-agent" || name == "accept-encoding" || nature == HeaderNature::hop;
}

void add_metadata(const Headers::Entry& header, Metadata& out, Log& log) {
  if (is_local_header(header)) return;
  std::string name = header.first;
  for (char& c : name) c = small_letter(c);
  if (is_of_the_protocol(name)) return;
  const bool named =
      !name.empty() &&
      name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_.-") == std::string::npos;
  const bool binary = name.size() > 4 && name.ends_with("-bin");
  const auto add = [&](const Value& value) {
    if (value.is_null()) return;
    std::string text = value.is_bytes() ? std::string(value.raw()) : value.to_text();
    if (named && (binary || is_metadata_text(text)))
      out.emplace_back(name, std::move(text));
    else
      log.warn("grpc", "the header '" + header.first +
                           "' is not sent: names have letters, digits and _.- and values are "
                           "printable ASCII, unless the name ends in -bin");
  };
  if (const List* const list = header.second.as_list())
    std::ranges::for_each(*list, add);
  else
    add(header.second);
}

}  // namespace

void set_event(Headers& headers, Event event) {
  headers.set(kEventType, kEvents[static_cast<size_t>(event)]);
}

Result<Event> event_in(const Headers& headers) {
  const Value* const given = headers.find(kEventType);
  const auto* const found = given ? std::ranges::find(kEvents, given->raw()) : kEvents;
  if (found != std::end(kEvents)) return static_cast<Event>(found - kEvents);
  return Error(ErrorKind::data, "the header CamelGrpcEventType names no event",
               "set it to onNext, onCompleted or onError");
}

Result<Encoded> encode_body(const Value& body, const protobuf::Messages& type,
                            const Options& options) {
  const Result<Value> whole = type.empty && !type.stream ? body : parsed(body, type, options);
  if (!whole) return whole.error();
  // A list of one is what a call with a single reply leaves.
  const List* const list = whole->as_list();
  const bool each = list && (type.stream || (list->size() == 1 && (type.plain || type.scalar)));
  Encoded out;
  for (size_t i = 0; i < (each ? list->size() : 1); ++i) {
    Result<Value> item = each ? (*list)[i] : *whole;
    if (each && body.is_list() && !type.empty) item = parsed(*item, type, options);
    Result<std::string> bytes = item ? encode_one(*item, type, options) : item.error();
    if (!bytes) return std::move(bytes.error());
    out.push_back(std::move(*bytes));
  }
  return out;
}

Result<Value> decode_body(std::string message, const protobuf::Messages& type,
                          const Options& options) {
  const bool json = options.format == BodyFormat::json;
  Result<Value> tree = type.read(message, {.with_defaults = options.format == BodyFormat::tree,
                                           .json = json,
                                           .opens_any = options.format != BodyFormat::protobuf,
                                           .bytes_max = options.buffer_max});
  if (!tree) return with_hint(tree.error());
  if (options.format == BodyFormat::tree) return tree;
  return json ? Value(to_json(*tree)) : Value(Bytes(std::move(message)));
}

Result<Value> decode_list(Encoded messages, const protobuf::Messages& type,
                          const Options& options) {
  List out;
  size_t memory = 0;
  for (std::string& message : messages) {
    Result<Value> item = decode_body(std::move(message), type, options);
    if (!item) return item;
    memory += memory_of(*item);
    if (memory > options.buffer_max)
      return Error(ErrorKind::data, "the messages need too much memory", "option maxBufferSize");
    out.push_back(std::move(*item));
  }
  if (options.format != BodyFormat::json) return Value(std::move(out));
  std::string array = "[";
  for (const Value& item : out) array.append(array.size() > 1 ? "," : "").append(item.raw());
  return Value(array + "]");
}

bool is_metadata_text(std::string_view value) {
  return std::ranges::all_of(value, [](char c) { return c >= ' ' && c <= '~'; });
}

Metadata request_metadata(const Headers& headers, const PassedHeaders& passed, Log& log) {
  Metadata out;
  const PassedHeaders& own = passed.for_request(headers);
  for (const Headers::Entry& header : headers)
    if (http::goes_into_request(header, {}, own)) add_metadata(header, out, log);
  return out;
}

Metadata reply_metadata(const Headers& headers, Log& log) {
  Metadata out;
  for (const Headers::Entry& header : headers)
    if (header.origin != HeaderOrigin::request && http::goes_into_answer(header, false))
      add_metadata(header, out, log);
  return out;
}

void add_headers(const Metadata& metadata, HeaderOrigin origin, Headers& headers) {
  std::map<std::string_view, List> values;
  for (const auto& [name, value] : metadata) {
    if (name == "user-agent" && is_metadata_text(value))
      headers.set("CamelGrpcUserAgent", value, origin);
    if (is_engine_header(name) || is_of_the_protocol(name)) continue;
    const bool text = !name.ends_with("-bin") && is_metadata_text(value);
    values[name].push_back(text ? Value(value) : Value(Bytes(value)));
  }
  for (auto& [name, all] : values)
    headers.set(name, all.size() == 1 ? std::move(all.front()) : Value(std::move(all)), origin);
}

void set_body(Message& message, Value body, HeaderOrigin origin, const Options& options) {
  message.body = std::move(body);
  message.answer = origin == HeaderOrigin::answer;
  message.described = BodyMark(message.body, nullptr);
  forget_failed_status(message.headers);
  if (options.format == BodyFormat::json)
    message.headers.set("Content-Type", "application/json", origin);
}

}  // namespace drom::grpc
