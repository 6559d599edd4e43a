// Checks that a cutter gives the same parts and the same error however its text is chunked.
#pragma once

#include <functional>

#include "model/text_cutter.hpp"

namespace drom::testing {

using MakeCutter = std::function<std::unique_ptr<TextCutter>()>;

// The parts, then the error if there is one.
inline List cut_in_chunks(const MakeCutter& make, std::string_view bytes, size_t size) {
  TextFeed feed(make(), "");
  List out;
  for (bool more = true; more;) {
    const std::string_view chunk = bytes.substr(0, size);
    bytes.remove_prefix(chunk.size());
    const Result<void> added = feed.add(chunk, out);
    if (!added) out.emplace_back(added.error().what);
    more = added.ok() && !chunk.empty();
  }
  return out;
}

inline void check_chunks(const MakeCutter& make, std::string_view bytes) {
  const List expected = cut_in_chunks(make, bytes, bytes.size());
  for (const size_t size : {1U, 3U, 17U}) DROM_ASSERT(cut_in_chunks(make, bytes, size) == expected);
  TextDecoder decoder("");
  std::string text;
  if (!decoder.add(bytes, text) || !decoder.add("", text)) return;
  List whole;
  const Result<size_t> cut = make()->cut({.text = text}, whole);
  if (!cut) whole.emplace_back(cut.error().what);
  DROM_ASSERT(whole == expected);
}

}  // namespace drom::testing
