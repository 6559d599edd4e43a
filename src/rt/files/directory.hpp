// A directory that an endpoint works in, held open, so that all names are resolved below it: no
// "..", and no symbolic link below the directory is ever followed. All calls block: use them on a
// worker thread (Lane).
#pragma once

#include <sys/stat.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "drom/base/error.hpp"
#include "rt/files/posix.hpp"

namespace drom::file {

struct FileInfo {
  std::string name;  // relative to the directory
  int64_t size = 0;
  int64_t modified_ms = 0;
  int32_t modified_ns = 0;  // within its second
  uint64_t inode = 0;
  uint64_t touched_ns = 0;  // ctime: a rename or a new mode sets it too

  bool written_like(const FileInfo& other) const {
    return size == other.size && modified_ms == other.modified_ms &&
           modified_ns == other.modified_ns;
  }
};

// The folder that holds a file, and the file's name in it.
struct Place {
  Fd folder;
  std::string base;
  std::string shown;  // absolute path for messages
};

struct FolderRules {
  bool create = true;
  mode_t mode = 0777;
};

class Directory {
 public:
  // A missing directory is created if `rules` allow it; otherwise the error is not_connected.
  static Result<std::shared_ptr<const Directory>> open(const std::string& path, FolderRules rules);

  const std::string& path() const { return path_; }  // absolute
  int fd() const { return fd_.get(); }
  // True if the directory was removed after it was opened.
  bool gone() const;

  // `name` must be a safe_name. Creates intermediate folders if `rules` allow it.
  Result<Place> place(std::string_view name, FolderRules rules) const;
  Result<Place> existing(std::string_view name) const { return place(name, FolderRules{false}); }

 private:
  Directory(std::string path, Fd fd) : path_(std::move(path)), fd_(std::move(fd)) {}
  std::string path_;
  Fd fd_;
};

using DirectoryPtr = std::shared_ptr<const Directory>;

FileInfo info_of(std::string name, const struct stat& status);
// The file at `place`; nullopt when there is none or it is not a regular file.
Result<std::optional<FileInfo>> look(const Place& place);
// The content, if it is at most `max` bytes; else an error of kind data.
Result<std::string> read_file(const Place& place, size_t max);
// A missing file is fine.
Result<void> remove_file(const Place& place);

enum class Existing : uint8_t { replace, refuse };
// Atomic, also across file systems (then by copy). With `refuse` an existing target is an error
// with type EEXIST.
Result<void> move_file(const Place& from, const Place& to, Existing existing);

}  // namespace drom::file
