#include "files/streamed_file.hpp"

#include "files/file_text.hpp"
#include "rt/loadable_stream.hpp"

namespace drom::file {
namespace {

class StreamedFile final : public LoadableStream {
 public:
  StreamedFile(std::shared_ptr<Input> file, std::shared_ptr<FileSystem> files, StreamRules rules)
      : files_(std::move(files)), file_(std::move(file)), rules_(std::move(rules)) {}

  std::optional<uint64_t> size() const override { return file_->info().size; }
  std::string charset() const override { return rules_.charset; }
  bool rewind() override {
    offset_ = 0;
    ++rounds_;
    return true;
  }

  async<Result<std::string>> next() override {
    const int round = rounds_;
    auto work = [file = file_, offset = offset_, left = *size() - offset_,
                 shown = rules_.shown]() -> Result<std::string> {
      Result<std::string> chunk = left > 0 ? file->read(offset) : std::string();
      if (!chunk) return chunk;
      if (chunk->size() > left) chunk->resize(left);
      // Otherwise a part could be cut off, or be made of old and new content.
      if (file->unchanged() && (left == 0 || !chunk->empty())) return chunk;
      return Error(ErrorKind::transient, "'" + shown + "' has changed while it was read",
                   "let the writer rename the file when it is complete");
    };
    Result<std::string> chunk = co_await files_->lane().call(std::move(work));
    // Ignore a late read by an abandoned attempt.
    if (chunk && round == rounds_) offset_ += chunk->size();
    co_return chunk;
  }

  async<Result<Value>> load() override {
    if (*size() > rules_.body_max)
      co_return Error(
          ErrorKind::data,
          "'" + rules_.shown + "' is larger than " + std::to_string(rules_.body_max) +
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
  std::shared_ptr<FileSystem> files_;
  std::shared_ptr<Input> file_;
  StreamRules rules_;
  uint64_t offset_ = 0;
  int rounds_ = 0;
};

}  // namespace

std::shared_ptr<BodyStream> stream_file(std::shared_ptr<Input> file,
                                        std::shared_ptr<FileSystem> files, StreamRules rules) {
  return std::make_shared<StreamedFile>(std::move(file), std::move(files), std::move(rules));
}

}  // namespace drom::file
