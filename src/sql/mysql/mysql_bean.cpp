#include "base/lazy_library.hpp"
#include "net/stream/tls_options.hpp"
#include "spi/test_doubles.hpp"
#include "sql/beans.hpp"
#include "sql/mysql/mysql_database.hpp"

namespace drom::sql {
namespace {

constexpr net::TlsNames kMysqlTlsNames{"sslrootcert", nullptr, nullptr, nullptr};

ConfigSpec mysql_spec() {
  ConfigSpec spec;
  spec.name = "drom.mysql";
  spec.title = "MariaDB or MySQL data source";
  spec.doc =
      "A MariaDB (10.6 or later) or MySQL (8.0 or later) server as a data source: a pool of "
      "connections with statements prepared once. Sessions are strict and READ COMMITTED.";
  ServerBean bean{
      .url_doc =
          "The server, or several with commas, and the database; the options below override it.",
      .url_example = "mysql://app@localhost:3306/shop",
      .host_doc = "The server's name or address, or the path of its socket.",
      .password_example = "{{env:MYSQL_PWD}}"};
  bean.own = {
      {.name = "sslmode",
       .type = OptionType::enumeration,
       .doc = "Whether the connection is encrypted and the server's certificate checked; without "
              "it verify-full, and prefer for a server on this machine.",
       .values = {"disable", "prefer", "require", "verify-full"}},
      {.name = "timeZone",
       .doc = "What now() and DATETIME columns mean in the statements of routes, as the server "
              "names time zones; without it, the zone that the server gives its clients.",
       .example = "+02:00"},
  };
  net::add_tls_options(bean.own, kMysqlTlsNames);
  add_server_options(spec, bean);
  return spec;
}

credentials::Credential mysql_login_of(const std::string& url) {
  MysqlOptions options;
  if (!read_mysql_url(url, options)) return {};
  return {.user = options.user, .secret = options.password};
}

Result<void> read_mysql_login(const Config& config, credentials::LoginOptions names,
                              BuildContext& context, MysqlOptions& options) {
  using Tls = MysqlOptions::Tls;
  names.login_of_url = mysql_login_of;
  const credentials::Target target{.host = options.socket.empty() ? options.host : "",
                                   .port = static_cast<uint16_t>(options.port),
                                   .tls = true,  // made sure below
                                   .azure_scope = kAzureDatabaseScope};
  Result<credentials::Login> login = credentials::read_login(config, context, names, target);
  if (!login) return login.error();
  // Without verification the client library logs in before we can see that there is no TLS, and a
  // server can ask for the token in clear text.
  for (const ServerAddress& one : options.hosts())
    if (options.tls_for(one.host) != Tls::verify_full && login->needs_tls(one.host))
      return Error(
          ErrorKind::config, "the token could go to " + one.host + " without TLS",
          "write sslmode=verify-full, or set allowWithoutTls of the credentials' bean in a "
          "trusted network");
  options.login = std::move(*login);
  return {};
}

Result<std::shared_ptr<Database>> make_from(MysqlOptions options,
                                            const credentials::LoginOptions& names,
                                            const Config& config, BuildContext& context) {
  if (Result<void> read = read_mysql_login(config, names, context, options); !read)
    return read.error();
  if (Result<void> loaded = load_libraries("mysql"); !loaded) return loaded.error();
  TestDoubles* const doubles = TestDoubles::of(context);
  if (const auto scratch = doubles ? doubles->server(options.name, "mysql") : std::nullopt) {
    if (!*scratch) return scratch->error();
    MysqlOptions own;
    static_cast<ServerOptions&>(own) = options;
    own.login = {};
    own.time_zone = options.time_zone;
    if (Result<void> read = read_mysql_url(**scratch, own); !read) return read.error();
    options = std::move(own);
  }
  return make_mysql(std::move(options), context.io(), context.clock(), context.log());
}

Result<void> read_url(const std::string& url, MysqlOptions& options) {
  if (url.empty()) return {};
  Result<void> read = read_mysql_url(url, options);
  if (!read) read.error().what += " (data source '" + options.name + "')";
  return read;
}

Result<void> make_mysql_bean(const std::string& name, const Config& config, BuildContext& context) {
  MysqlOptions options;
  read_server_options(name, config, context, options);
  if (Result<void> read = read_url(config.text("url"), options); !read) return read;
  if (config.has("host")) {
    const std::string& host = config.text("host");
    (host.starts_with('/') ? options.socket : options.host) = host;
    if (!host.starts_with('/')) options.socket.clear();
    options.further_hosts.clear();
  }
  if (config.has("port")) {
    options.port = static_cast<unsigned>(config.integer("port"));
    for (ServerAddress& one : options.further_hosts) one.port = static_cast<uint16_t>(options.port);
  }
  if (config.has("dbname")) options.database = config.text("dbname");
  if (config.has("user")) options.user = config.text("user");
  if (config.has("password")) options.password = config.text("password");
  if (config.has("sslmode")) options.tls = *tls_mode(config.text("sslmode"));
  if (config.has("timeZone")) options.time_zone = config.text("timeZone");
  net::ClientTls files;
  files.ca_file = options.ca_file;
  if (Result<void> read = net::read_tls(config, files, kMysqlTlsNames); !read) return read;
  options.ca_file = files.ca_file;
  Result<std::shared_ptr<Database>> made =
      make_from(std::move(options), {.user = "user", .url = "url"}, config, context);
  if (!made) return made.error();
  bind_database(name, std::move(*made), config, context);
  return {};
}

}  // namespace

BeanInfo mysql_bean() { return {"drom.mysql", mysql_spec, make_mysql_bean, {"drom.mariadb"}}; }

Result<std::shared_ptr<Database>> make_mysql_from(const std::string& name, const std::string& url,
                                                  const credentials::LoginOptions& names,
                                                  const Config& config, BuildContext& context) {
  MysqlOptions options;
  read_server_options(name, config, context, options);
  if (Result<void> read = read_url(url, options); !read) return read.error();
  for (const char* user : {"user", "username"})
    if (config.has(user)) options.user = config.text(user);
  if (config.has("password")) options.password = config.text("password");
  return make_from(std::move(options), names, config, context);
}

}  // namespace drom::sql
