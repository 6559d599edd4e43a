// Attached by `threads` for ${threadName}. Event loop thread only.
#pragma once

#include <string_view>

namespace drom {

inline constexpr std::string_view kThreadName = "drom.threadName";  // a property

}  // namespace drom
