#include "saga/store/definition_rows.hpp"
#include "sql/checkup/row_security.hpp"
#include "sql/lease/rows.hpp"

namespace drom::saga {
namespace {

constexpr milliseconds kTermMax{86'400'000};
constexpr std::string_view kResource = "saga-definition:";

constexpr const char* kDefine =
    "{insert} drom_saga_definition (hash, steps) VALUES ($1{text}, $2{text}){unless_known}";
constexpr const char* kLeases =
    "SELECT resource, CASE WHEN {expired} THEN 1 ELSE 0 END FROM drom_lease "
    "WHERE bucket = 0 AND resource LIKE 'saga-definition:%'";
constexpr const char* kPurge =
    "DELETE FROM drom_saga_definition WHERE hash = $2{text} AND NOT EXISTS "
    "(SELECT 1 FROM drom_lease WHERE resource = $1{text})";

std::string resource_for(const std::string& hash) { return std::string(kResource) + hash; }

}  // namespace

milliseconds DefinitionRows::term() const {
  const milliseconds retention = node_.options.retention;
  return std::max(retention.count() > 0 ? std::min(retention, kTermMax) : kTermMax,
                  4 * node_.options.lease);
}

void DefinitionRows::add_lease(const std::string& hash, milliseconds time,
                               std::vector<sql::Command>& out) const {
  sql::lease_rows::keep_definition(node_.store.syntax(), resource_for(hash), time, out);
}

// One transaction for each, so that two processes cannot wait for each other.
async<Result<void>> DefinitionRows::keep() {
  for (const auto& named : node_.named) {
    const Definition& definition = *named.second;
    std::vector<sql::Command> commands;
    add_lease(definition.hash, term(), commands);
    commands.push_back(node_.store.command(kDefine, {definition.hash, definition.text()}));
    const Result<std::vector<sql::Rows>> done = co_await node_.store.run(commands, nullptr);
    if (!done) co_return done.error();
    node_.store.remember(named.second);
  }
  keep_at_ = node_.shard.clock.steady() + term() / 4;
  co_return Result<void>();
}

async<Result<void>> DefinitionRows::tend() {
  if (node_.shard.clock.steady() < keep_at_) co_return Result<void>();
  co_return co_await keep();
}

async<> DefinitionRows::purge_unused() {
  const SteadyTime now = node_.shard.clock.steady();
  if (now < purge_at_ || node_.options.retention.count() == 0) co_return;
  purge_at_ = now + term() / 4;
  const bool hidden = co_await sql::can_hide_rows(node_.store.database(), "drom_saga");
  if (hidden) co_return;
  // It needs a grant that nothing else does, so its failure stops nothing.
  const Result<void> purged = co_await purge();
  if (!purged)
    node_.shard.log.warn(node_.options.service,
                         "unused definitions stay: " + purged.error().message());
}

async<Result<void>> DefinitionRows::purge() {
  Store& store = node_.store;
  std::vector<sql::Command> selects;
  selects.push_back(store.command("SELECT hash FROM drom_saga_definition", {}));
  selects.push_back(store.command(kLeases, {}));
  const Result<std::vector<sql::Rows>> found = co_await store.run(std::move(selects), nullptr);
  if (!found) co_return found.error();
  std::map<std::string, bool> expired;
  for (const List& row : found->back().rows)
    expired[row[0].to_text().substr(kResource.size())] = durable::integer(row[1]) != 0;
  for (const List& row : found->front().rows) {
    const std::string hash = row[0].to_text();
    const auto lease = expired.find(hash);
    if (lease != expired.end() && !lease->second) continue;
    std::vector<sql::Command> commands;
    if (lease == expired.end()) {
      // An earlier release has stored it without a lease.
      add_lease(hash, std::max(term(), node_.options.retention), commands);
    } else {
      // This reads all sagas, so the answer "in use" holds for a term.
      const sql::Command select = store.command(
          "SELECT 1 FROM drom_saga WHERE definition = $1{text}{ANY ORDER} {LIMIT 1}", row);
      const Result<sql::Rows> users = co_await store.query(select);
      if (!users) co_return users.error();
      if (!users->rows.empty()) add_lease(hash, term(), commands);
    }
    if (commands.empty()) {
      // The lease goes first. Its lock holds back a process that begins to use the definition.
      commands.push_back(sql::lease_rows::end_definition(store.syntax(), resource_for(hash)));
      commands.push_back(store.command(kPurge, {resource_for(hash), hash}));
    }
    const Result<std::vector<sql::Rows>> done = co_await store.run(std::move(commands), nullptr);
    if (!done) co_return done.error();
  }
  co_return Result<void>();
}

}  // namespace drom::saga
