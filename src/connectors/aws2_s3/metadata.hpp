// Maps between the headers of a message and the fields and user metadata of an object. Pure
// functions; any thread.
#pragma once

#include "connectors/aws2_s3/bucket.hpp"
#include "connectors/aws2_s3/dialect.hpp"

namespace drom::s3 {

// Names of user metadata. All that begin with "drom-" are ours.
inline constexpr const char* kIdMetadata = "drom-id";
inline constexpr const char* kKeyMetadata = "drom-key";
inline constexpr const char* kClaimMetadata = "drom-claim";

// A value that a field cannot hold as it is becomes an encoded word of RFC 2047, as in S3's answers.
std::string encode_words(std::string_view text);
// Text that is not made of encoded words is returned unchanged.
std::string decode_words(std::string_view text);

Metadata read_metadata(const Headers& fields);
// Errors: data, for a name that no field can have, and above the 2 KB that S3 allows.
Result<void> append_metadata(const Metadata& metadata, aws::Pairs& fields);

// Sets the headers that describe the object, for the body that `message` has. Camel's headers get
// the origin `answer`, which tells them from those that a step sets.
void describe(const ObjectInfo& object, const Dialect& dialect, Message& message);
// Sets a header for each entry of the metadata.
void receive_metadata(const Metadata& metadata, Headers& headers);

// Null unless a step has set the header to a value.
const Value* set_by_step(const Headers& headers, std::string_view name);
// The same, or a header from describe() while the message still has the body that it describes.
const Value* describing(const Message& message, std::string_view name);

// The endings of Camel's headers, and the fields that they stand for.
inline constexpr std::pair<const char*, const char*> kContentFields[] = {
    {"ContentType", "Content-Type"},
    {"ContentEncoding", "Content-Encoding"},
    {"ContentDisposition", "Content-Disposition"},
    {"ContentControl", "Cache-Control"}};

}  // namespace drom::s3
