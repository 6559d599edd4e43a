// The headers that describe a file: ${file:name} and similar functions read them. Any thread.
#pragma once

#include <string>

#include "drom/model/headers.hpp"
#include "rt/files/directory.hpp"

namespace drom::file {

// `absolute` is the directory, and `path` the same as the endpoint names it.
Headers headers_of(const FileInfo& info, const std::string& absolute, const std::string& path);

}  // namespace drom::file
