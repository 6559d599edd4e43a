// Bytes in a list that bring their own headers, such as the files of an archive. Any thread.
#pragma once

#include <memory>
#include <string>

#include "drom/model/exchange.hpp"

namespace drom {

// The deleter of the bytes, because a shared_ptr<void> can be asked for nothing else by type.
struct PartHeaders {
  Headers headers;
  void operator()(const std::string* content) const { delete content; }
};

inline Value part_bytes(std::string content, Headers headers) {
  const std::shared_ptr<const std::string> owner(new std::string(std::move(content)),
                                                 PartHeaders{std::move(headers)});
  return Bytes::received(Bytes(owner, *owner));
}

// Sets the headers that `part` brings, if any. The splitter calls it for each part.
inline void set_part_headers(const Value& part, Headers& headers) {
  if (!part.is_bytes()) return;
  if (const auto* const own = std::get_deleter<PartHeaders>(part.as_bytes()->owner()))
    for (const Headers::Entry& entry : own->headers)
      headers.set(entry.first, entry.second, entry.origin);
}

}  // namespace drom
