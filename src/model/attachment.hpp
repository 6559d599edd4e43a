// State that a step keeps with an exchange, found by its C++ type. Message data cannot read or forge
// it. Copies of the exchange share what is attached so far; a detached copy has only what is lasting.
// Event loop thread only.
#pragma once

#include <typeinfo>

#include "drom/model/exchange.hpp"

namespace drom {

// An immutable list, newest first.
struct Attachment {
  const std::type_info* type;
  std::shared_ptr<void> value;
  std::shared_ptr<const Attachment> next;
  bool lasting = false;
};

// Hides an earlier T, also if `value` is null.
template <class T>
void attach(Exchange& exchange, std::shared_ptr<T> value) {
  exchange.attachments = std::make_shared<const Attachment>(
      Attachment{&typeid(T), std::move(value), std::move(exchange.attachments)});
}

// For immutable facts that detached copies keep.
inline void attach_lasting(Exchange& exchange, const std::type_info& type,
                           std::shared_ptr<void> value) {
  exchange.attachments = std::make_shared<const Attachment>(
      Attachment{&type, std::move(value), std::move(exchange.attachments), true});
}

// The newest T; null if there is none. A type has one address in the library, and comparing the
// objects would compare their names.
template <class T>
std::shared_ptr<T> attached(const Exchange& exchange) {
  for (const Attachment* one = exchange.attachments.get(); one; one = one->next.get())
    if (one->type == &typeid(T)) return std::static_pointer_cast<T>(one->value);
  return nullptr;
}

inline std::shared_ptr<const Attachment> without(const std::shared_ptr<const Attachment>& list,
                                                 const std::type_info& type) {
  if (!list) return nullptr;
  if (*list->type == type) return list->next;
  return std::make_shared<const Attachment>(
      Attachment{list->type, list->value, without(list->next, type), list->lasting});
}

// Removes the newest T, which uncovers an earlier one.
template <class T>
void detach(Exchange& exchange) {
  exchange.attachments = without(exchange.attachments, typeid(T));
}

}  // namespace drom
