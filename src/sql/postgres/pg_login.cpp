// Reads who logs in to which server from the URL, the options and libpq's variables. Load time.
#include <algorithm>
#include <map>

#include "base/text.hpp"
#include "config/option_value.hpp"
#include "sql/postgres/pg_core.hpp"
#include "sql/postgres/postgres_database.hpp"

namespace drom::sql {
namespace {

using Settings = std::map<std::string, std::string>;

// Rewrites targetServerType of the JDBC driver, which tells servers apart by whether they take writes.
Result<void> read_server_type(PostgresOptions& options) {
  constexpr std::string_view kName = "targetServerType=";
  constexpr std::pair<std::string_view, std::string_view> kTypes[] = {
      {"any", "any"},
      {"primary", "read-write"},
      {"master", "read-write"},
      {"secondary", "read-only"},
      {"slave", "read-only"},
      {"preferSecondary", "prefer-standby"},
      {"preferSlave", "prefer-standby"},
      {"preferPrimary", "any"}};
  std::string& url = options.url;
  const size_t at = url.find(kName, url.find('?'));
  if (at == std::string::npos || (url[at - 1] != '?' && url[at - 1] != '&')) return {};
  const std::string pair = url.substr(at, url.find('&', at) - at);
  for (const auto& [type, attributes] : kTypes) {
    if (pair.substr(kName.size()) != type) continue;
    url.replace(at, pair.size(), "target_session_attrs=" + std::string(attributes));
    options.prefers_primary = type == "preferPrimary";
    return {};
  }
  return Error(ErrorKind::config,
               "the url of data source '" + options.name + "' has an unknown targetServerType",
               "write any, primary, secondary, preferPrimary or preferSecondary");
}

Settings take_settings(PQconninfoOption* list) {
  Settings out;
  const std::unique_ptr<PQconninfoOption, void (*)(PQconninfoOption*)> parsed(list, PQconninfoFree);
  for (const PQconninfoOption* one = parsed.get(); one && one->keyword; ++one)
    if (one->val && *one->val) out[one->keyword] = one->val;
  return out;
}

Settings settings_of(const std::string& url) {
  PostgresOptions options;
  options.url = libpq_url(url);
  if (!read_server_type(options)) return {};
  return take_settings(PQconninfoParse(options.url.c_str(), nullptr));
}

credentials::Credential login_of_url(const std::string& url) {
  Settings settings = settings_of(url);
  return {.user = settings["user"], .secret = settings["password"]};
}

Settings effective_settings(const PostgresOptions& options, const PropertySource& properties) {
  Settings out = settings_of(options.url);
  for (const auto& [keyword, value] : options.keywords)
    if (!value.empty()) out[keyword] = value;
  for (const auto& [keyword, variable] :
       {std::pair{"host", "PGHOST"}, std::pair{"hostaddr", "PGHOSTADDR"},
        std::pair{"port", "PGPORT"}, std::pair{"user", "PGUSER"}, std::pair{"sslmode", "PGSSLMODE"},
        std::pair{"service", "PGSERVICE"}, std::pair{"sslrootcert", "PGSSLROOTCERT"}})
    out.emplace(keyword, properties.environment(variable).value_or(""));
  return out;
}

std::string first_of(const std::string& list) { return list.substr(0, list.find(',')); }

// An empty entry stands for the default.
std::vector<std::string> entries_of(const std::string& list) {
  return fields_of<std::string>(list, ',');
}

// Empty if libpq must choose, or will report a mistake.
std::vector<ServerAddress> hosts_of(Settings& settings) {
  if (settings["load_balance_hosts"] == "random") return {};
  const bool numeric = !settings["hostaddr"].empty();
  const auto hosts = entries_of(settings[settings["host"].empty() ? "hostaddr" : "host"]);
  auto ips = entries_of(settings["hostaddr"]);
  const auto ports = entries_of(settings["port"]);
  if (!numeric) ips.resize(hosts.size());
  if (ips.size() != hosts.size() || (ports.size() > 1 && ports.size() != hosts.size())) return {};
  std::vector<ServerAddress> out;
  for (size_t i = 0; i < hosts.size(); ++i) {
    const std::string& digits = ports[i % ports.size()];
    const int64_t port = digits.empty() ? 5432 : parse_integer(digits).value_or(0);
    if (hosts[i].empty() || (numeric && ips[i].empty()) || port < 1 || port > 65'535) return {};
    out.push_back({hosts[i], static_cast<uint16_t>(port), ips[i]});
  }
  return out;
}

}  // namespace

ServerFinder::Plan pg_hosts(const PostgresOptions& options) {
  Settings settings = settings_of(options.url);
  for (const auto& [keyword, value] : options.keywords)
    if (!value.empty()) settings[keyword] = value;
  const bool hidden = settings.contains("service");
  settings.merge(take_settings(PQconndefaults()));
  ServerFinder::Plan out;
  if (!hidden) out.hosts = hosts_of(settings);
  if (out.hosts.empty()) out.hosts.emplace_back();
  // libpq itself refuses a server that does not fit the other values.
  if (settings["target_session_attrs"] == "prefer-standby") out.preferred = ServerRole::read_only;
  if (options.prefers_primary) out.preferred = ServerRole::writable;
  return out;
}

Result<void> read_postgres_login(const Config& config, credentials::LoginOptions names,
                                 BuildContext& context, PostgresOptions& options) {
  if (Result<void> read = read_server_type(options); !read) return read;
  Settings settings = effective_settings(options, context.properties());
  options.take_connect_timeout(settings["connect_timeout"], std::chrono::seconds(1));
  names.login_of_url = login_of_url;
  const credentials::Target target{
      .host = first_of(settings["host"].empty() ? settings["hostaddr"] : settings["host"]),
      .port = static_cast<uint16_t>(parse_integer(first_of(settings["port"])).value_or(5432)),
      .tls = true,  // made sure below, for all hosts
      .azure_scope = kAzureDatabaseScope};
  const Result<credentials::Login> login = read_login(config, context, names, target);
  if (!login) return login.error();
  options.login = login->with_defaults({.user = settings["user"]});
  options.verifies_public = settings["sslmode"].empty() && settings["service"].empty();
  options.has_own_roots = !settings["sslrootcert"].empty();
  if (!login->has_provider()) return {};
  if (!settings["service"].empty())
    return Error(ErrorKind::config, "a service file hides the server from credentialsProvider",
                 "write host, port and user into the url, and unset PGSERVICE");
  const std::vector<std::string> hosts = split_list(settings["host"] + "," + settings["hostaddr"]);
  const auto remote =
      std::ranges::find_if(hosts, [&](const std::string& host) { return login->needs_tls(host); });
  const std::string& mode = settings["sslmode"];
  if (remote == hosts.end() || mode == "require" || mode.starts_with("verify-")) return {};
  if (!mode.empty())
    return Error(ErrorKind::config,
                 "with sslmode=" + mode + " the token could go to " + *remote + " without TLS",
                 "write sslmode=verify-full, or set allowWithoutTls of the credentials' bean in a "
                 "trusted network");
  options.keywords.emplace_back("sslmode", "require");
  return {};
}

}  // namespace drom::sql
