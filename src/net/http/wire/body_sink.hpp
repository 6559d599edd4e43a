// Receives a response body without buffering all of it. connectors/http/file_body.hpp implements it
// for files. Event loop thread only.
#pragma once

#include <string>

#include "drom/base/error.hpp"
#include "drom/rt/async.hpp"

namespace drom::http {

struct Response;

class BodySink {
 public:
  virtual ~BodySink() = default;
  // Starts a response and discards earlier data. False: the body goes into the Response as usual.
  virtual bool begin(const Response& head) = 0;
  virtual async<Result<void>> take(std::string bytes) = 0;
};

}  // namespace drom::http
