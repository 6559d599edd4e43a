#include "spi/dead_letter.hpp"

#include <algorithm>

#include "base/answer.hpp"
#include "base/utf8.hpp"
#include "config/secrets.hpp"
#include "drom/spi/registry.hpp"

namespace drom {
namespace {

constexpr size_t kReasonBytesMax = 1024;
constexpr size_t kNameBytesMax = 400;  // a Kafka topic has up to 249

std::string note_value(std::string_view text, size_t bytes_max = kNameBytesMax) {
  // Mask before the cut, which can remove the sign by which a secret is known.
  std::string out = abbreviated(valid_utf8(mask_secrets(text)), bytes_max, bytes_max - 3);
  std::ranges::replace_if(
      out, [](char c) { return static_cast<unsigned char>(c) < ' ' || c == '\x7F'; }, ' ');
  return out;
}

}  // namespace

// The names have letters only, because JMS and IBM MQ allow neither dots nor hyphens.
DeadLetterNote::DeadLetterNote(const Error& why, std::string_view route, std::string_view origin,
                               std::string_view id)
    : fields_{{{"deadLetterReason", note_value(with_answer(why), kReasonBytesMax)},
               {"deadLetterKind", std::string(to_string(why.kind))},
               {"deadLetterRoute", note_value(route)},
               {"deadLetterStep", note_value(why.where)},
               {"deadLetterOrigin", note_value(origin)},
               {"deadLetterId", note_value(id)}}} {}

void DeadLetterNote::write(Headers& headers) const {
  erase(headers);
  for (const auto& [name, value] : fields_)
    if (!value.empty()) headers.set(name, value);
}

void DeadLetterNote::erase(Headers& headers) const {
  for (const auto& field : fields_) headers.erase(field.first);
}

std::string id_at_source(const Message& message, const ComponentInfo& source) {
  std::string id;
  for (const std::string& name : source.message_id_headers) {
    const Value* const part = message.headers.find(name);
    if (!part) return {};
    id += (id.empty() ? "" : "/") + part->to_text();
  }
  return id;
}

}  // namespace drom
