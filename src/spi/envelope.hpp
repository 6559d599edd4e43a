// The envelope of a record is what a broker keeps beside its body: key, headers and properties. A
// target names the parts that it holds, and the loss of any other is reported here as a guess
// (docs/reference/records.md). Event loop thread only.
#pragma once

#include <optional>

#include "drom/config/config.hpp"
#include "drom/model/exchange.hpp"

namespace drom::envelope {

using Parts = uint32_t;
inline constexpr Parts kKey = 1 << 0, kEmptyKey = 1 << 1, kBinaryKey = 1 << 2, kTombstone = 1 << 3,
                       kRepeatedHeader = 1 << 4, kEmptyHeader = 1 << 5, kEncoding = 1 << 6,
                       kCorrelationId = 1 << 7, kType = 1 << 8, kPriority = 1 << 9,
                       kExpiration = 1 << 10, kAppId = 1 << 11;
inline constexpr Parts kProperties =
    kEncoding | kCorrelationId | kType | kPriority | kExpiration | kAppId;

// The option keepEnvelope. False says that the loss is meant.
OptionSpec keep_option(std::string doc);

struct Target {
  Parts holds = 0;  // also those that an option of the target sets anew
  bool keep = true;
  bool names_key = false;  // an option gives the key
  // How the items of a list leave, if each is a record.
  enum class Items : uint8_t { no, with_one_envelope, with_their_own } items = Items::no;
};

// Call it before the send.
Result<void> check(const Exchange& exchange, const Target& target, const EvalScope& scope);

// What the source of any broker has received as this property, such as "correlationId"; or null.
const Value* property(const Headers& headers, std::string_view name);
std::optional<WallTime> sent_time(const Headers& headers);
// True for the headers that a store must keep so that the functions here give the same results.
bool is_property_header(std::string_view name);

// A content encoding describes certain bytes. A source notes it with a sample of them, and a target
// gets it back only for those. Empty: there is none, or the body has changed.
void note_encoding(Message& message, std::string_view encoding);
std::string_view encoding_of(const Headers& headers, std::string_view sent_body);

// True if the message has a key, the metadata of a broker, or the body that a source has received.
bool is_record(const Exchange& exchange);
// True if a target would send the same headers and properties for both, apart from traces.
bool is_alike(const Headers& one, const Headers& other);

}  // namespace drom::envelope
