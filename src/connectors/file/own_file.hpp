// An attachment by which a route's `file:` target tells its `file:` source that it has rewritten the
// file that was read. That content counts as handled. Event loop thread.
#pragma once

#include "rt/files/directory.hpp"

namespace drom::file {

struct OwnFile {
  std::string path;  // absolute
  std::optional<FileInfo> rewritten{};
};

}  // namespace drom::file
