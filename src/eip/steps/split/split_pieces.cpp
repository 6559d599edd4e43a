#include "eip/steps/split/split_pieces.hpp"

#include "spi/lazy_rows.hpp"

namespace drom {
namespace {

// Bytes that are cut at once. Their pieces fit into the processor's cache.
constexpr size_t kSliceBytes = 16 * 1024;

bool is_blank(std::string_view text) {
  return text.find_first_not_of(" \t\r\n") == std::string_view::npos;
}

// A line ends with LF or CRLF.
std::string_view before(std::string_view delimiter, std::string_view piece) {
  if (piece.ends_with('\r') && delimiter == "\n") piece.remove_suffix(1);
  return piece;
}

// The XML declaration of a body that is decoded already no longer applies.
std::string charset_to_cut(const Message& message) {
  if (message.stream) return stream_charset(message);
  const Bytes* const bytes = message.body.as_bytes();
  const bool is_raw = bytes && !bytes->encoded() && bytes->size() == message.body.letters().size();
  return is_raw ? std::string(bytes->label().value_or("")) : "UTF-8";
}

// For ${body.key} and ${body.value}.
List entries_of(const Object& map) {
  List out;
  for (const auto& [name, value] : map) {
    Object entry;
    entry.set("key", name);
    entry.set("value", value);
    out.emplace_back(std::move(entry));
  }
  return out;
}

class ListPieces final : public SplitPieces {
 public:
  explicit ListPieces(Value list) : owner_(std::move(list)), list_(*owner_.as_list()) {}
  std::optional<size_t> size() const override { return list_.size(); }
  bool empty() const override { return taken_ == list_.size(); }
  Value take() override { return list_[taken_++]; }

 private:
  const Value owner_;
  const List& list_;
  size_t taken_ = 0;
};

class TextPieces final : public SplitPieces {
 public:
  TextPieces(Value text, std::string_view delimiter)
      : owner_(std::move(text)), delimiter_(delimiter), left_(owner_.letters()) {
    for (std::string_view rest = left_; !rest.empty(); ++size_) cut(rest);
  }
  std::optional<size_t> size() const override { return size_; }
  bool empty() const override { return left_.empty(); }
  Value take() override { return cut(left_); }

 private:
  // A delimiter at the end of the text ends the last piece and starts no other.
  std::string_view cut(std::string_view& rest) const {
    const size_t at = rest.find(delimiter_);
    const std::string_view piece = rest.substr(0, at);
    rest.remove_prefix(at == std::string_view::npos ? rest.size() : at + delimiter_.size());
    return at == std::string_view::npos ? piece : before(delimiter_, piece);
  }

  const Value owner_;
  std::string_view delimiter_;
  std::string_view left_;
  size_t size_ = 0;
};

class DelimiterCutter final : public TextCutter {
 public:
  explicit DelimiterCutter(std::string_view delimiter) : delimiter_(delimiter) {}
  Result<size_t> cut(const TextWindow& window, List& out) override {
    const std::string_view text = window.text;
    size_t at = 0;
    blank_ = blank_ && is_blank(text);
    if (blank_) return at;
    for (size_t end = 0; (end = text.find(delimiter_, at)) != std::string_view::npos;
         at = end + delimiter_.size())
      out.emplace_back(before(delimiter_, text.substr(at, end - at)));
    if (window.last && at < text.size()) out.emplace_back(text.substr(at));
    return at;
  }

 private:
  std::string_view delimiter_;
  bool blank_ = true;
};

// The pieces before an error are given out first, so they do not depend on the size of the chunks.
class CutPieces final : public SplitPieces {
 public:
  CutPieces(Message& message, std::unique_ptr<TextCutter> cutter)
      : message_(message),
        feed_(std::move(cutter), charset_to_cut(message)),
        uncut_(message.body.letters()) {
    const BodyStream* const stream = message.stream.get();
    if (stream && !dynamic_cast<const LoadableStream*>(stream) &&
        stream->size().value_or(0) <= kStreamMemoryMax)
      kept_.emplace();
  }

  std::optional<size_t> size() const override { return std::nullopt; }
  bool ready(size_t count) const override {
    return status_ ? ended_ || pieces_.size() - taken_ > count : !empty();
  }
  bool empty() const override { return taken_ == pieces_.size(); }
  bool done() const override { return empty() && ended_ && status_.ok(); }
  Value take() override { return std::move(pieces_[taken_++]); }

  async<Result<void>> fill() override {
    if (!status_) co_return status_;
    if (uncut_.empty() && message_.stream) status_ = co_await read();
    if (status_) cut_slice();
    co_return Result<void>();
  }

 private:
  async<Result<void>> read() {
    Result<std::string> chunk = co_await message_.stream->next();
    if (!chunk) co_return std::move(chunk.error());
    chunk_ = std::move(*chunk);
    uncut_ = chunk_;
    if (kept_ && kept_->append(chunk_).size() > kStreamMemoryMax) kept_.reset();
    if (kept_ && chunk_.empty()) replace_stream(message_, std::move(*kept_));
    co_return Result<void>();
  }

  void cut_slice() {
    pieces_.erase(pieces_.begin(), pieces_.begin() + static_cast<ptrdiff_t>(taken_));
    taken_ = 0;
    const std::string_view slice = uncut_.substr(0, kSliceBytes);
    uncut_.remove_prefix(slice.size());
    ended_ = slice.empty();
    status_ = feed_.add(slice, pieces_);
  }

  Message& message_;
  TextFeed feed_;
  std::string chunk_;
  std::string_view uncut_;           // of chunk_, or of the body
  std::optional<std::string> kept_;  // all chunks so far
  List pieces_;
  size_t taken_ = 0;
  bool ended_ = false;
  Result<void> status_;
};

}  // namespace

std::unique_ptr<SplitPieces> pieces_of(Value value, std::string_view delimiter) {
  if (value.is_object()) value = entries_of(*value.as_object());
  const bool is_text = value.is_text() || value.is_bytes();
  if (value.is_null() || (is_text && is_blank(value.letters())))
    return std::make_unique<ListPieces>(List());
  if (is_text && !delimiter.empty())
    return std::make_unique<TextPieces>(std::move(value), delimiter);
  if (!value.is_list()) value = List(1, value);
  return std::make_unique<ListPieces>(std::move(value));
}

std::unique_ptr<SplitPieces> pieces_of(Message& message, std::unique_ptr<TextCutter> cutter) {
  return std::make_unique<CutPieces>(message, std::move(cutter));
}

std::unique_ptr<TextCutter> delimiter_cutter(std::string_view delimiter) {
  return std::make_unique<DelimiterCutter>(delimiter);
}

}  // namespace drom
