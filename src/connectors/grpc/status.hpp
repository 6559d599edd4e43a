// The status of a call, its mapping to error kinds and back, and its counters. Event loop thread.
#pragma once

#include <grpc/status.h>

#include <array>
#include <map>

#include "observe/samples.hpp"
#include "spi/span_names.hpp"

namespace drom::grpc {

struct Status {
  grpc_status_code code = GRPC_STATUS_OK;
  std::string text = {};
  bool unsent = false;  // the call never had a connection

  bool ok() const { return code == GRPC_STATUS_OK; }
};

// As headers they choose a status. As properties they describe a failed call.
inline constexpr const char* kStatusCode = "CamelGrpcStatusCode";
inline constexpr const char* kStatusMessage = "CamelGrpcStatusMessage";

std::string_view name_of(grpc_status_code code);
// One short line without secrets.
std::string excerpt(std::string_view text);

Error error_of(const Status& status, const std::string& uri);
// The wait that the server asks for (gRFC A6), or a proxy before it.
std::optional<milliseconds> pushback_in(
    const std::vector<std::pair<std::string, std::string>>& trailers, WallTime now);
Status status_of_failure(const Exchange& failed, bool mute);
// The status that the route has chosen; OK if none.
Status status_in(const Headers& headers);

// For the span of a call that this process serves or has made.
void note_status(const Exchange& exchange, bool serves, SpanNotes& notes);

struct Tally {
  struct Calls {
    std::array<uint64_t, GRPC_STATUS_UNAUTHENTICATED + 1> ended{};
    uint64_t open = 0;
  };
  std::map<std::string, Calls, std::less<>> client, server;  // by the path of the method

  void read(Samples& out) const;
};

}  // namespace drom::grpc
