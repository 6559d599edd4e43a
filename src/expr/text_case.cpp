#include "expr/text_case.hpp"

#include <algorithm>
#include <cstdint>
#include <span>

#include "base/utf8.hpp"
#include "expr/case_tables.hpp"

namespace drom::expr {
namespace {

// Reads one character; a malformed byte is returned as itself with size 1 and no case.
struct Character {
  uint32_t code = 0;
  size_t size = 1;
};

Character read_character(std::string_view text, size_t at) {
  const auto byte = [&](size_t i) { return static_cast<unsigned char>(text[i]); };
  const auto follows = [&](size_t i) { return i < text.size() && (byte(i) & 0xC0) == 0x80; };
  const unsigned char lead = byte(at);
  if (lead < 0x80) return {lead, 1};
  if ((lead & 0xE0) == 0xC0 && follows(at + 1))
    return {uint32_t(lead & 0x1F) << 6 | uint32_t(byte(at + 1) & 0x3F), 2};
  if ((lead & 0xF0) == 0xE0 && follows(at + 1) && follows(at + 2))
    return {uint32_t(lead & 0x0F) << 12 | uint32_t(byte(at + 1) & 0x3F) << 6 |
                uint32_t(byte(at + 2) & 0x3F),
            3};
  if ((lead & 0xF8) == 0xF0 && follows(at + 1) && follows(at + 2) && follows(at + 3))
    return {uint32_t(lead & 0x07) << 18 | uint32_t(byte(at + 1) & 0x3F) << 12 |
                uint32_t(byte(at + 2) & 0x3F) << 6 | uint32_t(byte(at + 3) & 0x3F),
            4};
  return {0, 1};
}

// The first run is that of ASCII.
uint32_t counterpart(std::span<const CaseRun> runs, uint32_t code) {
  const auto run =
      code < 0x80 ? runs.begin() : std::ranges::lower_bound(runs, code, {}, &CaseRun::last);
  if (run == runs.end() || code < run->first || code > run->last) return code;
  return (code - run->first) % run->step == 0 ? code + static_cast<uint32_t>(run->offset) : code;
}

uint32_t lower_of(uint32_t code) { return counterpart(kLowerRuns, code); }
uint32_t upper_of(uint32_t code) { return counterpart(kUpperRuns, code); }
uint32_t folded(uint32_t code) { return lower_of(upper_of(code)); }

std::string_view expansion(std::span<const CaseExpansion> expansions, uint32_t code) {
  if (code < 0x80) return {};
  const auto found = std::ranges::lower_bound(expansions, code, {}, &CaseExpansion::code);
  return found != expansions.end() && found->code == code ? found->text : std::string_view();
}

std::string map_characters(std::string_view text, uint32_t (*map)(uint32_t),
                           std::span<const CaseExpansion> expansions) {
  std::string out;
  out.reserve(text.size());
  for (size_t at = 0; at < text.size();) {
    const Character c = read_character(text, at);
    if (const std::string_view several = expansion(expansions, c.code); !several.empty())
      out += several;
    else if (const uint32_t mapped = map(c.code); mapped != c.code)
      append_utf8(out, mapped);
    else
      out += text.substr(at, c.size);
    at += c.size;
  }
  return out;
}

}  // namespace

std::string to_lower(std::string_view text) {
  return map_characters(text, lower_of, kLowerExpansions);
}
std::string to_upper(std::string_view text) {
  return map_characters(text, upper_of, kUpperExpansions);
}
std::string fold_case(std::string_view text) { return map_characters(text, folded, {}); }

size_t count_characters(std::string_view text) {
  size_t count = 0;
  for (size_t at = 0; at < text.size(); ++count) at += read_character(text, at).size;
  return count;
}

size_t character_offset(std::string_view text, size_t n) {
  size_t at = 0;
  for (; n > 0 && at < text.size(); --n) at += read_character(text, at).size;
  return at;
}

}  // namespace drom::expr
