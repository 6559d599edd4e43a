// Recognises a PDF by its first bytes. Pure; any thread.
#pragma once

#include <string_view>

#include "base/text.hpp"

namespace drom {

// A PDF can be all ASCII, but its offsets count bytes, so it survives no change of charset or of
// line ends. Readers skip blanks before the header.
inline bool is_pdf(std::string_view bytes) {
  while (!bytes.empty() && (bytes[0] == ' ' || bytes[0] == '\r' || bytes[0] == '\n'))
    bytes.remove_prefix(1);
  return (bytes.starts_with("%PDF-") || bytes.starts_with("%FDF-")) && bytes.size() > 7 &&
         is_digit(bytes[5]) && bytes[6] == '.';
}

}  // namespace drom
