#include "outbox/table/cdc_slot.hpp"

#include <algorithm>

#include "base/error_reason.hpp"
#include "outbox/table/log_sql.hpp"
#include "outbox/table/visible_commits.hpp"
#include "sql/tokens.hpp"

namespace drom::outbox {
namespace {

constexpr size_t kSlotNameMax = 63;
constexpr int kCreationLooksMax = 30;

bool is_set(const Value& value) { return value.to_bool().value_or(false); }

// The server lists such a slot already, but it will not stream what commits before its completion.
bool is_being_created(const SlotState& slot) {
  return slot.active_pid != 0 && slot.confirmed == 0 && !slot.foreign;
}

constexpr const char* kServer =
    "SELECT current_setting('wal_level'), current_database(), pg_is_in_recovery(), "
    "EXISTS (SELECT 1 FROM pg_roles WHERE rolname = current_user AND (rolreplication OR rolsuper)) "
    "OR EXISTS (SELECT 1 FROM pg_roles WHERE rolname = 'rds_replication' AND pg_has_role(oid, "
    "'member')), current_user::text, current_setting('server_version_num')::integer, "
    "current_setting('synchronous_standby_names'), (SELECT string_agg(rolname, ' ') FROM pg_roles "
    "WHERE rolname ~ 'superuser$|_admin$')";

// A managed service is known by a role that it creates, and allows no ALTER SYSTEM.
struct Cures {
  std::string_view role;
  const char* wal_level;
  const char* right = "ALTER ROLE {0} REPLICATION";
};
constexpr Cures kOwnServer{"", "ALTER SYSTEM SET wal_level = logical and restart the server"};
constexpr Cures kServices[] = {
    {"rds_superuser", "set rds.logical_replication = 1 in the parameter group and reboot",
     "GRANT rds_replication TO {0}"},
    {"cloudsqlsuperuser", "switch the flag cloudsql.logical_decoding on and restart the instance"},
    {"azure_pg_admin", "set the server parameter wal_level to logical and restart the server"},
    {"neon_superuser", "enable logical replication in the settings of the project",
     "connect with a role that was made by Neon's console, CLI or API"},
    {"supabase_admin", "ask Supabase's support to set wal_level = logical",
     "connect as postgres, or as a role made by CREATE ROLE ... LOGIN REPLICATION"},
    {"pscale_superuser", "set wal_level to logical in the parameters of the cluster",
     "connect with a role that PlanetScale allows to replicate"}};

const Cures& cures_for(std::string_view roles) {
  for (const Cures& service : kServices)
    if (sql::is_one_of(service.role, roles)) return service;
  return kOwnServer;
}

constexpr const char* kPublication =
    "SELECT p.pubinsert, p.pubviaroot, p.puballtables OR EXISTS (SELECT 1 FROM pg_publication_rel "
    "AS r WHERE r.prpubid = p.oid AND r.prrelid = to_regclass($2::text)) FROM pg_publication AS p "
    "WHERE p.pubname = $1::text";

}  // namespace

std::string slot_text(std::string_view text) {
  std::string out;
  for (const char c : text.substr(0, kSlotNameMax)) {
    const bool upper = c >= 'A' && c <= 'Z';
    const bool good = (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9');
    out += upper ? static_cast<char>(c - 'A' + 'a') : good ? c : '_';
  }
  return out;
}

std::vector<Error> cdc_server_problems(const List& row, const std::string& reader) {
  const bool can_poll = reader == "mode=cdc";
  const Cures& cures = cures_for(row[7].raw());
  std::vector<Error> out;
  if (row[0].raw() != "logical")
    out.emplace_back(
        ErrorKind::config,
        reader + " needs wal_level=logical, and this server has wal_level=" + row[0].to_text(),
        std::string(cures.wal_level) + (can_poll ? ", or use mode=log, which needs neither" : ""));
  if (row[5].to_int().value_or(0) < 140'000)
    out.emplace_back(ErrorKind::config, reader + " needs PostgreSQL 14 or later",
                     can_poll ? "use mode=log, which works from 13 on" : "upgrade the server");
  if (is_set(row[2]))
    out.emplace_back(ErrorKind::config, reader + " needs the primary, and this server is a standby",
                     "connect to the primary (target_session_attrs=read-write)");
  if (!is_set(row[3]))
    out.emplace_back(
        ErrorKind::config,
        reader + " needs the right to replicate, which user " + row[4].to_text() + " does not have",
        sql::fill_arguments(cures.right, {row[4].to_text()}));
  return out;
}

std::optional<Error> cdc_server_warning(const List& facts) {
  if (!facts[6].raw().contains('*')) return std::nullopt;
  return Error(ErrorKind::config,
               "the * in synchronous_standby_names also matches the stream of mode=cdc: commits "
               "can wait for this relay instead of a standby, and hang",
               "list the standbys there by their application_name");
}

async<Result<List>> read_cdc_server(sql::Database& database) {
  Result<sql::Rows> server = co_await database.execute(kServer, List());
  if (!server) co_return std::move(server.error());
  co_return std::move(server->rows.at(0));
}

std::string default_slot(const List& facts, const std::string& table) {
  return slot_text("drom_" + facts[1].to_text() + "_" + table);
}

std::string publication_name(std::string_view table) {
  return slot_text("drom_" + std::string(table));
}

Result<std::string> checked_slot(std::string_view name) {
  if (!name.empty() && name.size() <= kSlotNameMax && slot_text(name) == name)
    return std::string(name);
  return Error(ErrorKind::config,
               "'" + std::string(name) + "' cannot name a replication slot or publication",
               "use lower-case letters, digits and underscores, at most 63");
}

std::string cdc_ddl(std::string_view table, std::string_view publication) {
  return "CREATE PUBLICATION " + std::string(publication) + " FOR TABLE " + log_table(table) +
         " WITH (publish = 'insert', publish_via_partition_root = true);\n";
}

std::string publication_held_sql() {
  // A row's xmin has only the low 32 bits of its transaction id.
  const auto unchanged = [](const std::string& row) {
    return "pg_visible_in_snapshot(greatest(1, n.xid - ((n.xid - " + row +
           ".xmin::text::bigint) & 4294967295))::text::xid8, nullif($3::text, '')::pg_snapshot)";
  };
  return "EXISTS (SELECT 1 FROM (SELECT pg_snapshot_xmax(pg_current_snapshot())::text::bigint AS "
         "xid) AS n, pg_publication AS p LEFT JOIN pg_publication_rel AS r ON r.prpubid = p.oid "
         "AND r.prrelid = to_regclass($2::text) WHERE p.pubname = $1::text AND p.pubinsert AND "
         "p.pubviaroot AND " +
         unchanged("p") + " AND (p.puballtables OR r.oid IS NOT NULL AND " + unchanged("r") + "))";
}

async<Result<void>> prepare_cdc(sql::Database& database, std::string table, std::string publication,
                                std::string* slot, bool create) {
  const Result<List> facts = co_await read_cdc_server(database);
  if (!facts) co_return facts.error();
  const std::vector<Error> problems = cdc_server_problems(*facts, "mode=cdc");
  if (!problems.empty()) co_return problems.front();
  if (slot->empty()) *slot = default_slot(*facts, table);
  co_return co_await prepare_publication(database, std::move(table), std::move(publication),
                                         create);
}

async<Result<void>> prepare_publication(sql::Database& database, std::string table,
                                        std::string publication, bool create) {
  for (int attempt = 0;; ++attempt) {
    List params;
    params.push_back(publication);
    params.push_back(log_table(table));
    Result<sql::Rows> found = co_await database.execute(kPublication, std::move(params));
    if (!found) co_return std::move(found.error());
    if (!found->rows.empty()) {
      const List& row = found->rows[0];
      if (is_set(row[0]) && is_set(row[1]) && is_set(row[2])) co_return Result<void>();
      co_return Error(
          ErrorKind::config,
          "publication " + publication + " does not tell what is inserted into " + log_table(table),
          "if it is that of another schema's outbox, name this table with its schema; else, in one transaction: "
          "DROP PUBLICATION " +
              publication + "; " + cdc_ddl(table, publication));
    }
    if (!create || attempt > 0)
      co_return with_reason(
          ErrorReason::missing,
          Error(ErrorKind::config, "publication " + publication + " does not exist",
                cdc_ddl(table, publication)));
    Result<void> created = co_await database.script(cdc_ddl(table, publication));
    // Another process may have been faster (duplicate_object).
    if (!created && created.error().type != "42710") {
      created.error().hint = "let an owner of the database run: " + cdc_ddl(table, publication);
      co_return created;
    }
  }
}

async<Result<sql::Lsn>> read_log_end(sql::Database& database) {
  const Result<sql::Rows> end =
      co_await database.execute("SELECT pg_current_wal_insert_lsn()::text", List());
  if (!end) co_return end.error();
  co_return sql::parse_lsn(end->rows.at(0).at(0).raw()).value_or(0);
}

async<Result<std::optional<SlotState>>> slot_state(sql::Database& database, std::string slot) {
  using Out = Result<std::optional<SlotState>>;
  List params;
  params.push_back(std::move(slot));
  Result<sql::Rows> rows = co_await database.execute(
      "SELECT wal_status IS NOT DISTINCT FROM 'lost' OR restart_lsn IS NULL, plugin IS DISTINCT FROM 'pgoutput' "
      "OR database <> current_database(), confirmed_flush_lsn::text, active_pid, "
      "pg_wal_lsn_diff(pg_current_wal_insert_lsn(), restart_lsn)::bigint, pg_wal_lsn_diff(pg_current_wal_insert_lsn(), "
      "confirmed_flush_lsn)::bigint, confirmed_flush_lsn IS NOT NULL AND active_pid IN (SELECT pid FROM pg_stat_replication) "
      "FROM pg_replication_slots WHERE slot_name = $1::text",
      std::move(params));
  if (!rows) co_return std::move(rows.error());
  if (rows->rows.empty()) co_return Out(std::nullopt);
  const List& row = rows->rows[0];
  SlotState out;
  out.lost = is_set(row[0]);
  out.foreign = is_set(row[1]);
  out.confirmed = sql::parse_lsn(row[2].to_text()).value_or(0);
  out.active_pid = row[3].to_int().value_or(0);
  out.lag = row[4].to_int().value_or(0);
  out.behind = row[5].to_int().value_or(0);
  out.streamed = is_set(row[6]);
  co_return Out(out);
}

Error slot_in_use(const std::string& name, const SlotState& slot) {
  const std::string process = "process " + std::to_string(slot.active_pid) + " of the server ";
  if (slot.streamed)
    return Error(ErrorKind::transient, process + "reads replication slot " + name,
                 "stop the program whose slot it is, or give this route a slot of its own");
  if (is_being_created(slot))
    return Error(ErrorKind::transient, process + "is creating replication slot " + name,
                 "it waits for the open transactions, which pg_stat_activity lists");
  return Error(ErrorKind::transient, process + "runs a statement on replication slot " + name,
               "the route goes on after that statement, which pg_stat_activity shows");
}

async<Result<void>> create_slot(sql::Database& database, std::string slot, bool fails_over,
                                std::optional<milliseconds> limit) {
  std::vector<sql::Command> commands;
  if (limit)
    commands.push_back({"SELECT set_config('statement_timeout', $1::text, true)",
                        {std::to_string(limit->count())}});
  std::string text = "SELECT pg_create_logical_replication_slot($1::name, 'pgoutput'";
  text += fails_over ? ", failover => true)::text" : ")::text";
  commands.push_back({std::move(text), {std::move(slot)}});
  Result<std::vector<sql::Rows>> made = co_await database.execute_all(std::move(commands));
  if (made) co_return Result<void>();
  if (made.error().type == "57014")  // query_canceled
    made.error().hint =
        "a new replication slot waits for the open write transactions of the server, which pg_stat_activity lists";
  co_return std::move(made.error());
}

async<Result<void>> require_slot(sql::Database& database, std::string slot,
                                 std::optional<milliseconds> limit) {
  for (int looks = 0;; ++looks) {
    const Result<std::optional<SlotState>> found = co_await slot_state(database, slot);
    if (!found) co_return found.error();
    const std::optional<SlotState>& state = *found;
    if (!state) {
      const Result<void> made = co_await create_slot(database, slot, false, limit);
      // Another process may have been faster (duplicate_object).
      if (made || made.error().type != "42710") co_return made;
      continue;
    }
    if (!is_being_created(*state)) co_return Result<void>();
    if (looks >= (limit ? *limit / milliseconds(100) : kCreationLooksMax))
      co_return slot_in_use(slot, *state);
    const Result<sql::Rows> slept = co_await database.execute("SELECT FROM pg_sleep(0.1)", List());
    if (!slept) co_return slept.error();
  }
}

async<Result<void>> run_guarded(sql::Database& database, sql::Command guard,
                                std::vector<sql::Command> commands) {
  commands.insert(commands.begin(), std::move(guard));
  const Result<std::vector<sql::Rows>> done = co_await database.execute_all(std::move(commands));
  if (!done) co_return done.error();
  co_return Result<void>();
}

async<Result<void>> end_reader(sql::Database& database, Log& log, std::string uri,
                               sql::Command guard, int64_t pid) {
  const std::string process = "process " + std::to_string(pid) + " of the server";
  std::vector<sql::Command> commands;
  commands.push_back(
      {"SELECT pg_terminate_backend(active_pid) FROM pg_replication_slots WHERE active_pid = $1::integer",
       {pid}});
  Result<void> done = co_await run_guarded(database, std::move(guard), std::move(commands));
  if (done) log.info(uri, "has ended " + process + ", which streamed this route's slot");
  if (!done && done.error().type == "42501") {
    done.error().what.insert(0, process + " streams this route's slot, and cannot be ended: ");
    done.error().hint = "let a superuser run SELECT pg_terminate_backend(" + std::to_string(pid) +
                        "); and give all processes of the route one role";
  }
  co_return done;
}

async<Result<void>> drop_slot(sql::Database& database, sql::Command guard, std::string slot) {
  return run_guarded(
      database, std::move(guard),
      {sql::Command{"SELECT pg_drop_replication_slot($1::name)::text", {std::move(slot)}}});
}

async<Result<void>> open_stream(sql::Database& database, Clock& clock, SlotReader& reader,
                                std::string slot, std::string publication, sql::WalContent content,
                                std::unique_ptr<sql::ReplicationStream>& out) {
  Result<std::unique_ptr<sql::ReplicationStream>> stream = co_await database.replicate();
  if (!stream) co_return stream.error();
  Result<void> done = co_await (*stream)->start(slot, std::move(publication), content);
  if (!done) co_return done;
  const Result<std::optional<SlotState>> held = co_await slot_state(database, std::move(slot));
  if (!held) co_return held.error();
  done = reader.opened(*held);
  if (done) out = only_visible_commits(std::move(*stream), database, clock);
  co_return done;
}

}  // namespace drom::outbox
