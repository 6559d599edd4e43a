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
  virtual std::vector<std::string> names() const = 0;  // all but the environment
  virtual bool is_from_file(std::string_view key) const = 0;
};

class PropertyTable final : public PropertySource, public PropertyList {
 public:
  using Environment = std::function<std::optional<std::string>(std::string_view name)>;

  // The caller supplies the environment lookup; an empty function means no environment.
  explicit PropertyTable(Environment environment = {});

  void define(std::string name, std::string value);  // -D; the last one wins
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

 private:
  Environment environment_;
  std::map<std::string, std::string, std::less<>> defines_;
  std::map<std::string, std::string, std::less<>> files_;
};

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
