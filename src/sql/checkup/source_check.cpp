#include <unistd.h>

#include <filesystem>

#include "sql/checkup/rights.hpp"
#include "sql/column.hpp"
#include "sql/driver.hpp"
#include "sql/sqlite/sqlite_schema.hpp"

namespace drom::sql {
namespace {

constexpr milliseconds kSkewMax{5000};
constexpr int64_t kIdleSlotBytesMax = int64_t{1} << 30;

// Version, user, time zone, whether it is read-only, whether commits are durable, the connections
// that the user can have.
constexpr const char* kPostgresFacts =
    "SELECT 'PostgreSQL ' || split_part(current_setting('server_version'), ' ', 1), "
    "current_user::text, current_setting('TimeZone'), current_setting('transaction_read_only') = "
    "'on', current_setting('synchronous_commit') <> 'off', least(current_setting("
    "'max_connections')::integer, (SELECT nullif(rolconnlimit, -1) FROM pg_roles WHERE rolname = "
    "session_user AND NOT rolsuper))";
constexpr const char* kMysqlFacts =
    "SELECT concat(if(version() LIKE '%MariaDB%', 'MariaDB ', 'MySQL '), substring_index(version(), "
    "'-', 1)), current_user(), if(@@global.time_zone = 'SYSTEM', @@system_time_zone, "
    "@@global.time_zone), @@read_only NOT IN ('0', 'OFF'), @@innodb_flush_log_at_trx_commit NOT IN "
    "(0, 2), cast(least(@@max_connections, coalesce(nullif(@@max_user_connections, 0), "
    "@@max_connections)) AS signed)";

struct ExaminedSource {
  Database& database;
  Clock& clock;
  const Promised& promised;
  int64_t pool_size;
};

async<> check_clock(const ExaminedSource& source, Findings& out) {
  const std::string query = "SELECT " + Syntax::of(source.database.dialect()).now_ms();
  const WallTime before = source.clock.wall();
  const List row = co_await first_row(source.database, query);
  if (row.empty()) co_return;
  const WallTime there{milliseconds(integer(row[0]))};
  const auto skew = std::max(before - there, there - source.clock.wall());
  if (skew < kSkewMax) co_return;
  out.warning(ailment::kClock,
              "its clock is " + drom::to_string(std::chrono::floor<std::chrono::seconds>(skew)) +
                  (there < before ? " behind" : " ahead of") + " that of this machine",
              "run NTP on both: schedules, signatures and tokens go by this machine's clock, and "
              "delays and leases by the server's");
}

async<> check_postgres(Database& database, Findings& out) {
  if (dynamic_cast<Driver&>(database).behind_pooler()) {
    const Command nothing{"SELECT 1", {}};
    const Result<Rows> in_transaction = co_await explain_only(database, nothing);
    if (in_transaction)
      out.ok("through a connection pooler: no prepared statements, and relays poll");
    else
      out.error(ailment::kSetting,
                "the pooler refuses a transaction: " + in_transaction.error().what,
                "set pool_mode to transaction or session");
  }
  const List limit(1, Value(kIdleSlotBytesMax));
  const List slot = co_await first_row(
      database,
      "SELECT slot_name::text, pg_size_pretty(kept) FROM pg_replication_slots, pg_wal_lsn_diff("
      "pg_current_wal_lsn(), restart_lsn) AS kept WHERE NOT active AND kept > $1::bigint ORDER BY "
      "kept DESC",
      limit);
  if (!slot.empty())
    out.warning(ailment::kSetting,
                "the replication slot " + slot[0].to_text() + " has no reader and retains " +
                    slot[1].to_text() + " of write-ahead log",
                "start its reader, or if it has none: SELECT pg_drop_replication_slot('" +
                    slot[0].to_text() + "')");
}

// libpq gives no code for a refused login, and the engine waits for it as for an outage.
Error with_login_cure(Error error) {
  for (const auto& [words, cure] :
       {std::pair{"pg_hba.conf",
                  "add a line for this host and user to pg_hba.conf, or change sslmode"},
        {"password", "check the user and the password"},
        {"role \"", "correct the user, or CREATE ROLE it with LOGIN"},
        {"database \"", "correct the name of the database, or create it and GRANT CONNECT on it"},
        {"certificate",
         "name the server's authority with sslrootcert, and its host as in the certificate"},
        {"SSL", "switch TLS on at the server, or change sslmode"}})
    if (error.what.find(words) != std::string::npos &&
        error.what.find("too many") == std::string::npos)
      return {ErrorKind::denied, error.what, cure};
  return error;
}

async<> examine_server_source(ExaminedSource source, Findings& out) {
  Database& database = source.database;
  const bool postgres = database.dialect() == Dialect::postgres;
  const Result<void> opened = co_await database.open();
  if (!opened)
    co_return out.cannot_connect(postgres ? with_login_cure(opened.error()) : opened.error());
  const List facts = co_await first_row(database, postgres ? kPostgresFacts : kMysqlFacts);
  if (facts.empty()) {
    out.skip("the server does not show its settings");
  } else {
    out.ok(facts[0].to_text() + " as " + facts[1].to_text() + ", time zone " + facts[2].to_text());
    if (facts[3].to_bool().value_or(false))
      out.warning(ailment::kSetting, "the server is read-only, so routes can only query it",
                  "connect to the primary");
    if (!facts[4].to_bool().value_or(true))
      out.warning(
          ailment::kSetting, "a crash of the server can undo commits that it has confirmed",
          postgres ? "set synchronous_commit = on" : "set innodb_flush_log_at_trx_commit = 1");
    if (integer(facts[5]) < source.pool_size && !dynamic_cast<Driver&>(database).behind_pooler())
      out.warning(ailment::kSetting,
                  "poolSize is " + std::to_string(source.pool_size) +
                      ", but the user can have only " + facts[5].to_text() + " connections",
                  "lower poolSize, or raise the limit of the server or the user");
  }
  co_await check_clock(source, out);
  if (postgres) co_await check_postgres(database, out);
  // IF NOT EXISTS needs the right too. A schema in the script can have other rights.
  const Promised& promised = source.promised;
  if (promised.init_has("CREATE") && promised.init_has("TABLE") &&
      promised.init.find('.') == std::string::npos)
    co_await check_may_create(database, "drom_doctor", "`init` has CREATE TABLE", out);
}

void check_sqlite_file(const std::string& file, Findings& out) {
  check_folder(std::filesystem::path(file).parent_path(), true, true, out);
  for (const char* const suffix : {"", "-wal", "-shm"}) {
    const std::string name = file + suffix;
    if (::access(name.c_str(), F_OK) == 0 && ::access(name.c_str(), R_OK | W_OK) != 0)
      out.error(ailment::kRights,
                "user " + std::to_string(::getuid()) + " cannot write '" + name + "'",
                "give the file to that user with chown");
  }
}

async<> examine_sqlite_source(ExaminedSource source, Findings& out) {
  std::error_code ignored;
  const bool exists = std::filesystem::exists(source.promised.file, ignored);
  if (!source.promised.file.empty()) check_sqlite_file(source.promised.file, out);
  const Result<std::vector<std::string>> schema =
      exists ? read_sqlite_schema(source.promised.file) : std::vector<std::string>();
  Result<void> ready = co_await source.database.open();
  if (!schema) ready = schema.error();
  if (!ready) {
    out.server_failed = true;
    co_return out.error(ailment::kConnection, ready.error().what, ready.error().hint);
  }
  for (const std::string& definition : *schema) {
    ready = co_await source.database.script(definition);
    if (!ready) out.skip("a part of the schema: " + ready.error().what);
  }
  if (!source.promised.init.empty()) {
    ready = co_await source.database.script(source.promised.init);
    // The copy has no rows, which a foreign key can miss.
    if (!ready && (!exists || ready.error().type == "SQLITE_ERROR"))
      out.error(ailment::kMissing, "`init` fails: " + ready.error().what,
                "it runs at every start, so it must also work on the tables that it has made");
  }
  if (!out.problems.empty()) co_return;
  out.ok(source.promised.file.empty()
             ? "SQLite in memory"
             : (exists ? "can use " : "the start creates ") + source.promised.file);
}

}  // namespace

DoctorCheck database_check(const Database& database, std::function<async<>(Findings&)> run,
                           std::string subject, Location where) {
  return {"sql " + database.name(), std::move(run), std::move(subject), std::move(where)};
}

std::string sqlite_copy_of(const std::string& file, const std::string& name,
                           BuildContext& context) {
  std::string in_memory = ":memory:";
  if (file != in_memory) Promised::of(context, name).file = file;
  return in_memory;
}

void add_source_check(BuildContext& context, Database& database, const Config& config) {
  if (!Checkup::of(context)) return;
  Promised& promised = Promised::of(context, database.name());
  promised.init = config.text("init");
  const bool sqlite = database.dialect() == Dialect::sqlite;
  const ExaminedSource source{database, context.clock(), promised,
                              sqlite ? 0 : config.integer("poolSize")};
  add_check(
      context,
      database_check(
          database, std::bind_front(sqlite ? examine_sqlite_source : examine_server_source, source),
          "data source '" + database.name() + "'", config.where()));
}

}  // namespace drom::sql
