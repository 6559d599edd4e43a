// Reads who logs in to which server from the URL, the options and libpq's variables. Load time.
#include <algorithm>
#include <map>

#include "config/option_value.hpp"
#include "sql/postgres/postgres_database.hpp"

namespace drom::sql {
namespace {

using Settings = std::map<std::string, std::string>;

Settings settings_of(const std::string& url) {
  Settings out;
  const std::unique_ptr<PQconninfoOption, void (*)(PQconninfoOption*)> parsed(
      PQconninfoParse(url.starts_with("jdbc:") ? url.substr(5).c_str() : url.c_str(), nullptr),
      PQconninfoFree);
  for (const PQconninfoOption* one = parsed.get(); one && one->keyword; ++one)
    if (one->val && *one->val) out[one->keyword] = one->val;
  return out;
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
        std::pair{"service", "PGSERVICE"}})
    out.emplace(keyword, properties.environment(variable).value_or(""));
  return out;
}

std::string first_of(const std::string& list) { return list.substr(0, list.find(',')); }

}  // namespace

Result<void> read_postgres_login(const Config& config, credentials::LoginOptions names,
                                 BuildContext& context, PostgresOptions& options) {
  Settings settings = effective_settings(options, context.properties());
  names.login_of_url = login_of_url;
  const credentials::Target target{
      .host = first_of(settings["host"].empty() ? settings["hostaddr"] : settings["host"]),
      .port = static_cast<uint16_t>(parse_integer(first_of(settings["port"])).value_or(5432)),
      .tls = true,  // made sure below, for all hosts
      .azure_scope = kAzureDatabaseScope};
  const Result<credentials::Login> login = read_login(config, context, names, target);
  if (!login) return login.error();
  options.login = login->with_defaults({.user = settings["user"]});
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
