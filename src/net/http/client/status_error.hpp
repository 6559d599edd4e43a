// The error that the answer of a server means: whether another try may help, and whose fault it is.
// Pure.
#pragma once

#include <string>

#include "drom/base/error.hpp"
#include "net/http/wire/message_reader.hpp"

namespace drom::http {

// For an answer that the caller takes for a failure. Of the answers 4xx those about the time, the
// load, the credentials and the rights are the same for every request; the others are `rejected`.
Error status_error(const std::string& uri, const Response& response, WallTime now);

}  // namespace drom::http
