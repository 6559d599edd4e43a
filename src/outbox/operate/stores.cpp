#include "outbox/operate/stores.hpp"

#include <algorithm>
#include <set>

#include "outbox/operate/outbox_work.hpp"
#include "outbox/table/check.hpp"
#include "outbox/table/log_sql.hpp"
#include "outbox/table/subscribers.hpp"
#include "sql/dialect/catalog.hpp"

namespace drom::outbox {
namespace {

using Stores = work::WorkBoard::Stores;

constexpr milliseconds kFoundFor{5000};
constexpr std::string_view kTablePrefix = "outbox_";

struct Outbox {
  KnownOutbox known;
  std::vector<KnownReader> readers{};
  bool sends = false;

  const KnownReader* reader(const std::string& subscriber) const {
    const auto at = std::ranges::find(readers, subscriber, &KnownReader::subscriber);
    return at == readers.end() ? nullptr : &*at;
  }
};

// The outboxes of an engine's endpoints in each database, by table.
using Outboxes = std::map<std::string, Outbox>;
struct EngineOutboxes {
  std::map<const sql::Database*, Outboxes> all;
};

Outboxes& outboxes_in(Lifetime& engine, const sql::Database& database) {
  return engine.shared<EngineOutboxes>(std::make_shared<EngineOutboxes>).all[&database];
}

bool has_name(const Outboxes& outboxes, const std::string& name) {
  return std::ranges::any_of(outboxes,
                             [&](const auto& one) { return one.second.known.name == name; });
}

Outbox& enter(Outboxes& outboxes, KnownOutbox known) {
  const std::string table = known.shape.table;
  if (has_name(outboxes, known.name)) known.name = table;
  return outboxes.try_emplace(table, Outbox{std::move(known)}).first->second;
}

struct Remembered {
  Clock& clock;
  work::WorkBoard::Finder find;
  std::optional<SteadyTime> until{};
  Stores stores{};
};

async<Result<Stores>> recall_stores(std::shared_ptr<Remembered> memory) {
  if (memory->until && memory->clock.steady() < *memory->until) co_return memory->stores;
  Result<Stores> found = co_await memory->find();
  if (!found) co_return found;
  memory->stores = *found;
  // Tables that are missing are usually made a moment later.
  if (!found->empty()) memory->until = memory->clock.steady() + kFoundFor;
  co_return found;
}

void add_finder(Lifetime& engine, Clock& clock, std::string name, work::WorkBoard::Finder find) {
  auto memory = std::make_shared<Remembered>(Remembered{clock, std::move(find)});
  work::WorkBoard::of(engine).add(std::move(name), [memory] { return recall_stores(memory); });
}

async<Result<bool>> has_log(sql::Database& database, std::string table) {
  if (!Syntax::of(database.dialect()).replicates) co_return false;
  co_return co_await sql::table_exists(database, log_table(table) + "_mark", table);
}

// The catalogue of MySQL also hides a table for which the login has no grant.
async<Result<bool>> is_created(sql::Database& database, std::string table) {
  const Syntax& syntax = Syntax::of(database.dialect());
  Result<bool> there = co_await sql::table_exists(database, table);
  if (!there || *there || !syntax.catalog.no_such_table) co_return there;
  sql::Command command{"SELECT 1 FROM " + table + " WHERE 1 = 0", {}};
  const Result<sql::Rows> probe = co_await database.run(std::move(command));
  if (!probe && probe.error().type != syntax.catalog.no_such_table()) co_return probe.error();
  co_return probe.ok();
}

void take_reader(const KnownReader* reader, WorkTable& table) {
  if (!reader) return;
  table.target = reader->route;
  table.shape.ordering = reader->ordering;
  table.sent = reader->sent;
  table.retention = reader->retention;
}

async<Result<Stores>> stores_of(sql::Database& database, Clock& clock, Outbox outbox) {
  WorkTable main{outbox.known.shape, outbox.known.name};
  const std::string table = main.shape.table;
  if (main.shape.foreign()) {
    Result<TableShape> shape =
        co_await prepare_shape(database, main.shape, SentPolicy::remove, false);
    if (!shape) co_return std::move(shape.error());
    main.shape = std::move(*shape);
    if (outbox.known.trace_column) main.trace = main.shape.extras.at(*outbox.known.trace_column);
  } else {
    const Result<bool> there = co_await is_created(database, table);
    if (!there) co_return there.error();
    if (!*there) co_return Stores();
    Result<std::vector<std::string>> names = co_await subscribers(database, table);
    if (!names) co_return std::move(names.error());
    // Beside a relay without a name, only registered tables get copies.
    if (outbox.reader("") && !names->empty()) {
      const auto fed = co_await subscriber_tables(database, table, Listing::registered);
      if (!fed) co_return fed.error();
      std::erase_if(*names, [&](const std::string& name) {
        return std::ranges::count(*fed, subscriber_table(table, name)) == 0;
      });
    }
    main.subscribers = std::move(*names);
  }
  // The first subscriber's options apply to the outbox itself.
  take_reader(outbox.readers.empty() ? nullptr : &outbox.readers.front(), main);
  if (!outbox.reader("")) main.target.clear();
  main.sends = outbox.sends;
  main.add_counts = outbox.known.add_counts;
  main.slot = outbox.known.slot;
  main.publication = outbox.known.publication;
  std::vector<WorkTable> tables{main};
  for (const std::string& name : main.subscribers) {
    tables.push_back({own_shape(subscriber_table(table, name)), main.name + "." + name, true});
    take_reader(outbox.reader(name), tables.back());
  }
  Stores out;
  for (WorkTable& one : tables) {
    const Result<bool> logged = co_await has_log(database, one.shape.table);
    if (!logged) co_return logged.error();
    one.logged = *logged && !one.shape.foreign();
    out.push_back(std::make_shared<OutboxWork>(database, clock, std::move(one)));
  }
  co_return out;
}

// Tables with the default prefix, and those that a relay has had a lease of.
async<Result<std::set<std::string>>> candidate_tables(sql::Database& database) {
  std::string prefix(kTablePrefix), leases = "drom_lease";
  Result<std::vector<std::string>> names = co_await sql::table_suffixes(database, prefix);
  if (!names) co_return std::move(names.error());
  std::set<std::string> out;
  for (const std::string& name : *names) out.insert(prefix + name);
  const Result<bool> leased = co_await sql::table_exists(database, std::move(leases));
  if (!leased) co_return leased.error();
  if (*leased) {
    names = co_await lease_resources(database, std::string());
    if (!names) co_return std::move(names.error());
    // A lease has the spelling of the route, and the catalogue that of the database.
    for (const std::string& name : *names) {
      if (Syntax::of(database.dialect()).catalog.ignores_case)
        std::erase_if(out, [&](const std::string& other) { return iequals(other, name); });
      out.insert(name);
    }
  }
  std::erase_if(out, [](const std::string& name) { return !checked_table(name); });
  co_return out;
}

bool is_own_outbox(const sql::CatalogTable& table) {
  return table.find("payload_bytes") && table.find("bucket") && table.find("next_attempt_at") &&
         table.find("sent_at") && table.find("event_id") && !table.find("drom_archived_at");
}

async<Result<Stores>> stores_among(sql::Database& database, Clock& clock, Outboxes known,
                                   std::set<std::string> tables) {
  Stores out;
  std::vector<std::string> queues;  // they sort after their outbox
  for (const std::string& table : tables) {
    const auto is_it = [&](const std::string& queue) { return iequals(queue, table); };
    if (std::ranges::any_of(queues, is_it)) continue;
    const Result<sql::CatalogTable> catalog = co_await sql::read_catalog(database, table);
    if (!catalog) co_return catalog.error();
    if (!is_own_outbox(*catalog)) continue;
    const size_t skipped = table.starts_with(kTablePrefix) ? kTablePrefix.size() : 0;
    const Outbox outbox = enter(known, {table.substr(skipped), own_shape(table)});
    const Result<Stores> found = co_await stores_of(database, clock, outbox);
    if (!found) co_return found.error();
    if (found->empty()) continue;
    for (const std::string& name : found->front()->info().targets)
      queues.push_back(subscriber_table(table, name));
    out.insert(out.end(), found->begin(), found->end());
  }
  co_return out;
}

async<Result<Stores>> stores_in(sql::Database& database, Clock& clock, Outboxes known) {
  const Result<std::set<std::string>> tables = co_await candidate_tables(database);
  if (!tables) co_return tables.error();
  co_return co_await stores_among(database, clock, std::move(known), *tables);
}

async<Result<Stores>> report_foreign(sql::Database& database, Outboxes known) {
  std::string table = "drom_trouble";
  const Result<bool> there = co_await sql::table_exists(database, std::move(table));
  if (!there) co_return there.error();
  if (!*there) co_return Stores();
  const std::string next =
      Syntax::of(database.dialect())
          .fill("SELECT min(resource) FROM drom_trouble WHERE resource > $1{text}");
  std::string last, unknown;
  while (true) {
    List after{last};
    const Result<sql::Rows> rows = co_await database.execute(next, std::move(after));
    if (!rows) co_return rows.error();
    last = rows->rows.at(0)[0].to_text();
    if (last.empty()) break;
    if (!known.contains(last)) unknown += (unknown.empty() ? "" : ", ") + last;
  }
  if (unknown.empty()) co_return Stores();
  co_return Error(
      ErrorKind::config,
      "failed events of " + unknown + " are not shown, because only a route knows the columns",
      "name the route file in place of the database, or use `drom outbox list --uri`");
}

}  // namespace

void add_store(Lifetime& engine, sql::Database& database, Clock& clock, KnownOutbox outbox) {
  Outboxes& outboxes = outboxes_in(engine, database);
  Outbox& entered = enter(outboxes, std::move(outbox));
  add_finder(engine, clock, "outbox table " + entered.known.shape.table + " of " + database.name(),
             [&database, &clock, &entered] { return stores_of(database, clock, entered); });
}

void add_reader(Lifetime& engine, sql::Database& database, KnownOutbox outbox, KnownReader reader) {
  Outbox& entered = enter(outboxes_in(engine, database), outbox);
  outbox.name = entered.known.name;
  entered.known = std::move(outbox);
  entered.readers.push_back(std::move(reader));
}

void mark_deferred_sends(Lifetime& engine, sql::Database& database, const std::string& table) {
  Outboxes& outboxes = outboxes_in(engine, database);
  if (const auto at = outboxes.find(table); at != outboxes.end()) at->second.sends = true;
}

void add_stores_of(Lifetime& engine, sql::Database& database, Clock& clock) {
  const Outboxes& known = outboxes_in(engine, database);
  add_finder(engine, clock, "outboxes of " + database.name(),
             [&database, &clock, &known] { return stores_in(database, clock, known); });
  add_finder(engine, clock, "outboxes in other formats of " + database.name(),
             [&database, &known] { return report_foreign(database, known); });
}

void add_stores_among(Lifetime& engine, sql::Database& database, Clock& clock,
                      std::set<std::string> tables) {
  std::erase_if(tables, [](const std::string& name) { return !checked_table(name); });
  if (tables.contains("drom_trouble"))
    add_finder(engine, clock, "outboxes in other formats of " + database.name(),
               [&database] { return report_foreign(database, {}); });
  std::erase_if(tables, [](const std::string& name) {
    return sql::without_schema(name).starts_with("drom_");
  });
  add_finder(engine, clock, "tables of outboxes in " + database.name(),
             [&database, &clock, tables] { return stores_among(database, clock, {}, tables); });
}

}  // namespace drom::outbox
