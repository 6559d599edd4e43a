// The properties behind {{key}}: -D pairs first, then application.properties in the order in which
// the files were read, then the environment (KEY_NAME for key.name). Filled at load time by one
// thread, afterwards read by any.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "drom/config/config.hpp"

namespace drom {

// Implemented by a PropertySource that can list its properties.
class PropertyList {
 public:
  virtual ~PropertyList() = default;
  // In the order of precedence; of the environment, only settings.
  virtual std::vector<std::string> names() const = 0;
  virtual bool is_from_file(std::string_view key) const = 0;
  virtual Location where(std::string_view key) const = 0;  // empty unless it is from a file
};

class PropertyTable final : public PropertySource, public PropertyList {
 public:
  using Environment = std::function<std::optional<std::string>(std::string_view name)>;

  // The caller supplies the environment lookup; an empty function means no environment.
  explicit PropertyTable(Environment environment = {});

  void define(std::string name, std::string value);  // -D; the last one wins
  // Lists this variable of the environment in names().
  void list_variable(std::string name) { variables_.push_back(std::move(name)); }
  // Adds the entries of a .properties text; earlier files take precedence. Syntax errors are
  // reported with their location in `file`.
  void read(std::string_view text, const std::string& file, Diagnostics& diagnostics);

  std::optional<std::string> property(std::string_view key) const override;
  // Tries the exact name, then upper case with `_` for other characters.
  std::optional<std::string> environment(std::string_view name) const override;
  std::vector<std::string> names() const override;
  bool is_from_file(std::string_view key) const override {
    return files_.contains(key) && !defines_.contains(key);
  }
  Location where(std::string_view key) const override;

 private:
  Environment environment_;
  std::map<std::string, std::string, std::less<>> defines_;
  std::map<std::string, std::string, std::less<>> files_;
  std::map<std::string, Location, std::less<>> places_;
  std::vector<std::string> file_names_, variables_;
};

// True if the value is an optional placeholder without a value, which drops the option.
bool is_unset(const OptionText& option, const PropertySource& properties);

// The rest of a setting's name behind `prefix`, however it is spelt: behind "camel.route-template.",
// of camel.routeTemplate.x and CAMEL_ROUTE_TEMPLATE_X. nullopt: it has another prefix.
std::optional<std::string_view> setting_below(std::string_view name, std::string_view prefix);
// Equal for all spellings of a setting's name.
std::string folded_setting(std::string_view name);

struct PropertyEntry {
  std::string name;
  std::string value;
  uint32_t line = 0;
};

// Java's .properties format: `name = value`, `name: value`, `name value`, comments by # and !,
// lines continued by a backslash, escapes \t \n \r \f \uXXXX. UTF-8.
std::vector<PropertyEntry> parse_properties(std::string_view text, const std::string& file,
                                            Diagnostics& diagnostics);

}  // namespace drom
