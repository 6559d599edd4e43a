#include "saga/run/lost_commits.hpp"

#include "durable/batch_sql.hpp"

namespace drom::saga {
namespace {

constexpr size_t kCommitsKept = 4096;

}  // namespace

void LostCommits::add(const Record& record, SteadyTime now) {
  if (latest_.size() == kCommitsKept) latest_.pop_front();
  latest_.push_back({record.id, record.title(), record.version, record.state.status, now});
}

async<Result<void>> LostCommits::report(Store& store, SteadyTime kept_since, Log& log) {
  std::map<std::string, Commit> lost;
  for (const Commit& commit : latest_)
    if (commit.at >= kept_since && commit.version > lost[commit.id].version)
      lost[commit.id] = commit;
  if (lost.empty()) co_return Result<void>();
  List ids;
  for (const auto& [id, commit] : lost) ids.emplace_back(id);
  durable::Trip trip(store.syntax().dialect);
  trip.add({"SELECT id, version FROM drom_saga WHERE id IN ("}, {}, std::move(ids));
  const Result<std::vector<List>> rows = co_await trip.read(store.database());
  if (!rows) co_return rows.error();
  std::set<std::string> stored;
  for (const List& row : *rows) {
    const std::string& id = *stored.insert(row[0].to_text()).first;
    if (durable::integer(row[1]) >= lost[id].version) lost.erase(id);
  }
  for (const auto& [id, commit] : lost) {
    const std::string saga =
        "saga " + commit.title + ", which was " + std::string(name_of(commit.status));
    if (stored.contains(id)) {
      log.warn("saga", "the database has gone back to an earlier state of " + saga +
                           " (it repeats its calls; send its latest signals again)");
    } else {
      log.error("saga",
                "the database no longer knows " + saga +
                    " (a failover or restore has lost it; check its calls at their targets)");
    }
  }
  std::erase_if(latest_, [&lost](const Commit& commit) { return lost.contains(commit.id); });
  co_return Result<void>();
}

}  // namespace drom::saga
