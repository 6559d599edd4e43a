// A stream that `unmarshal` has marked as rows of a format. A streaming split cuts it on demand.
// A step that reads the body gets all rows, and an endpoint that forwards streams gets the bytes.
// Event loop thread.
#pragma once

#include "base/charset.hpp"
#include "drom/spi/data_format.hpp"
#include "expr/guess.hpp"
#include "model/typed_body.hpp"
#include "rt/loadable_stream.hpp"
#include "spi/streaming.hpp"

namespace drom {

// The charset of the stream of `message`; "" if it is unknown.
inline std::string stream_charset(const Message& message) {
  if (const auto* own = dynamic_cast<const LoadableStream*>(message.stream.get()))
    return own->charset();
  if (!message.has_its_own_body()) return {};
  return std::string(
      meant_by_label(type_parameter(message.headers.text("Content-Type"), "charset")));
}

class LazyRows final : public LoadableStream {
 public:
  static std::unique_ptr<TextCutter> cutter_of(const DataFormat& format) {
    const auto* const cutting = dynamic_cast<const CuttingFormat*>(&format);
    return cutting ? cutting->cutter() : nullptr;
  }
  // `source` has a stream; `format` has a cutter and outlives the exchange, as does what `step` refers to.
  LazyRows(Message source, const DataFormat& format, const EvalScope& step)
      : source_(std::move(source)), format_(format), step_{step.env, step.route, step.step} {}

  std::unique_ptr<TextCutter> cutter() const {
    checked_ = true;
    return cutter_of(format_);
  }
  // A dead letter must leave as it is.
  static void allow_forwarding(const Message& message) {
    if (const auto* const rows = dynamic_cast<const LazyRows*>(message.stream.get()))
      rows->checked_ = true;
  }
  // Reports that the bytes are sent on, unless a step has read them as rows.
  Result<void> check_forwarded() const {
    if (checked_) return {};
    Result<void> out =
        guessed(step_, Guess::mixed_kinds,
                "the rows of this step are sent on as lines of text, not as a JSON list",
                "name the format with `marshal`, such as json or jsonLines");
    checked_ = out.ok();
    return out;
  }

  std::optional<uint64_t> size() const override { return source_.stream->size(); }
  bool rewind() override { return source_.stream->rewind(); }
  async<Result<std::string>> next() override {
    if (Result<void> fine = check_forwarded(); !fine) co_return std::move(fine.error());
    co_return co_await source_.stream->next();
  }
  std::string charset() const override { return stream_charset(source_); }
  async<Result<Value>> load() override {
    Message whole = source_;
    Result<void> read = co_await read_in(whole);
    if (!read) co_return std::move(read.error());
    co_return format_.unmarshal(whole.body);
  }

 private:
  Message source_;
  const DataFormat& format_;
  EvalScope step_;
  mutable bool checked_ = false;
};

}  // namespace drom
