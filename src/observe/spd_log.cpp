#include "observe/spd_log.hpp"

// The header-only form: Debian has no archives of spdlog and fmt, and the shared ones slow the start.
#undef SPDLOG_COMPILED_LIB
#undef SPDLOG_SHARED_LIB
#undef FMT_SHARED
#define FMT_HEADER_ONLY  // lint: allow(macro) the switch of a third-party header

#include <spdlog/sinks/ansicolor_sink.h>
#include <spdlog/spdlog.h>

#include "drom/base/json.hpp"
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

class SpdLog final : public Log {
 public:
  SpdLog(LogLevel level, LogFormat format)
      : logger_("drom", std::make_shared<spdlog::sinks::ansicolor_stderr_sink_mt>()),
        format_(format) {
    logger_.set_level(to_spd(level));
    logger_.set_pattern(format == LogFormat::json ? "%v" : "%Y-%m-%dT%H:%M:%S.%eZ %^%-5l%$ %v",
                        spdlog::pattern_time_type::utc);
  }
  bool enabled(LogLevel level) const override {
    return level != LogLevel::off && logger_.should_log(to_spd(level));
  }
  void write(LogLevel level, std::string_view category, std::string_view message) override {
    if (!enabled(level)) return;
    const SpanContext* const span = TracedLog::current();
    if (format_ == LogFormat::text) {
      logger_.log(to_spd(level), "[{}] {}{}", escape_controls(category), escape_controls(message),
                  span ? " trace_id=" + to_hex(span->trace) : std::string());
      return;
    }
    Object line;
    // lint: allow(clock) a log line carries the real time even under a manual clock
    const auto now = std::chrono::time_point_cast<microseconds>(std::chrono::system_clock::now());
    line.append("time", to_iso8601(now));
    const auto name = spdlog::level::to_string_view(to_spd(level));
    line.append("level", std::string_view(name.data(), name.size()));
    line.append("category", category);
    line.append("message", message);
    if (span) {
      line.append("trace_id", to_hex(span->trace));
      line.append("span_id", fmt::format("{:016x}", span->id));
    }
    logger_.log(to_spd(level), "{}", to_json(Value(std::move(line))));
  }

 private:
  spdlog::logger logger_;
  LogFormat format_;
};

}  // namespace

std::unique_ptr<Log> make_log(LogLevel level, LogFormat format) {
  return std::make_unique<SpdLog>(level, format);
}

std::string escape_controls(std::string_view text) {
  std::string out;
  out.reserve(text.size());
  for (const char c : text) {
    const auto u = static_cast<unsigned char>(c);
    if (u >= 0x20 && u != 0x7f) {
      out += c;
    } else if (c == '\n') {
      out += "\\n";
    } else if (c == '\t') {
      out += "\\t";
    } else {
      constexpr char kHex[] = "0123456789abcdef";
      out += "\\x";
      out += kHex[u >> 4];
      out += kHex[u & 15];
    }
  }
  return out;
}

}  // namespace drom
