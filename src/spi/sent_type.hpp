// The Content-Type of a message can be that of an earlier body. This decides for one target whether
// the type still describes what is sent. Event loop thread only.
#pragma once

#include "drom/spi/build_context.hpp"

namespace drom {

class CallSites;

inline constexpr std::string_view kTypeOfJson = "application/json";
inline constexpr std::string_view kCureOfMisfit =
    "set Content-Type with setHeader after the step that makes the body, and for compressed JSON "
    "Content-Encoding";

// Call it when a source hands over a message. A broker's header has the origin of one that a step
// has set, so nothing else tells the two apart.
void note_received_type(Exchange& exchange);
// Call it when `marshal` has set a type. It gives way to a later list or object, as a received one does.
void note_marshalled_type(Exchange& exchange, std::string_view type);
// True if the message has such a type and such a body.
bool outlives_marshalled_type(const Exchange& exchange);

class SentType {
 public:
  // `endpoint` is that of a Receiver. Without one, the setHeader steps of all routes count.
  explicit SentType(BuildContext& context, std::string_view endpoint = {});

  // True for a list or an object under a received type of another format. It goes as kTypeOfJson.
  bool becomes_json(const Exchange& exchange) const;
  // How any other type contradicts the body. Empty if it does not, or a step or the sender has chosen it.
  std::string_view misfit(const Exchange& exchange) const;
  // Reports a misfit at the scope's step.
  Result<void> check(const Exchange& exchange, const EvalScope& scope) const;

 private:
  bool is_chosen(const Headers::Entry& type) const;

  CallSites& sites_;
  uint64_t endpoint_;  // 0: none
};

// A second base of a Producer. A send that waits for a commit asks it before that commit.
class ChecksHeaders {
 public:
  virtual ~ChecksHeaders() = default;
  // Reports the guesses of a send, and sends nothing.
  virtual Result<void> check_headers(Exchange& exchange, Scope& scope) const = 0;
  // As SentType::becomes_json().
  virtual bool retypes_as_json(const Exchange& exchange) const = 0;
};

}  // namespace drom
