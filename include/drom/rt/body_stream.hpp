// A body that is read once, in chunks, and is never fully in memory (Camel: an uncached stream).
// Endpoints create one only on request: `http:` with disableStreamCache, `platform-http:` with
// useStreaming. It is stored in Message::stream, and Message::body is then null. read_in() buffers
// it before any step that reads bodies, so only steps that forward streams need to handle them.
// Event loop thread only.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "drom/base/error.hpp"
#include "drom/model/exchange.hpp"
#include "drom/rt/async.hpp"

namespace drom {

class BodyStream {
 public:
  // Discards unread data and abandons its source.
  virtual ~BodyStream() = default;
  // The total size in bytes, if known in advance.
  virtual std::optional<uint64_t> size() const = 0;
  // Returns to the first byte. False if that data is gone, so a retry is impossible.
  virtual bool rewind() = 0;
  // The next chunk; empty at the end. One call at a time. Errors are final.
  virtual async<Result<std::string>> next() = 0;
};

// The maximum size of a stream that is buffered for a step, in bytes.
inline constexpr size_t kStreamMemoryMax = 10 * 1024 * 1024;

// Turns the stream of a message, if it has one, into its body. Errors: rejected (larger than
// kStreamMemoryMax), data (read already), and those of the stream.
async<Result<void>> read_in(Message& message);
// Buffers the streams of all running exchanges. A read error fails the exchange.
async<> read_in(Batch& batch);
// Reads at least `bytes`, or the rest of the stream if it is shorter.
async<Result<std::string>> next_block(BodyStream& stream, size_t bytes);
bool has_streams(const Batch& batch);

}  // namespace drom
