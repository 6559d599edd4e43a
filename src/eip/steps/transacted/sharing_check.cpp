#include "eip/steps/transacted/sharing_check.hpp"

#include "base/text.hpp"
#include "spi/forwarding.hpp"
#include "sql/dialect/catalog.hpp"
#include "sql/last_statement.hpp"

namespace drom {

SharingCheck::SharingCheck(std::span<const RouteGraph::Call> calls,
                           std::shared_ptr<sql::Links> links)
    : links_(std::move(links)) {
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
    statements_.push_back(use);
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
  Exchange alone;
  if (allowed && links_->wanted && all_.changes) {
    const Result<std::string> newest = co_await newest_trigger(alone);
    newest_trigger_ = newest ? *newest : "";
    co_await note_links(alone, scope);
  }
  co_return allowed;
}

void SharingCheck::watch_tables(Exchange& exchange) const {
  if (const auto& query = sql::Syntax::of(all_.changes->dialect()).catalog.newest_trigger)
    sql::follow_statements(exchange, *all_.changes, query());
}

async<Result<std::string>> SharingCheck::newest_trigger(Exchange& exchange) const {
  const auto& query = sql::Syntax::of(all_.changes->dialect()).catalog.newest_trigger;
  if (!query) co_return std::string();
  std::optional<sql::Rows> rows;
  if (exchange.unit) rows = sql::end_following(exchange, *all_.changes);
  if (!rows) {
    Result<sql::Rows> asked = co_await sql::execute(exchange, *all_.changes, query(), List());
    if (!asked) co_return asked.error();
    rows = std::move(*asked);
  }
  co_return "#" + rows->rows.at(0).at(0).to_text();
}

async<Result<void>> SharingCheck::confirm_tables(Exchange& exchange, const Scope& scope) {
  Result<std::string> newest = co_await newest_trigger(exchange);
  if (!newest) co_return newest.error();
  if (newest->empty() || *newest != newest_trigger_) co_await note_links(exchange, scope);
  newest_trigger_ = std::move(*newest);
  if (!links_->reach_own_tables) co_return Result<void>();
  Error out(ErrorKind::transient, "the statements have to run in another order, because " + link_);
  out.blame = Blame::nobody;
  co_return out;
}

async<> SharingCheck::note_links(Exchange& exchange, const Scope& scope) {
  const sql::Syntax& syntax = sql::Syntax::of(all_.changes->dialect());
  if (!syntax.catalog.links) {
    links_->reach_own_tables = true;
    co_return;
  }
  std::string words = " ";
  for (const sql::TableUse& one : statements_)
    for (const std::string& name : one.names) words += name + ' ';
  const Result<sql::Rows> links =
      co_await sql::execute(exchange, *all_.changes, syntax.catalog.links(), List(1, Value(words)));
  std::string found = links ? "" : "the catalog cannot be read: " + links.error().what;
  links_->reach_own_tables =
      !links || std::ranges::any_of(statements_, &sql::TableUse::has_odd_name);
  if (links && links_->reach_own_tables)
    found = "a name has an escape, a dot or more than 63 bytes";
  for (size_t i = 0; found.empty() && i < links->rows.size(); ++i) {
    const List& row = links->rows[i];
    const auto changes = [&](const sql::TableUse& one) {
      return one.can_change(row[0].raw(), row[1].raw());
    };
    if (!row[1].is_null() && std::ranges::none_of(statements_, changes)) continue;
    found = row[0].to_text() + " " + row[2].to_text();
    links_->reach_own_tables = row[3].to_text() == "1";
  }
  has_plain_tables_ = syntax.pipelines && !links_->reach_own_tables;
  links_->none_until = found.empty() && syntax.pipelines ? known_until_ : SteadyTime::min();
  const bool matters = links_->reach_own_tables ||
                       std::ranges::count(statements_, false, &sql::TableUse::is_own) > 1;
  if (std::exchange(link_, found) != found && !found.empty() && matters)
    scope.log.info(scope.route,
                   "the messages of a batch take its statements in turn, because " + found);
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
