// What the drivers share to turn the failures of their databases into errors. Pure.
#pragma once

#include <string>
#include <string_view>

#include "drom/base/error.hpp"

namespace drom::sql {

struct Meaning {
  ErrorKind kind;
  std::string_view hint;
};

inline Error refused(std::string what, std::string hint, std::string type) {
  Error error(ErrorKind::rejected, std::move(what), std::move(hint));
  error.type = std::move(type);
  return error;
}

}  // namespace drom::sql
