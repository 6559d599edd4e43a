// Validated, typed options, built from the user's option texts according to a ConfigSpec. Reading
// an option that the spec does not declare is a programming error. Built at load time and immutable
// afterwards; any thread.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "drom/base/time.hpp"
#include "drom/config/location.hpp"
#include "drom/config/option_spec.hpp"
#include "drom/expr/expression.hpp"

namespace drom {

class Languages;  // drom/config/language.hpp

// An expression as written. `native` is set by the C++ DSL instead of language and text.
struct ExpressionSpec {
  std::string language;
  std::string text;
  Location where;
  ExpressionPtr native;
  ExpressionOptions options = {};  // placeholders unresolved
};

// One option as written; `values` for lists, `expression` for expressions.
struct OptionText {
  std::string name;
  std::string text;
  std::vector<std::string> values;
  ExpressionSpec expression;
  Location where;
  bool is_list = false;
  bool is_expression = false;
  Location name_where;    // of the name; line 0: use `where`
  bool reported = false;  // already reported as invalid: has no value, but is not missing
  bool data = false;      // literal data: placeholders and expressions in it are not expanded
};

// Looks up {{key}}; implemented over application.properties, -D and the environment.
class PropertySource {
 public:
  virtual ~PropertySource() = default;
  virtual std::optional<std::string> property(std::string_view key) const = 0;
  virtual std::optional<std::string> environment(std::string_view name) const = 0;
  // Resolves {{function:argument}}. nullopt: there is no such function.
  virtual std::optional<Result<std::string>> call(std::string_view /*function*/,
                                                  std::string_view /*argument*/) const {
    return std::nullopt;
  }
};

// Replaces all placeholders: {{k}} {{k:default}} {{?k}} {{env:X}} {{env:X:default}} {{!k}}, nested.
// nullopt without an error means that an optional {{?k}} is unset: drop the option.
std::optional<std::string> resolve_placeholders(std::string_view text, const PropertySource& source,
                                                const Location& where, Diagnostics& diagnostics);

// A property with the placeholders in its own value resolved; nullopt when it is undefined or one
// of them is.
std::optional<std::string> resolved_property(const PropertySource& source, std::string_view key);

class Config {
 public:
  // Resolves placeholders, checks every option against the spec, compiles expressions. All problems
  // go to `diagnostics`; the Config is usable only when it added no error.
  static Config validate(const ConfigSpec& spec, const std::vector<OptionText>& options,
                         const Location& where, const PropertySource& properties,
                         Diagnostics& diagnostics);
  // Uses `languages` instead of the built-in languages.
  static Config validate(const ConfigSpec& spec, const std::vector<OptionText>& options,
                         const Location& where, const PropertySource& properties,
                         Diagnostics& diagnostics, const Languages& languages);

  // True if the user set the option; a default does not count.
  bool given(std::string_view name) const;
  // True if the value is literal data, e.g. from a message, and must not be used as a template.
  bool is_data(std::string_view name) const { return entry(name).data; }
  // True when there is a value, given or by default.
  bool has(std::string_view name) const;
  const std::string& text(std::string_view name) const;  // "" when there is none
  int64_t integer(std::string_view name) const;          // integer and size
  double number(std::string_view name) const;
  bool flag(std::string_view name) const;
  milliseconds duration(std::string_view name) const;
  const std::vector<std::string>& list(std::string_view name) const;
  ExpressionPtr expression(std::string_view name) const;  // null when there is none
  Location where(std::string_view name) const;            // of the option, else of the node
  const Location& where() const { return where_; }
  // Endpoints with free_parameters: options that the spec does not name, in the order written.
  const std::vector<std::pair<std::string, std::string>>& extra() const { return extra_; }

 private:
  friend class ConfigBuilder;  // src/config/validate.cpp
  struct Entry {
    OptionType type = OptionType::text;
    bool given = false;
    bool present = false;
    bool data = false;
    std::string text;
    int64_t integer = 0;
    double number = 0;
    bool flag = false;
    std::vector<std::string> list;
    ExpressionPtr expression;
    Location where;
  };
  const Entry& entry(std::string_view name) const;

  std::map<std::string, Entry, std::less<>> entries_;
  std::vector<std::pair<std::string, std::string>> extra_;
  Location where_;
};

}  // namespace drom
