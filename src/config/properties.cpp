#include "config/properties.hpp"

#include "base/text.hpp"
#include "config/option_value.hpp"

namespace drom {
namespace {

std::string environment_name(std::string_view name) {
  std::string out;
  for (const char c : name) out += is_letter_or_digit(c) ? capital_letter(c) : '_';
  return out;
}

std::optional<std::string> find_in(const std::map<std::string, std::string, std::less<>>& map,
                                   std::string_view key) {
  const auto found = map.find(key);
  return found == map.end() ? std::nullopt : std::optional(found->second);
}

}  // namespace

PropertyTable::PropertyTable(Environment environment) : environment_(std::move(environment)) {}

void PropertyTable::define(std::string name, std::string value) {
  defines_[std::move(name)] = std::move(value);
}

void PropertyTable::read(std::string_view text, const std::string& file, Diagnostics& diagnostics) {
  // Within a file the last duplicate wins, as in Java. Across files the first wins.
  std::map<std::string, std::string, std::less<>> here;
  const auto name = std::make_shared<const std::string>(file);
  for (PropertyEntry& entry : parse_properties(text, file, diagnostics)) {
    if (!files_.contains(entry.name)) places_[entry.name] = {name, entry.line, 0};
    here[std::move(entry.name)] = std::move(entry.value);
  }
  for (const auto& [key, value] : here)
    if (!files_.contains(key)) file_names_.push_back(key);
  files_.merge(here);
}

std::optional<std::string> PropertyTable::property(std::string_view key) const {
  if (auto value = find_in(defines_, key)) return value;
  if (auto value = find_in(files_, key)) return value;
  return environment(key);
}

std::optional<std::string> PropertyTable::environment(std::string_view name) const {
  if (!environment_ || name.empty()) return std::nullopt;
  if (auto value = environment_(name)) return value;
  return environment_(environment_name(name));
}

std::vector<std::string> PropertyTable::names() const {
  std::vector<std::string> out;
  for (const auto& [name, value] : defines_) out.push_back(name);
  for (const std::string& name : file_names_)
    if (!defines_.contains(name)) out.push_back(name);
  out.insert(out.end(), variables_.begin(), variables_.end());
  return out;
}

Location PropertyTable::where(std::string_view key) const {
  return is_from_file(key) ? places_.find(key)->second : Location();
}

bool is_unset(const OptionText& option, const PropertySource& properties) {
  if (option.data || !option.text.starts_with("{{")) return false;
  Diagnostics problems;
  return !resolve_placeholders(option.text, properties, {}, problems) && !problems.has_errors();
}

std::optional<std::string_view> setting_below(std::string_view name, std::string_view prefix) {
  const std::string wanted = folded_setting(prefix);
  size_t at = 0;
  for (const char c : wanted) {
    at = name.find_first_not_of("._-", at);
    if (at == std::string_view::npos || folded_name(name.substr(at++, 1))[0] != c)
      return std::nullopt;
  }
  if (at == name.size() || (name[at] != '.' && name[at] != '_' && name[at] != '['))
    return std::nullopt;
  return name.substr(name[at] == '[' ? at : at + 1);
}

std::string folded_setting(std::string_view name) {
  std::string out = folded_name(name);
  std::erase(out, '.');
  return out;
}

}  // namespace drom
