// Kubernetes resources, and the properties that Camel K sets around routes. Traits that describe
// the deployment are not read.
#include <sstream>

#include "config/properties.hpp"
#include "config/resource.hpp"
#include "dsl/yaml_templates.hpp"
#include "engine/stand_ins.hpp"

namespace drom {
namespace {

// `text` is name=value or names a properties file.
void add_properties(std::string text, const std::string& prefix, const Location& where,
                    ContextSpec& out, YamlContext& context) {
  // lint: allow(plugin-name) the scheme of a resource
  if (text.starts_with("file:")) {
    Trial trial(context.registry, context.diagnostics);
    text = read_resource("resource:" + text, where, context.diagnostics).value_or("");
    trial.excuse(StandIn::nothing);
  }
  Diagnostics problems;
  for (PropertyEntry& entry : parse_properties(text, "", problems)) {
    OptionText& property = out.properties.emplace_back();
    property.name = prefix + entry.name;
    property.text = std::move(entry.value);
    property.where = where;
  }
  for (const Diagnostic& problem : problems.items())
    context.error("E0211", where, problem.what, problem.hint);
}

void read_settings(const YamlNode& spec, ContextSpec& out, YamlContext& context) {
  for (const YamlNode& item : below(spec, {"configuration"}).items) {
    const std::string& type = below(item, {"type"}).text;
    if (type == "property" || type == "env")
      add_properties(below(item, {"value"}).text, type == "env" ? "env:" : "", item.where, out,
                     context);
  }
  const auto read_trait = [&](const char* name, const char* list, const char* prefix) {
    const YamlNode& trait = below(spec, {"traits", name});
    const YamlNode* const old_form = trait.find("configuration");
    for (const YamlNode& item : below(old_form ? *old_form : trait, {list}).items)
      add_properties(item.text, prefix, item.where, out, context);
  };
  read_trait("camel", "properties", "");
  read_trait("environment", "vars", "env:");
}

void read_source(const YamlNode& source, ContextSpec& out, YamlContext& context) {
  const std::string& name = below(source, {"name"}).text;
  const YamlNode& content = below(source, {"content"});
  const bool yaml = name.ends_with(".yaml") || name.ends_with(".yml") ||
                    below(source, {"language"}).text == "yaml";
  if (!yaml || !content.is_scalar()) {
    Trial trial(context.registry, context.diagnostics);
    context.error("E0303", source.where, "the source '" + name + "' is not supported",
                  "write its routes in YAML, under `flows` or as `content`",
                  LoadCause::replaceable);
    trial.excuse(StandIn::nothing);
    return;
  }
  const auto file = std::make_shared<const std::string>(content.where.text() + " (content)");
  context.diagnostics.add_source(*file, content.text);
  const std::optional<YamlNode> root = parse_yaml(content.text, file, context.diagnostics);
  if (root && root->is_list()) return read_items(*root, out, context);
  if (root) context.error("E0306", content.where, "the content is no list of routes");
}

void read_integration(const YamlNode& resource, ContextSpec& out, YamlContext& context) {
  const YamlNode& flows = below(resource, {"spec", "flows"});
  const YamlNode& sources = below(resource, {"spec", "sources"});
  if (!flows.is_list() && (!flows.is_null() || sources.items.empty()))
    return context.error("E0301", below(resource, {"kind"}).where, "the Integration has no flows",
                         "add `spec:` with a list `flows:`");
  read_items(flows, out, context);
  for (const YamlNode& source : sources.items) read_source(source, out, context);
}

void read_list(const YamlNode& resource, ContextSpec& out, YamlContext& context) {
  bool any = false;
  for (const YamlNode& item : below(resource, {"items"}).items) {
    const std::string& api = below(item, {"apiVersion"}).text;
    const std::string& kind = below(item, {"kind"}).text;
    if (api.empty() || api.starts_with("camel.apache.org/") || kind == "List") {
      read_resource(item, out, context);
      any = true;
    } else {
      context.diagnostics.warning("E0301", item.where, "the kind '" + kind + "' is skipped",
                                  "it is no resource of Camel");
    }
  }
  if (!any)
    context.error("E0301", resource.where, "the list has no resource of Camel",
                  "its `items` can be of the kinds Integration, Kamelet and Pipe");
}

}  // namespace

void read_resource(const YamlNode& resource, ContextSpec& out, YamlContext& context) {
  const std::string& kind = below(resource, {"kind"}).text;
  if (kind.ends_with("List")) return read_list(resource, out, context);
  if (kind == "Kamelet") return read_kamelet(resource, out, context);
  read_settings(below(resource, {"spec"}), out, context);
  read_settings(below(resource, {"spec", "integration"}), out, context);
  if (kind == "Integration") return read_integration(resource, out, context);
  if (kind == "Pipe" || kind == "KameletBinding") return read_pipe(resource, out, context);
  context.error("E0301", resource.where, "unknown kind '" + kind + "'",
                did_you_mean(kind, {"Integration", "Kamelet", "KameletBinding", "List", "Pipe"}));
}

void read_modelines(std::string_view text, Location where, ContextSpec& out, YamlContext& context) {
  std::istringstream lines{std::string(text)};
  for (std::string line; std::getline(lines, line); ++where.line) {
    if (!line.starts_with("# camel-k:")) continue;
    std::string word;
    char quote = 0;
    for (const char c : line + ' ') {
      if (quote == 0 ? c == '"' || c == '\'' : c == quote) {
        quote = quote == 0 ? c : '\0';
      } else if (c != ' ' || quote != 0) {
        if (c != '\r') word += c;
      } else {
        const std::string value = word.substr(word.find('=') + 1);
        if (word.starts_with("property=")) add_properties(value, "", where, out, context);
        if (word.starts_with("env=")) add_properties(value, "env:", where, out, context);
        word.clear();
      }
    }
  }
}

}  // namespace drom
