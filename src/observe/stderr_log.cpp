#include "observe/stderr_log.hpp"

#include <unistd.h>

#include <cstdlib>
#include <format>

#include "base/controls.hpp"
#include "base/hex.hpp"
#include "base/utf8.hpp"
#include "drom/base/json.hpp"
#include "rt/standard_streams.hpp"
#include "spi/trace_context.hpp"

namespace drom {
namespace {

std::string_view level_word(LogLevel level) {
  switch (level) {
    case LogLevel::trace: return "trace";
    case LogLevel::debug: return "debug";
    case LogLevel::info: return "info";
    case LogLevel::warn: return "warning";
    default: return "error";
  }
}

std::string_view color_of(LogLevel level) {
  switch (level) {
    case LogLevel::trace: return "\033[37m";
    case LogLevel::debug: return "\033[36m";
    case LogLevel::info: return "\033[32m";
    case LogLevel::warn: return "\033[33m\033[1m";
    default: return "\033[31m\033[1m";
  }
}

bool shows_colors() {
  // lint: allow(environment) it describes the terminal, not the engine
  const char* const terminal = std::getenv("TERM");  // NOLINT(concurrency-mt-unsafe)
  return ::isatty(STDERR_FILENO) != 0 && terminal && std::string_view(terminal) != "dumb";
}

std::string log_line(LogFormat format, LogLevel level, std::string_view category,
                     std::string_view message, const SpanContext* span) {
  // lint: allow(clock) a log line carries the real time even under a manual clock
  const auto now = std::chrono::time_point_cast<microseconds>(std::chrono::system_clock::now());
  if (format == LogFormat::json) {
    Object line;
    line.append("time", to_iso8601(now));
    line.append("level", level_word(level));
    line.append("category", valid_utf8(category));
    line.append("message", valid_utf8(message));
    if (span) {
      line.append("trace_id", to_hex(span->trace));
      line.append("span_id", hex_number(span->id));
    }
    return escape_json_controls(to_json(Value(std::move(line)))) + "\n";
  }
  static const bool colored = shows_colors();
  return std::format("{} {}{:5}{} [{}] {}{}\n", to_iso8601(std::chrono::floor<milliseconds>(now)),
                     colored ? color_of(level) : "", level_word(level), colored ? "\033[m" : "",
                     escape_controls(category), escape_controls(message),
                     span ? " trace_id=" + to_hex(span->trace) : std::string());
}

class StderrLog final : public Log {
 public:
  StderrLog(LogLevel level, LogFormat format) : level_(level), format_(format) {
    open_log_stream([format](uint64_t lost) {
      return log_line(
          format, LogLevel::warn, "drom",
          "log lines lost, because standard error did not take them: " + std::to_string(lost),
          nullptr);
    });
  }

  bool enabled(LogLevel level) const override { return level != LogLevel::off && level >= level_; }

  void write(LogLevel level, std::string_view category, std::string_view message) override {
    if (enabled(level))
      write_log_line(log_line(format_, level, category, message, TracedLog::current()));
  }

 private:
  LogLevel level_;
  LogFormat format_;
};

}  // namespace

std::unique_ptr<Log> make_log(LogLevel level, LogFormat format) {
  return std::make_unique<StderrLog>(level, format);
}

}  // namespace drom
