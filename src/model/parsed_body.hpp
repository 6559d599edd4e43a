// A body is parsed once, however many expressions read it. The exchange keeps the document beside
// the text that it came from, so a changed body or charset is parsed anew. Copies of the exchange
// share it, detached copies do not, and it ends with them at the latest. Event loop thread only.
#pragma once

#include <memory>
#include <typeinfo>
#include <utility>

#include "drom/model/exchange.hpp"

namespace drom {

// The document of this type that was made of `text`; null if none is kept.
std::shared_ptr<const void> kept_document(const Exchange& exchange, const Value& text,
                                          const std::type_info& type);
// Keeps nothing unless `text` equals the body, nor while the process keeps many documents.
void keep_document(const Exchange& exchange, const Value& text, const std::type_info& type,
                   std::shared_ptr<const void> document);

// Frees the document of an earlier body. For an exchange that is about to wait.
void forget_replaced_body(const Exchange& exchange);

// `parse()` returns a Result<Document> that depends on nothing but `text`. The type stands for the
// way of parsing, so each way needs a type of its own. Errors are not kept.
template <class Document, class Parse>
Result<std::shared_ptr<const Document>> parsed_once(const Exchange& exchange, const Value& text,
                                                    const Parse& parse) {
  if (std::shared_ptr<const void> kept = kept_document(exchange, text, typeid(Document)))
    return std::static_pointer_cast<const Document>(std::move(kept));
  Result<Document> parsed = parse();
  if (!parsed) return std::move(parsed.error());
  auto document = std::make_shared<const Document>(std::move(*parsed));
  keep_document(exchange, text, typeid(Document), document);
  return document;
}

// read_json(text.letters()), for text or bytes.
Result<Value> json_once(const Exchange& exchange, const Value& text);

}  // namespace drom
