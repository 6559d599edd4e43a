// How the operator's commands write texts, counts and times, and read times.
#pragma once

#include <string>
#include <vector>

#include "app/cli/operate/answer.hpp"
#include "base/text.hpp"

namespace drom::cli::operate {

using Table = std::vector<std::vector<std::string>>;

// Escapes control characters, also those beyond ASCII, and cuts after `bytes_max`.
std::string printable(std::string_view text, size_t bytes_max = std::string::npos);
// Prints one line. All that the commands print outside of tables and JSON passes here.
void say(std::string_view line);
void note(std::string_view line);  // on standard error
// Prints the error. Returns kNotFound for the status 404, kUsage for the kind config, else kFailed.
int fail(const Error& error);
// Prints the rows, without the columns that are empty below the first row.
void print_columns(Table rows);

// Of milliseconds since 1970: "2026-12-01T08:00:00.000Z", as in the log.
std::string time_text(int64_t ms);
// Empty if `since` is missing.
std::string age_text(const Answer& since, int64_t now_ms);
// "0.4ms", "12ms", "1m5s".
std::string took_text(double seconds);
// "its next attempt, for another 4s; target: mail"; empty if the item waits for nothing.
std::string wait_text(const Answer& item, int64_t now_ms);

// A date, a time or a duration before `now`, in milliseconds since 1970. Errors: config.
Result<int64_t> parse_moment(const char* option, std::string_view text, WallTime now);
int64_t epoch_ms(WallTime time);

}  // namespace drom::cli::operate
