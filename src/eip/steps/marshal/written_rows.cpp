#include "eip/steps/marshal/written_rows.hpp"

#include "spi/lazy_rows.hpp"

namespace drom {
namespace {

class WrittenRows final : public LoadableStream {
 public:
  WrittenRows(Message source, const DataFormat& format)
      : source_(std::move(source)), format_(format) {}

  std::optional<uint64_t> size() const override { return std::nullopt; }
  std::string charset() const override { return {}; }
  bool rewind() override {
    if (!source_.stream->rewind()) return false;
    feed_.reset();
    ended_ = false;
    return true;
  }

  async<Result<std::string>> next() override {
    const auto* const rows = dynamic_cast<const LazyRows*>(source_.stream.get());
    std::string out;
    while (out.empty() && !ended_) {
      Result<Value> written = Value();
      if (rows) {
        written = co_await write_chunk(*rows);
      } else {
        ended_ = true;
        written = co_await load();
      }
      if (!written) co_return std::move(written.error());
      out = written->raw();
    }
    co_return out;
  }

  async<Result<Value>> load() override {
    Message whole = source_;
    Result<void> read = co_await read_in(whole);
    if (!read) co_return std::move(read.error());
    co_return format_.marshal(whole.body);
  }

 private:
  async<Result<Value>> write_chunk(const LazyRows& rows) {
    if (!feed_) feed_.emplace(rows.cutter(), rows.charset());
    Result<std::string> chunk = co_await source_.stream->next();
    if (!chunk) co_return std::move(chunk.error());
    List cut;
    Result<void> added = feed_->add(*chunk, cut);
    if (!added) co_return std::move(added.error());
    ended_ = chunk->empty();
    co_return format_.marshal(std::move(cut));
  }

  Message source_;
  const DataFormat& format_;
  std::optional<TextFeed> feed_;
  bool ended_ = false;
};

}  // namespace

std::shared_ptr<BodyStream> written_rows(Message source, const DataFormat& format) {
  return std::make_shared<WrittenRows>(std::move(source), format);
}

}  // namespace drom
