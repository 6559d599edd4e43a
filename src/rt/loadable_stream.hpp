// A stream that stands for a body which its source could also have loaded whole. Event loop thread.
#pragma once

#include "drom/rt/body_stream.hpp"

namespace drom {

// Smaller bodies are not worth streaming.
inline constexpr size_t kStreamedFromBytes = size_t{1} << 20;

class LoadableStream : public BodyStream {
 public:
  // The body for read_in(), within the limits of the source. The stream has been rewound.
  virtual async<Result<Value>> load() = 0;
  virtual std::string charset() const = 0;  // "": unknown
};

// Makes `bytes`, the whole content of the stream of `message`, its body.
void replace_stream(Message& message, std::string bytes);

}  // namespace drom
