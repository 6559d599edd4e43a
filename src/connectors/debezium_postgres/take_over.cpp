#include "connectors/debezium_postgres/take_over.hpp"

#include <algorithm>

#include "base/charset.hpp"
#include "base/stated_charset.hpp"
#include "base/text.hpp"
#include "config/properties.hpp"
#include "connectors/debezium_postgres/options.hpp"
#include "drom/base/json.hpp"

namespace drom::capture {
namespace {

// Settings of the worker, and others that have no effect on what is sent. A dot ends a prefix.
constexpr std::string_view kIdle =
    "tasks.max group.id listeners plugin.path plugin.discovery rest. offset. config.storage. status.storage. "
    "config.providers config.providers. errors.log. errors.retry. producer.batch.size producer.linger.ms "
    "producer.buffer.memory heartbeat.action.query heartbeat.topics.prefix schema.history. quarkus. "
    "retriable.restart.connector.wait.ms include.schema.changes signal.enabled.channels";
// The route does what these values do.
constexpr std::pair<std::string_view, std::string_view> kAsItIs[] = {
    {"slot.drop.on.stop", "false"},
    {"provide.transaction.metadata", "false"},
    {"hstore.handling.mode", "json"},
    {"errors.tolerance", "none"},
    {"table.ignore.builtin", "true"},
    {"schema.name.adjustment.mode", "none"},
    {"field.name.adjustment.mode", "none"},
    {"event.processing.failure.handling.mode", "fail"},
    {"sink.type", "kafka"}};
constexpr std::pair<std::string_view, std::string_view> kRenamed[] = {
    {"table.whitelist", "table.include.list"},
    {"table.blacklist", "table.exclude.list"},
    {"schema.whitelist", "schema.include.list"},
    {"schema.blacklist", "schema.exclude.list"},
    {"column.whitelist", "column.include.list"},
    {"column.blacklist", "column.exclude.list"},
    {"database.server.name", "topic.prefix"},
    {"sink.kafka.producer.bootstrap.servers", "bootstrap.servers"}};

std::string camel_case(std::string_view name) {
  std::string out;
  for (size_t i = 0; i < name.size(); ++i)
    if (name[i] != '.')
      out += i > 0 && name[i - 1] == '.' && name[i] >= 'a' ? static_cast<char>(name[i] - ' ')
                                                           : name[i];
  return out;
}

class Planner {
 public:
  explicit Planner(Settings settings) : settings_(std::move(settings)) {}

  Result<TakeOver> plan() {
    if (!take("connector.class").ends_with("PostgresConnector"))
      return Error(ErrorKind::config, "connector.class is not Debezium's PostgresConnector",
                   "name the connector's file, after that of its worker if you have it");
    const std::string plugin = ascii_lower(take("plugin.name", "decoderbufs"));
    const std::string name =
        take("name", settings_.contains("topic.prefix") ? settings_["topic.prefix"] : "debezium");
    std::string yaml = data_source();
    read_transforms();
    read_converters();
    add_steps(plugin, name);
    const std::string brokers = take("bootstrap.servers", "localhost:9092");
    for (const auto& [setting, value] : settings_) read_setting(setting, value);
    const bool routes = parameters_["format"] == "outbox";
    if (routes) parameters_["snapshotMode"] = "no_data";  // the rows in its table are sent already
    yaml += "- route:\n    id: " + to_json(name) +
            "\n    from:\n      uri: " + to_json(std::string(kScheme) + ":" + name) +
            "\n      parameters:\n";
    for (const auto& [option, value] : parameters_)
      yaml += "        " + option + ": " + to_json(value) + "\n";
    yaml += "      steps:\n" + steps_ + "        - to:\n            uri: kafka:changes\n";
    yaml += std::string("            parameters:\n              overrideTopic: ${header") +
            (routes ? "[outbox.topic]" : ".CamelDebeziumIdentifier") +
            "}\n              brokers: " + to_json("{{kafka.brokers:" + brokers + "}}") + "\n";
    out_.route = std::move(yaml);
    return std::move(out_);
  }

 private:
  std::string take(const std::string& name, const std::string& otherwise = {}) {
    auto entry = settings_.extract(name);
    return entry ? own_syntax(name, entry.mapped()) : otherwise;
  }
  void refuse(const std::string& name, const std::string& why) {
    out_.refused.push_back(name + ": " + why);
  }

  // ${env:NAME} and ${file:PATH:NAME} are what a worker looks up.
  std::string own_syntax(const std::string& name, const std::string& value) {
    if (value.starts_with("${env:") && value.ends_with('}')) return "{{" + value.substr(2) + "}";
    if (!value.starts_with("${") || value.find(':') == std::string::npos) return value;
    refuse(name, "its value comes from a provider; define it with -D " + name + "=VALUE");
    return "{{" + name + "}}";
  }

  std::string data_source() {
    std::string query;
    for (const std::string name : {"sslmode", "sslrootcert", "sslcert", "sslkey"})
      if (const std::string value = take("database." + name); !value.empty())
        query += (query.empty() ? "?" : "&") + name + "=" + value;
    std::string yaml = "- beans:\n    - name: db\n      type: drom.postgres\n      properties:\n";
    if (!query.empty()) yaml += "        url: " + to_json("postgresql://" + query) + "\n";
    for (const auto& [setting, option] :
         {std::pair("hostname", "host"), {"port", "port"}, {"dbname", "dbname"}, {"user", "user"}})
      if (const std::string value = take(std::string("database.") + setting); !value.empty())
        yaml += std::string("        ") + option + ": " + to_json(value) + "\n";
    if (settings_.erase("database.password") > 0) {
      yaml += "        password: \"{{env:PGPASSWORD}}\"\n";
      out_.steps.emplace_back("Put the database's password into the variable PGPASSWORD.");
    }
    return yaml;
  }

  void read_transforms() {
    for (const std::string& one : fields_of<std::string>(take("transforms"), ',')) {
      const std::string prefix = "transforms." + std::string(trim(one)) + ".";
      const std::string type = take(prefix + "type");
      const bool first = parameters_["format"] == "envelope";
      const bool routes = first && type.ends_with(".EventRouter");
      const bool unwraps = first && type.ends_with(".ExtractNewRecordState");
      if (routes || unwraps)
        parameters_["format"] = routes ? "outbox" : "unwrapped";
      else if (!type.empty())
        refuse(prefix + "type", "write " + type + " as steps of the route");
      for (auto at = settings_.lower_bound(prefix);
           at != settings_.end() && at->first.starts_with(prefix); at = settings_.erase(at)) {
        const std::string option = at->first.substr(prefix.size());
        const bool is_default =
            unwraps && option == "delete.tombstone.handling.mode" && at->second == "tombstone";
        if (routes && option.find('.') != std::string::npos && find_option(option))
          set_option(at->first, *find_option(option), at->second);
        else if ((routes || unwraps) && !is_default)
          refuse(at->first, "not supported");
      }
    }
    if (parameters_.contains("table.fields.additional.placement") &&
        parameters_["table.fields.additional.placement"].find(":partition") != std::string::npos)
      steps_ += "        - setHeader: { name: CamelKafkaPartitionKey, header: outbox.partition }\n";
  }

  // Only the router's texts are more than one line of JSON away from what the source gives.
  void read_converters() {
    const bool routes = parameters_["format"] == "outbox";
    for (const std::string part : {"key", "value"}) {
      const std::string name = part + ".converter";
      const std::string type = take(name);
      const bool schemas = ascii_lower(take(name + ".schemas.enable", "true")) != "false";
      const bool json = type.ends_with(".JsonConverter");
      const bool raw = type.ends_with(".StringConverter") ||
                       type.ends_with(".ByteArrayConverter") ||
                       type.ends_with(".BinaryDataConverter");
      if (type.empty())
        refuse(name, std::string("not set here, so name the worker's file too; the route writes ") +
                         (routes ? "the column as it is" : "JSON without a schema"));
      else if (json && schemas)
        refuse(name + ".schemas.enable", "the route writes JSON without a schema, as with false");
      else if (!json && !(routes && raw))
        refuse(name, "the route does not write what " + type + " does");
      if (!routes || !json) continue;
      if (part == "key")
        steps_ +=
            "        - setHeader: { name: CamelKafkaKey, jq: 'header(\"outbox.key\") | tojson' }\n";
      else
        steps_ +=
            "        - filter: { simple: \"${body} != null\", steps: [marshal: { json: {} }] }\n";
    }
  }

  void add_steps(const std::string& plugin, const std::string& name) {
    const std::string check =
        "Run `drom doctor` on the route. It needs tables drom_* in the database, which no connector should capture.";
    if (plugin == "pgoutput") {
      parameters_["takeOver"] = "true";
      out_.steps.insert(
          out_.steps.end(),
          {check, "Stop the connector " + name + ", once its first snapshot is complete.",
           "Start the route. It goes on from the connector's slot."});
      return;
    }
    const std::string slot = take("slot.name", "debezium");
    parameters_["slotName"] = slot + "_drom";
    parameters_["snapshotMode"] = "no_data";
    settings_.erase("snapshot.mode");
    out_.steps.insert(
        out_.steps.end(),
        {"The slot " + slot + " is of the plugin " + plugin + ", so the route needs a new one. " +
             check,
         "Create the publication that it prints, and then: SELECT pg_create_logical_replication_slot('" +
             slot + "_drom', 'pgoutput');",
         "Wait until confirmed_flush_lsn of " + slot +
             " in pg_replication_slots has passed that of " + slot + "_drom.",
         "Stop the connector " + name +
             ", and start the route. It repeats the changes since the new slot was created.",
         "SELECT pg_drop_replication_slot('" + slot + "');"});
  }

  const OptionSpec* find_option(const std::string& name) const {
    const auto at = std::ranges::find(spec_.options, name, &OptionSpec::name);
    return at == spec_.options.end() || at->path || at->secret ? nullptr : &*at;
  }

  void set_option(const std::string& setting, const OptionSpec& option,
                  const std::string& written) {
    const bool is_word =
        option.type == OptionType::enumeration || option.type == OptionType::boolean;
    const std::string value = is_word ? ascii_lower(written) : own_syntax(setting, written);
    if (option.type == OptionType::enumeration && std::ranges::count(option.values, value) == 0)
      return refuse(setting, "the route has only " + separated(option.values));
    if (!value.empty()) parameters_[option.name] = value;
  }

  void read_setting(const std::string& name, const std::string& value) {
    const auto covers = [&](std::string_view idle) {
      return idle.ends_with('.') ? name.starts_with(idle) : name == idle;
    };
    const std::string option = camel_case(name);
    if (value.empty() || has_no_effect(option) ||
        std::ranges::any_of(fields_of(kIdle, ' '), covers))
      return;
    for (const auto& [setting, usual] : kAsItIs)
      if (name == setting && iequals(value, usual)) return;
    if (const OptionSpec* const known =
            name.find('.') == std::string::npos ? nullptr : find_option(option))
      return set_option(name, *known, value);
    const auto foreign = std::ranges::find(spec_.foreign, option, &ForeignOption::name);
    if (name == "slot.drop.on.stop")
      return refuse(name, "set it to false first, or the connector drops the slot");
    refuse(name, foreign == spec_.foreign.end() ? "not supported" : foreign->instead);
  }

  Settings settings_;  // those that are not read yet
  ConfigSpec spec_ = endpoint_spec();
  // Debezium's defaults, where ours differ.
  Settings parameters_{
      {"format", "envelope"}, {"tombstonesOnDelete", "true"}, {"skippedOperations", "t"}};
  std::string steps_;
  TakeOver out_;
};

}  // namespace

Result<void> read_settings(std::string_view bytes, const std::string& file, Settings& out) {
  // Java reads properties as ISO 8859-1.
  Result<std::string> decoded =
      decode_text(bytes, marked_charset(bytes).empty() ? "UTF-8" : marked_charset(bytes));
  if (!decoded) decoded = decode_text(bytes, "ISO-8859-1");
  if (!decoded) return decoded.error();
  const std::string_view text = *decoded;
  const auto add = [&](std::string_view name, std::string_view value) {
    for (const std::string_view prefix : {"debezium.source.", "debezium."})
      if (name.starts_with(prefix)) name.remove_prefix(prefix.size());
    for (const auto& [earlier, now] : kRenamed)
      if (name == earlier) name = now;
    out[std::string(name)] = trim(value);
  };
  if (!trim(text).starts_with('{')) {
    Diagnostics problems;
    for (const PropertyEntry& entry : parse_properties(text, file, problems))
      add(entry.name, entry.value);
    if (problems.has_errors())
      return Error(ErrorKind::data, file + ": " + problems.items().front().what);
    return {};
  }
  const Result<Value> json = read_json(text);
  if (!json) return Error(ErrorKind::data, file + ": " + json.error().what);
  const Value* const config = json->as_object()->find("config");
  if (const Value* const name = json->as_object()->find("name")) add("name", name->to_text());
  for (const auto& [name, value] : *(config && config->is_object() ? *config : *json).as_object())
    add(name, value.to_text());
  return {};
}

Result<TakeOver> plan_take_over(Settings settings) { return Planner(std::move(settings)).plan(); }

}  // namespace drom::capture
