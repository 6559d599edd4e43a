// The schemas or databases that each have a table of one outbox, and which of them cannot be read.
// Its relay and the operator's pages share it. Calls can overlap; event loop thread.
#pragma once

#include "outbox/operate/outbox_work.hpp"
#include "outbox/relay/relay.hpp"
#include "outbox/table/dialect/outbox_sql.hpp"

namespace drom::outbox {

struct Tenant {
  const std::string& trouble() const { return unreadable.empty() ? failure : unreadable; }

  std::string place;   // its schema or database; has no colon or slash
  std::string name;    // in the header
  int64_t number = 0;  // a tenant that comes again gets a new one
  TableShape shape{};
  std::shared_ptr<sql::Database> own{};       // the data source of its database
  std::shared_ptr<sql::Database> database{};  // for its statements; null if its name is refused
  bool removed = false;
  bool wanted = false;       // see TenantSql; nothing connects to it
  std::string unreadable{};  // why; it is left out of sweeps
  std::string failure{};     // of the relay
  int checks = 0;            // that have failed in a row
  SteadyTime check_at{};
};
using TenantPtr = std::shared_ptr<Tenant>;

struct TableQuestion {
  std::string sql;  // a number, over the table {0}
  List params{};
};

class Tenants {
 public:
  using Found = std::function<void(const TenantPtr&, int64_t answer)>;

  Tenants(const OutboxServices& services, const OutboxOptions& options);

  // Lists them anew, and closes the connections that are in the way. After an error the old list stays.
  async<Result<void>> refresh();
  // As refresh() has found them, or listed `anew`, which changes nothing.
  async<Result<std::vector<std::string>>> places(bool anew) const;
  // Asks the readable tenants, many in one statement, and reports each answer above 0. A tenant
  // whose table fails becomes unreadable. Fails only if the data source is away.
  async<Result<void>> sweep(TableQuestion question, Found found);
  // Tries the unreadable ones whose turn has come.
  async<> recheck();
  // For a process without their relay: lists and tries all, unless it has just done so.
  async<Result<void>> survey();
  async<> close();

  TableQuestion has_due() const;
  static TableQuestion has_unsent();
  const std::map<std::string, TenantPtr>& all() const { return all_; }  // by place
  // The same for relays with the same table and tenants.
  const std::string& resource() const { return resource_; }
  // Names each tenant that is in trouble; empty if none is.
  std::string trouble() const;
  // Sets one of the tenant's two troubles, and logs a change.
  void note(Tenant& tenant, std::string& field, std::string why) const;

  bool watched = false;                       // a relay keeps it up to date
  std::optional<std::set<std::string>> only;  // of the listed places

 private:
  using Names = std::vector<std::pair<std::string, std::string>>;  // place and name

  async<Result<Names>> list() const;
  async<> leave_wanted();
  TenantPtr make(const std::string& place);
  async<Result<void>> ask(std::vector<TenantPtr> some, const TableQuestion& question,
                          const Found& found);
  async<> ask_alone(TenantPtr tenant, const TableQuestion& question, const Found& found);

  sql::Database& database_;
  Clock& clock_;
  Log& log_;
  const Syntax& syntax_ = Syntax::of(database_.dialect());
  const TenantSql& sql_ = *OutboxSql::of(syntax_).tenants;
  OutboxOptions options_;
  std::string resource_;
  std::map<std::string, TenantPtr> all_;
  int64_t made_ = 0;
  std::string unlisted_;  // why the last refresh() has failed
  SteadyTime surveyed_until_ = SteadyTime::min();
};

inline constexpr std::string_view kTenantStore = ".tenants";  // ends the name of the store

// All tables of `services.tenants` as one store, whose items are PLACE:ID.
std::shared_ptr<work::StoredWork> make_tenant_work(const OutboxServices& services, WorkTable model);
// A finder without stores, whose error names the tenants in trouble.
async<Result<work::WorkBoard::Stores>> report_tenants(Tenants& tenants);
// Puts both on the WorkBoard.
void add_tenant_store(Lifetime& engine, const OutboxServices& services,
                      const OutboxOptions& options, const std::string& route);

}  // namespace drom::outbox
