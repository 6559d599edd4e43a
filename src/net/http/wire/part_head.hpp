// Parses the headers of a form part, such as Content-Disposition. RFC 7578, with file names as RFC
// 8187 writes them. Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "drom/base/error.hpp"

namespace drom::http {

enum class PartCoding : uint8_t { none, base64, quoted_printable };

struct PartHead {
  std::string name;
  std::string content_type;
  std::optional<std::string> file_name;  // set for files; can be empty; without folders
  PartCoding coding = PartCoding::none;
};

// `lines` end with CR LF each. `outer` names the part when it is one of several files that share a
// name; else it is empty, and the part must have a name. Errors: data.
Result<PartHead> read_part_head(std::string_view lines, std::string_view outer);

Result<std::string> undo(PartCoding coding, std::string_view content);

}  // namespace drom::http
