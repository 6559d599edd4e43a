#include "eip/steps/transacted/sharing_check.hpp"

#include "base/text.hpp"
#include "spi/forwarding.hpp"
#include "sql/dialect/catalog.hpp"

namespace drom {

SharingCheck::SharingCheck(std::span<const RouteGraph::Call> calls,
                           std::shared_ptr<sql::Unlinked> unlinked)
    : unlinked_(std::move(unlinked)) {
  for (const RouteGraph::Call& call : calls) {
    const auto* const user =
        call.producer ? interface_of<sql::UsesTables>(*call.producer) : nullptr;
    if (!user) continue;
    const sql::TableUse use = user->table_use();
    // Unless each message begins with it, one would end the deferral for the next.
    const bool is_first = !all_.changes && !call.position.chosen;
    all_.ends_deferral |= use.ends_deferral && is_first;
    all_.leaves_state |= use.leaves_state || (use.ends_deferral && !all_.ends_deferral);
    all_.can_commit |= use.can_commit;
    all_.opaque |= use.opaque;
    all_.names.insert(use.written);
    if (use.changes) all_.changes = use.changes;
    if (!use.is_own) statements_.push_back(use);
  }
}

async<bool> SharingCheck::allows(const Scope& scope) {
  bool allowed = obstacle_.empty();
  if (scope.clock.steady() < known_until_) co_return allowed;
  const Result<std::string> found = co_await find_obstacle();
  // The first message reports an outage.
  if (!found && found.error().retryable()) co_return false;
  const std::string obstacle =
      found ? *found : "its deferred constraints cannot be listed: " + found.error().what;
  known_until_ = scope.clock.steady() + std::chrono::minutes(1);
  if (std::exchange(obstacle_, obstacle) != obstacle && !obstacle.empty())
    scope.log.warn(
        scope.route,
        "messages do not share the transaction of the block with `batch`, because " + obstacle);
  allowed = obstacle.empty();
  if (allowed && unlinked_->wanted && all_.changes) co_await note_links(scope);
  co_return allowed;
}

async<> SharingCheck::note_links(const Scope& scope) {
  const auto& query = sql::Syntax::of(all_.changes->dialect()).catalog.links;
  if (!query) co_return;
  const Result<sql::Rows> links = co_await all_.changes->execute(query(), List());
  std::string found = links ? "" : "the catalog cannot be read: " + links.error().what;
  for (size_t i = 0; links && found.empty() && i < links->rows.size(); ++i) {
    const std::string name = links->rows[i][0].to_text(), column = links->rows[i][1].to_text();
    const auto takes = [&](const sql::TableUse& one) { return one.takes_link(name, column); };
    if (std::ranges::none_of(statements_, takes)) continue;
    found = column.empty() ? name + " can lead from one statement to the table of another"
                           : "a statement can change " + name + "." + column +
                                 ", to which a foreign key refers";
  }
  unlinked_->until = found.empty() ? known_until_ : SteadyTime::min();
  if (std::exchange(link_, found) != found && !found.empty())
    scope.log.info(
        scope.route,
        "the messages of a batch share their commit but not all round trips, because " + found);
}

std::string SharingCheck::written_obstacle() const {
  if (all_.leaves_state)
    return "one message would see the setting, lock or temporary table of another";
  return all_.can_commit ? "a procedure or DDL could commit for messages that then run again" : "";
}

async<Result<std::string>> SharingCheck::find_obstacle() const {
  if (!all_.changes || all_.ends_deferral) co_return std::string();
  const auto& query = sql::Syntax::of(all_.changes->dialect()).catalog.checked_at_commit;
  if (!query) co_return std::string();
  const Result<sql::Rows> tables = co_await all_.changes->execute(query(), List());
  if (!tables) co_return tables.error();
  for (const List& row : tables->rows)
    if (const std::string name = row[0].to_text();
        all_.opaque || all_.names.contains(ascii_lower(name)))
      co_return "a deferred constraint of table " + name +
          " would be checked only once for all (make it immediate; "
          "on PostgreSQL the block can begin with `sql:SET CONSTRAINTS ALL IMMEDIATE`)";
  co_return std::string();
}

}  // namespace drom
