#include "app/cli/operate/words.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdio>

#include "app/cli/operate/commands.hpp"
#include "app/cli/outbox_print.hpp"
#include "base/controls.hpp"
#include "base/utf8.hpp"
#include "observe/stderr_log.hpp"

namespace drom::cli::operate {

std::string printable(std::string_view text, size_t bytes_max) {
  const size_t end = utf8_prefix(text, bytes_max).size();
  const std::string out = escape_controls(text.substr(0, end));
  return end < text.size() ? out + "..." : out;
}

void say(std::string_view line) { std::puts(printable(line).c_str()); }

void note(std::string_view line) {
  std::fflush(stdout);
  std::fprintf(stderr, "%s\n", printable(line).c_str());
}

int fail(const Error& error) {
  note("error: " + error.what);
  if (!error.hint.empty()) note("hint: " + error.hint);
  if (error.status == 404) return kNotFound;
  return error.kind == ErrorKind::config ? kUsage : kFailed;
}

void print_columns(Table rows) {
  constexpr size_t kLastCellMax = 640;
  const size_t columns = rows.front().size();
  for (size_t column = columns; column-- > 0;) {
    const bool used = std::any_of(rows.begin() + 1, rows.end(),
                                  [&](const auto& row) { return !row[column].empty(); });
    for (std::vector<std::string>& row : rows) {
      if (used)
        row[column] = printable(row[column], column + 1 == columns ? kLastCellMax : 80);
      else
        row.erase(row.begin() + static_cast<std::ptrdiff_t>(column));
    }
  }
  print_table(rows);
}

int64_t epoch_ms(WallTime time) {
  return std::chrono::floor<milliseconds>(time.time_since_epoch()).count();
}

std::string time_text(int64_t ms) { return to_iso8601(WallTime(milliseconds(ms))); }

std::string age_text(const Answer& since, int64_t now_ms) {
  if (since.missing()) return "";
  return rough(milliseconds(std::max<int64_t>(0, now_ms - since.number())));
}

std::string took_text(double seconds) {
  if (seconds >= 0.01) return rough(milliseconds(std::llround(seconds * 1000)));
  std::array<char, 32> text{};
  std::snprintf(text.data(), text.size(), "%.2fms", seconds * 1000);
  return text.data();
}

std::string wait_text(const Answer& item, int64_t now_ms) {
  const Answer wait = item["wait"];
  std::string out = wait["text"].text();
  if (out.empty()) return out;
  if (!wait["item"].text().empty()) out += " (id " + wait["item"].text() + ")";

  const int64_t until = wait["until"].number();
  if (until > now_ms) out += ", for another " + rough(milliseconds(until - now_ms));
  if (!wait["target"].text().empty()) out += "; target: " + wait["target"].text();
  return out;
}

Result<int64_t> parse_moment(const char* option, std::string_view text, WallTime now) {
  const WallTime midnight = std::chrono::floor<std::chrono::days>(now);
  if (text == "now") return epoch_ms(now);
  if (text == "today") return epoch_ms(midnight);
  if (text == "yesterday") return epoch_ms(midnight - std::chrono::days(1));
  std::string bare(text);
  if (bare.ends_with(" UTC") || bare.ends_with(" ago")) bare.resize(bare.size() - 4);
  if (const size_t gap = bare.rfind(' '); gap != std::string::npos && gap > 10)
    bare.erase(gap, 1);  // "2026-12-01 08:00:00 +0100"
  for (const std::string& day : {std::string(), to_iso8601(midnight).substr(0, 11)})
    if (const Result<WallTime> time = parse_iso8601(day + bare)) return epoch_ms(*time);
  // A duration needs its unit, or 20261201 would be five hours ago.
  const Result<milliseconds> age = parse_duration(bare);
  if (age && bare.back() > '9') return std::max<int64_t>(0, epoch_ms(now) - age->count());
  return Error(ErrorKind::config, std::string(option) + ": '" + std::string(text) + "' is no time",
               "write 2026-12-01, 2026-12-01T08:00+01:00, 08:00, today, or an age like 90m; "
               "without an offset it is UTC");
}

}  // namespace drom::cli::operate
