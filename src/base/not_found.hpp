// The error for a missing row or file. Its kind is `rejected` and it has a distinct type: routes
// catch it as not_found, and HTTP responds with 404. Any thread.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "drom/base/error.hpp"

namespace drom {

inline constexpr std::string_view kNotFound = "not_found";

inline Error not_found(std::string what) {
  Error out(ErrorKind::rejected, std::move(what));
  out.type = kNotFound;
  return out;
}

inline bool is_not_found(const Error& error) { return error.type == kNotFound; }

}  // namespace drom
