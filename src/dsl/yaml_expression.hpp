// Expressions in YAML: `simple: text`, `simple: {expression: text}`, `language: {language,
// expression}`, and the same under `expression:`. The value of `json:` is the document itself.
#pragma once

#include <optional>

#include "dsl/yaml_context.hpp"

namespace drom {

// True if `name` is an expression language of Dromedary or Camel.
bool names_language(std::string_view name, const YamlContext& context);

// The value of `entry`, whose name is a language. nullopt: reported.
std::optional<ExpressionSpec> read_language(const YamlEntry& entry, YamlContext& context);

// The value of an option that is an expression. `owner` is for messages. nullopt: reported.
std::optional<ExpressionSpec> read_expression(const YamlNode& node, const std::string& owner,
                                              YamlContext& context);

}  // namespace drom
