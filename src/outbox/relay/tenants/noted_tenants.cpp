#include "outbox/relay/tenants/noted_tenants.hpp"

#include "base/text.hpp"
#include "outbox/operate/outbox_work.hpp"
#include "outbox/table/subscribers.hpp"
#include "sql/dialect/catalog.hpp"
#include "sql/lease/rows.hpp"

namespace drom::outbox {
namespace {

// A note is the expired bucket 0 of the resource TABLE:tenants:HASH:KIND:PLACE.
constexpr std::string_view kSchemaNote = ":schema:", kDatabaseNote = ":database:";

// The tenants are those of the first reading.
struct NotedStores {
  Shard shard;
  sql::Database& database;
  bool read = false;
  std::vector<std::shared_ptr<Tenants>> lists{};
  work::WorkBoard::Stores stores{};
};

async<Result<work::WorkBoard::Stores>> find_noted(std::shared_ptr<NotedStores> all) {
  if (all->read) co_return all->stores;
  const Result<NotedTenants> noted = co_await noted_tenants(all->database);
  if (!noted) co_return noted.error();
  if (std::exchange(all->read, true)) co_return all->stores;
  std::map<std::string, int> uses;
  for (const auto& [kind, places] : *noted) {
    OutboxOptions options;
    options.table = kind.first;
    options.tenants = {.pattern = "*", .query = "", .databases = kind.second};
    OutboxServices services{all->shard, all->database};
    services.tenants = all->lists.emplace_back(std::make_shared<Tenants>(services, options)).get();
    services.tenants->only = places;
    constexpr std::string_view kPrefix = "outbox_";
    std::string name = kind.first.substr(kind.first.starts_with(kPrefix) ? kPrefix.size() : 0);
    name += kTenantStore;
    if (const int nth = ++uses[name]; nth > 1) name += std::to_string(nth);
    all->stores.push_back(make_tenant_work(services, {.shape = shape_of(options), .name = name}));
  }
  co_return all->stores;
}

async<Result<work::WorkBoard::Stores>> report_noted(std::shared_ptr<NotedStores> all) {
  for (const std::shared_ptr<Tenants>& tenants : all->lists) {
    const Result<work::WorkBoard::Stores> fine = co_await report_tenants(*tenants);
    if (!fine) co_return fine;
  }
  co_return work::WorkBoard::Stores();
}

}  // namespace

async<Result<void>> note_tenants(sql::Database& database, std::string resource, bool databases,
                                 std::set<std::string> places) {
  const Syntax& syntax = Syntax::of(database.dialect());
  const std::string prefix = resource + std::string(databases ? kDatabaseNote : kSchemaNote);
  const Result<std::vector<std::string>> known = co_await lease_resources(database, prefix);
  if (!known) co_return known.error();
  std::vector<sql::Command> commands;
  for (const std::string& note : *known)
    if (places.erase(note.substr(prefix.size())) == 0)
      commands.push_back(sql::lease_rows::forget_tenant(syntax, note));
  for (const std::string& place : places)
    commands.push_back(sql::lease_rows::note_tenant(syntax, prefix + place));
  const Result<std::vector<sql::Rows>> done = co_await database.execute_all(std::move(commands));
  if (!done) co_return done.error();
  co_return Result<void>();
}

async<Result<NotedTenants>> noted_tenants(sql::Database& database) {
  NotedTenants out;
  if (!OutboxSql::of(Syntax::of(database.dialect())).tenants) co_return out;
  std::string leases = "drom_lease";
  const Result<bool> there = co_await sql::table_exists(database, std::move(leases));
  if (!there) co_return there.error();
  if (!*there) co_return out;
  const Result<std::vector<std::string>> all = co_await lease_resources(database, std::string());
  if (!all) co_return all.error();
  for (const std::string& note : *all) {
    const std::string table = note.substr(0, note.find(kTenantLeases));
    const bool databases = note.find(kDatabaseNote, table.size()) != kNone;
    if ((databases || note.find(kSchemaNote, table.size()) != kNone) && checked_table(table))
      out[{table, databases}].insert(note.substr(note.rfind(':') + 1));
  }
  co_return out;
}

void add_noted_tenants(Lifetime& engine, const Shard& shard, sql::Database& database) {
  const auto all = std::make_shared<NotedStores>(NotedStores{shard, database});
  work::WorkBoard& board = work::WorkBoard::of(engine);
  board.add("tables of tenants of " + database.name(), [all] { return find_noted(all); });
  board.add("tenants of " + database.name(), [all] { return report_noted(all); });
}

}  // namespace drom::outbox
