// A time zone: UTC, a fixed offset, or a zone of the standard library's database, which is read when
// the first one is named. Immutable; any thread.
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <string_view>

#include "drom/base/error.hpp"
#include "drom/base/time.hpp"

namespace drom::expr {

class TimeZone {
 public:
  struct Offset {
    int32_t seconds = 0;  // east of Greenwich
    std::string name;
  };

  static std::shared_ptr<const TimeZone> utc();
  // "UTC", "GMT+8", "+02:00", "Europe/Paris".
  static Result<std::shared_ptr<const TimeZone>> named(std::string_view name);
  // The position of the colon between ZONE and PATTERN in "ZONE:PATTERN", or npos. An offset such
  // as "+05:30" has a colon of its own.
  static size_t end_of_name(std::string_view text);

  Offset at(WallTime time) const;

 private:
  const std::chrono::time_zone* rules_ = nullptr;
  Offset fixed_{0, "UTC"};  // without rules
};

}  // namespace drom::expr
