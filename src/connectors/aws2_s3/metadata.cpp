#include "connectors/aws2_s3/metadata.hpp"

#include <algorithm>

#include "base/base64.hpp"
#include "base/hex.hpp"
#include "base/text.hpp"
#include "broker/message.hpp"
#include "model/spare_headers.hpp"
#include "net/http/wire/http_text.hpp"
#include "spi/passed_headers.hpp"

namespace drom::s3 {
namespace {

constexpr std::string_view kMetadataPrefix = "x-amz-meta-";
constexpr size_t kMetadataBytesMax = 2048;
constexpr std::string_view kWordStart = "=?UTF-8?";
// S3 returns names in lower case, and other systems mind the spelling.
constexpr std::string_view kSpellings[] = {"eventId", "eventType", "Idempotency-Key",
                                           "deadLetterReason", "deadLetterRoute"};

std::optional<std::string> decode_quoted(std::string_view text) {
  std::string out;
  for (size_t at = 0; at < text.size(); ++at) {
    if (text[at] != '=') {
      out += text[at] == '_' ? ' ' : text[at];
      continue;
    }
    const std::optional<std::string> byte = from_hex(text.substr(at + 1, 2));
    if (!byte || byte->empty()) return std::nullopt;
    out += *byte;
    at += 2;
  }
  return out;
}

// Removes the first word from `text`.
std::optional<std::string> take_word(std::string_view& text) {
  const size_t begin = kWordStart.size() + 2;
  const size_t end = text.find("?=", begin);
  if (end == std::string_view::npos || !iequals(text.substr(0, kWordStart.size()), kWordStart))
    return std::nullopt;
  const std::string_view encoding = text.substr(kWordStart.size(), 2);
  const std::string_view content = text.substr(begin, end - begin);
  text.remove_prefix(std::min(text.find_first_not_of(' ', end + 2), text.size()));
  if (iequals(encoding, "B?")) return decode_base64(content);
  return iequals(encoding, "Q?") ? decode_quoted(content) : std::nullopt;
}

const Headers::Entry* entry_with_value(const Headers& headers, std::string_view name) {
  for (const Headers::Entry& entry : headers)
    if (iequals(entry.first, name)) return entry.second.is_null() ? nullptr : &entry;
  return nullptr;
}

}  // namespace

std::string encode_words(std::string_view text) {
  const bool plain = std::ranges::all_of(text, [](char c) { return c >= ' ' && c <= '~'; }) &&
                     !text.starts_with(' ') && !text.ends_with(' ') && !text.starts_with("=?");
  return plain ? std::string(text) : std::string(kWordStart) + "B?" + encode_base64(text) + "?=";
}

std::string decode_words(std::string_view text) {
  std::string out;
  for (std::string_view rest = text; !rest.empty();) {
    const std::optional<std::string> word = take_word(rest);
    if (!word) return std::string(text);
    out += *word;
  }
  return out;
}

Metadata read_metadata(const Headers& fields) {
  Metadata out;
  for (const auto& [field, value] : fields) {
    const std::string name = ascii_lower(field);
    if (name.starts_with(kMetadataPrefix))
      out[name.substr(kMetadataPrefix.size())] = decode_words(field_of(fields, field));
  }
  return out;
}

Result<void> append_metadata(const Metadata& metadata, aws::Pairs& fields) {
  Metadata encoded;  // names can differ in case only
  for (const auto& [name, value] : metadata) encoded[ascii_lower(name)] = encode_words(value);
  const auto size = [&] {
    size_t out = 0;
    for (const auto& [name, value] : encoded) out += name.size() + value.size();
    return out;
  };
  shed_spare_headers(encoded, &Metadata::value_type::first,
                     [&] { return size() <= kMetadataBytesMax; });
  const size_t bytes = size();
  for (const auto& [name, value] : encoded) {
    if (!http::is_token(name))
      return Error(ErrorKind::data, "'" + shown_key(name) + "' cannot name metadata of an object",
                   "use letters, digits and hyphens");
    fields.emplace_back(std::string(kMetadataPrefix) + name, value);
  }
  if (bytes <= kMetadataBytesMax) return {};
  return Error(ErrorKind::data,
               "the metadata of the object has " + std::to_string(bytes) + " bytes; S3 allows " +
                   std::to_string(kMetadataBytesMax),
               "name fewer headers in metadataHeaders");
}

void describe(const ObjectInfo& object, const Dialect& dialect, Message& message) {
  Headers& headers = message.headers;
  const auto set = [&](const char* suffix, Value value) {
    if (value.is_null() || (value.is_text() && value.raw().empty()))
      headers.erase(dialect.header(suffix));  // of an earlier object
    else
      headers.set(dialect.header(suffix), std::move(value), HeaderOrigin::answer);
  };
  const auto field = [&](std::string_view name) { return field_of(object.fields, name); };
  for (const auto& [suffix, name] : kContentFields) set(suffix, field(name));
  set("ETag", object.etag);
  set("VersionId", field("x-amz-version-id"));
  set("StorageClass", field("x-amz-storage-class"));
  set("ServerSideEncryption", field("x-amz-server-side-encryption"));
  set("ContentLength", object.size ? Value(static_cast<int64_t>(*object.size)) : Value());
  const std::optional<WallTime> modified = http::parse_http_date(field("Last-Modified"));
  set("LastModified", modified ? Value(*modified) : Value());
  Object metadata;
  for (const auto& [name, value] : object.metadata)
    if (!name.starts_with("drom-")) metadata.append(name, text_or_bytes(value));
  set("Metadata", std::move(metadata));
  message.described = BodyMark(message.body, message.stream);
  forget_failed_status(message.headers);
}

void receive_metadata(const Metadata& metadata, Headers& headers) {
  for (const auto& [stored, value] : metadata) {
    if (stored.starts_with("drom-") || stored == "content-type") continue;
    std::string_view name = stored;
    for (const std::string_view spelling : kSpellings)
      if (iequals(name, spelling)) name = spelling;
    broker::receive_header(headers, name, text_or_bytes(value));
  }
}

const Value* set_by_step(const Headers& headers, std::string_view name) {
  const Headers::Entry* const entry = entry_with_value(headers, name);
  return entry && entry->origin == HeaderOrigin::route ? &entry->second : nullptr;
}

const Value* describing(const Message& message, std::string_view name) {
  const Headers::Entry* const entry = entry_with_value(message.headers, name);
  if (entry && entry->origin == HeaderOrigin::answer && message.has_its_own_body())
    return &entry->second;
  return set_by_step(message.headers, name);
}

}  // namespace drom::s3
