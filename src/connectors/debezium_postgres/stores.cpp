#include "connectors/debezium_postgres/stores.hpp"

#include "connectors/debezium_postgres/checkup.hpp"
#include "outbox/operate/stores.hpp"
#include "outbox/table/log_sql.hpp"
#include "outbox/table/sql.hpp"

namespace drom::capture {
namespace {

constexpr const char* kSlotOfLastMark =
    R"(SELECT s1, s1 IN (SELECT slot_name FROM pg_replication_slots WHERE database = current_database())
  OR EXISTS (SELECT FROM drom_lease WHERE resource = $1::text AND expires_at > now())
FROM {0} WHERE lsn > '0/0' ORDER BY serial DESC LIMIT 1)";

// A reader that has neither slot nor process can be gone for good, so that needs no attention.
async<Result<void>> add_stored_status(sql::Database& database, Clock& clock, Options options,
                                      work::Counts& counts) {
  sql::Command ask{sql::fill_arguments(kSlotOfLastMark, {options.marks()}),
                   {outbox::log_resource(options.table)}};
  const Result<sql::Rows> last = co_await database.run(std::move(ask));
  if (!last) co_return last.error();
  if (last->rows.empty()) co_return Result<void>();
  options.slot = last->rows[0][0].to_text();
  if (last->rows[0][1] == Value(true))
    co_return co_await add_slot_status(database, clock, options, counts);
  counts.note = "no process reads, and its replication slot " + options.slot + " does not exist";
  co_return Result<void>();
}

}  // namespace

void add_stores_among(Lifetime& engine, sql::Database& database, Clock& clock,
                      const std::set<std::string>& tables) {
  if (!tables.contains("drom_lease")) return;
  for (const std::string& table : tables) {
    Options options;
    options.table = table;
    if (!tables.contains(options.marks()) || !tables.contains(options.loads_table()) ||
        !outbox::checked_table(table))
      continue;
    outbox::KnownOutbox store{table, outbox::own_shape(table)};
    store.add_counts =
        std::bind_front(add_stored_status, std::ref(database), std::ref(clock), options);
    outbox::add_store(engine, database, clock, std::move(store));
  }
}

}  // namespace drom::capture
