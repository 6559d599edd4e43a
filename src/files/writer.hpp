// Writes files atomically. Blocks: use a worker thread (Lane).
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "drom/base/bytes.hpp"
#include "files/file_options.hpp"

namespace drom::file {

struct WriteJob {
  std::shared_ptr<const ProducerOptions> options;
  FolderPtr directory;
  std::string name;            // a safe_name
  std::string temporary_name;  // while it is being written; relative to the folder of `name`
  std::optional<WallTime> modified;
  Bytes content;
  std::optional<Spot> old_goes_to;  // fileExist=Move
  // How many temporary files in a row the server has taken away, and the attempts since.
  // Only the lane uses it.
  std::shared_ptr<int> taken;
};

// A file written in chunks (every fileExist mode except Append). It becomes visible only in
// finish(), unless it is written in place, and is discarded if destroyed earlier.
class NewFile {
 public:
  static Result<std::unique_ptr<NewFile>> begin(WriteJob wanted);
  // False if an existing file is kept instead (fileExist=Ignore).
  bool wanted() const { return output_ != nullptr; }
  Result<void> write(std::string_view bytes);
  // The absolute path.
  Result<std::string> finish();

 private:
  explicit NewFile(WriteJob job) : job_(std::move(job)) {}
  Result<void> settle();
  Result<void> rename();

  WriteJob job_;
  std::unique_ptr<Output> output_;
  bool is_empty_ = true;
};

// The absolute path of the file; also when an existing file was kept (fileExist=Ignore).
Result<std::string> write_file(const WriteJob& job);

}  // namespace drom::file
