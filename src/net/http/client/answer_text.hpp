// Makes the start of a response's body readable, for logs and errors. Pure; any thread.
#pragma once

#include <optional>
#include <string>

#include "net/http/wire/message_reader.hpp"

namespace drom::http {

// Up to `bytes_max` bytes of UTF-8 without control characters other than white space. The body can
// be compressed, in any charset, and cut off. Nullopt: it is no text.
std::optional<std::string> readable_answer(const Response& response, size_t bytes_max);
// The same, with a short description in place of what is no text.
std::string answer_text(const Response& response, size_t bytes_max);

}  // namespace drom::http
