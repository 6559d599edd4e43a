// Streams a response into a file. File I/O runs on a worker thread (Lane). Names are resolved below
// an open directory and cannot escape it. Event loop thread only.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "drom/rt/clock.hpp"
#include "net/http/wire/body_sink.hpp"
#include "net/http/wire/content_coding.hpp"
#include "rt/files/directory.hpp"
#include "rt/lane.hpp"

namespace drom {
class BuildContext;
}

namespace drom::http {

// The lane of all files of an engine's HTTP producers; made on first use.
std::shared_ptr<Lane> file_lane(BuildContext& context);

struct FileSinkRules {
  std::function<bool(int status)> wanted;  // selects the responses to save
  bool decode = true;
  DecodeLimits limits;
};

// Writes to a temporary name, made from `unique`; the file appears complete, by keep(), or not at
// all.
class FileSink final : public BodySink {
 public:
  static async<Result<std::unique_ptr<FileSink>>> open(std::shared_ptr<Lane> lane,
                                                       std::string directory, std::string name,
                                                       std::string unique, FileSinkRules rules);
  ~FileSink() override;
  bool begin(const Response& head) override;
  async<Result<void>> take(std::string bytes) override;
  bool began() const { return began_; }
  bool decoded() const { return decoder_ != nullptr; }
  uint64_t size() const { return size_; }
  // The absolute path of the file.
  async<Result<std::string>> keep();

 private:
  struct Files;
  async<Result<void>> write(std::string bytes);
  FileSink(std::shared_ptr<Lane> lane, std::shared_ptr<Files> files, FileSinkRules rules)
      : lane_(std::move(lane)), files_(std::move(files)), rules_(std::move(rules)) {}

  std::shared_ptr<Lane> lane_;
  std::shared_ptr<Files> files_;
  FileSinkRules rules_;
  std::unique_ptr<ContentDecoder> decoder_;
  uint64_t size_ = 0;
  bool began_ = false;
  bool kept_ = false;
  bool fresh_ = true;  // the next bytes are the first ones
};

// Deletes partial downloads left by killed processes.
async<> drop_half_files(std::shared_ptr<Lane> lane, std::string directory, WallTime now);

}  // namespace drom::http
