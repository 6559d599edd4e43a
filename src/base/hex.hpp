// Hexadecimal text, written in lower case. Pure functions; any thread.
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
// Takes both cases; nullopt for anything but pairs of digits.
std::optional<std::string> from_hex(std::string_view text);

}  // namespace drom
