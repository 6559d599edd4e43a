#include "connectors/nats/message.hpp"

#include <nats/nats.h>

#include <algorithm>
#include <array>
#include <span>

#include "base/base64.hpp"
#include "base/text.hpp"
#include "base/to_number.hpp"
#include "base/utf8.hpp"
#include "broker/message.hpp"

namespace drom::nats {
namespace {

constexpr std::string_view kEncoded = "drom.base64:";
constexpr int kFieldsMax = 1000;
// The server ends a connection whose line of subject and reply subject exceeds 4096 bytes.
constexpr size_t kSubjectMax = 2000;

bool is_control(char c) { return static_cast<unsigned char>(c) < ' ' || c == '\x7f'; }
bool is_blank(char c) { return c == ' ' || is_control(c); }

// Readers trim a value, and libnats takes the next line for an empty one.
bool fits_a_line(std::string_view value) {
  return !value.empty() && value.front() != ' ' && value.back() != ' ' &&
         !value.starts_with(kEncoded) && std::ranges::none_of(value, is_control) &&
         find_invalid_utf8(value) == std::string::npos;
}

bool is_field_name(std::string_view name) {
  return !name.empty() &&
         std::ranges::none_of(name, [](char c) { return c == ':' || is_blank(c); });
}

std::string decoded(std::string_view value) {
  if (value == kEncoded) return "";
  if (value.starts_with(kEncoded))
    if (std::optional<std::string> bytes = decode_base64(value.substr(kEncoded.size())))
      return std::move(*bytes);
  return std::string(value);
}

std::string_view view_of(const char* text) { return text ? text : ""; }

// An array of texts that the library has allocated.
struct Texts {
  Texts() = default;
  Texts(const Texts&) = delete;
  Texts& operator=(const Texts&) = delete;
  ~Texts() { std::free(static_cast<void*>(items)); }  // NOLINT(*-no-malloc)
  std::span<const char*> all() const { return {items, static_cast<size_t>(count)}; }

  const char** items = nullptr;
  int count = 0;
};

}  // namespace

void Outbound::add(std::string name, std::string value) {
  if (!fits_a_line(value)) value = std::string(kEncoded) + encode_base64(value);
  fields.emplace_back(std::move(name), std::move(value));
}

size_t Outbound::size() const {
  size_t out = body.raw().size();
  if (!fields.empty()) out += std::string_view("NATS/1.0\r\n\r\n").size();
  for (const auto& [name, value] : fields) out += name.size() + value.size() + 4;
  return out;
}

void Inbound::Destroy::operator()(natsMsg* message) const { natsMsg_Destroy(message); }

std::string_view Inbound::subject() const { return view_of(natsMsg_GetSubject(message_.get())); }
std::string_view Inbound::reply() const { return view_of(natsMsg_GetReply(message_.get())); }
std::string_view Inbound::data() const {
  return {natsMsg_GetData(message_.get()),
          static_cast<size_t>(natsMsg_GetDataLength(message_.get()))};
}

std::string_view Inbound::field(const char* name) const {
  const char* value = nullptr;
  return natsMsgHeader_Get(message_.get(), name, &value) == NATS_OK ? view_of(value) : "";
}

Result<Inbound::Fields> Inbound::fields() const {
  Fields out;
  Texts names;
  const natsStatus status = natsMsgHeader_Keys(message_.get(), &names.items, &names.count);
  if (status == NATS_NOT_FOUND) return out;
  if (status != NATS_OK)
    return Error(ErrorKind::data, "libnats cannot read the headers of the message",
                 "its sender must write each as `Name: value`, with a value");
  if (names.count > kFieldsMax)
    return Error(ErrorKind::data, "the message has " + std::to_string(names.count) + " headers",
                 "its sender must keep to " + std::to_string(kFieldsMax));
  out.reserve(names.all().size());
  for (const char* const name : names.all()) {
    Texts values;
    if (natsMsgHeader_Values(message_.get(), name, &values.items, &values.count) != NATS_OK)
      continue;
    std::string joined = decoded(values.all().front());
    for (const char* const more : values.all().subspan(1)) joined += ", " + decoded(more);
    out.emplace_back(name, std::move(joined));
  }
  return out;
}

int Inbound::status() const {
  int out = 0;
  return data().empty() && reply().empty() && to_number(field("Status"), out) ? out : 0;
}

bool is_control_field(std::string_view name) { return iequals(name.substr(0, 5), "Nats-"); }

Result<void> write_message(const Message& message, Outbound& out) {
  broker::WireForm form = broker::wire_form(message);
  out.body = std::move(form.body);
  out.fields.reserve(form.headers.size() + 3);
  if (!form.content_type.empty()) out.add("Content-Type", std::move(form.content_type));
  for (const Headers::Entry* const entry : form.headers) {
    const auto& [name, value] = *entry;
    if (is_control_field(name)) continue;
    if (!is_field_name(name))
      return Error(ErrorKind::data,
                   "the header '" + name.substr(0, 60) + "' has a colon or a blank in its name",
                   "NATS cannot carry it; use removeHeader");
    out.add(name, value.is_bytes() ? std::string(value.raw()) : value.to_text());
  }
  return {};
}

void read_message(const Inbound::Fields& fields, Bytes body, Message& out) {
  for (const auto& [name, value] : fields)
    if (!is_control_field(name)) broker::receive_header(out.headers, name, text_or_bytes(value));
  broker::receive_body(out, std::move(body));
}

std::string_view subject_fault(std::string_view subject, SubjectUse use) {
  if (subject.size() > kSubjectMax) return "is longer than 2000 bytes";
  if (std::ranges::any_of(subject, is_blank)) return "has white space";
  if (subject.empty() || subject.ends_with('.')) return "has an empty part";
  if (use == SubjectUse::publish && (subject.starts_with("$JS.") || subject.starts_with("$SYS.")))
    return "belongs to the server's API";
  while (!subject.empty()) {
    const std::string_view token = take_field(subject, '.');
    if (token.empty()) return "has an empty part";
    if (token != "*" && token != ">") continue;
    if (use == SubjectUse::publish) return "has a wildcard";
    if (token == ">" && !subject.empty()) return "goes on after >";
  }
  return {};
}

bool subjects_overlap(std::string_view a, std::string_view b) {
  while (!a.empty() && !b.empty()) {
    const std::string_view one = take_field(a, '.');
    const std::string_view other = take_field(b, '.');
    if (one == ">" || other == ">") return true;
    if (one != other && one != "*" && other != "*") return false;
  }
  return a.empty() && b.empty();
}

// $JS.ACK.[domain.account.]stream.consumer.deliveries.sequence.consumer_sequence.time.pending[.more]
std::optional<Metadata> parse_metadata(std::string_view reply) {
  if (!reply.starts_with("$JS.ACK.")) return std::nullopt;
  std::array<std::string_view, 11> tokens;
  size_t count = 0;
  while (!reply.empty() && count < tokens.size()) tokens[count++] = take_field(reply, '.');
  if (count != 9 && count != 11) return std::nullopt;
  Metadata out;
  if (to_number(tokens[count - 5], out.deliveries) && to_number(tokens[count - 4], out.sequence) &&
      to_number(tokens[count - 3], out.serial) && to_number(tokens[count - 2], out.stored_ns))
    return out;
  return std::nullopt;
}

// Up to 2.10 it looks like a confirmation, but has the sequence 0.
bool is_unstored_duplicate(std::string_view answer) {
  if (!answer.starts_with(R"({"stream":)")) return answer.contains(R"("err_code":10158)");
  constexpr std::string_view kSequence = R"("seq":)";
  size_t at = answer.find(kSequence);
  if (at != std::string_view::npos) at = answer.find_first_not_of(' ', at + kSequence.size());
  return at == std::string_view::npos || answer[at] == '0';
}

}  // namespace drom::nats
