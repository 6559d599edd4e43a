// Turns the error answers of AWS, in JSON or XML, into Errors. Error::type is the code of AWS
// ("NoSuchKey"), and Error::status the HTTP status. Pure functions; any thread.
//
//   throttling                        transient, Blame::nobody
//   5xx, timeouts                     transient
//   keys, rights, clock, wrong region denied
//   missing queue, topic or bucket    denied
//   other 4xx, also a missing key     rejected
#pragma once

#include <string>
#include <string_view>

#include "drom/base/error.hpp"
#include "net/http/wire/message_reader.hpp"

namespace drom::aws {

inline constexpr std::string_view kClockHint =
    "set the clock of this machine: AWS allows a few minutes";

struct Fault {
  int status = 0;    // for an entry of a batch: 400 if it is the sender's fault, else 500
  std::string code;  // without a namespace; empty if the answer has none, as for HEAD
  std::string message;
};

Fault read_fault(const http::Response& response);
// `doing` starts the text: "SendMessage to orders".
Error to_error(const Fault& fault, std::string_view doing);

// The request was refused before it had an effect.
bool is_throttled(const Fault& fault);
// Other keys might be accepted.
bool blames_keys(const Fault& fault);
// The queue, topic or bucket does not exist.
bool is_missing_resource(const Error& error);

}  // namespace drom::aws
