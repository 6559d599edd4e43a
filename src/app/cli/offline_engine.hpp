// An engine whose routes do not run, for commands that read and mend stored work while no process
// does. Opening it creates and changes nothing.
#pragma once

#include "app/cli/common.hpp"
#include "drom/sql/database.hpp"

namespace drom::cli {

// Puts stores of a database on the WorkBoard.
using AddStores = std::function<void(Lifetime& engine, sql::Database& database, Clock& clock)>;

class OfflineEngine {
 public:
  // With a `url`: all that this database holds, or `only` some. Else what the route files store.
  // Null: the error has been printed.
  static std::unique_ptr<OfflineEngine> open(const std::string& url, const FileOptions& files,
                                             int& exit_code, const AddStores& only = nullptr);
  // After open() with a `url`: adds the stores of the tenants that its relays serve.
  void add_tenants();
  explicit OfflineEngine(std::unique_ptr<App> app) : app_(std::move(app)) {}
  OfflineEngine(const OfflineEngine&) = delete;
  OfflineEngine& operator=(const OfflineEngine&) = delete;
  ~OfflineEngine();

  Engine& engine() { return app_->engine(); }
  // With a `url`: adds the stores in the schemas that its sessions do not see. The table of a
  // tenant is in the store of all tenants, and with `each_tenant` also a store of its own.
  async<> add_other_schemas(Result<void>& out, bool each_tenant = false);

 private:
  std::unique_ptr<App> app_;
};

}  // namespace drom::cli
