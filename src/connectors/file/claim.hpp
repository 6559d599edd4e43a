// A file is claimed (locked, moved aside, read) before the route runs and finished (moved, deleted,
// released) afterwards. All calls block: use a worker thread (Lane).
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "connectors/file/file_text.hpp"
#include "connectors/file/streamed_file.hpp"
#include "rt/files/directory.hpp"
#include "rt/files/file_name.hpp"

namespace drom::file {

enum class ReadLock : uint8_t { none, changed, marker_file, rename };

// Locks a file against other consumers with `NAME.camelLock`. An advisory lock on the marker
// distinguishes it from the stale marker of a killed process. Without release(), the destructor
// leaves the marker behind, as a crash would.
class Marker {
 public:
  // Null: another consumer has the file.
  static Result<std::shared_ptr<Marker>> acquire(const Place& file);
  Result<void> release();

 private:
  Marker(Place place, Fd lock) : place_(std::move(place)), lock_(std::move(lock)) {}
  Place place_;
  Fd lock_;
};

// A file location: a directory and a name in it.
struct Spot {
  DirectoryPtr directory;
  std::string name;

  bool operator==(const Spot&) const = default;
};

// Identifies the content that the route has got.
struct Version {
  FileInfo info;
  std::optional<size_t> digest;  // of a file that was read into memory
};

struct ClaimJob {
  std::optional<FileInfo> expected;  // a file that has changed since is left for the next scan
  std::string done_file;             // beside it; "" is none
  Spot at;
  std::optional<Spot> move_first;  // preMove
  ReadLock lock = ReadLock::marker_file;
  size_t body_max = 0;
  std::string charset;   // "": see read_body
  bool streams = false;  // a large file is opened, not read
};

struct Claimed {
  enum class State : uint8_t {
    ready,
    unreadable,  // claimed, but the content cannot be taken: `error` of kind data
    busy,        // another consumer has it, it is being written, or it is gone
    failed,      // `error`; nothing was claimed
  };
  State state = State::busy;
  ReadText content;
  std::optional<OpenFile> opened;  // replaces the body
  FileInfo info;                   // as it was when it was read
  Spot at;                         // where it is now
  Version version;
  std::optional<FileInfo> done_file;
  std::shared_ptr<Marker> marker;
  std::optional<Error> error;
};

Claimed claim(const ClaimJob& job);

struct FinishJob {
  enum class Action : uint8_t { keep, remove, move };  // keep undoes preMove
  Action action = Action::keep;
  Spot at;
  Spot target;            // for move
  bool replace = true;    // false: the file gets another name if `target` exists
  std::string done_file;  // to be deleted from the folder of `origin`; "" is none
  std::optional<FileInfo> done_as_read;
  std::optional<Version> as_read;  // a file that differs from it is kept, whatever the action
  Spot origin;
  std::shared_ptr<Marker> marker;
};

struct Finished {
  bool changed = false;  // the file has content that the route has not seen
  std::string renamed;   // the name that it got because its own was taken
};
Result<Finished> finish(const FinishJob& job);

// Startup recovery: deletes stale markers, and restores files that a killed process had renamed or
// moved to the adjacent `pre_move` folder.
struct Recovery {
  bool recursive = false;
  bool hidden_folders = false;
  bool orphan_markers = true;
  std::string pre_move;  // a plain folder name, or ""
};
// Returns the number of restored files.
Result<size_t> recover(const Directory& directory, const Recovery& recovery);

}  // namespace drom::file
