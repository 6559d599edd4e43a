#include "net/stream/tls_options.hpp"
#include "spi/test_doubles.hpp"
#include "sql/beans.hpp"
#include "sql/sqlserver/sqlserver_database.hpp"

namespace drom::sql {
namespace {

constexpr net::TlsNames kSqlServerTlsNames{"sslrootcert", nullptr, nullptr, nullptr};

ConfigSpec sqlserver_spec() {
  ConfigSpec spec;
  spec.name = "drom.sqlserver";
  spec.title = "SQL Server data source";
  spec.doc =
      "SQL Server (2016 SP1 or later) or Azure SQL as a data source: a pool of ODBC connections with "
      "statements prepared once. Tested on Babelfish, not yet on SQL Server.";
  ServerBean bean{
      .url_doc =
          "The server, or several with commas, and the database; also a connection string of ADO.NET "
          "or JDBC. The options below override it.",
      .url_example = "sqlserver://app@localhost:1433/shop",
      .host_doc = "The server's name or address.",
      .password_example = "{{env:SQLCMDPASSWORD}}"};
  bean.own = {
      {.name = "sslmode",
       .type = OptionType::enumeration,
       .doc =
           "Whether the connection is encrypted and the server's certificate checked; without it "
           "verify-full. strict is TDS 8, and needs Microsoft's driver.",
       .values = {"disable", "require", "verify-full", "strict"}},
      {.name = "driver",
       .doc =
           "freetds, microsoft, or the name or path of an ODBC driver; without it Microsoft's if "
           "that is installed and sslrootcert is not set, else FreeTDS.",
       .example = "freetds"},
  };
  net::add_tls_options(bean.own, kSqlServerTlsNames);
  add_server_options(spec, bean);
  return spec;
}

credentials::Credential sqlserver_login_of(const std::string& url) {
  SqlServerOptions options;
  if (!read_sqlserver_url(url, options)) return {};
  return {.user = options.user, .secret = options.password};
}

Result<SqlServerOptions> read_common(const std::string& name, const std::string& url,
                                     const char* user, const Config& config,
                                     BuildContext& context) {
  SqlServerOptions options;
  read_server_options(name, config, context, options);
  if (Result<void> read = read_sqlserver_url(url, options); !read) {
    read.error().what += " (data source '" + name + "')";
    return read.error();
  }
  if (config.has(user)) options.user = config.text(user);
  if (config.has("password")) options.password = config.text("password");
  return options;
}

Result<std::shared_ptr<Database>> with_login(SqlServerOptions options,
                                             credentials::LoginOptions names, const Config& config,
                                             BuildContext& context) {
  names.login_of_url = sqlserver_login_of;
  const ServerAddress& first = options.hosts.front();
  const credentials::Target target{.host = first.host,
                                   .port = first.port,
                                   .tls = options.tls >= SqlServerOptions::Tls::verify_full,
                                   .azure_scope = "https://database.windows.net/.default"};
  Result<credentials::Login> login = options.entra && !config.has(credentials::kOption)
                                         ? credentials::entra_login(context, target)
                                         : credentials::read_login(config, context, names, target);
  if (!login) return login.error();
  options.login = std::move(*login);
  TestDoubles* const doubles = TestDoubles::of(context);
  if (const auto scratch = doubles ? doubles->server(options.name, "sqlserver") : std::nullopt) {
    if (!*scratch) return scratch->error();
    SqlServerOptions own;
    static_cast<ServerOptions&>(own) = options;
    own.login = {};
    own.unicode = options.unicode;
    if (const Result<void> read = read_sqlserver_url(**scratch, own); !read) return read.error();
    options = std::move(own);
  }
  return make_sqlserver(std::move(options), context.io(), context.clock(), context.log());
}

Result<void> make_sqlserver_bean(const std::string& name, const Config& config,
                                 BuildContext& context) {
  Result<SqlServerOptions> options = read_common(name, config.text("url"), "user", config, context);
  if (!options) return options.error();
  if (config.has("host")) options->hosts = {{config.text("host"), options->hosts.front().port}};
  if (config.has("port"))
    for (ServerAddress& one : options->hosts)
      one.port = static_cast<uint16_t>(config.integer("port"));
  if (config.has("dbname")) options->database = config.text("dbname");
  if (config.has("sslmode"))
    options->tls = sqlserver_tls(config.text("sslmode")).value_or(options->tls);
  if (config.has("driver")) options->driver = config.text("driver");
  net::ClientTls files;
  files.ca_file = options->ca_file;
  if (Result<void> read = net::read_tls(config, files, kSqlServerTlsNames); !read) return read;
  options->ca_file = files.ca_file;
  Result<std::shared_ptr<Database>> made =
      with_login(std::move(*options), {.user = "user", .url = "url"}, config, context);
  if (!made) return made.error();
  bind_database(name, std::move(*made), config, context);
  return {};
}

}  // namespace

BeanInfo sqlserver_bean() {
  return {
      "drom.sqlserver", sqlserver_spec, make_sqlserver_bean, {"drom.mssql"}, {}, [](const Config&) {
        return true;
      }};
}

Result<std::shared_ptr<Database>> make_sqlserver_from(const std::string& name,
                                                      const std::string& url,
                                                      const credentials::LoginOptions& names,
                                                      const Config& config, BuildContext& context) {
  Result<SqlServerOptions> options = read_common(name, url, names.user, config, context);
  if (!options) return options.error();
  return with_login(std::move(*options), names, config, context);
}

}  // namespace drom::sql
