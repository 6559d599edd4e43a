// Reads an object into memory, or as a stream in constant memory. Event loop thread only.
#pragma once

#include "connectors/aws2_s3/bucket.hpp"
#include "rt/loadable_stream.hpp"

namespace drom::s3 {

struct ByteRange {
  uint64_t first = 0;
  std::optional<uint64_t> last = {};  // inclusive; none: to the end
};

// The content of one write of an object. After a rewind or a lost connection it asks again from
// where it is, and fails if the object has changed meanwhile.
class ObjectStream final : public LoadableStream {
 public:
  ObjectStream(std::shared_ptr<Bucket> bucket, ObjectInfo object, ByteRange range,
               std::shared_ptr<BodyStream> answer, size_t body_max);

  std::optional<uint64_t> size() const override { return object_.size; }
  std::string charset() const override;
  bool rewind() override;
  async<Result<std::string>> next() override;
  async<Result<Value>> load() override;

  bool was_read() const { return was_read_; }  // once to its end
  bool broke_off() const { return broke_off_ && !was_read_; }
  // Frees the connection. A later read opens another.
  void disconnect() { answer_.reset(); }

 private:
  async<Result<std::string>> read_on();

  std::shared_ptr<Bucket> bucket_;
  ObjectInfo object_;
  ByteRange range_;
  std::shared_ptr<BodyStream> answer_;
  size_t body_max_;
  uint64_t position_ = 0;
  bool at_end_ = false;
  bool was_read_ = false;
  bool broke_off_ = false;
};

struct DownloadRules {
  size_t memory_max = 0;  // larger content becomes a stream
  size_t body_max = 0;    // for a step that needs all of a stream
  std::optional<ByteRange> range = {};
};

struct Download {
  ObjectInfo object;
  Bytes content;
  std::shared_ptr<ObjectStream> stream;  // in place of `content`

  // Sets the body and its Content-Type.
  void put_into(Message& message) const;
};

// Errors: those of Bucket.
async<Result<Download>> download(std::shared_ptr<Bucket> bucket, std::string key,
                                 DownloadRules rules);

}  // namespace drom::s3
