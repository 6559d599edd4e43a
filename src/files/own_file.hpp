// An attachment by which a route's target tells its source that it has rewritten the file that was
// read. That content counts as handled. Event loop thread.
#pragma once

#include "rt/files/directory.hpp"

namespace drom::file {

struct OwnFile {
  std::string server;  // as in Site
  std::string path;    // absolute
  std::optional<FileInfo> rewritten{};
  bool written_elsewhere = false;  // a target has written the same path on another server
};

}  // namespace drom::file
