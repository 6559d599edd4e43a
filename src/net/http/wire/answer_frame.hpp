// Response framing: status line, framing headers, and the pieces of a body that is streamed. RFC
// 9112, 6 and 7. Pure; event loop thread.
#pragma once

#include <array>
#include <boost/asio/buffer.hpp>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "drom/base/error.hpp"
#include "drom/rt/body_stream.hpp"

namespace drom::http {

struct AnswerFrame {
  int status = 200;
  std::optional<uint64_t> size;  // of the body; nullopt: unknown
  bool head_only = false;        // the body is not sent
  bool old = false;              // the client uses HTTP/1.0
  bool keep = false;             // keep-alive
  bool bodiless = false;         // the status allows no body
  bool chunked = false;
};
// The size of the stream, else of the body. A missing body for HEAD does not imply size 0.
std::optional<uint64_t> size_of(const BodyStream* stream, const Value& body, bool head_only);
// Computes the derived fields of `frame`.
void settle_framing(AnswerFrame& frame);
void append_status(std::string& out, int status);
// The framing headers and the empty line.
void append_framing(std::string& out, const AnswerFrame& frame);

// Body bytes in wire format, chunked or plain. An empty chunk ends the body.
class BodyPiece {
 public:
  BodyPiece(std::string_view bytes, bool chunked);
  std::array<boost::asio::const_buffer, 3> buffers() const;

 private:
  std::string_view bytes_;
  std::array<char, 20> size_{};
  size_t size_length_ = 0;
};

// A body being streamed to the client.
struct Pumped {
  std::shared_ptr<BodyStream> stream;
  AnswerFrame frame;
  uint64_t sent = 0;

  // The reason why `piece` cannot continue the body, if any.
  std::optional<std::string> broken(const Result<std::string>& piece) const;
  // Never exceeds the size declared in the head.
  BodyPiece piece(std::string_view bytes);
  bool complete(std::string_view last) const;
};

}  // namespace drom::http
