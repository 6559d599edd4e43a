// Streams a file as a body, without moving the file. File I/O runs on a worker thread (Lane). Event
// loop thread only.
#pragma once

#include <memory>
#include <string>

#include "drom/base/time.hpp"
#include "drom/rt/body_stream.hpp"
#include "rt/files/directory.hpp"
#include "rt/lane.hpp"

namespace drom::file {

struct OpenFile {
  Fd fd;
  FileInfo info;
  std::string shown;  // absolute path for messages
};

// Opens the regular file `name`, a safe_name, to read it. Blocks: use a Lane.
Result<OpenFile> open_file(const Directory& directory, const std::string& name);

class FileSource final : public BodyStream {
 public:
  FileSource(std::shared_ptr<Lane> lane, OpenFile file);
  // Errors: rejected (no such file), and errors mapped from errno.
  static async<Result<std::unique_ptr<FileSource>>> open(std::shared_ptr<Lane> lane,
                                                         std::string directory, std::string name);
  std::optional<uint64_t> size() const override { return end_ - begin_; }
  bool rewind() override {
    cut(begin_, end_);
    return true;
  }
  async<Result<std::string>> next() override;
  // Restricts reading to the byte range [begin, end).
  void cut(uint64_t begin, uint64_t end);
  // nullopt if the file has no meaningful modification time.
  std::optional<WallTime> modified() const;

 private:
  std::shared_ptr<Lane> lane_;
  std::shared_ptr<const OpenFile> file_;
  uint64_t begin_ = 0;
  uint64_t end_;  // end offset for reading; the file can grow meanwhile
  uint64_t offset_ = 0;
  int rounds_ = 0;
};

}  // namespace drom::file
