#include "dsl/yaml_context.hpp"

#include "config/false_space.hpp"

namespace drom {

const ConfigSpec* YamlContext::step_spec(const std::string& name) {
  const auto found = specs_.find(name);
  if (found != specs_.end()) return &found->second;
  if (!registry.step(name)) return nullptr;
  return &specs_.emplace(name, registry.step_spec(name)).first->second;
}

void YamlContext::error(const char* code, const Location& where, std::string what, std::string hint,
                        LoadCause cause) {
  diagnostics.error(code, where, std::move(what), std::move(hint), cause);
}

void YamlContext::not_supported(const Location& where, std::string_view words,
                                std::string_view name, const std::optional<catalog::Entry>& entry,
                                LoadCause cause) {
  error("E0303", where, catalog::not_supported(words, name), catalog::hint(registry, entry), cause);
}

void YamlContext::wrong_kind(const YamlNode& node, const std::string& what, const char* wanted,
                             std::string hint) {
  if (const auto found = node.plain ? false_space_behind_colon(node.text) : std::nullopt)
    return error("E0103", node.where, std::string(found->name) + " behind a ':'",
                 std::string(kFalseSpaceHint));
  error("E0306", node.where, what + " takes " + wanted + ", not " + kind_phrase(node),
        std::move(hint));
}

std::string YamlContext::camel_case(const std::string& name) {
  std::string out;
  bool capital = false;
  for (const char c : name) {
    if (c == '-') {
      capital = !out.empty();
      continue;
    }
    out += capital && c >= 'a' && c <= 'z' ? static_cast<char>(c - ('a' - 'A')) : c;
    capital = false;
  }
  return out;
}

void YamlContext::warn_old_spelling(const YamlEntry& entry, const std::string& modern) {
  diagnostics.warning("E0311", entry.name_where, "'" + entry.name + "' is an old spelling",
                      "write '" + modern + "'");
}

const char* kind_phrase(const YamlNode& node) {
  switch (node.kind) {
    case YamlNode::Kind::null: return "nothing";
    case YamlNode::Kind::scalar: return "a text";
    case YamlNode::Kind::list: return "a list";
    case YamlNode::Kind::map: return "a map";
  }
  return "";
}

}  // namespace drom
