#include "connectors/file/streamed_file.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <numeric>

#include "base/stated_charset.hpp"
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
        opened_(file.info),
        watched_(std::make_shared<Fd>(::fcntl(file.fd.get(), F_DUPFD_CLOEXEC, 0))),
        lane_(lane),
        source_(std::shared_ptr<Lane>(std::shared_ptr<void>(), &lane), std::move(file)),
        rules_(std::move(rules)) {}

  std::optional<uint64_t> size() const override { return source_.size(); }
  std::string charset() const override {
    return rules_.charset.empty() ? rules_.guessed : rules_.charset;
  }
  bool rewind() override { return source_.rewind(); }

  async<Result<std::string>> next() override {
    Result<std::string> chunk = co_await source_.next();
    if (!chunk) co_return chunk;
    // Otherwise a part could be cut off, or be made of old and new content.
    auto unchanged = [fd = watched_, opened = opened_] {
      struct stat status{};
      return ::fstat(fd->get(), &status) == 0 && info_of("", status).written_like(opened);
    };
    const bool same = co_await lane_.call(std::move(unchanged));
    if (!same)
      co_return Error(ErrorKind::transient, "'" + shown_ + "' has changed while it was read",
                      "let the writer rename the file when it is complete");
    co_return chunk;
  }

  async<Result<Value>> load() override {
    if (*size() > rules_.body_max)
      co_return Error(
          ErrorKind::data,
          "'" + shown_ + "' is larger than " + std::to_string(rules_.body_max) +
              " bytes, and a step or useOriginalMessage needs all of it",
          "read it by a streaming split only, with lazyLoad for csv and jsonLines, and set another "
          "body behind the split; or raise maxBodySize");
    Result<std::string> bytes = co_await next_block(*this, *size());
    if (!bytes) co_return std::move(bytes.error());
    ReadText text = read_body(std::move(*bytes), rules_.charset);
    if (text.error) co_return std::move(*text.error);
    co_return std::move(text.body);
  }

 private:
  std::string shown_;
  FileInfo opened_;
  std::shared_ptr<const Fd> watched_;
  Lane& lane_;
  FileSource source_;
  StreamRules rules_;
};

}  // namespace

std::string guess_charset(const OpenFile& file) {
  std::string buffer(kBlockBytes + kTailBytesMax, '\0');
  std::string guessed;
  for (off_t at = 0; at < file.info.size; at += static_cast<off_t>(kBlockBytes)) {
    const ssize_t got = ::pread(file.fd.get(), buffer.data(), buffer.size(), at);
    if (got <= 0) break;  // reading the stream reports it
    const std::string_view bytes(buffer.data(), static_cast<size_t>(got));
    const std::string_view block = bytes.substr(0, kBlockBytes);
    if (at == 0 && !stated_charset(block).empty()) return {};
    if ((std::accumulate(block.begin(), block.end(), '\0', std::bit_or<char>()) & 0x80) == 0)
      continue;
    if (has_utf8_letters(bytes)) return {};
    if (!guessed.empty() || find_invalid_utf8(bytes) >= block.size()) continue;
    guessed = read_body(std::string(block), "").guessed;
    if (guessed.empty()) break;
  }
  return guessed;
}

std::shared_ptr<BodyStream> stream_file(OpenFile file, Lane& lane, StreamRules rules) {
  return std::make_shared<StreamedFile>(std::move(file), lane, std::move(rules));
}

}  // namespace drom::file
