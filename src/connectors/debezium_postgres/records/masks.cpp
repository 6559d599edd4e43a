#include "connectors/debezium_postgres/records/masks.hpp"

#include <algorithm>

#include "base/hex.hpp"
#include "base/text.hpp"
#include "base/to_number.hpp"
#include "base/utf8.hpp"
#include "connectors/debezium_postgres/records/part.hpp"
#include "expr/digest.hpp"

namespace drom::capture {
namespace {

constexpr size_t kStarsMax = 10'000;

size_t declared_length(const Type& type) {
  const bool has_one = (type.oid == kVarchar || type.oid == kBpchar) && type.modifier > 4;
  return has_one ? static_cast<size_t>(type.modifier - 4) : SIZE_MAX;
}

// Java counts a character of four bytes twice. Half of one is left out.
std::string_view first_chars(std::string_view text, size_t count) {
  size_t end = 0;
  for (size_t seen = 0; end < text.size(); ++end) {
    if (!is_utf8_tail(text[end])) seen += static_cast<unsigned char>(text[end]) >= 0xF0 ? 2 : 1;
    if (seen > count) break;
  }
  return text.substr(0, end);
}

// The stream's header, TC_STRING or TC_LONGSTRING, the length, and each surrogate by itself.
std::string java_serialized(std::string_view text) {
  std::string bytes;
  for (const unsigned code : to_utf16(text)) {
    if (code < 0x800)
      append_utf8(bytes, code);
    else
      for (const unsigned byte :
           {0xE0U | code >> 12U, 0x80U | (code >> 6U & 0x3FU), 0x80U | (code & 0x3FU)})
        bytes += static_cast<char>(byte);
  }
  const std::string head =
      bytes.size() > 0xFFFF ? "7c" + hex_number(bytes.size()) : "74" + hex_number(bytes.size(), 4);
  return from_hex("aced0005" + head).value_or("") + bytes;
}

// False if the name is that of no mask.
bool read_mask_kind(const SettingsReader& in, const std::string& name, ColumnMask& out) {
  const std::vector<std::string_view> words = fields_of(name, '.');
  if (words.size() == 4 && words[3] == "chars" && to_number(words[2], out.length)) {
    if (name.starts_with("mask.with.")) return out.length <= kStarsMax;
    out.kind = ColumnMask::Kind::truncate;
    return name.starts_with("truncate.to.");
  }
  if (!name.starts_with("mask.hash.") || name.ends_with(".secret")) return false;
  if (name.find(".with.salt.") != kNone) {
    in.refuse(name, "its name has the salt, which is a secret",
              "end the name after the algorithm, and put the salt into that name with .secret");
    return false;
  }
  const bool second = words[2] == "v2" && words.size() > 3;
  out.kind = second ? ColumnMask::Kind::hash : ColumnMask::Kind::java_hash;
  out.algorithm = words[second ? 3 : 2];
  out.salt = in.text(name + ".secret");
  if (out.salt.empty()) {
    in.refuse(name, "it has no salt", "set the same name with .secret at its end");
    return false;
  }
  const Result<std::string> tried = expr::digest_of(out.algorithm, "");
  if (!tried) in.refuse(name, tried.error().what, tried.error().hint);
  return tried.ok();
}

}  // namespace

bool ColumnMask::fits(const Type& type) const {
  if (type.array) return false;
  if (type.textual) return kind != Kind::truncate || declared_length(type) > length;
  return kind == Kind::truncate && (type.oid == kBytea || is_written_as_text(type.oid));
}

Value ColumnMask::apply(const Value& text, const Type& type) const {
  if (!fits(type)) return kind == Kind::truncate ? text : Value();
  if (kind == Kind::stars) return std::string(length, '*');
  if (text.is_null()) return text;
  if (kind == Kind::truncate)
    return first_chars(text.raw(), type.oid == kBytea ? 2 + 2 * length : length);
  const Result<std::string> hash = expr::digest_of(
      algorithm, salt + (kind == Kind::hash ? text.to_text() : java_serialized(text.raw())));
  return hash ? Value(to_hex(*hash).substr(0, declared_length(type))) : Value();
}

std::vector<ColumnMask> read_masks(const SettingsReader& settings) {
  const SettingsReader in = settings.below("column");
  std::vector<ColumnMask> out;
  for (const std::string& name : in.names()) {
    ColumnMask mask;
    if (!read_mask_kind(in, name, mask)) continue;
    const std::vector<std::string> patterns = in.list(name);
    if (patterns.empty()) in.refuse(name, "it names no column", "write SCHEMA.TABLE.COLUMN");
    for (const std::string& pattern : patterns) {
      Result<expr::Regex> regex = expr::Regex::compile("(?i)" + pattern);
      // Both halves of {1,2} are regular expressions, which would match nothing.
      if (regex && std::ranges::count(pattern, '{') == std::ranges::count(pattern, '}'))
        mask.columns.include.push_back({pattern, std::move(*regex)});
      else
        in.refuse(name, "'" + pattern + "' is no regular expression",
                  "write .* for any text; a comma ends an expression");
    }
    out.push_back(std::move(mask));
  }
  std::ranges::sort(out, {}, [](const ColumnMask& one) { return std::pair(one.kind, one.length); });
  return out;
}

}  // namespace drom::capture
