#include <charconv>

#include "base/text.hpp"
#include "base/unicode_escape.hpp"
#include "base/utf8.hpp"
#include "config/false_space.hpp"
#include "config/properties.hpp"
#include "config/source_text.hpp"

namespace drom {
namespace {

constexpr size_t kFileBytesMax = size_t{1} << 20;
constexpr std::string_view kPropertyBlanks = " \t\f";

// One logical line: continuation lines joined, escapes still in place.
struct LogicalLine {
  std::string text;
  uint32_t number = 0;
};

bool ends_in_odd_backslashes(std::string_view line) {
  size_t count = 0;
  while (count < line.size() && line[line.size() - 1 - count] == '\\') ++count;
  return count % 2 == 1;
}

class Lines {
 public:
  explicit Lines(std::string_view text) : rest_(text) {}

  // False at the end.
  bool next(LogicalLine& out) {
    out.text.clear();
    bool continued = false;
    while (!rest_.empty()) {
      std::string_view line = take();
      const size_t start = line.find_first_not_of(kPropertyBlanks);
      line.remove_prefix(start == std::string_view::npos ? line.size() : start);
      if (!continued && (line.empty() || line.front() == '#' || line.front() == '!')) continue;
      if (!continued) out.number = number_;
      continued = ends_in_odd_backslashes(line);
      if (continued) line.remove_suffix(1);
      out.text += line;
      if (!continued) return true;
    }
    return !out.text.empty();
  }

 private:
  std::string_view take() {
    const size_t end = rest_.find_first_of("\r\n");
    const std::string_view line = rest_.substr(0, end);
    rest_.remove_prefix(line.size());
    if (rest_.starts_with("\r\n")) rest_.remove_prefix(1);
    if (!rest_.empty()) rest_.remove_prefix(1);
    ++number_;
    return line;
  }

  std::string_view rest_;
  uint32_t number_ = 0;
};

// Reads one escape at text[at] == '\\'; moves `at` past it. False: a broken \uXXXX.
bool read_escape(std::string_view text, size_t& at, std::string& out) {
  const char letter = at + 1 < text.size() ? text[at + 1] : '\\';
  at += 2;
  switch (letter) {
    case 't': out += '\t'; return true;
    case 'n': out += '\n'; return true;
    case 'r': out += '\r'; return true;
    case 'f': out += '\f'; return true;
    case 'u': break;
    default: out += letter; return true;
  }
  std::string_view rest = text.substr(at - 2);
  const std::optional<uint32_t> code = take_unicode_escape(rest);
  if (code) append_utf8(out, *code);
  at = text.size() - rest.size();
  return code.has_value();
}

bool unescape(std::string_view text, std::string& out) {
  for (size_t at = 0; at < text.size();) {
    if (text[at] != '\\') {
      out += text[at++];
    } else if (!read_escape(text, at, out)) {
      return false;
    }
  }
  return true;
}

// Where the name ends: the first blank, `=` or `:` that no backslash protects.
size_t name_end(std::string_view line) {
  for (size_t i = 0; i < line.size(); ++i) {
    if (line[i] == '\\') {
      ++i;
    } else if (line[i] == '=' || line[i] == ':' ||
               kPropertyBlanks.find(line[i]) != std::string_view::npos) {
      return i;
    }
  }
  return line.size();
}

std::string_view value_of(std::string_view line, size_t end_of_name) {
  const auto skip = [&](size_t at) {
    return std::min(line.find_first_not_of(kPropertyBlanks, at), line.size());
  };
  size_t at = skip(end_of_name);
  if (at < line.size() && (line[at] == '=' || line[at] == ':')) at = skip(at + 1);
  return line.substr(at);
}

// What other formats would not take for a part of the value; empty if there is nothing.
std::string stray_part(std::string_view written) {
  const std::string_view value = trim(written, kPropertyBlanks);
  if (value.size() >= 2 && (value[0] == '"' || value[0] == '\'') &&
      value.find(value[0], 1) == value.size() - 1)
    return "the quotes are";
  if (value.find(" # ") != kNone || value.find("\t# ") != kNone)
    return "what follows ' #' is no comment, but";
  const std::optional<FalseSpace> space = find_false_space(value);
  const bool is_outer = space && (space->at == 0 || count_characters(value.substr(space->at)) == 1);
  return is_outer && !value.substr(0, space->at).ends_with('\\') ? std::string(space->name) + " is"
                                                                 : "";
}

}  // namespace

std::vector<PropertyEntry> parse_properties(std::string_view text, const std::string& file,
                                            Diagnostics& diagnostics) {
  std::vector<PropertyEntry> out;
  Location where;
  where.file = std::make_shared<const std::string>(file);
  text = without_byte_order_mark(text);
  if (text.size() > kFileBytesMax) {
    diagnostics.error("E0211", where, "the file has more than 1 MiB",
                      "it should hold properties only");
    return out;
  }
  const size_t bad = std::min(text.find('\0'), find_invalid_utf8(text));
  if (bad != std::string_view::npos) {
    const Place place = SourceText(text).place(bad);
    where.line = place.line;
    where.column = place.column;
    const bool wide =
        text.starts_with("\xFF\xFE") || text.starts_with("\xFE\xFF") || text[bad] == '\0';
    diagnostics.error("E0211", where, wide ? "the file is UTF-16" : "a letter that is no UTF-8",
                      wide ? "save it as UTF-8"
                           : "save the file as UTF-8, or write letters such as \u00E9 by number");
    return out;
  }
  Lines lines(text);
  LogicalLine line;
  while (lines.next(line)) {
    PropertyEntry entry;
    entry.line = line.number;
    where.line = line.number;
    const size_t end = name_end(line.text);
    if (!unescape(std::string_view(line.text).substr(0, end), entry.name) ||
        !unescape(value_of(line.text, end), entry.value)) {
      diagnostics.error("E0211", where, "\\u needs four hexadecimal digits",
                        "write \\\\u for the letters themselves");
      continue;
    }
    if (entry.name.empty()) {
      diagnostics.error("E0211", where, "a value without a name", "write name=value");
      continue;
    }
    if (const std::string what = stray_part(value_of(line.text, end)); !what.empty())
      diagnostics.add({Severity::warning, "E0109", where,
                       what + " a part of the value of " + entry.name,
                       "remove that, or put a \\ before it if it is meant", true});
    out.push_back(std::move(entry));
  }
  return out;
}

}  // namespace drom
