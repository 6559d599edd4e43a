#include "rt/files/text_file.hpp"

#include <fstream>
#include <sstream>

#include "base/read_files.hpp"

namespace drom::file {

std::optional<std::string> read_text(const std::string& path) {
  ReadFiles::note(path);
  std::ifstream in(path, std::ios::binary);
  if (!in) return std::nullopt;
  // Folders can be opened, and only fail when they are read.
  in.peek();
  if (in.bad()) return std::nullopt;
  std::ostringstream text;
  text << in.rdbuf();
  if (in.bad()) return std::nullopt;
  return std::move(text).str();
}

}  // namespace drom::file
