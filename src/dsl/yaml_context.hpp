// Shared state of the YAML reader: the registry, the diagnostics, the step specs (large, so built
// once per file), and common error messages.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "config/yaml_tree.hpp"
#include "drom/spi/registry.hpp"
#include "engine/catalog/catalog.hpp"

namespace drom {

class YamlContext {
 public:
  YamlContext(const Registry& known, Diagnostics& problems)
      : registry(known), diagnostics(problems) {}

  const Registry& registry;
  Diagnostics& diagnostics;

  // Null: no such step.
  const ConfigSpec* step_spec(const std::string& name);

  void error(const char* code, const Location& where, std::string what, std::string hint = {},
             LoadCause cause = LoadCause::mistake);
  // Reports a Camel feature as unsupported. `words` names its kind, such as "the data format".
  void not_supported(const Location& where, std::string_view words, std::string_view name,
                     const std::optional<catalog::Entry>& entry,
                     LoadCause cause = LoadCause::unsupported);
  // "setBody takes a map, not a list".
  void wrong_kind(const YamlNode& node, const std::string& what, const char* wanted,
                  std::string hint = {});
  // The name without hyphens when only that is known; warns about the old spelling.
  template <class Known>
  std::string modern_name(const YamlEntry& entry, Known known) {
    if (known(entry.name) || entry.name.find('-') == std::string::npos) return entry.name;
    std::string modern = camel_case(entry.name);
    if (!known(modern)) return entry.name;
    warn_old_spelling(entry, modern);
    return modern;
  }
  // True if the entry has this name, in either spelling.
  bool is(const YamlEntry& entry, std::string_view name) {
    return modern_name(entry, [&](const std::string& other) { return other == name; }) == name;
  }

 private:
  static std::string camel_case(const std::string& name);  // "set-body" -> "setBody"
  void warn_old_spelling(const YamlEntry& entry, const std::string& modern);

  std::map<std::string, ConfigSpec> specs_;
};

// "a text", "a list" ...
const char* kind_phrase(const YamlNode& node);

}  // namespace drom
