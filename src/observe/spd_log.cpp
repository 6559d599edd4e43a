#include "observe/spd_log.hpp"

// The header-only form: Debian has no archives of spdlog and fmt, and the shared ones slow the start.
#undef SPDLOG_COMPILED_LIB
#undef SPDLOG_SHARED_LIB
#undef FMT_SHARED
#define FMT_HEADER_ONLY  // lint: allow(macro) the switch of a third-party header
// Debian 13's fmt 10 fails the compile-time check of its own format strings under clang 21 and later.
#define FMT_CONSTEVAL  // lint: allow(macro) the switch of a third-party header

#include <spdlog/pattern_formatter.h>

#include <mutex>

#include "base/controls.hpp"
#include "base/utf8.hpp"
#include "drom/base/json.hpp"
#include "rt/standard_streams.hpp"
#include "spi/trace_context.hpp"

namespace drom {
namespace {

spdlog::level::level_enum to_spd(LogLevel level) {
  switch (level) {
    case LogLevel::trace: return spdlog::level::trace;
    case LogLevel::debug: return spdlog::level::debug;
    case LogLevel::info: return spdlog::level::info;
    case LogLevel::warn: return spdlog::level::warn;
    case LogLevel::error: return spdlog::level::err;
    case LogLevel::off: return spdlog::level::off;
  }
  return spdlog::level::info;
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

class LineFormat {
 public:
  explicit LineFormat(LogFormat format) : format_(format) {}

  std::string line(LogLevel level, std::string_view category, std::string_view message,
                   const SpanContext* span) {
    if (format_ == LogFormat::json) return json(level, category, message, span);
    spdlog::memory_buf_t text, formatted;
    fmt::format_to(fmt::appender(text), "[{}] {}{}", escape_controls(category),
                   escape_controls(message),
                   span ? " trace_id=" + to_hex(span->trace) : std::string());
    const spdlog::details::log_msg event("drom", to_spd(level), {text.data(), text.size()});
    const std::lock_guard lock(mutex_);
    pattern_.format(event, formatted);
    std::string out(formatted.data(), formatted.size());
    if (colored_)
      out.insert(event.color_range_end, "\033[m").insert(event.color_range_start, color_of(level));
    return out;
  }

 private:
  static std::string json(LogLevel level, std::string_view category, std::string_view message,
                          const SpanContext* span) {
    Object line;
    // lint: allow(clock) a log line carries the real time even under a manual clock
    const auto now = std::chrono::time_point_cast<microseconds>(std::chrono::system_clock::now());
    line.append("time", to_iso8601(now));
    const auto name = spdlog::level::to_string_view(to_spd(level));
    line.append("level", std::string_view(name.data(), name.size()));
    line.append("category", valid_utf8(category));
    line.append("message", valid_utf8(message));
    if (span) {
      line.append("trace_id", to_hex(span->trace));
      line.append("span_id", fmt::format("{:016x}", span->id));
    }
    return escape_json_controls(to_json(Value(std::move(line)))) + "\n";
  }

  LogFormat format_;
  bool colored_ =
      spdlog::details::os::in_terminal(stderr) && spdlog::details::os::is_color_terminal();
  std::mutex mutex_;  // the pattern caches the time
  spdlog::pattern_formatter pattern_{"%Y-%m-%dT%H:%M:%S.%eZ %^%-5l%$ %v",
                                     spdlog::pattern_time_type::utc};
};

class SpdLog final : public Log {
 public:
  SpdLog(LogLevel level, LogFormat format)
      : level_(level), format_(std::make_shared<LineFormat>(format)) {
    open_log_stream([format = format_](uint64_t lost) {
      return format->line(
          LogLevel::warn, "drom",
          "log lines lost, because standard error did not take them: " + std::to_string(lost),
          nullptr);
    });
  }
  bool enabled(LogLevel level) const override { return level != LogLevel::off && level >= level_; }
  void write(LogLevel level, std::string_view category, std::string_view message) override {
    if (enabled(level))
      write_log_line(format_->line(level, category, message, TracedLog::current()));
  }

 private:
  LogLevel level_;
  std::shared_ptr<LineFormat> format_;
};

}  // namespace

std::unique_ptr<Log> make_log(LogLevel level, LogFormat format) {
  return std::make_unique<SpdLog>(level, format);
}

}  // namespace drom
