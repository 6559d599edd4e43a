#include "app/route_claims.hpp"

#include "config/secrets.hpp"
#include "config/yaml_tree.hpp"
#include "engine/uri.hpp"

namespace drom {
namespace {

using Claims = std::set<std::string>;

std::string text_at(const YamlNode& node, std::string_view name) {
  const YamlNode* const value = node.find(name);
  return value ? value->text : "";
}

void claim_source(const YamlNode& from, Claims& out) {
  EndpointUri uri = split_uri(text_at(from, "uri"));
  // Any number of routes can have one schedule.
  for (const char* const shared : {"", "timer", "cron", "quartz", "scheduler", "once", "kamelet"})
    if (uri.scheme == shared) return;
  if (const YamlNode* const parameters = from.find("parameters"))
    for (const YamlEntry& one : parameters->entries)
      uri.query.emplace_back(one.name, one.value.text);
  // These options tell two readers of one name apart.
  const Claims telling{"httpMethodRestrict", "groupId", "subscriber", "queues",
                       "durableName",        "include", "antInclude", "fileName"};
  std::string name = uri.target;
  for (const auto& [option, value] : uri.query) {
    if (option == "multipleConsumers") return;
    if (uri.path.empty() || telling.contains(option)) name += " " + option + "=" + value;
  }
  out.insert("the source '" + mask_secrets(name) + "'");
}

void claim_item(const std::string& kind, const YamlNode& item, Claims& out) {
  if (const std::string id = text_at(item, "id"); !id.empty()) out.insert("the id '" + id + "'");
  if (kind == "restConfiguration") out.insert("a restConfiguration");
  if (kind == "from") claim_source(item, out);
  if (const YamlNode* const from = item.find("from"); from && kind == "route")
    claim_source(*from, out);
  if (kind == "beans")
    for (const YamlNode& bean : item.items) out.insert("the bean '" + text_at(bean, "name") + "'");
  if (kind != "rest") return;
  for (const char* const method : {"get", "post", "put", "patch", "delete", "head"})
    if (const YamlNode* const operations = item.find(method))
      for (const YamlNode& one : operations->items)
        out.insert("the operation '" + (method + (" " + text_at(item, "path"))) +
                   text_at(one, "path") + "'");
}

}  // namespace

std::optional<Claims> claims_of(const std::string& text) {
  Diagnostics ignored;  // loading reports them
  const std::optional<YamlNode> root = parse_yaml(text, nullptr, ignored);
  if (!root) return std::nullopt;
  Claims out;
  for (const YamlNode& item : root->items)
    for (const YamlEntry& entry : item.entries) claim_item(entry.name, entry.value, out);
  return out;
}

}  // namespace drom
