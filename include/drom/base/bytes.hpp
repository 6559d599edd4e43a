// Immutable bytes with shared ownership, so that a body can adopt a library's buffer without a copy
// (rd_kafka_message_t, PGresult, a read buffer). Cheap to copy. Any thread may read.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace drom {

class Bytes {
 public:
  Bytes() = default;
  explicit Bytes(std::string owned)
      : Bytes(std::make_shared<const std::string>(std::move(owned))) {}
  // `view` must stay valid as long as `owner` lives.
  Bytes(std::shared_ptr<const void> owner, std::string_view view)
      : owner_(std::move(owner)), data_(view.data()), size_(view.size()) {}

  // Marks bytes that a connector received without knowing whether they are text. Their content
  // decides (Value::is_readable). Unmarked bytes are always binary: a BLOB, a byte[].
  static Bytes received(Bytes bytes) {
    bytes.received_ = 1;
    return bytes;
  }
  bool is_received() const { return received_ != 0; }

  // Received text in a character set other than UTF-8. Readers get the decoded text; producers
  // forward the original bytes.
  struct Encoded {
    std::string charset;
    std::string letters;  // in UTF-8
    std::shared_ptr<const void> owner;
  };
  static Bytes received(Bytes bytes, std::string charset, std::string letters) {
    bytes.owner_ = std::make_shared<const Encoded>(
        Encoded{std::move(charset), std::move(letters), std::move(bytes.owner_)});
    bytes.received_ = bytes.encoded_ = 1;
    bytes.labelled_ = bytes.named_ = 0;
    return bytes;
  }
  // Received bytes that are said to be text in `charset` ("": UTF-8), but are not decoded. They can
  // be passed on. A reader that needs their text decodes them, and fails if they do not fit.
  static Bytes labelled(Bytes bytes, std::string_view charset = {}) {
    if (!charset.empty()) bytes = received(std::move(bytes), std::string(charset), {});
    bytes.received_ = bytes.labelled_ = 1;
    bytes.encoded_ = 0;
    bytes.named_ = charset.empty() ? 0 : 1;
    return bytes;
  }
  // The `charset` of labelled().
  std::optional<std::string_view> label() const {
    if (labelled_ == 0) return std::nullopt;
    return named_ ? static_cast<const Encoded*>(owner_.get())->charset : std::string_view();
  }
  // Null for UTF-8 text and for binary data.
  const Encoded* encoded() const {
    return encoded_ ? static_cast<const Encoded*>(owner_.get()) : nullptr;
  }
  // The decoded text if there is one, else the raw bytes.
  std::string_view in_utf8() const { return encoded_ ? encoded()->letters : view(); }

  std::string_view view() const { return {data_, size_}; }
  const std::shared_ptr<const void>& owner() const { return owner_; }
  size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }
  friend bool operator==(const Bytes& a, const Bytes& b) { return a.view() == b.view(); }

 private:
  explicit Bytes(std::shared_ptr<const std::string> text)
      : owner_(text), data_(text->data()), size_(text->size()) {}

  std::shared_ptr<const void> owner_;
  const char* data_ = nullptr;
  size_t size_ : 60 = 0;  // shares its word with the flags, so that a Value does not grow
  size_t received_ : 1 = 0;
  size_t encoded_ : 1 = 0;  // owner_ is an Encoded
  size_t labelled_ : 1 = 0;
  size_t named_ : 1 = 0;  // owner_ is an Encoded without letters
};

}  // namespace drom
