// Zip archives in memory, with libzip. Errors are of kind data. Any thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "drom/base/time.hpp"

namespace drom::archive {

struct File {
  std::string name;  // relative, without ".."; that of a folder ends with a slash
  std::string content;
};

// `bytes_max` counts what all files really unpack to, whatever sizes the archive states.
Result<std::vector<File>> unpack(std::string_view bytes, size_t bytes_max, int64_t entries_max);
Result<std::string> pack(std::string name, std::string_view content, WallTime modified);

}  // namespace drom::archive
