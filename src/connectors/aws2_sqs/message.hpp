// A message as SQS and SNS have it, a text with at most ten attributes, and their limits. Pure
// functions; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "drom/model/exchange.hpp"

namespace drom::sqs {

inline constexpr size_t kAttributesMax = 10;
inline constexpr size_t kBatchEntriesMax = 10;
inline constexpr size_t kMessageBytesMax = size_t{1} << 20U;
// The limit of SNS. SQS allows more, but its emulators do not.
inline constexpr size_t kBatchBytesMax = size_t{256} << 10U;
// Holds the key where the message group cannot.
inline constexpr std::string_view kKeyAttribute = "drom.key";

enum class Service : uint8_t { sqs, sns };

struct Attribute {
  std::string name;
  std::string type;   // String, Number or Binary; a label can follow after a dot
  std::string value;  // not encoded
  bool is_binary() const { return type.starts_with("Binary"); }
};

struct Content {
  std::string body;
  std::vector<Attribute> attributes;
  size_t bytes() const;  // as AWS counts them
  std::string_view attribute(std::string_view name) const;
};

// The offset of the first byte that is not UTF-8, or of a character that XML forbids; else npos.
size_t find_forbidden(std::string_view text);
// `text` if it can be a group or deduplication id, else its digest.
std::string to_token(std::string_view text);

// Errors of these three: data.
Result<std::string> to_body(const Value& body);
// All headers that can leave the process, and `key`. Those that the engine needs come first.
Result<std::vector<Attribute>> to_attributes(const Message& message, std::string_view key,
                                             Service service = Service::sqs);
Result<void> check_size(const Content& content, size_t bytes_max);

// The member MessageAttributes of the JSON protocol.
Value attributes_to_json(const std::vector<Attribute>& attributes);
// Also reads the form in an SNS notification.
std::vector<Attribute> attributes_from_json(const Value* json);
Value to_header(const Attribute& attribute);

struct Notification {
  Content content;
  Object envelope;  // its other members: TopicArn, MessageId, Subject ...
};
// nullopt if `body` is not the JSON in which SNS wraps a message.
std::optional<Notification> read_notification(std::string_view body);

// For the answers of AWS: null, "" or an empty list if `json` has no such member.
const Value* member(const Value* json, std::string_view name);
std::string_view text_member(const Value* json, std::string_view name);
const List& list_member(const Value* json, std::string_view name);

}  // namespace drom::sqs
