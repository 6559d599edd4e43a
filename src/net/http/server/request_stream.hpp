// A streamed request body. Event loop thread only.
#pragma once

#include <memory>
#include <string>

#include "drom/rt/body_stream.hpp"

namespace drom::http {

// The connection that delivers the body.
class RequestSource {
 public:
  virtual ~RequestSource() = default;
  // The next bytes of request number `request`; empty at the end. Errors: data (malformed or too
  // large), transient (the client is gone, the request is answered).
  virtual async<Result<std::string>> next(uint64_t request) = 0;
};

inline Error request_is_over() {
  return Error(ErrorKind::transient, "the client is gone, or the request is answered");
}

class RequestStream final : public BodyStream {
 public:
  RequestStream(std::weak_ptr<RequestSource> source, uint64_t request, std::optional<uint64_t> size)
      : source_(std::move(source)), request_(request), size_(size) {}
  std::optional<uint64_t> size() const override { return size_; }
  bool rewind() override { return !begun_; }
  async<Result<std::string>> next() override {
    begun_ = true;
    const std::shared_ptr<RequestSource> source = source_.lock();
    if (!source) co_return request_is_over();
    Result<std::string> piece = co_await source->next(request_);
    co_return piece;
  }

 private:
  std::weak_ptr<RequestSource> source_;  // weak: the source owns the request, which owns this
  uint64_t request_;
  std::optional<uint64_t> size_;
  bool begun_ = false;
};

}  // namespace drom::http
