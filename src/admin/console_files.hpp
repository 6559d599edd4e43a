// The files of the web console, inside the program. Constant; any thread.
#pragma once

#include <span>
#include <string_view>

namespace drom::admin {

struct ConsoleFile {
  std::string_view path;  // "/", "/console.js"
  std::string_view content_type;
  std::string_view gzipped;
};

std::span<const ConsoleFile> console_files();

}  // namespace drom::admin
