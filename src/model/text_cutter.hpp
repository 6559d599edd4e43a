// Cuts a text that arrives in chunks into parts. Where the chunks end has no effect on the parts.
// No I/O; any one thread.
#pragma once

#include <memory>

#include "base/charset.hpp"
#include "drom/base/value.hpp"

namespace drom {

// The unconsumed text so far. It is valid UTF-8 and never ends between a CR and its LF.
struct TextWindow {
  std::string_view text;
  bool last = true;  // nothing follows
  size_t line = 1;   // of the first byte

  // The window without its first `offset` bytes.
  TextWindow from(size_t offset) const;
  // A data error that names the line of byte `offset`.
  Error error(size_t offset, const std::string& what, std::string hint) const;
};

class TextCutter {
 public:
  virtual ~TextCutter() = default;
  // Appends the complete parts to `out`, also those before an error. Returns the number of bytes
  // consumed; the next window begins with the others.
  virtual Result<size_t> cut(const TextWindow& window, List& out) = 0;
};

class TextFeed {
 public:
  static constexpr size_t kPartBytesMax = size_t{64} << 20;

  // `charset` is that of a TextDecoder.
  TextFeed(std::unique_ptr<TextCutter> cutter, std::string charset)
      : cutter_(std::move(cutter)), decoder_(std::move(charset)) {}

  // An empty chunk ends the text. Errors are final.
  Result<void> add(std::string_view chunk, List& out);

 private:
  std::unique_ptr<TextCutter> cutter_;
  TextDecoder decoder_;
  std::string text_;
  size_t line_ = 1;
  size_t left_ = 0;  // bytes that the last cut did not consume
};

}  // namespace drom
