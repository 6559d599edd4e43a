// Writes an object: with one request, or as a multipart upload that has one part in memory at a
// time. The object appears complete or not at all. Event loop thread only.
#pragma once

#include "connectors/aws2_s3/bucket.hpp"

namespace drom {
class TaskGroup;
}

namespace drom::s3 {

inline constexpr size_t kPartBytesMin = size_t{5} << 20U;
inline constexpr size_t kPartsMax = 10'000;

struct Upload {
  std::string key;
  aws::Pairs fields;
  Value body;                          // text or bytes
  std::shared_ptr<BodyStream> stream;  // in place of `body`; it is rewound first
  size_t part_bytes = kPartBytesMin;
  bool body_in_parts = false;  // a stream always is, if it is larger than a part
  bool only_if_absent = false;
  std::string md5;  // expected of the whole content, in Base64; empty: none
};

// Errors: those of Bucket and of the stream; data, above kPartsMax parts. A failed upload is
// aborted, and a cancelled one by a task of `tasks`.
async<Result<Written>> upload(std::shared_ptr<Bucket> bucket, Upload what, TaskGroup& tasks);

}  // namespace drom::s3
