// A file is claimed (locked, moved aside, read) before the route runs and finished (moved, deleted,
// released) afterwards. All calls block: use a worker thread (Lane).
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "files/file_text.hpp"
#include "files/folder.hpp"
#include "files/local_copy.hpp"
#include "files/spot.hpp"

namespace drom::file {

enum class ReadLock : uint8_t { none, changed, stable, marker_file, rename };

// After this long, a server that gives times in seconds gives a new one.
inline constexpr milliseconds kTimeStep{1100};

// Identifies the content that the route has got.
struct Version {
  FileInfo info;
  std::optional<size_t> digest;  // of a file that was read into memory
  bool young = false;            // it can be written again without getting another `info`
  bool gone = false;             // the server has removed it after the download
};

// What a source has learnt about its file system. Only the lane uses it.
struct Habits {
  enum class Downloaded : uint8_t { unknown, stays, removed };  // stays: with its time
  Downloaded downloaded = Downloaded::unknown;
  bool rename_sets_time = false;  // or the inode, as where a rename is a copy
};

// Which downloads get a LocalCopy.
struct CopyRules {
  std::string folder;
  uint64_t stream_bytes_max = 0;
  bool always = false;  // also when the server is known to keep its files
  bool saved = false;   // before the route runs
  std::string source;   // see LocalCopy::hold()
};

struct ClaimJob {
  std::optional<FileInfo> expected;  // a file that has changed since is left for the next scan
  std::string done_file;             // beside it; "" is none
  Spot at;
  std::optional<Spot> move_first;  // preMove
  ReadLock lock = ReadLock::marker_file;
  bool marks = true;  // it holds NAME.camelLock
  size_t body_max = 0;
  std::string charset;                // "": see read_body
  bool streams = false;               // a large file is opened, not read
  int64_t young_from_ms = INT64_MAX;  // see Version
  // A file that is open for writing is left alone if it was touched at this time or later.
  std::optional<uint64_t> written_from_ns;
  std::optional<CopyRules> copies;   // set for a server
  std::shared_ptr<LocalCopy> saved;  // is read in place of the file
  std::shared_ptr<Habits> habits;
};

struct Claimed {
  enum class State : uint8_t {
    ready,
    unreadable,  // claimed, but the content cannot be taken: `error` of kind data
    busy,        // another consumer or a writer has it. `error`: that can last
    missed,      // it is gone or has changed, which `error` tells
    failed,      // `error`; nothing was claimed
  };
  State state = State::busy;
  ReadText content;
  std::shared_ptr<Input> opened;  // replaces the body
  FileInfo info;                  // as it was when it was read
  Spot at;                        // where it is now
  Version version;
  std::optional<FileInfo> done_file;
  std::shared_ptr<Marker> marker;
  std::shared_ptr<LocalCopy> copy;
  std::optional<Error> error;
  std::optional<Error> unsaved;  // why the copy is not on the disk
  Writer writer = Writer::none;  // also if the job has not asked
  bool is_short = false;         // the server has given fewer bytes than it lists
  bool retimed = false;          // reading it has given it another time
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
  bool handled = false;  // the route has succeeded
  bool gone = false;     // see Version
  bool on_disk = false;  // and not on a server
  // For `remove`, if the file can have a writer.
  enum class Caution : uint8_t { none, keep_open, delay };
  Caution caution = Caution::none;
  std::weak_ptr<Input> opened;
  std::shared_ptr<LocalCopy> copy;
  std::shared_ptr<Habits> habits;
};

struct Finished {
  bool changed = false;  // the file has content that the route has not seen
  std::string renamed;   // the name that it got because its own was taken
  bool gone = false;     // it is no longer there
  std::string saved;     // the path of its copy then, if there is one
  bool taken = false;    // it is gone because somebody else has put it away
  std::optional<Handled> handled;
};
Result<Finished> finish(const FinishJob& job);

// Startup recovery: deletes stale markers, and restores files that a killed process had renamed or
// moved to the adjacent `pre_move` folder.
struct Recovery {
  int64_t depth_max = 1;  // the directory itself
  bool hidden_folders = false;
  bool orphan_markers = true;
  bool marks = false;    // a renamed file is restored only if its marker is free
  std::string pre_move;  // a plain folder name, or ""
};
struct Recovered {
  size_t returned = 0;  // restored files
  std::vector<Handled> to_delete;
};
Result<Recovered> recover(const FolderPtr& directory, const Recovery& recovery);

}  // namespace drom::file
