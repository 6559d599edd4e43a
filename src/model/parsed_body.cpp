#include "model/parsed_body.hpp"

#include "drom/base/json.hpp"
#include "model/attachment.hpp"

namespace drom {
namespace {

struct ParsedBody {
  Value text;
  const std::type_info* type;
  std::shared_ptr<const void> document;
};

// Both values are alive, so equal addresses mean equal bytes.
bool same_source(const Value& a, const Value& b) {
  if (a.kind() != b.kind() || !(a.is_text() || a.is_bytes())) return false;
  if (const Bytes *x = a.as_bytes(), *y = b.as_bytes(); x)
    if (x->encoded() != y->encoded() || x->is_received() != y->is_received()) return false;
  const std::string_view x = a.raw();
  const std::string_view y = b.raw();
  return x.size() == y.size() && (x.data() == y.data() || x == y);
}

}  // namespace

std::shared_ptr<const void> kept_document(const Exchange& exchange, const Value& text,
                                          const std::type_info& type) {
  const std::shared_ptr<ParsedBody> kept = attached<ParsedBody>(exchange);
  return kept && *kept->type == type && same_source(kept->text, text) ? kept->document : nullptr;
}

void keep_document(const Exchange& exchange, const Value& text, const std::type_info& type,
                   std::shared_ptr<const void> document) {
  if (!same_source(exchange.message.body, text)) return;
  auto& keeper = const_cast<Exchange&>(exchange);
  if (attached<ParsedBody>(keeper)) detach<ParsedBody>(keeper);
  attach(keeper, std::make_shared<ParsedBody>(ParsedBody{text, &type, std::move(document)}));
}

Result<Value> json_once(const Exchange& exchange, const Value& text) {
  const auto document =
      parsed_once<Value>(exchange, text, [&] { return read_json(text.letters()); });
  if (!document) return document.error();
  return **document;
}

}  // namespace drom
