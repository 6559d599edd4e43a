#include "connectors/debezium_postgres/loads_table.hpp"

#include "connectors/debezium_postgres/source.hpp"
#include "sql/dialect/catalog.hpp"

namespace drom::capture {

async<Result<void>> prepare_loads_table(sql::Database& database, const Options& options,
                                        const Listing& listing) {
  if (options.create_table && listing.loads_table != 0 && !listing.stores_looks) {
    std::vector<sql::Command> commands;
    commands.push_back({"SELECT set_config('lock_timeout', '2s', true)", {}});
    commands.push_back({listing.looks_ddl(), {}});
    // The reader works without the columns, and its survey warns.
    [[maybe_unused]] const auto added = co_await database.execute_all(std::move(commands));
  }
  Result<bool> there = co_await sql::table_exists(database, options.loads_table());
  if (!there) co_return there.error();
  if (*there) co_return Result<void>();
  if (!options.create_table)
    co_return Error(ErrorKind::config, "table " + options.loads_table() + " does not exist",
                    "set createTable=true, or create it with `drom ddl`");
  const Result<void> created = co_await database.script(source_ddl(options));
  there = co_await sql::table_exists(
      database, options.loads_table());  // another process can have been faster
  co_return there && *there ? Result<void>() : created;
}

}  // namespace drom::capture
