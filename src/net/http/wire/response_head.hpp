// Parses the status line and fields of a response. The grammar is as lenient as curl's, because the
// server has already done the work. What two parsers could read differently ends the connection
// after this response. Pure; any thread. RFC 9112.
#pragma once

#include <optional>
#include <string_view>

#include "net/http/wire/message_reader.hpp"

namespace drom::http {

// How the body and the connection end.
struct ResponseFraming {
  bool bodiless = false;  // whatever the fields say
  bool chunked = false;
  std::optional<uint64_t> length;  // without it and chunks, the body ends with the connection
  bool reusable = false;           // the server keeps the connection, and the end is beyond doubt
};

// False as soon as the first bytes show that this is no status line.
bool can_begin_response(std::string_view start);

// Reads the lines of `head`, which can be cut off. `response` keeps the fields except those of the
// transport and of the engine. After a refusal it has the status, if that could be read.
std::optional<Refusal> read_response_head(std::string_view head, bool head_only, Response& response,
                                          ResponseFraming& framing);

}  // namespace drom::http
