#include "app/cli/relay_project.hpp"

#include "base/text.hpp"
#include "config/yaml_tree.hpp"
#include "outbox/table/sql.hpp"
#include "sql/dialect/syntax.hpp"

namespace drom::cli {
namespace {

constexpr const char* kChoicesFile = "relay_choices.yaml";

YamlNode read_choices(const ProjectFiles& files) {
  Diagnostics none;
  return parse_yaml(files.at(kChoicesFile), nullptr, none, YamlAnchors::copied)
      .value_or(YamlNode());
}

}  // namespace

bool has_choices(const ProjectFiles& files) { return files.contains(kChoicesFile); }

std::string relay_choices(const ProjectFiles& files, const std::string& option) {
  return separated(read_choices(files).find(option)->entries, ", ",
                   [](const YamlEntry& one) { return one.name; });
}

Result<ProjectFiles> fit_relay(const ProjectFiles& files, RelayChoices chosen) {
  const YamlNode all = read_choices(files);
  std::map<std::string, std::string> texts;
  for (auto& [option, name] : chosen) {
    if (name.empty()) name = all.find(option)->entries.front().name;
    const YamlNode* const choice = all.find(option)->find(name);
    if (!choice)
      return Error(ErrorKind::config, "there is no --" + option + " '" + name + "'",
                   "write one of " + relay_choices(files, option));
    for (const YamlEntry& text : choice->entries) texts[text.name] = text.value.text;
  }
  const std::string &database = chosen.at("database"), &framework = chosen.at("framework");
  if (const YamlNode* const only = all.find("framework")->find(framework)->find("only");
      only && std::ranges::count(only->items, database, &YamlNode::text) == 0)
    return Error(ErrorKind::config, "there are no files for " + framework + " on " + database,
                 "leave --framework out, which gives the plain SQL");
  ProjectFiles out;
  for (const auto& [name, original] : files) {
    if (name == kChoicesFile || (name.find('/') != kNone && !name.starts_with(framework + "/")))
      continue;
    std::string& text = out[name] = original;
    if (name.ends_with(".sql"))
      text = sql::Syntax::of(sql::dialect_named(database)).script_start() +
             outbox::own_table_ddl(sql::dialect_named(database), "outbox_events");
    for (const YamlEntry& old : all.find("texts")->entries)
      if (const auto with = texts.find(old.name); with != texts.end())
        text = replace_all(text, old.value.text, with->second);
  }
  return out;
}

}  // namespace drom::cli
