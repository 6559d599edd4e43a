// Streamed response bodies. Event loop thread only.
#pragma once

#include <memory>
#include <string>

#include "drom/rt/body_stream.hpp"
#include "net/http/client/pool.hpp"

namespace drom::http {

class HttpClient;

// The unread part of a response. Returns the connection to the pool at the end of the body.
class AnswerStream final : public BodyStream {
 public:
  struct Way {
    std::shared_ptr<HttpClient> client;  // lives as long as its connections
    std::shared_ptr<ConnectionPool::Host> host;
    ConnectionPool::Lease lease;
    std::unique_ptr<Connection> connection;  // unfinished()
    milliseconds idle_timeout;
  };
  explicit AnswerStream(Way way);
  ~AnswerStream() override;
  std::optional<uint64_t> size() const override { return size_; }
  bool rewind() override { return !begun_; }
  async<Result<std::string>> next() override;

 private:
  std::optional<Way> way_;  // until the end
  std::optional<uint64_t> size_;
  bool begun_ = false;
};

}  // namespace drom::http
