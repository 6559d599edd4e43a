#include "connectors/file/streamed_file.hpp"

#include <unistd.h>

#include <numeric>

#include "base/utf8.hpp"
#include "connectors/file/file_text.hpp"
#include "rt/loadable_stream.hpp"

namespace drom::file {
namespace {

constexpr size_t kBlockBytes = 64 * 1024;
constexpr size_t kTailBytesMax = 3;  // of a UTF-8 character

class StreamedFile final : public LoadableStream {
 public:
  StreamedFile(OpenFile file, Lane& lane, StreamRules rules)
      : shown_(file.shown),
        source_(std::shared_ptr<Lane>(std::shared_ptr<void>(), &lane), std::move(file)),
        rules_(std::move(rules)) {}

  std::optional<uint64_t> size() const override { return source_.size(); }
  std::string charset() const override {
    return rules_.charset.empty() ? rules_.guessed : rules_.charset;
  }
  bool rewind() override {
    read_ = 0;
    return source_.rewind();
  }

  async<Result<std::string>> next() override {
    Result<std::string> chunk = co_await source_.next();
    if (!chunk) co_return chunk;
    read_ += chunk->size();
    if (chunk->empty() && read_ < *size())
      co_return Error(ErrorKind::transient, "'" + shown_ + "' became shorter while it was read",
                      "let the writer rename the file when it is complete");
    co_return chunk;
  }

  async<Result<Value>> load() override {
    if (*size() > rules_.body_max)
      co_return Error(ErrorKind::data,
                      "'" + shown_ + "' is larger than " + std::to_string(rules_.body_max) +
                          " bytes, and a step or useOriginalMessage needs all of it",
                      "read it by a streaming split only, with lazyLoad for csv, and set another "
                      "body behind the split; or raise maxBodySize");
    Result<std::string> bytes = co_await next_block(*this, *size());
    if (!bytes) co_return std::move(bytes.error());
    ReadText text = read_body(std::move(*bytes), rules_.charset);
    if (text.error) co_return std::move(*text.error);
    co_return std::move(text.body);
  }

 private:
  std::string shown_;
  FileSource source_;
  StreamRules rules_;
  uint64_t read_ = 0;
};

}  // namespace

std::string guess_charset(const OpenFile& file) {
  std::string buffer(kBlockBytes + kTailBytesMax, '\0');
  for (off_t at = 0; at < file.info.size; at += static_cast<off_t>(kBlockBytes)) {
    const ssize_t got = ::pread(file.fd.get(), buffer.data(), buffer.size(), at);
    if (got <= 0) break;  // reading the stream reports it
    const std::string_view bytes(buffer.data(), static_cast<size_t>(got));
    const std::string_view block = bytes.substr(0, kBlockBytes);
    if ((std::accumulate(block.begin(), block.end(), '\0', std::bit_or<char>()) & 0x80) == 0)
      continue;
    if (find_invalid_utf8(bytes) >= block.size()) break;
    return read_body(std::string(block), "").guessed;
  }
  return {};
}

std::shared_ptr<BodyStream> stream_file(OpenFile file, Lane& lane, StreamRules rules) {
  return std::make_shared<StreamedFile>(std::move(file), lane, std::move(rules));
}

}  // namespace drom::file
