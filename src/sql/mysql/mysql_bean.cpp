#include "base/lazy_library.hpp"
#include "net/stream/tls_options.hpp"
#include "spi/rehearsal.hpp"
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
  ServerBean bean{.url_doc = "The server and the database; the options below override it.",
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

Result<std::shared_ptr<Database>> make_from(MysqlOptions options, BuildContext& context) {
  if (Result<void> loaded = load_libraries("mysql"); !loaded) return loaded.error();
  Rehearsal* const rehearsal = Rehearsal::of(context);
  if (const auto scratch = rehearsal ? rehearsal->server(options.name, "mysql") : std::nullopt) {
    if (!*scratch) return scratch->error();
    MysqlOptions own;
    static_cast<ServerOptions&>(own) = options;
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
  }
  if (config.has("port")) options.port = static_cast<unsigned>(config.integer("port"));
  if (config.has("dbname")) options.database = config.text("dbname");
  if (config.has("user")) options.user = config.text("user");
  if (config.has("password")) options.password = config.text("password");
  if (config.has("sslmode")) options.tls = *tls_mode(config.text("sslmode"));
  if (config.has("timeZone")) options.time_zone = config.text("timeZone");
  net::ClientTls files;
  files.ca_file = options.ca_file;
  if (Result<void> read = net::read_tls(config, files, kMysqlTlsNames); !read) return read;
  options.ca_file = files.ca_file;
  Result<std::shared_ptr<Database>> made = make_from(std::move(options), context);
  if (!made) return made.error();
  bind_database(name, std::move(*made), config, context);
  return {};
}

}  // namespace

BeanInfo mysql_bean() { return {"drom.mysql", mysql_spec, make_mysql_bean, {"drom.mariadb"}}; }

Result<std::shared_ptr<Database>> make_mysql_from(const std::string& name, const std::string& url,
                                                  const Config& config, BuildContext& context) {
  MysqlOptions options;
  read_server_options(name, config, context, options);
  if (Result<void> read = read_url(url, options); !read) return read.error();
  for (const char* user : {"user", "username"})
    if (config.has(user)) options.user = config.text(user);
  if (config.has("password")) options.password = config.text("password");
  return make_from(std::move(options), context);
}

}  // namespace drom::sql
