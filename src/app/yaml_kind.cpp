#include "app/yaml_kind.hpp"

#include <algorithm>
#include <cctype>
#include <set>
#include <sstream>
#include <utility>

#include "base/text.hpp"
#include "config/option_value.hpp"
#include "config/suggest.hpp"
#include "dsl/yaml_reader.hpp"
#include "engine/catalog/catalog.hpp"

namespace drom {
namespace {

struct KeyLine {
  std::string key;  // in camel case
  std::string value;
  size_t indent = 0;
  bool is_item = false;
};

std::string_view unquoted(std::string_view text) {
  constexpr std::string_view kAround = " \t\r\"',}";
  text.remove_prefix(std::min(text.find_first_not_of(kAround), text.size()));
  return text.substr(0, text.find_first_of(kAround));
}

// The lines that are not blank, a comment or only brackets.
std::vector<KeyLine> key_lines(const std::string& text) {
  std::vector<KeyLine> out;
  std::istringstream lines(text);
  size_t dash = std::string::npos;  // of a line that has nothing else
  for (std::string line; std::getline(lines, line);) {
    const size_t begin = line.find_first_not_of(" \t\r-[]{}");
    if (begin == std::string::npos && trimmed(line) == "-") dash = line.find('-');
    if (begin == std::string::npos || line[begin] == '#' || line[0] == '%') continue;
    KeyLine& one = out.emplace_back();
    one.indent = std::min(dash, line.find_first_not_of(" \t"));
    one.is_item = std::exchange(dash, std::string::npos) != std::string::npos ||
                  line.find_first_of("-[") < begin;
    const size_t colon = std::min(line.find(':', begin), line.size());
    const std::string_view rest = line;
    one.value = unquoted(rest.substr(std::min(colon + 1, rest.size())));
    bool capital = false;
    for (const char c : unquoted(rest.substr(begin, colon - begin))) {
      if (c != '-') one.key += capital ? capital_letter(c) : c;
      capital = c == '-';
    }
  }
  return out;
}

bool names_camel_resource(const KeyLine& line) {
  if (line.key == "apiVersion") return line.value.starts_with("camel.apache.org/");
  return line.key == "kind" &&
         is_among(line.value, {"Integration", "Kamelet", "KameletBinding", "Pipe"});
}

// A misspelt item and a step outside of a route count too.
bool starts_route_item(const KeyLine& line, const std::vector<std::string>& items) {
  if (std::ranges::count(items, line.key) > 0 || catalog::find(catalog::Kind::item, line.key))
    return true;
  return line.is_item && (catalog::find(catalog::Kind::step, line.key) ||
                          (line.key.size() > 4 && near_candidate(line.key, items)));
}

bool has_key(std::string_view text, const std::string& key) {
  for (const char* const before : {" ", "{", ",", "\n", "\t"})
    if (text.contains(before + key + ":")) return true;
  return text.contains('"' + key + "\":");
}

}  // namespace

YamlKind kind_of_yaml(std::string text) {
  // Leaves the keys of UTF-16 readable, and drops a byte order mark.
  std::erase_if(text, [](unsigned char c) { return c == 0 || c >= 0x80; });
  const std::vector<KeyLine> lines = key_lines(text);
  if (lines.empty()) return YamlKind::empty;
  const std::vector<std::string> items = route_file_items();
  std::set<std::string> top;
  bool lists_resources = false;
  for (const KeyLine& line : lines) {
    // The items of a list can stand in the column of its key.
    if (line.indent > lines.front().indent || (line.is_item && !lines.front().is_item)) continue;
    if (starts_route_item(line, items) || names_camel_resource(line)) return YamlKind::routes;
    lists_resources = lists_resources || (line.key == "kind" && line.value.ends_with("List"));
    top.insert(line.key);
  }
  if (lists_resources && std::ranges::any_of(lines, names_camel_resource)) return YamlKind::routes;
  if (top.contains("tests") && (top.contains("routes") || top.contains("inline")))
    return YamlKind::test;
  if (top.contains("camel")) return YamlKind::settings;
  // These can quote routes, or have keys of the same names.
  for (const char* const key :
       {"kind", "openapi", "swagger", "asyncapi", "services", "jobs", "actions", "inline", "tests"})
    if (top.contains(key) && lines.size() > 1) return YamlKind::other;
  return has_key(text, "uri") && has_key(text, "steps") ? YamlKind::routes : YamlKind::other;
}

}  // namespace drom
