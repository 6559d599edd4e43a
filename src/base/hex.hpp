// Hexadecimal text in lower case, and the %XX of URLs. Pure functions; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace drom {

void append_hex(std::string& out, std::string_view bytes);
std::string to_hex(std::string_view bytes);
// The last `digits` digits, at most 16.
std::string hex_number(uint64_t number, size_t digits = 16);
// The dashes of a UUID, for 32 digits.
std::string with_uuid_dashes(std::string digits);
// Takes both cases; nullopt for anything but pairs of digits.
std::optional<std::string> from_hex(std::string_view text);

void append_percent(std::string& out, char byte);
// Escapes all but ASCII letters, digits and `kept`.
std::string percent_encode(std::string_view text, std::string_view kept);
// The byte of the escape at `at`; -1 if none begins there.
int percent_byte(std::string_view text, size_t at);
// A stray '%' stays. `form`: a '+' is a space, except inside ${...}.
std::string percent_decode(std::string_view text, bool form = false);

}  // namespace drom
