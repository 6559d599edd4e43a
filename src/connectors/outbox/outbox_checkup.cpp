// What `drom doctor` checks of an outbox: its tables with their rights, and in CDC mode the server,
// the publication and the slot.
#include "base/text.hpp"
#include "config/suggest.hpp"
#include "connectors/outbox/options.hpp"
#include "outbox/operate/admin.hpp"
#include "outbox/relay/standby_wait.hpp"
#include "outbox/relay/tenants/tenants.hpp"
#include "outbox/table/cdc_checkup.hpp"
#include "outbox/table/cdc_slot.hpp"
#include "outbox/table/check.hpp"
#include "outbox/table/log_sql.hpp"
#include "outbox/table/subscribers.hpp"
#include "sql/checkup/checkup.hpp"
#include "sql/checkup/policy_watch.hpp"
#include "sql/checkup/rights.hpp"
#include "sql/column.hpp"
#include "sql/dialect/catalog.hpp"
#include "sql/schemas.hpp"

namespace drom::outbox {
namespace {

using Rights = std::vector<std::string>;

void add_log_needs(const OutboxOptions& options, const std::string& table, bool writes, bool reads,
                   const sql::TableNeed& model, std::vector<sql::TableNeed>& out) {
  const std::string log = log_table(table);
  const auto need = [&](std::string name, Rights rights) -> sql::TableNeed& {
    sql::TableNeed& one = out.emplace_back(model);
    one.name = std::move(name);
    one.rights = std::move(rights);
    return one;
  };
  sql::TableNeed& main = need(log, {"SELECT"});
  if (writes) main.rights.emplace_back("INSERT");
  if (reads) main.rights.emplace_back("UPDATE");
  main.sequence = {log + "_slot", "USAGE"};
  main.ddl = log_ddl(table);
  if (options.mode == Mode::cdc && (reads || options.tableless)) {
    sql::TableNeed& published = need(log, {"SELECT"});
    published.ddl = cdc_ddl(table, options.cdc.publication);
    published.grant = "ALTER ROLE {0} REPLICATION;\n";
    published.optional = true;  // check_cdc() examines it
  }
  if (!reads) return;
  sql::TableNeed& marks = need(log + "_mark", {"SELECT", "INSERT", "TRUNCATE"});
  marks.sequence = {log + "_slot", "UPDATE"};
  for (int slot = 0; slot < kLogSlots; ++slot)
    need(log + "_" + std::to_string(slot), {"SELECT", "TRUNCATE"});
}

std::vector<sql::TableNeed> tables_of(const sql::Database& database, const RelayModes& modes,
                                      OutboxOptions options, bool reads) {
  const auto relay = modes.find({&database, options.table});
  if (!reads && !options.mode_given && relay != modes.end()) options.mode = relay->second;
  const bool log = options.mode != Mode::claim;
  const sql::Dialect dialect = database.dialect();
  std::string cure = "set createTable=true, or create it with `drom outbox init --name " +
                     options.uri.substr(options.uri.find(':') + 1);
  if (log) cure += options.mode == Mode::log ? " --mode log" : " --mode cdc";
  if (!options.subscriber.empty()) cure += " --subscriber " + options.subscriber;
  const sql::TableNeed model{"", options.create_table, cure + "`"};
  std::vector<sql::TableNeed> out;
  const auto need = [&](std::string name, Rights rights, std::string ddl) {
    out.push_back({.name = std::move(name),
                   .creates = model.creates,
                   .cure = model.cure,
                   .rights = std::move(rights),
                   .ddl = std::move(ddl)});
  };
  const Rights& all = model.rights;
  const std::string ddl = own_table_ddl(dialect, options.table);
  if (options.foreign) {
    out.push_back({options.table,
                   false,
                   "the application that writes its rows creates it; check the option `table`",
                   {"SELECT", options.sent == SentPolicy::mark ? "UPDATE" : "DELETE"}});
    if (options.sent == SentPolicy::mark && options.retention.count() > 0)
      out.back().rights.emplace_back("DELETE");
    need("drom_trouble", all, OutboxSql::of(Syntax::of(dialect)).trouble_table());
  } else if (!reads) {
    need(options.table, log ? Rights{"SELECT"} : Rights{"SELECT", "INSERT"}, ddl);
  } else if (!options.tenants) {
    need(options.table, log ? all : Rights{"SELECT", "UPDATE", "DELETE"}, ddl);
  }
  need("drom_lease", reads ? all : Rights(), sql::lease_need(database).ddl);
  if (reads && options.standbys_min > 0) out.back().grant = "GRANT pg_read_all_stats TO {0};\n";
  if (options.tenants)
    out.back().grant =
        "-- {0} also needs SELECT, UPDATE and DELETE on " + options.table + " of each tenant.\n";
  if (reads && options.sent == SentPolicy::archive) {
    const Piece<2>& like = OutboxSql::of(Syntax::of(dialect)).archive_like;
    const std::string archive = archive_table(options.table);
    need(archive, {"SELECT", "INSERT"},
         like ? like(archive, options.table)
              : "-- First create " + archive + " with `drom outbox init --uri ... --apply`.\n");
  }
  if (log) add_log_needs(options, options.table, !reads, reads, model, out);
  if (!reads || options.subscriber.empty()) return out;
  const std::string queue = subscriber_table(options.table, options.subscriber);
  const std::string placed = sql::in_store_schema(database, queue);
  need(placed, all, own_table_ddl(dialect, placed));
  if (log) add_log_needs(options, placed, true, true, model, out);
  return out;
}

async<> check_tenants(Tenants& tenants, Findings& out) {
  const Result<void> known = co_await tenants.survey();
  if (!known)
    out.error(ailment::kMissing, known.error().what, "check `tenantQuery`");
  else if (tenants.all().empty())
    out.warning(ailment::kMissing, "there is no tenant", "check `tenants` or `tenantQuery`");
  else if (!tenants.trouble().empty())
    out.warning(ailment::kMissing, tenants.trouble(), "the relay serves the others meanwhile");
  else
    out.ok("can read " + counted(tenants.all().size(), "tenant"));
  co_await tenants.close();
}

async<> check_columns(sql::Database& database, const OutboxOptions& options, Findings& out) {
  const Result<TableShape> shape =
      co_await prepare_shape(database, shape_of(options), options.sent, false);
  if (shape) {
    const Result<void> safe = co_await refuse_unsafe_table(database, *shape);
    if (!safe) out.error(ailment::kSetting, safe.error().what, safe.error().hint);
    const std::vector<Error> warnings = co_await table_warnings(database, *shape);
    for (const Error& warning : warnings)
      out.warning(ailment::kSetting, warning.what, warning.hint);
  } else if (shape.error().reason != ErrorReason::missing) {  // the check of the tables knows
    out.error(ailment::kMissing, shape.error().what, shape.error().hint);
  }
}

// It takes the right to create in the database, and the ownership of the table.
async<> check_may_publish(sql::Database& database, const OutboxOptions& options, std::string ddl,
                          Findings& out) {
  const List table(1, Value(log_table(options.table)));
  const List may = co_await sql::first_row(
      database,
      "SELECT has_database_privilege(current_database(), 'CREATE'), NOT EXISTS (SELECT 1 FROM "
      "pg_class WHERE oid = to_regclass($1::text) AND NOT pg_has_role(relowner, 'USAGE')), "
      "quote_ident(current_database()), quote_ident(current_user)",
      table);
  if (may.empty()) co_return;
  const std::string user = may[3].to_text();
  const std::string start =
      "the start creates publication " + options.cdc.publication + ", but " + user;
  if (may[1] == Value(false))
    out.error(ailment::kRights, start + " does not own its table", "let the owner run: " + ddl);
  else if (may[0] == Value(false))
    out.error(ailment::kRights, start + " may not",
              "GRANT CREATE ON DATABASE " + may[2].to_text() + " TO " + user);
}

async<> check_cdc(sql::Database& database, const OutboxOptions& options, Findings& out) {
  const List facts = co_await check_cdc_server(database, "mode=cdc", out);
  if (facts.empty()) co_return;
  const std::string slot =
      options.cdc.slot.empty() ? default_slot(facts, options.table) : options.cdc.slot;
  co_await check_slot(database, slot, out);
  const Result<void> published =
      co_await prepare_publication(database, options.table, options.cdc.publication, false);
  if (!published && options.create_table && published.error().reason == ErrorReason::missing) {
    co_await check_may_publish(database, options, published.error().hint, out);
  } else if (!published) {
    out.error(ailment::kMissing, published.error().what, published.error().hint);
  }
}

// What a reader of the log asks first. A managed service can refuse these functions.
async<> check_log_functions(sql::Database& database, Findings& out) {
  const Result<sql::Rows> answer = co_await database.execute(
      "SELECT " + std::string(kServerHistory) + ", pg_current_snapshot()::text", List());
  if (!answer)
    out.error(ailment::kSetting, "the log cannot be read here: " + answer.error().what,
              "use mode=claim, which needs only plain SQL");
}

async<> check_standbys(sql::Database& database, int64_t wanted, Findings& out) {
  const Result<int64_t> found = co_await count_standbys(database);
  if (!found)
    out.error(ailment::kSetting, found.error().what, found.error().hint);
  else if (*found < wanted)
    out.error(ailment::kSetting,
              "no event is sent: minStandbys is " + std::to_string(wanted) + ", and " +
                  std::to_string(*found) + " standbys stream",
              "see pg_stat_replication");
}

// Finds a name that the writer and the route spell differently.
async<> check_unread(sql::Database& database, const RelayModes& ours, Findings& out) {
  // Of an embedded database the checks see only the tables, not their rows.
  const bool has_rows = !sql::Syntax::of(database.dialect()).embedded;
  const auto names = co_await sql::table_suffixes(database, "outbox_");
  if (!names) co_return;
  for (const std::string& name : *names) {
    const std::string table = "outbox_" + name;
    // The log, the archive and the subscribers of a table begin with its name.
    const auto is_ours = [&](const auto& one) {
      return (table + "_").starts_with(one.first.second + "_");
    };
    if (std::ranges::any_of(ours, is_ours)) continue;
    Result<bool> read = std::ranges::none_of(ours, [&](const auto& one) {
      return near_candidate(table, {one.first.second}) != nullptr;
    });
    if (has_rows) {
      const Result<Backlog> waiting = co_await backlog(database, own_shape(table));
      if (!waiting || waiting->due == 0) continue;
      read = co_await has_relay(database, table);
    }
    if (read && !*read)
      out.warning(ailment::kSetting,
                  (has_rows ? "events wait in " : "the database also has ") + table +
                      ", which no relay reads",
                  "check the name after outbox: against the table that the application writes");
  }
}

async<> examine_outbox(BuildContext& context, OutboxServices services, OutboxOptions options,
                       bool reads, Findings& out) {
  sql::Database& database = services.database;
  const auto relay = services.modes->find({&database, options.table});
  if (!reads) follow_relay(services, options);
  const auto tables =
      sql::table_check(context, database, tables_of(database, *services.modes, options, reads));
  co_await tables(out);
  if (services.tenants) co_return co_await check_tenants(*services.tenants, out);
  if (out.problems.empty()) co_await check_columns(database, options, out);
  const auto first = services.modes->lower_bound({&database, ""});
  if (reads && relay == first) co_await check_unread(database, *services.modes, out);
  if (reads && options.mode != Mode::claim && sql::Syntax::of(database.dialect()).replicates)
    co_await check_log_functions(database, out);
  if (reads && options.standbys_min > 0)
    co_await check_standbys(database, options.standbys_min, out);
  if (options.mode == Mode::cdc && (reads || options.tableless))
    co_await check_cdc(database, options, out);
}

// `surveys`: no relay lists the tenants.
async<std::vector<sql::ListedTable>> tenant_tables(Tenants& tenants, bool surveys) {
  if (surveys) {
    [[maybe_unused]] const Result<void> reported_by_their_store = co_await tenants.survey();
  }
  std::vector<sql::ListedTable> out;
  for (const auto& [name, tenant] : tenants.all())
    if (tenant->unreadable.empty())
      out.push_back({tenant->own, tenant->own ? name : "", {tenant->shape.table}});
  co_return out;
}

}  // namespace

void watch_relay_tables(BuildContext& context, const OutboxServices& services,
                        const OutboxOptions& options) {
  sql::Database& database = services.database;
  sql::watch_policies(context, database, tables_of(database, *services.modes, options, true));
  if (!services.tenants) return;
  const bool surveys = !context.will_start() || Checkup::of(context);
  sql::watch_policies(context, database,
                      std::bind_front(tenant_tables, std::ref(*services.tenants), surveys));
}

DoctorCheck outbox_check(BuildContext& context, const OutboxServices& services,
                         const OutboxOptions& options, EndpointUse use) {
  if (use == EndpointUse::computed) return {};
  const bool reads = use == EndpointUse::source;
  sql::promise_tables(context, services.database, [services, options, reads] {
    return tables_of(services.database, *services.modes, options, reads);
  });
  return sql::database_check(services.database, std::bind_front(examine_outbox, std::ref(context),
                                                                services, options, reads));
}

}  // namespace drom::outbox
