// Finds the route files and tests in the folders of a command line, and says which files it skips.
// Blocks; one thread.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

#include "drom/base/error.hpp"

namespace drom {

enum class Wanted : uint8_t { routes, tests };

struct FileNote {
  std::string text;
  bool warning = false;  // routes or settings are affected
};

struct FoundFiles {
  std::vector<std::string> files;    // one of a folder once, whatever names lead to it
  std::vector<std::string> folders;  // whose application.properties count, the first one most
  std::vector<std::string> property_files;  // all that were seen
  std::vector<FileNote> notes;
  bool is_unsafe = false;  // the error is about settings for a login or TLS that cannot be read
};

// A named file is always taken; a folder gives its files sorted by name. `out` has the notes also
// after an error. Errors: config, for a name that does not exist or a folder that gives no file.
Result<void> find_files(const std::vector<std::string>& names, Wanted wanted, FoundFiles& out);

bool has_yaml_name(const std::filesystem::path& file);

// All below `folder` that is no folder, through links too, sorted. A folder that cannot be read is
// listed itself.
std::vector<std::filesystem::path> files_below(const std::filesystem::path& folder);

}  // namespace drom
