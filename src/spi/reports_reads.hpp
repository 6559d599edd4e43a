// An optional interface of a Consumer, like those of capabilities.hpp. Event loop thread only.
#pragma once

namespace drom {

// After a failure, its poll() returns as soon as a read has worked, even an empty one. Nothing else
// makes the source ready again. Other sources can wait in poll() without end, so a poll that has not
// failed a second after open() counts as their read.
class ReportsReads {
 public:
  virtual ~ReportsReads() = default;
};

}  // namespace drom
