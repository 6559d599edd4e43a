#include "model/parsed_body.hpp"

#include <atomic>

#include "drom/base/json.hpp"

namespace drom {
namespace {

// A document takes several times the memory of its text, and a step runs over a whole batch before
// the next one does. So no further document is kept while the kept ones have this much text.
constexpr size_t kKeptTextBytesMax = size_t{2} << 20;

// Large texts are counted apart, so that one of them leaves room for its parts.
std::atomic<size_t>& kept_bytes_like(const Value& text) {
  static std::atomic<size_t> small{0};
  static std::atomic<size_t> large{0};
  return text.raw().size() < kKeptTextBytesMax / 16 ? small : large;
}

// Both values are alive, so equal addresses mean equal bytes.
bool is_same_source(const Value& a, const Value& b) {
  if (a.kind() != b.kind() || !(a.is_text() || a.is_bytes())) return false;
  if (const Bytes *x = a.as_bytes(), *y = b.as_bytes(); x)
    if (x->encoded() != y->encoded() || x->is_received() != y->is_received()) return false;
  const std::string_view x = a.raw();
  const std::string_view y = b.raw();
  return x.size() == y.size() && (x.data() == y.data() || x == y);
}

}  // namespace

class ParsedBody {
 public:
  ParsedBody(Value text, const std::type_info& type, std::shared_ptr<const void> document)
      : text_(std::move(text)), type_(type), document_(std::move(document)) {
    kept_bytes_like(text_).fetch_add(text_.raw().size(), std::memory_order_relaxed);
  }
  ParsedBody(const ParsedBody&) = delete;
  ParsedBody& operator=(const ParsedBody&) = delete;
  ~ParsedBody() { kept_bytes_like(text_).fetch_sub(text_.raw().size(), std::memory_order_relaxed); }

  static std::shared_ptr<const ParsedBody>& of(const Exchange& exchange) {
    return exchange.parsed_;
  }
  bool is_of(const Value& text) const { return is_same_source(text_, text); }
  std::shared_ptr<const void> as(const std::type_info& type) const {
    return type == type_ ? document_ : nullptr;
  }

 private:
  const Value text_;
  const std::type_info& type_;
  const std::shared_ptr<const void> document_;
};

std::shared_ptr<const void> kept_document(const Exchange& exchange, const Value& text,
                                          const std::type_info& type) {
  const std::shared_ptr<const ParsedBody>& kept = ParsedBody::of(exchange);
  if (!kept) return nullptr;
  if (kept->is_of(text)) return kept->as(type);
  forget_replaced_body(exchange);  // before the next document is built
  return nullptr;
}

void keep_document(const Exchange& exchange, const Value& text, const std::type_info& type,
                   std::shared_ptr<const void> document) {
  if (!is_same_source(exchange.message.body, text)) return;
  std::shared_ptr<const ParsedBody>& kept = ParsedBody::of(exchange);
  kept = nullptr;
  if (kept_bytes_like(text).load(std::memory_order_relaxed) < kKeptTextBytesMax)
    kept = std::make_shared<const ParsedBody>(text, type, std::move(document));
}

void forget_replaced_body(const Exchange& exchange) {
  std::shared_ptr<const ParsedBody>& kept = ParsedBody::of(exchange);
  if (kept && !kept->is_of(exchange.message.body)) kept = nullptr;
}

Result<Value> json_once(const Exchange& exchange, const Value& text) {
  const auto document =
      parsed_once<Value>(exchange, text, [&] { return read_json(text.letters()); });
  if (!document) return document.error();
  return **document;
}

}  // namespace drom
