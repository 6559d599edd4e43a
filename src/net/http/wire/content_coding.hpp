// Content codings of HTTP bodies: gzip, deflate, and br where libbrotlidec was found at build time
// (DROM_BROTLI). Decoding stops at limits, so that a decompression bomb causes an error instead of
// exhausting memory. Used for requests and responses. Any thread.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace drom::http {

struct DecodeLimits {
  uint64_t bytes_max = 10 * 1024 * 1024;  // of the decoded body
  uint32_t ratio_max = 200;               // decoded to encoded, beyond the first ratio_free bytes
  uint64_t ratio_free = 1024 * 1024;
};

enum class Decoded : uint8_t {
  ok,
  unknown,    // an unsupported coding, or too many codings
  damaged,    // corrupt, truncated, or followed by extra data
  too_large,  // over one of the limits
};

std::string_view to_string(Decoded outcome);  // a sentence without a subject: "is over its limit"

// The supported codings, as in Accept-Encoding: "gzip, deflate, br".
std::string_view accepted_codings();

// Incremental decoder. One object per body.
class ContentDecoder {
 public:
  // `codings` is a Content-Encoding, in the order in which they were applied. state() reports
  // whether they are known.
  ContentDecoder(std::string_view codings, const DecodeLimits& limits);
  ~ContentDecoder();
  ContentDecoder(ContentDecoder&&) noexcept;
  ContentDecoder& operator=(ContentDecoder&&) noexcept;

  // Appends the decoded `input` to `out`. The total output never exceeds the limits.
  Decoded feed(std::string_view input, std::string& out);
  // Ends the input. An empty body is valid in every coding.
  Decoded finish();
  Decoded state() const { return state_; }

  class Layer;

 private:
  Decoded run(size_t layer, std::string_view input, std::string& out);

  std::vector<std::unique_ptr<Layer>> layers_;  // the coding that was applied last is first
  DecodeLimits limits_;
  Decoded state_ = Decoded::ok;
  uint64_t plain_bytes_ = 0;  // without any coding
  bool fed_ = false;
};

// Decodes a whole body into `out`, which is unchanged on error.
Decoded decode_content(std::string_view codings, std::string_view body, const DecodeLimits& limits,
                       std::string& out);

}  // namespace drom::http
