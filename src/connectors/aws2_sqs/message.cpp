#include "connectors/aws2_sqs/message.hpp"

#include <algorithm>
#include <cmath>

#include "base/base64.hpp"
#include "base/text.hpp"
#include "base/utf8.hpp"
#include "broker/message.hpp"
#include "drom/base/json.hpp"
#include "net/aws/signer.hpp"
#include "spi/call_id.hpp"
#include "spi/header_types.hpp"

namespace drom::sqs {
namespace {

constexpr size_t kTokenMax = 128;
constexpr size_t kAttributeNameMax = 256;
constexpr size_t kShownNameMax = 60;
constexpr const char* kBooleanType = "Number.Boolean";  // from Camel

bool is_attribute_name(std::string_view name) {
  const auto allowed = [](char c) { return is_letter_or_digit(c, "_-."); };
  return !name.empty() && name.size() <= kAttributeNameMax && std::ranges::all_of(name, allowed) &&
         name.front() != '.' && name.back() != '.' && !name.contains("..") &&
         !iequals(name.substr(0, 4), "AWS.") && !iequals(name.substr(0, 7), "Amazon.");
}

// AWS refuses the whole message for a Number beyond these limits.
bool fits_number(const Value& value) {
  constexpr ptrdiff_t kDigitsMax = 38;
  const std::optional<double> near = value.is_number() ? value.to_double() : std::nullopt;
  if (!near ||
      (*near != 0 && (std::isnan(*near) || std::abs(*near) < 1e-128 || std::abs(*near) > 1e126)))
    return false;
  const std::string text = value.to_text();
  return std::ranges::count_if(text.substr(0, text.find_first_of("eE")),
                               [](char c) { return c >= '0' && c <= '9'; }) <= kDigitsMax;
}

bool is_flat_list(const Value& value) {
  return value.is_list() && std::ranges::none_of(*value.as_list(), [](const Value& item) {
           return item.is_list() || item.is_object();
         });
}

Attribute to_attribute(std::string_view name, const Value& value) {
  if (fits_number(value)) return {std::string(name), "Number", value.to_text()};
  std::string data = value.is_bytes() ? std::string(value.raw()) : value.to_text();
  const bool binary =
      (value.is_bytes() && !value.is_readable()) || find_forbidden(data) != std::string_view::npos;
  return {std::string(name), binary ? "Binary" : "String", std::move(data)};
}

// `received` is the type that the attribute had at a source. The filter policies of SNS know arrays
// and no other label, and some clients of SQS fail on a label that they do not expect.
void add_label(Attribute& attribute, const Value& value, std::string_view received,
               Service service) {
  if (received.ends_with(".Array")) {
    if (const Result<Value> list = parse_json(attribute.value); list && is_flat_list(*list))
      attribute.type = received;
  } else if (service == Service::sns) {
    if (is_flat_list(value) && !attribute.is_binary()) attribute.type = "String.Array";
  } else if (received == kBooleanType) {
    if (value.is_bool()) attribute = {attribute.name, kBooleanType, *value.as_bool() ? "1" : "0"};
  } else if (received.starts_with(attribute.type + ".")) {
    attribute.type = received;
  }
}

bool is_needed(const Attribute& attribute) {
  constexpr std::string_view kNeeded[] = {kKeyAttribute, kEventId, kIdempotencyKey, "Content-Type"};
  return std::ranges::any_of(kNeeded,
                             [&](std::string_view name) { return iequals(name, attribute.name); });
}

}  // namespace

size_t Content::bytes() const {
  size_t out = body.size();
  for (const Attribute& one : attributes)
    out += one.name.size() + one.type.size() + one.value.size();
  return out;
}

std::string_view Content::attribute(std::string_view name) const {
  const auto at = std::ranges::find(attributes, name, &Attribute::name);
  return at == attributes.end() ? std::string_view() : at->value;
}

size_t find_forbidden(std::string_view text) {
  const size_t invalid = find_invalid_utf8(text);
  const std::string_view valid = text.substr(0, invalid);
  for (size_t i = 0; i < valid.size(); ++i) {
    const auto c = static_cast<unsigned char>(valid[i]);
    if (c < ' ' && c != '\t' && c != '\n' && c != '\r') return i;
    // U+FFFE and U+FFFF.
    if (c == 0xEF && valid[i + 1] == '\xBF' && static_cast<unsigned char>(valid[i + 2]) >= 0xBE)
      return i;
  }
  return invalid;
}

std::string to_token(std::string_view text) {
  const bool fits = text.size() <= kTokenMax &&
                    std::ranges::all_of(text, [](char c) { return c > ' ' && c <= '~'; });
  return fits ? std::string(text) : aws::sha256_hex(text);
}

Result<std::string> to_body(const Value& body) {
  // Bytes that were received in another charset are decoded, since a message is Unicode text.
  const Bytes* const bytes = body.as_bytes();
  std::string out =
      !bytes ? body.to_text() : std::string(bytes->encoded() ? body.letters() : bytes->view());
  if (out.empty())
    return Error(ErrorKind::data, "the body is empty, but AWS wants at least one character",
                 "set a body, such as {}");
  if (const size_t at = find_forbidden(out); at != std::string_view::npos)
    return Error(ErrorKind::data,
                 "the body has a control character or binary data at byte " + std::to_string(at) +
                     ", but AWS takes only the characters of XML, in UTF-8",
                 "put `marshal: {base64: {}}` before the send");
  return out;
}

Result<std::vector<Attribute>> to_attributes(const Message& message, std::string_view key,
                                             Service service) {
  const broker::WireForm form = broker::wire_form(message);
  std::vector<Attribute> out;
  std::vector<Attribute> others;
  const HeaderTypes types(message.headers);
  if (!key.empty()) out.push_back(to_attribute(kKeyAttribute, key));
  if (!form.content_type.empty()) out.push_back(to_attribute("Content-Type", form.content_type));
  for (const Headers::Entry* const header : form.headers) {
    Attribute attribute = to_attribute(header->first, header->second);
    if (attribute.value.empty()) continue;  // AWS has no empty values
    add_label(attribute, header->second, types.of(attribute.name), service);
    if (!is_attribute_name(attribute.name))
      return Error(
          ErrorKind::data,
          "the header '" + valid_utf8(attribute.name.substr(0, kShownNameMax)) +
              "' cannot be a message attribute: a name has up to 256 letters, digits, _, - "
              "and single inner dots, and does not begin with AWS. or Amazon.",
          "rename it, or put `removeHeader` before the send");
    (is_needed(attribute) ? out : others).push_back(std::move(attribute));
  }
  std::ranges::move(others, std::back_inserter(out));
  return out;
}

Result<void> check_size(const Content& content, size_t bytes_max) {
  if (content.bytes() <= bytes_max) return {};
  return Error(ErrorKind::data,
               "the body and the headers have " + std::to_string(content.bytes()) +
                   " bytes, but the limit is " + std::to_string(bytes_max),
               "store the body with `claimCheck` and send its key, or split it");
}

Value attributes_to_json(const std::vector<Attribute>& attributes) {
  Object out;
  for (const Attribute& attribute : attributes) {
    Object one;
    one.append("DataType", attribute.type);
    if (attribute.is_binary())
      one.append("BinaryValue", encode_base64(attribute.value));
    else
      one.append("StringValue", attribute.value);
    out.set(attribute.name, std::move(one));
  }
  return out;
}

std::vector<Attribute> attributes_from_json(const Value* json) {
  std::vector<Attribute> out;
  if (!json || !json->is_object()) return out;
  for (const auto& [name, one] : *json->as_object()) {
    const bool wrapped = member(&one, "Type") != nullptr;
    Attribute& attribute = out.emplace_back();
    attribute.name = name;
    attribute.type = text_member(&one, wrapped ? "Type" : "DataType");
    const char* const holder = attribute.is_binary() ? "BinaryValue" : "StringValue";
    if (const Value* const value = member(&one, wrapped ? "Value" : holder))
      attribute.value = value->to_text();
    if (attribute.is_binary())
      attribute.value = decode_base64(attribute.value).value_or(attribute.value);
  }
  return out;
}

Value to_header(const Attribute& attribute) {
  if (attribute.is_binary()) return Bytes(attribute.value);
  if (attribute.type == kBooleanType) return attribute.value == "1";
  if (attribute.type.starts_with("Number"))
    if (Result<Value> number = parse_json(attribute.value); number && number->is_number())
      return std::move(*number);
  return attribute.value;
}

std::optional<Notification> read_notification(std::string_view body) {
  // Far above what a publisher can send. It bounds the work for a forged envelope.
  constexpr size_t kWrappedAttributesMax = 1000;
  Result<Value> json = parse_json(body);
  if (!json || text_member(&*json, "Type") != "Notification" || !member(&*json, "TopicArn"))
    return std::nullopt;
  const Value* const message = member(&*json, "Message");
  if (!message || !message->is_text()) return std::nullopt;
  Content content{message->to_text(), attributes_from_json(member(&*json, "MessageAttributes"))};
  if (content.attributes.size() > kWrappedAttributesMax) return std::nullopt;
  Object& envelope = json->object();
  // Whoever has UnsubscribeURL can end the subscription.
  for (const char* const name : {"Message", "MessageAttributes", "UnsubscribeURL"})
    envelope.erase(name);
  return Notification{std::move(content), std::move(envelope)};
}

const Value* member(const Value* json, std::string_view name) {
  return json && json->is_object() ? json->as_object()->find(name) : nullptr;
}

std::string_view text_member(const Value* json, std::string_view name) {
  const Value* const found = member(json, name);
  return found ? found->raw() : std::string_view();
}

const List& list_member(const Value* json, std::string_view name) {
  static const List kNone;
  const Value* const found = member(json, name);
  return found && found->is_list() ? *found->as_list() : kNone;
}

}  // namespace drom::sqs
