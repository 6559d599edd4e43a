#include "sql/beans.hpp"

#include "base/lazy_library.hpp"
#include "rt/virtual_time.hpp"
#include "spi/placement.hpp"
#include "spi/test_doubles.hpp"
#include "sql/checkup/checkup.hpp"
#include "sql/dialect/syntax.hpp"
#include "sql/driver.hpp"
#include "sql/send_keeper.hpp"
#include "sql/sql.hpp"
#include "sql/sqlite/sqlite_clock.hpp"
#include "sql/sqlite/sqlite_database.hpp"

namespace drom::sql {
namespace {

std::vector<OptionSpec> common_bean_options() {
  return {
      {.name = "cleanSessions",
       .type = OptionType::boolean,
       .doc =
           "Whether the settings, variables, temporary tables and locks that a route leaves in a "
           "connection end with their transaction, also those of a function or procedure.",
       .fallback = "true"},
      {.name = "acquireTimeout",
       .type = OptionType::duration,
       .doc =
           "How long a statement waits for a free connection, or for its turn to write (SQLite).",
       .fallback = "10s",
       .minimum = 1,
       .maximum = 3'600'000},
      {.name = "statements",
       .type = OptionType::integer,
       .doc = "How many prepared statements each connection keeps; the least recently used is "
              "dropped first.",
       .fallback = "256",
       .minimum = 1,
       .maximum = 100'000},
      {.name = "init",
       .doc =
           "SQL statements, separated by semicolons, that run in one transaction at every start.",
       .example = "CREATE TABLE IF NOT EXISTS orders (id INTEGER PRIMARY KEY, item TEXT NOT NULL)"},
      {.name = "outbox",
       .doc = "Name of the outbox that stores the sends of transactions on this data source: they "
              "commit with the transaction, and a built-in relay makes them. By default it is the "
              "bean's name with `_sends`. With `none` they follow the commit, and a crash or an "
              "outage can lose them.",
       .example = "sends"},
  };
}

std::vector<OptionSpec> server_bean_options() {
  std::vector<OptionSpec> out = {
      {.name = "poolSize",
       .type = OptionType::integer,
       .doc = "Connections that routes share; they open on use. When all are busy, leases, stores "
              "and nested transactions open spare ones.",
       .fallback = "10",
       .minimum = 1,
       .maximum = 1000},
      {.name = "connectTimeout",
       .type = OptionType::duration,
       .doc = "How long a new connection may take.",
       .fallback = "10s",
       .minimum = 1,
       .maximum = 3'600'000},
      {.name = "statementTimeout",
       .type = OptionType::duration,
       .doc =
           "The time after which the server cancels a statement. Without it, a timeout in the url holds.",
       .fallback = "60s",
       .minimum = 1,
       .maximum = 86'400'000},
  };
  credentials::add_option(out);
  return out;
}

ConfigSpec sqlite_spec() {
  ConfigSpec spec;
  spec.name = "drom.sqlite";
  spec.title = "SQLite data source";
  spec.doc =
      "One SQLite file as a data source: one connection writes, a few others read beside it. Use "
      "it for programs on one machine; the outbox and the inbox work in it as they do in "
      "PostgreSQL.";
  spec.options = {
      {.name = "file",
       .doc =
           "The database file; it and its folder are created when missing, :memory: keeps nothing.",
       .example = "./data/orders.db",
       .required = true},
      {.name = "synchronous",
       .type = OptionType::enumeration,
       .doc = "How thoroughly a commit is flushed to disk; below FULL a power loss may undo the "
              "last commits.",
       .fallback = "FULL",
       .values = {"OFF", "NORMAL", "FULL", "EXTRA"}},
      {.name = "busyTimeout",
       .type = OptionType::duration,
       .doc = "How long a statement waits for a lock that another process holds.",
       .fallback = "5s",
       .minimum = 0,
       .maximum = 3'600'000},
      {.name = "readers",
       .type = OptionType::integer,
       .doc = "Connections that serve SELECT statements outside transactions.",
       .fallback = "2",
       .minimum = 0,
       .maximum = 64},
  };
  for (OptionSpec& option : common_bean_options()) spec.options.push_back(std::move(option));
  spec.example =
      "- beans:\n"
      "    - name: orders\n"
      "      type: drom.sqlite\n"
      "      properties:\n"
      "        file: ./data/orders.db\n"
      "        init: CREATE TABLE IF NOT EXISTS orders (id INTEGER PRIMARY KEY, item TEXT NOT "
      "NULL)\n";
  return spec;
}

std::string init_of(const Config& config, BuildContext& context, const std::string& file) {
  const TestDoubles* const doubles = TestDoubles::of(context);
  const bool runs =
      context.will_start() && !Checkup::of(context) && (!doubles || doubles->initializes(file));
  return runs ? config.text("init") : "";
}

SqliteOptions common_options(const std::string& name, const std::string& file, const Config& config,
                             BuildContext& context) {
  SqliteOptions options;
  options.name = name;
  options.file = local_path(file, context);
  options.acquire_timeout = config.duration("acquireTimeout");
  options.statements_max = static_cast<size_t>(config.integer("statements"));
  options.confined = TestDoubles::of(context) && TestDoubles::of(context)->confines();
  options.init = init_of(config, context, file);
  options.creates = context.will_start();
  options.cleans_sessions = config.flag("cleanSessions");
  if (Checkup::of(context)) {
    options.file = sqlite_copy_of(file, name, context);
    options.confined = true;
  }
  if (const auto& passed = VirtualTime::of(context.io()).passed_ms)
    options.clock = std::make_shared<SqliteClock>(passed);
  return options;
}

Result<void> make_sqlite_bean(const std::string& name, const Config& config,
                              BuildContext& context) {
  if (Result<void> loaded = load_libraries("sqlite"); !loaded) return loaded.error();
  SqliteOptions options = common_options(name, config.text("file"), config, context);
  options.synchronous = config.text("synchronous");
  options.busy_timeout = config.duration("busyTimeout");
  options.readers = static_cast<size_t>(config.integer("readers"));
  bind_database(name, make_sqlite(std::move(options), context.io(), context.clock(), context.log()),
                config, context);
  return {};
}

// Options of the JDBC data source classes, whose name implies the database.
std::vector<OptionSpec> server_source_options() {
  return {
      {.name = "serverName",
       .doc = "The server's name or address; localhost by default. Not together with url.",
       .example = "db.example.com"},
      {.name = "portNumber",
       .type = OptionType::integer,
       .doc = "The server's port.",
       .minimum = 1,
       .maximum = 65535},
      {.name = "port",
       .type = OptionType::integer,
       .doc = "The same.",
       .minimum = 1,
       .maximum = 65535},
      {.name = "databaseName", .doc = "The database.", .example = "shop"},
      {.name = "user", .doc = "The database user."},
  };
}

ConfigSpec jdbc_spec() {
  ConfigSpec spec;
  spec.name = "drom.jdbc";
  spec.title = "Data source with a JDBC url";
  spec.doc =
      "A data source whose url picks SQLite, PostgreSQL, MariaDB and MySQL, or SQL Server. The url "
      "is that of JDBC, or as SQLAlchemy, Django and Prisma write it. Use it for an application's "
      "DATABASE_URL, or to keep the bean of a Camel route file.";
  spec.options = {
      {.name = "jdbcUrl",
       .doc = "The url, as HikariCP calls it.",
       .example = "jdbc:postgresql://localhost:5432/shop"},
      {.name = "url",
       .doc = "The url, as Commons DBCP calls it.",
       .example = "jdbc:sqlite:./data/shop.db"},
      {.name = "username", .doc = "The database user (not SQLite)."},
      {.name = "password", .doc = "The password of the user (not SQLite).", .secret = true},
      {.name = "driverClassName", .doc = "The Java driver; the url alone decides here."},
      store_schema_option(),
      pooler_option(),
  };
  for (auto part : {server_source_options(), server_bean_options(), common_bean_options()})
    for (OptionSpec& option : part) spec.options.push_back(std::move(option));
  spec.foreign = {{"maximumPoolSize", "write poolSize"},
                  {"maxTotal", "write poolSize"},
                  {"connectionTimeout", "write acquireTimeout"},
                  {"maxWaitMillis", "write acquireTimeout"}};
  spec.example =
      "- beans:\n"
      "    - name: shop\n"
      "      type: com.zaxxer.hikari.HikariDataSource\n"
      "      properties:\n"
      "        jdbcUrl: jdbc:sqlite:./data/shop.db\n";
  return spec;
}

// "jdbc:postgresql://db:5432/shop" from the parts.
std::string url_of_parts(const std::string& scheme, const Config& config) {
  std::string host = config.has("serverName") ? config.text("serverName") : "localhost";
  if (host.find(':') != std::string::npos && !host.starts_with('[')) host = "[" + host + "]";
  std::string out = scheme + "//" + host;
  for (const char* port : {"portNumber", "port"})
    if (config.has(port)) {
      out += ":" + std::to_string(config.integer(port));
      break;
    }
  return out + "/" + config.text("databaseName");
}

Result<std::shared_ptr<Database>> make_jdbc(const std::string& name, const std::string& url,
                                            const Config& config, BuildContext& context) {
  const std::optional<Dialect> server = dialect_of_url(url);
  const auto is_of = [&](const char* kind) { return server && to_string(*server) == kind; };
  if (config.has("storeSchema") && !is_of("postgres"))
    return Error(ErrorKind::config, "storeSchema needs PostgreSQL",
                 "remove it, and let your migration tool ignore the tables drom_*");
  if (config.has("pooler") && !is_of("postgres"))
    return Error(ErrorKind::config, "pooler needs PostgreSQL", "remove it");
  [[maybe_unused]] const credentials::LoginOptions names{
      .user = config.has("username") ? "username" : "user",
      .url = config.has("jdbcUrl") ? "jdbcUrl" : "url"};
  if (const std::optional<std::string> file = file_of_url(url)) {
    if (config.has(credentials::kOption))
      return Error(ErrorKind::config, "SQLite has no login", "leave credentialsProvider out");
    if (Result<void> loaded = load_libraries("sqlite"); !loaded) return loaded.error();
    SqliteOptions options = common_options(name, *file, config, context);
    return make_sqlite(std::move(options), context.io(), context.clock(), context.log());
  }
#ifdef DROM_POSTGRES
  if (is_of("postgres")) {
    std::vector<std::pair<std::string, std::string>> keywords;
    for (const char* user : {"user", "username"})
      if (config.has(user)) keywords.emplace_back("user", config.text(user));
    if (config.has("password")) keywords.emplace_back("password", config.text("password"));
    return make_postgres_from(name, url, std::move(keywords), names, config, context);
  }
#endif
#ifdef DROM_MYSQL
  if (is_of("mysql")) return make_mysql_from(name, url, names, config, context);
#endif
#ifdef DROM_SQLSERVER
  if (is_of("sqlserver")) return make_sqlserver_from(name, url, names, config, context);
#endif
  // The url may hold a password, so it is not repeated here.
  return Error(ErrorKind::config, "the url of data source '" + name + "' names no known database",
               "write jdbc:postgresql://host:5432/database, jdbc:mariadb://host:3306/database or "
               "jdbc:sqlite:path",
               LoadCause::absent);
}

// `scheme` is set for a database-specific class. If it is empty, the URL decides.
Result<void> make_source(const std::string& name, const std::string& scheme, const Config& config,
                         BuildContext& context) {
  std::string url = config.has("jdbcUrl") ? config.text("jdbcUrl") : config.text("url");
  for (const char* part : {"serverName", "portNumber", "port", "databaseName"})
    if (config.has(part) && (!url.empty() || scheme.empty()))
      return Error(ErrorKind::config,
                   std::string(part) + " of data source '" + name + "' has no effect beside a url",
                   "say all in the url, as in jdbc:postgresql://host:5432/database");
  if (url.empty() && !scheme.empty()) url = url_of_parts(scheme, config);
  Result<std::shared_ptr<Database>> made = make_jdbc(name, url, config, context);
  if (!made) return made.error();
  bind_database(name, std::move(*made), config, context);
  return {};
}

Result<void> make_jdbc_bean(const std::string& name, const Config& config, BuildContext& context) {
  return make_source(name, "", config, context);
}
Result<void> make_pg_source(const std::string& name, const Config& config, BuildContext& context) {
  return make_source(name, "jdbc:postgresql:", config, context);
}
Result<void> make_mysql_source(const std::string& name, const Config& config,
                               BuildContext& context) {
  return make_source(name, "jdbc:mysql:", config, context);
}
Result<void> make_sqlserver_source(const std::string& name, const Config& config,
                                   BuildContext& context) {
  return make_source(name, "jdbc:sqlserver:", config, context);
}

constexpr const char* kSqlServerSource = "com.microsoft.sqlserver.jdbc.SQLServerDataSource";
constexpr const char* kPgSource = "org.postgresql.ds.PGSimpleDataSource";
constexpr const char* kMysqlSource = "com.mysql.cj.jdbc.MysqlDataSource";

// The spec of a driver's class, whose separate options replace a URL.
ConfigSpec source_spec(const char* type, const std::string& database) {
  ConfigSpec spec = jdbc_spec();
  spec.name = type;
  spec.title = database + " data source of a Java program";
  spec.doc = "A " + database +
             " server as the bean of a Camel route file names it: by a url, or by its parts.";
  spec.example =
      "- beans:\n"
      "    - name: shop\n"
      "      type: " +
      spec.name +
      "\n"
      "      properties: { serverName: localhost, databaseName: shop, user: app }\n";
  return spec;
}
ConfigSpec pg_source_spec() { return source_spec(kPgSource, "PostgreSQL"); }
ConfigSpec mysql_source_spec() { return source_spec(kMysqlSource, "MariaDB or MySQL"); }
ConfigSpec sqlserver_source_spec() { return source_spec(kSqlServerSource, "Microsoft SQL"); }

}  // namespace

void add_server_options(ConfigSpec& spec, const ServerBean& bean) {
  spec.options = {
      {.name = "url", .doc = bean.url_doc, .example = bean.url_example},
      {.name = "host", .doc = bean.host_doc, .example = "localhost"},
      {.name = "port",
       .type = OptionType::integer,
       .doc = "The server's port.",
       .minimum = 1,
       .maximum = 65535},
      {.name = "dbname", .doc = "The database.", .example = "shop"},
      {.name = "user", .doc = "The user of the database.", .example = "app"},
      {.name = "password",
       .doc = "The password of the user.",
       .example = bean.password_example,
       .secret = true},
  };
  for (auto part : {bean.own, server_bean_options(), common_bean_options()})
    for (OptionSpec& option : part) spec.options.push_back(std::move(option));
  spec.example = "- beans:\n    - name: orders\n      type: " + spec.name +
                 "\n      properties:\n        url: " + bean.url_example +
                 "\n        password: \"" + bean.password_example + "\"\n";
}

OptionSpec pooler_option() {
  return {
      .name = "pooler",
      .type = OptionType::boolean,
      .doc =
          "Whether a pooler can give each transaction another session of PostgreSQL. By default any proxy counts as one; set false for a proxy that keeps the session, such as Neon's direct endpoint."};
}

OptionSpec store_schema_option() {
  return {.name = "storeSchema",
          .doc =
              "PostgreSQL: a schema for the tables that only Dromedary uses, where the "
              "application's migration tool does not see them.",
          .example = "drom"};
}

void read_server_options(const std::string& name, const Config& config, BuildContext& context,
                         ServerOptions& options) {
  options.name = name;
  options.pool_size = static_cast<size_t>(config.integer("poolSize"));
  options.acquire_timeout = config.duration("acquireTimeout");
  options.connect_timeout = config.duration("connectTimeout");
  options.statement_timeout = config.duration("statementTimeout");
  options.connect_timeout_given = config.given("connectTimeout");
  options.statement_timeout_given = config.given("statementTimeout");
  options.statements_max = static_cast<size_t>(config.integer("statements"));
  options.init = init_of(config, context, "");
  options.cleans_sessions = config.flag("cleanSessions");
}

void bind_database(const std::string& name, std::shared_ptr<Database> database,
                   const Config& config, BuildContext& context) {
  context.registry().bind<Database>(name, database);
  add_source_check(context, *database, config);
  if (!Syntax::of(database->dialect()).embedded && config.given("statementTimeout"))
    dynamic_cast<Driver&>(*database).written_timeout = config.duration("statementTimeout");
  Placement& placement = Placement::of(context);
  constexpr size_t kPerShard = 5;  // with fewer connections, nested transactions starve
  if (Syntax::of(database->dialect()).embedded)
    placement.pin("the SQLite data source '" + name + "'");
  else
    placement.limit(static_cast<size_t>(config.integer("poolSize")) / kPerShard,
                    "poolSize of '" + name + "' (a thread needs 5 connections)");
  context.on_start("data source '" + name + "'", [database, name, &placement] {
    const ShardShare share = placement.share(Placement::Kind::bean, name);
    if (share.count > 1) dynamic_cast<Driver&>(*database).take_share(placement.seat(), share);
    return database->open();
  });
  context.on_stop("data source '" + name + "'", [database] { return database->close(); });
  keep_sends(name, *database, config, context);
}

BeanInfo sqlite_bean() { return {"drom.sqlite", sqlite_spec, make_sqlite_bean, {}}; }

BeanInfo jdbc_bean() {
  return {"drom.jdbc",
          jdbc_spec,
          make_jdbc_bean,
          {"com.zaxxer.hikari.HikariDataSource", "org.apache.commons.dbcp2.BasicDataSource",
           "org.sqlite.SQLiteDataSource", "org.apache.commons.dbcp.BasicDataSource",
           "org.apache.tomcat.jdbc.pool.DataSource",
           "org.springframework.jdbc.datasource.DriverManagerDataSource",
           "org.springframework.jdbc.datasource.SimpleDriverDataSource"},
          {},
          [](const Config& config) {
            const std::optional<Dialect> server =
                dialect_of_url(config.text(config.has("jdbcUrl") ? "jdbcUrl" : "url"));
            // lint: allow(dialect) a fact about our releases, and not about the database
            return server && to_string(*server) == "sqlserver";
          }};
}

void register_sql(Registry& registry) {
  registry.add(sqlite_bean());
#ifdef DROM_POSTGRES
  registry.add(postgres_bean());
#endif
#ifdef DROM_MYSQL
  registry.add(mysql_bean());
#endif
#ifdef DROM_SQLSERVER
  registry.add(sqlserver_bean());
#endif
  registry.add(BeanInfo{
      kSqlServerSource, sqlserver_source_spec, make_sqlserver_source, {}, {}, [](const Config&) {
        return true;
      }});
  registry.add(jdbc_bean());
  registry.add(BeanInfo{
      kPgSource, pg_source_spec, make_pg_source, {"org.postgresql.ds.PGPoolingDataSource"}});
  registry.add(
      BeanInfo{kMysqlSource,
               mysql_source_spec,
               make_mysql_source,
               {"org.mariadb.jdbc.MariaDbDataSource", "org.mariadb.jdbc.MariaDbPoolDataSource"}});
  // bind_database() limits them.
  for (const char* const type : {"drom.sqlite", "drom.postgres", "drom.mysql", "drom.sqlserver",
                                 "drom.jdbc", kPgSource, kMysqlSource, kSqlServerSource})
    registry.allow_copies(PartKind::bean_type, type);
}

}  // namespace drom::sql
