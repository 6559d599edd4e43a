// The headers that describe a file: ${file:name} and similar functions read them. Any thread.
#pragma once

#include <string>

#include "drom/model/headers.hpp"
#include "rt/files/directory.hpp"

namespace drom::file {

// `path` is the directory as the endpoint names it.
Headers headers_of(const FileInfo& info, const Directory& directory, const std::string& path);

}  // namespace drom::file
