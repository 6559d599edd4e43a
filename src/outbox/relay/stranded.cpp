#include "outbox/relay/stranded.hpp"

#include <algorithm>

#include "outbox/operate/admin.hpp"
#include "outbox/table/subscribers.hpp"

namespace drom::outbox {
namespace {

async<int64_t> unsent_events(sql::Database& database, std::string table) {
  const Result<Backlog> found = co_await backlog(database, own_shape(table));
  if (!found) co_return 0;
  if (!Syntax::of(database.dialect()).replicates) co_return found->unsent;
  const Result<std::optional<LogStatus>> log = co_await log_status(database, table, kLagRows);
  co_return found->unsent + (log && *log ? (*log)->due : 0);
}

}  // namespace

async<std::vector<std::string>> unread_tables(OutboxServices services, std::string table) {
  std::vector<std::string> out;
  if (!services.modes) co_return out;
  const auto is_read = [&](const std::string& name) {
    return services.modes->contains({&services.database, name});
  };
  const Result<std::vector<std::string>> names = co_await subscribers(services.database, table);
  if (!names) co_return out;
  for (const std::string& name : *names) out.push_back(subscriber_table(table, name));
  // Beside a relay without a name, such a table can be an outbox of its own.
  if (std::ranges::none_of(out, is_read)) out.clear();
  const std::string prefix = table.starts_with("outbox_") ? "outbox_" : table;
  const Result<std::vector<std::string>> leased =
      co_await lease_resources(services.database, prefix);
  if (leased && prefix != table && std::ranges::find(*leased, table) == leased->end())
    for (const std::string& other : *leased)
      if (checked_table(other) && std::ranges::find(out, other) == out.end()) out.push_back(other);
  std::erase_if(out, is_read);
  co_return out;
}

async<std::vector<std::string>> warn_of_stranded(OutboxServices services, std::string uri,
                                                 std::vector<std::string> tables) {
  std::vector<std::string> leased;
  for (const std::string& table : tables) {
    const Result<bool> read = co_await has_relay(services.database, table);
    if (!read || *read) {
      leased.push_back(table);
      continue;
    }
    const int64_t events = co_await unsent_events(services.database, table);
    if (events == 0) continue;
    services.log.warn(
        uri, (events >= kLagRows ? "at least " : "") + std::to_string(events) +
                 (events == 1 ? " event waits" : " events wait") + " in table " + table +
                 ", and no running process reads it (after a rename, use the old name until it is "
                 "empty; `drom outbox status --table " +
                 table + "` shows it)");
  }
  co_return leased;
}

}  // namespace drom::outbox
