#include "connectors/debezium_postgres/import/files.hpp"

#include <algorithm>

#include "base/charset.hpp"
#include "base/text.hpp"
#include "config/properties.hpp"
#include "config/yaml_tree.hpp"
#include "drom/base/json.hpp"

namespace drom::capture {
namespace {

using Documents = std::vector<SettingsDocument>;

// Editors leave a line break or DOS's end of file.
constexpr std::string_view kAroundText = " \t\r\n\x1a";

// Scalars stay as they are written, so that 1.10 is not 1.1.
Value yaml_texts(const YamlNode& node) {
  if (node.is_null()) return {};
  if (node.is_scalar()) return node.text;
  List items;
  for (const YamlNode& item : node.items) items.push_back(yaml_texts(item));
  if (node.is_list()) return items;
  Object members;
  for (const YamlEntry& entry : node.entries) members.append(entry.name, yaml_texts(entry.value));
  return members;
}

void add_paths(const std::string& path, const Value& value, Settings& out) {
  const std::string prefix = path.empty() ? "" : path + ".";
  const List* const list = value.as_list();
  if (value.is_object()) {
    if (value.as_object()->empty()) out[path];
    for (const auto& [name, member] : *value.as_object()) add_paths(prefix + name, member, out);
  } else if (list && std::ranges::any_of(*list, &Value::is_object)) {
    for (size_t i = 0; i < list->size(); ++i)
      add_paths(prefix + std::to_string(i), (*list)[i], out);
  } else if (list) {
    out[path] = separated(*list, ",", [](const Value& item) { return item.to_text(); });
  } else if (!value.is_null()) {
    out[path] = trim(value.to_text(), kAroundText);
  }
}

// Debezium Server has formats in place of converters, and JSON with schemas by default.
void read_server_formats(Settings& settings) {
  Settings shared = take_below(settings, "format.");
  if (setting_of(shared, "header") == "json") shared.erase("header");
  for (const std::string part : {"key", "value"}) {
    const std::string format = setting_of(shared, part);
    shared.erase(part);
    settings.emplace(part + ".converter", format.empty() || format == "json" ? kJsonConverterClass
                                          : format == "avro"
                                              ? "io.confluent.connect.avro.AvroConverter"
                                              : format);
    const std::string prefix = part + ".converter.";
    for (const auto& [name, value] : take_below(shared, part + "."))
      settings[prefix + name] = value;
  }
  for (const auto& [name, value] : shared)
    for (const char* const prefix : {"key.converter.", "value.converter."})
      settings.emplace(prefix + name, value);
}

void add_settings(Settings settings, Documents& out) {
  Settings server = take_below(settings, "debezium.");
  server.merge(take_below(server, "source."));
  for (const auto& [name, value] : take_below(server, "sink.kafka.producer."))
    server["producer." + name] = value;
  for (auto& [name, value] : server)  // Quarkus's escape
    for (size_t at = 0; (at = value.find("$${", at)) != kNone;) value.erase(at, 1);
  if (server.contains("connector.class")) read_server_formats(server);
  server.merge(settings);
  out.push_back({std::move(server)});
}

// Connect does not get a setting that stands beside `config`, but its author meant it to hold.
void add_misplaced(const Object& around, const std::string& prefix, Settings& paths) {
  for (const auto& [name, value] : around)
    if (name.find('.') != kNone)
      paths[(prefix + "config.misplaced ").append(name)] = value.to_text();
}

void add_tree(const Value& tree, Documents& out) {
  if (tree.is_list())
    for (const Value& item : *tree.as_list()) add_tree(item, out);
  if (!tree.is_object()) return;
  if (const Value* const items = tree.as_object()->find("items")) return add_tree(*items, out);
  Settings paths;
  add_paths("", tree, paths);
  for (const auto& [name, value] : *tree.as_object())
    if (name == "spec" && value.is_object()) add_misplaced(*value.as_object(), "spec.", paths);
  if (paths.contains("kind")) return add_strimzi_resource(std::move(paths), out);
  const Value* const config = tree.as_object()->find("config");
  if (!config || !config->is_object()) return add_settings(std::move(paths), out);
  add_misplaced(*tree.as_object(), "", paths);
  Settings settings = take_below(paths, "config.");
  settings.insert(paths.extract("name"));
  add_settings(std::move(settings), out);
}

Result<void> read_yaml_documents(std::string_view text, const std::string& file, Documents& out) {
  std::vector<std::string> documents(1);
  for (const std::string_view line : fields_of(text, '\n')) {
    if (trim(line.substr(0, 4), kAroundText) == "---" && line.front() == '-')
      documents.emplace_back();
    documents.back().append(line) += '\n';
  }
  size_t lines_before = 0;
  for (const std::string& document : documents) {
    Diagnostics problems;
    const std::optional<YamlNode> tree = parse_yaml(
        document, std::make_shared<const std::string>(file), problems, YamlAnchors::copied);
    if (!tree)
      return Error(ErrorKind::data,
                   file + ":" + std::to_string(lines_before + problems.items().front().where.line) +
                       ": this is no valid YAML",
                   "check its indentation and quotes, and that no name is there twice; render a "
                   "template first");
    add_tree(yaml_texts(*tree), out);
    lines_before += static_cast<size_t>(std::ranges::count(document, '\n'));
  }
  return {};
}

bool is_connector(const SettingsDocument& one) { return one.settings.contains("connector.class"); }

bool is_postgres_connector(const SettingsDocument& one) {
  return setting_of(one.settings, "connector.class").ends_with("PostgresConnector");
}

Result<const SettingsDocument*> choose_connector(const Documents& documents,
                                                 const std::string& name) {
  std::vector<const SettingsDocument*> chosen;
  std::vector<std::string> names;
  // Beside a PostgreSQL connector, a JDBC connector has to be chosen by its name.
  const bool takes_jdbc = !name.empty() || std::ranges::none_of(documents, is_postgres_connector);
  for (const SettingsDocument& one : documents) {
    const bool is_jdbc = is_jdbc_class(setting_of(one.settings, "connector.class"));
    if (!is_postgres_connector(one) && !(takes_jdbc && is_jdbc)) continue;
    names.push_back(to_json(setting_of(one.settings, "name")));
    if (name.empty() || name == setting_of(one.settings, "name")) chosen.push_back(&one);
  }
  if (chosen.size() == 1) return chosen.front();
  if (names.empty())
    return Error(
        ErrorKind::config,
        std::ranges::any_of(documents, is_connector)
            ? "connector.class is not Debezium's PostgresConnector, or a JDBC connector of Debezium or Confluent"
            : "no file has a connector.class or a KafkaConnector",
        "name the connector's file, after that of its worker if you have it; properties have no quotes");
  return Error(
      ErrorKind::config,
      "the files have " + counted(names.size(), "connector") + ": " + separated(names),
      "a route takes the place of one; name only its file, or choose it with --connector NAME");
}

}  // namespace

std::string setting_of(const Settings& settings, const std::string& name) {
  const auto at = settings.find(name);
  return at == settings.end() ? "" : at->second;
}

bool is_jdbc_class(std::string_view type) {
  return is_among(type, {"io.debezium.connector.jdbc.JdbcSinkConnector",
                         "io.confluent.connect.jdbc.JdbcSinkConnector",
                         "io.confluent.connect.jdbc.JdbcSourceConnector"});
}

Settings take_below(Settings& settings, const std::string& prefix) {
  Settings out;
  for (auto at = settings.lower_bound(prefix);
       at != settings.end() && at->first.starts_with(prefix); at = settings.erase(at))
    out[at->first.substr(prefix.size())] = std::move(at->second);
  return out;
}

Result<void> read_documents(std::string_view bytes, const std::string& file, Documents& out) {
  Result<std::string> decoded = decode_text(bytes, "UTF-8");
  if (!decoded)
    return Error(ErrorKind::data, file + ": " + decoded.error().what, "save it as UTF-8");
  std::string& text = *decoded;
  if (text.find('\0') != kNone)
    return Error(ErrorKind::data, file + " is no text file", "save it as UTF-8");
  if (text.find('\n') == kNone) std::ranges::replace(text, '\r', '\n');
  text.resize(text.find_last_not_of(kAroundText) + 1);
  if (file.ends_with(".yaml") || file.ends_with(".yml") || ("\n" + text).find("\nkind:") != kNone)
    return read_yaml_documents(text, file, out);
  if (file.ends_with(".json") || trim(text, kAroundText).find_first_of("{[") == 0) {
    const Result<Value> json = read_json(text);
    if (!json) return Error(ErrorKind::data, file + ": " + json.error().what, json.error().hint);
    add_tree(*json, out);
    return {};
  }
  Diagnostics problems;
  Settings settings;
  for (const PropertyEntry& entry : parse_properties(text, file, problems))
    settings[entry.name] = trim(entry.value);
  if (problems.has_errors())
    return Error(ErrorKind::data,
                 problems.items().front().where.text() + ": " + problems.items().front().what);
  add_settings(std::move(settings), out);
  return {};
}

Result<Settings> settings_in_force(const Documents& documents, const std::string& name,
                                   std::vector<std::string>& notes) {
  const Result<const SettingsDocument*> chosen = choose_connector(documents, name);
  if (!chosen) return chosen.error();
  Settings own = (*chosen)->settings;
  const std::string& cluster = (*chosen)->cluster;
  Settings all, worker;
  size_t clusters = 0, fitting = 0;
  for (const SettingsDocument& one : documents) {
    if (is_connector(one) && &one != *chosen) continue;
    if (!is_connector(one) && !one.cluster.empty()) {
      ++clusters;
      if (!cluster.empty() && one.cluster != cluster) continue;
      ++fitting;
    }
    for (const auto& [setting, value] : one.settings) {
      all[setting] = value;
      if (&one != *chosen) worker[setting] = value;
    }
  }
  if (clusters > 0 && fitting != 1)
    return Error(ErrorKind::config, "the files do not tell which KafkaConnect runs the connector",
                 "give the one that its label strimzi.io/cluster names");
  // Connect takes these only from the worker; a connector has producer.override.*.
  for (const auto& [setting, value] : worker)
    if (is_among(setting, {"bootstrap.servers", "topic.creation.enable"}) ||
        setting.starts_with("producer.") || setting.starts_with("consumer."))
      all[setting] = value;
  // A worker's heartbeats are those of its group.
  if (worker.contains("bootstrap.servers"))
    all["heartbeat.interval.ms"] = setting_of(own, "heartbeat.interval.ms");
  // A converter has only the settings of the file that names its class.
  for (const std::string converter : {"key.converter", "value.converter", "header.converter"}) {
    const std::string prefix = converter + ".";
    Settings& naming = own.contains(converter) ? own : worker;
    take_below(all, prefix);
    if (!naming.contains(converter)) continue;
    all[converter] = naming[converter];
    for (const auto& [setting, value] : take_below(naming, prefix)) all[prefix + setting] = value;
    if (!take_below(own, prefix).empty())
      notes.push_back(prefix + "*: Connect ignores them in a connector that names no converter");
  }
  return all;
}

}  // namespace drom::capture
