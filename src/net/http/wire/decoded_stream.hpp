// Decompresses a streamed body while it is read. Event loop thread only.
#pragma once

#include <memory>
#include <string>

#include "drom/rt/body_stream.hpp"
#include "net/http/wire/content_coding.hpp"

namespace drom::http {

class DecodedStream final : public BodyStream {
 public:
  DecodedStream(std::shared_ptr<BodyStream> packed, std::string_view codings,
                const DecodeLimits& limits)
      : packed_(std::move(packed)), decoder_(codings, limits) {}
  bool known() const { return decoder_.state() != Decoded::unknown; }
  std::optional<uint64_t> size() const override { return std::nullopt; }
  bool rewind() override { return packed_->rewind(); }
  // Errors: data, and those of the underlying stream.
  async<Result<std::string>> next() override;

 private:
  std::shared_ptr<BodyStream> packed_;
  ContentDecoder decoder_;
  bool ended_ = false;
};

}  // namespace drom::http
