// Messages as NATS has them, and their mapping to and from those of a route. Any thread.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "drom/model/exchange.hpp"

struct __natsMsg;  // NOLINT(bugprone-reserved-identifier): the library's name

namespace drom::nats {

inline constexpr const char* kKeyField = "drom.key";
inline constexpr const char* kIdField = "Nats-Msg-Id";
// The convention of NATS services for a failed request.
inline constexpr const char* kErrorField = "Nats-Service-Error";
inline constexpr const char* kErrorCodeField = "Nats-Service-Error-Code";

struct Outbound {
  // Encodes a value that a header line cannot carry.
  void add(std::string name, std::string value);
  size_t size() const;  // as the server counts it against max_payload

  std::string subject{};
  Value body{};  // text or bytes
  std::string reply{};
  std::vector<std::pair<std::string, std::string>> fields{};
};

// Owns a message of the library. Views are valid as long as it lives. Destroy many together: each
// wakes the thread that frees them, unless it is still at work.
class Inbound {
 public:
  using Fields = std::vector<std::pair<std::string_view, std::string>>;

  Inbound() = default;
  explicit Inbound(__natsMsg* message) : message_(message) {}
  explicit operator bool() const { return message_ != nullptr; }

  std::string_view subject() const;
  std::string_view reply() const;
  std::string_view data() const;
  std::string_view field(const char* name) const;  // as it was sent; empty if it is missing
  // Decoded, with the values of a repeated name joined. Errors: data.
  Result<Fields> fields() const;
  // The code of a message of the server, such as 503; else 0.
  int status() const;

 private:
  struct Destroy {
    void operator()(__natsMsg* message) const;
  };
  std::unique_ptr<__natsMsg, Destroy> message_;
};

// Fields that begin with "Nats-" steer the server, so they are neither received nor sent on.
bool is_control_field(std::string_view name);

// Sets the body and adds the fields. Errors: data.
Result<void> write_message(const Message& message, Outbound& out);
// Sets the body and adds the headers.
void read_message(const Inbound::Fields& fields, Bytes body, Message& out);

enum class SubjectUse : uint8_t { publish, subscribe };
// What is wrong with a subject; empty if nothing is.
std::string_view subject_fault(std::string_view subject, SubjectUse use);
// True if a subject can match both, which can have wildcards.
bool subjects_overlap(std::string_view a, std::string_view b);

// True for the answer of a replicated stream that knows an id but has not stored its message: that is
// under way, or was refused, or has found no quorum.
bool is_unstored_duplicate(std::string_view answer);

// What the reply subject of a JetStream message says of it.
struct Metadata {
  int64_t deliveries = 0;
  int64_t sequence = 0;  // in the stream
  int64_t serial = 0;    // counts all deliveries of the consumer
  int64_t stored_ns = 0;
};
std::optional<Metadata> parse_metadata(std::string_view reply);

}  // namespace drom::nats
