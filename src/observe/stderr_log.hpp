// Log lines on standard error: one event is one line, in text or JSON. Any thread.
#pragma once

#include <memory>
#include <string>

#include "base/controls.hpp"
#include "drom/rt/log.hpp"

namespace drom {

enum class LogFormat : uint8_t { text, json };

std::unique_ptr<Log> make_log(LogLevel level, LogFormat format);

}  // namespace drom
