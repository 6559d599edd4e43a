// The name of this machine. Any thread.
#pragma once

#include <unistd.h>

#include <array>
#include <string>

namespace drom {

// Empty if it is unavailable.
inline std::string host_name() {
  std::array<char, 256> name{};
  return gethostname(name.data(), name.size() - 1) == 0 ? name.data() : "";
}

}  // namespace drom
