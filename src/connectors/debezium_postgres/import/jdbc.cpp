#include "connectors/debezium_postgres/import/jdbc.hpp"

#include "base/text.hpp"
#include "drom/base/json.hpp"
#include "expr/regex.hpp"

namespace drom::capture {
namespace {

constexpr JdbcRule kCommonJdbcRules[] = {
    {"connector.class connector.client. connector.plugin.version tasks. task. group.id client. "
     "listeners listeners. plugin. rest. offset. offsets. config. status.storage. admin. consumer. "
     "producer. internal. topic.tracking. topic.creation. heartbeat.interval.ms errors.log. errors.retry. "
     "errors.deadletterqueue. header.converter header.converter. predicates predicates. "
     "connection.attempts connection.backoff.ms dialect.name table.types trim.sensitive.log",
     "*"},
    {"key.converter.schemas. value.converter.schemas. key.converter.decimal.format", "*"},
    {"exactly.once.source.support", "disabled", "the route can send a row again after a crash"},
    {"date.calendar.system", "legacy"},
    {"connection. jdbc.credentials.provider.", "", "write it into the URL or the data source"},
    {"key.converter. value.converter. transforms. csfle.", ""},
};

}  // namespace

JdbcDatabase import_jdbc_database(ImportDraft& draft, const std::string& user_setting) {
  const std::string url = draft.take_written("connection.url");
  JdbcDatabase out;
  if (url.starts_with("jdbc:")) out.scheme = url.substr(5, url.find(':', 5) - 5);
  const bool known =
      url.starts_with("${") ||
      is_among(out.scheme, {"postgresql", "mysql", "mariadb", "sqlite", "sqlserver"});
  if (!known)
    draft.refuse_harmless(
        "connection.url",
        "it must be a JDBC URL of PostgreSQL, MySQL, MariaDB, SQLite or SQL Server");
  // Nobody knows where the URL of another driver has its password.
  Settings properties{
      {"url", known ? draft.translated("connection.url", url) : "{{connection.url}}"},
      {"username", draft.take(user_setting)},
      {"password", draft.hidden("the database's password",
                                draft.take_written("connection.password"), "DATABASE_PASSWORD")}};
  std::erase_if(properties, [](const auto& entry) { return entry.second.empty(); });
  out.bean = "- beans:\n    - name: db\n      type: drom.jdbc\n      properties:\n" +
             yaml_members(properties, 8);
  return out;
}

std::vector<std::string> take_items(ImportDraft& draft, const std::string& name) {
  std::vector<std::string> out;
  for (const std::string& written : fields_of<std::string>(draft.take_fixed(name), ','))
    if (const std::string_view item = trim(written, " \t\r\n"); !item.empty())
      out.emplace_back(item);
  return out;
}

std::string take_choice(ImportDraft& draft, const std::string& name,
                        std::initializer_list<std::string_view> choices) {
  const std::string usual(*choices.begin());
  std::string value = ascii_lower(draft.take_fixed(name, usual));
  if (is_among(value, choices)) return value;
  draft.refuse_harmless(name, "the route has only " + separated(choices));
  return usual;
}

bool take_flag(ImportDraft& draft, const std::string& name) {
  return take_choice(draft, name, {"false", "true"}) == "true";
}

std::vector<JdbcTransform> take_transforms(ImportDraft& draft) {
  std::vector<JdbcTransform> out;
  Settings listed;
  for (const std::string& alias : take_items(draft, "transforms")) {
    const std::string prefix = "transforms." + alias + ".";
    std::string type = draft.take_fixed(prefix + "type");
    if (is_listed(type, "org.apache.kafka.connect.transforms. io.debezium.transforms."))
      type.erase(0, type.rfind('.') + 1);
    for (const auto& [name, value] : take_below(draft.settings, prefix))
      listed[prefix + name] = value;
    out.push_back({prefix, type});
  }
  for (const auto& [name, value] : take_below(draft.settings, "transforms."))
    draft.note("transforms." + name,
               "Connect ignores it, because `transforms` does not list its transform");
  draft.settings.merge(listed);
  return out;
}

void refuse_transform(ImportDraft& draft, const JdbcTransform& transform) {
  take_below(draft.settings, transform.prefix);
  draft.refuse(transform.prefix + "type", "write what " + transform.type + " does as a step");
}

TopicRenaming take_renaming(ImportDraft& draft, const JdbcTransform& transform) {
  return {transform.prefix + "regex", draft.take_fixed(transform.prefix + "regex"),
          draft.take_fixed(transform.prefix + "replacement")};
}

std::string renamed_topic(ImportDraft& draft, std::string topic,
                          const std::vector<TopicRenaming>& renamings) {
  for (const TopicRenaming& one : renamings) {
    const Result<expr::Regex> regex = expr::Regex::compile(one.regex);
    const Result<bool> matches = regex ? regex->matches_all(topic) : regex.error();
    if (matches && !*matches) continue;
    const Result<std::string> replaced =
        matches ? regex->replace(topic, one.replacement, true) : matches.error();
    if (replaced)
      topic = *replaced;
    else
      draft.refuse(one.setting, replaced.error().what);
  }
  return topic;
}

void take_registry(ImportDraft& draft, const std::string& converter, Settings& parameters) {
  const std::string prefix = converter + ".";
  if (!draft.settings.contains(prefix + "schema.registry.url"))
    draft.refuse_harmless(prefix + "schema.registry.url", "it is not set");
  // The endpoint has one registry for keys and values.
  const auto move = [&](const std::string& name, const std::string& option) {
    const std::string written = draft.take_written(prefix + name);
    if (written.empty()) return;
    const std::string value = draft.translated("value.converter." + name, written);
    if (parameters.emplace(option, value).first->second != value)
      draft.refuse_harmless(prefix + name, "keys and values must have the same one");
  };
  move("schema.registry.url", "schemaRegistryURL");
  for (const std::string name : {"basic.auth.credentials.source", "basic.auth.user.info",
                                 "bearer.auth.credentials.source", "bearer.auth.token"})
    move(name, "additionalProperties." + name);
  for (const std::string name : {"enhanced.avro.schema.support", "connect.meta.data",
                                 "auto.register.schemas", "use.latest.version"})
    draft.take_written(prefix + name);
}

void read_other_settings(ImportDraft& draft, std::span<const JdbcRule> rules) {
  std::vector<JdbcRule> all(rules.begin(), rules.end());
  all.insert(all.end(), std::begin(kCommonJdbcRules), std::end(kCommonJdbcRules));
  for (const auto& [name, value] : draft.settings) {
    if (value.empty() || name.starts_with("//")) continue;
    const auto rule = std::ranges::find_if(
        all, [&setting = name](const JdbcRule& one) { return is_listed(setting, one.names); });
    if (rule != all.end() && (rule->usual == "*" || iequals(value, rule->usual))) continue;
    const std::string why(rule == all.end() ? "not supported" : rule->why);
    // A misplaced or misspelt filter, or a setting of a transform or a login, can protect data.
    if (is_listed(name, "transforms. connection. csfle.") || may_protect_data(name))
      draft.refuse(name, why);
    else if (rule != all.end())
      draft.refuse_harmless(name, why);
    else
      draft.note(name, "left out; this connector has no such setting");
  }
}

std::string yaml_endpoint(const std::string& uri, Settings parameters, size_t indent) {
  std::erase_if(parameters, [](const auto& entry) { return entry.second.empty(); });
  const std::string margin(indent, ' ');
  return margin + "uri: " + to_json(uri) + "\n" + margin + "parameters:\n" +
         yaml_members(parameters, indent + 2);
}

}  // namespace drom::capture
