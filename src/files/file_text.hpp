// Converts between file contents and bodies. Texts are UTF-8 in the engine; a file that is passed
// on unchanged keeps its bytes. Pure functions; any thread.
#pragma once

#include <optional>
#include <string>

#include "drom/base/bytes.hpp"
#include "drom/base/value.hpp"

namespace drom::file {

struct ReadText {
  Value body;
  std::optional<Error> error;  // invalid in the specified charset; the body has the raw bytes
};

// The file is a text in text_charset(), unless it is_binary_data(). Without `charset`, one that does
// not fit can still be copied, and fails where its text is needed.
ReadText read_body(std::string bytes, const std::string& charset);

// Encodes text in `charset` ("": as its XML declaration says, or UTF-8). Binary bodies are
// unchanged. A character that the charset lacks is a data error.
Result<Bytes> bytes_of(const Value& body, const std::string& charset);

}  // namespace drom::file
