#include "saga/run/rollout.hpp"

#include "saga/run/census.hpp"
#include "sql/lease/prefix.hpp"
#include "sql/lease/rows.hpp"

namespace drom::saga {
namespace {

using durable::integer;

constexpr size_t kLeftBlocksMax = 20;
constexpr milliseconds kHeartbeatPoll{100};

// saga-since:HASH has its time as the token, and stays, so that a rollback can come at any time.
// saga-left:SERVICE/OWNER/KIND counts while its owner has a heartbeat. KIND is NAME/DEFINITION, or
// the id of a saga of blocks.
// Earlier releases record no time, but their sagas have one. Some open and some others are asked.
constexpr const char* kSince =
    R"(SELECT token FROM drom_lease WHERE resource = $1{text} AND bucket = -3
UNION ALL SELECT min(created_at) FROM ({sample}) AS s
WHERE service = $2{text} AND name = $3{text} AND definition = $4{text}
UNION ALL SELECT min(created_at) FROM (SELECT service, name, definition, created_at FROM drom_saga
  WHERE name = $3{text}{ANY ORDER} {LIMIT 5000}) AS s
WHERE service = $2{text} AND name = $3{text} AND definition = $4{text})";
constexpr const char* kCountLeft = R"(SELECT name, count(*) FROM (SELECT name FROM drom_saga
WHERE service = $1{text} AND ended_at IS NULL AND {kind}{ANY ORDER} {LIMIT 10000}) AS s GROUP BY name)";

std::string text_of(const SagaKind& kind) { return kind.first + "/" + kind.second; }
std::string left_row(const std::string& service, const std::string& owner,
                     const std::string& kind) {
  return "saga-left:" + service + "/" + owner + "/" + kind;
}

struct RolloutFacts {
  std::set<std::string> rows, alive;
  std::map<std::string, Value> beats;                 // the expiry of each live owner
  int64_t latest = 0;                                 // of the times
  std::map<std::string, std::set<std::string>> left;  // the owners, by kind
};

async<Result<RolloutFacts>> read_facts(sql::Database& database, std::string service) {
  const std::string select =
      "SELECT resource, owner, token, expires_at FROM drom_lease WHERE bucket = -3 OR (bucket = -1 AND NOT " +
      sql::Syntax::of(database.dialect()).is_past("expires_at") + ")";
  const Result<sql::Rows> found = co_await database.execute(select, List());
  if (!found) co_return found.error();
  RolloutFacts out;
  const Result<std::string> prefix = co_await sql::lease_prefix(database, "drom_saga");
  if (!prefix) co_return prefix.error();
  const std::string heartbeat = *prefix + resource_of(service) + "@";
  for (const List& row : found->rows) {
    const std::string& resource = *out.rows.insert(row[0].to_text()).first;
    const std::string left = left_row(service, row[1].to_text(), "");
    out.latest = std::max(out.latest, integer(row[2]));
    if (resource.starts_with(heartbeat))
      out.beats[*out.alive.insert(resource.substr(heartbeat.size())).first] = row[3];
    if (resource.starts_with(left)) out.left[resource.substr(left.size())].insert(row[1].to_text());
  }
  co_return out;
}

bool only_adds_to(const Definition& later, const Definition& earlier) {
  return std::ranges::all_of(earlier.steps, [&later](const StepText& step) {
    const size_t at = later.find(step.name);
    const auto kept = [](const std::string& was, const std::string& is) {
      return was.empty() || was == is;
    };
    return at != kNone && std::ranges::equal(step.targets, later.steps[at].targets, kept);
  });
}

}  // namespace

// A wait that was removed with its signal would hold the older sagas for ever, or compensate them.
Result<void> Rollout::can_finish(const std::string& name, const Definition& definition) const {
  if (Result<void> runs = node_.can_run(definition); !runs) return runs;
  const auto current = node_.named.find(name);
  for (size_t i = 0; i < definition.steps.size(); ++i) {
    const Rule& rule = definition.rules[i];
    const std::string& step = definition.steps[i].name;
    const bool goes_on =
        rule.kind == Kind::event ? definition.rules[rule.parent].goes_on : rule.goes_on;
    if (rule.signals == 0 || goes_on || node_.events.contains({name, step})) continue;
    if (current == node_.named.end() || current->second->find(step) == kNone)
      return Error(ErrorKind::config,
                   "its step '" + step + "' waits for a signal that these routes do not send",
                   "keep that saga:signal, with retired=true, until these sagas have ended");
  }
  return {};
}

std::string Rollout::since_row(const std::string& what) const {
  return "saga-since:" + std::to_string(durable::stable_hash(node_.options.service + '\n' + what));
}

std::string Rollout::blocks_row() const {
  std::string all = "\n";
  for (const std::string& key : node_.ownership.block_keys()) all += key + '\n';
  return since_row(all);
}

// INT64_MAX: it has never run.
async<Result<int64_t>> Rollout::since(std::string row, SagaKind kind) {
  if (antedated_.contains(row)) co_return antedated_[row];
  sql::Command select =
      node_.store.command(kSince, {row, node_.options.service, kind.first, kind.second});
  select.sql = sql::fill(
      select.sql,
      {{"sample", open_sample(node_.store.syntax(), "service, name, definition, created_at")}});
  const Result<sql::Rows> found = co_await node_.store.query(select);
  if (!found) co_return found.error();
  int64_t out = INT64_MAX;
  for (const List& time : found->rows) out = std::min(out, time[0].to_int().value_or(out));
  co_return out;
}

// When the first of what these routes lack for the definition has run; 0 if that is unknown.
async<Result<int64_t>> Rollout::lacked_since(std::string name, DefinitionPtr definition) {
  SagaKind other;
  std::set<std::string> rows;
  if (definition->hash.empty()) {
    for (const StepText& step : definition->steps)
      for (const std::string& key : step.targets)
        if (!key.empty() && !node_.targets.finds(key)) rows.insert(since_row(key));
  } else if (node_.named.contains(name)) {
    other = {name, definition->hash};
    rows.insert(since_row(text_of(other)));
  }
  int64_t out = rows.empty() ? 0 : INT64_MAX;
  for (const std::string& row : rows) {
    const Result<int64_t> time = co_await since(row, other);
    if (!time) co_return time;
    out = std::min(out, *time == INT64_MAX ? 0 : *time);
  }
  co_return out;
}

async<Result<bool>> Rollout::is_later(std::string name, DefinitionPtr definition) {
  const Result<int64_t> theirs = co_await lacked_since(name, definition);
  if (!theirs) co_return theirs.error();
  if (*theirs == 0) co_return false;
  SagaKind own;
  if (!definition->hash.empty()) own = {name, node_.named.at(name)->hash};
  const std::string row = definition->hash.empty() ? blocks_row() : since_row(text_of(own));
  const Result<int64_t> ours = co_await since(row, own);
  if (!ours) co_return ours.error();
  co_return *ours < *theirs;
}

// The heartbeat of a killed process lasts for its lease, so only a renewal shows life.
async<Result<bool>> Rollout::runs_elsewhere(std::string kind) {
  std::map<std::string, Value> first;
  Clock& clock = node_.shard.clock;
  for (const SteadyTime end = clock.steady() + node_.options.lease; clock.steady() < end;) {
    Result<RolloutFacts> facts = co_await read_facts(node_.store.database(), node_.options.service);
    if (!facts) co_return facts.error();
    for (const std::string& owner : facts->left[kind]) facts->beats.erase(owner);
    if (facts->beats.empty() || node_.engine.stopping()) break;
    for (const auto& [owner, beat] : facts->beats)
      if (first.emplace(owner, beat).first->second != beat) co_return true;
    co_await clock.sleep(kHeartbeatPoll);
  }
  co_return false;
}

async<Result<bool>> Rollout::joins_later(const Record& saga) {
  const SagaKind other(saga.address.name, saga.definition->hash);
  const Result<RolloutFacts> facts =
      co_await read_facts(node_.store.database(), node_.options.service);
  if (!facts) co_return facts.error();
  SagaKind own;
  bool added = saga.is_block() &&
               std::ranges::all_of(node_.ownership.block_keys(), [&](const std::string& key) {
                 return key.empty() || facts->rows.contains(since_row(key));
               });
  if (const auto current = node_.named.find(other.first);
      !saga.is_block() && current != node_.named.end()) {
    own = {other.first, current->second->hash};
    added = only_adds_to(*saga.definition, *current->second);
  }
  const std::string row = saga.is_block() ? blocks_row() : since_row(text_of(own));
  if (!added || facts->rows.contains(row)) co_return false;
  const Result<bool> runs = co_await runs_elsewhere(saga.is_block() ? saga.id : text_of(other));
  if (!runs || !*runs) co_return runs;
  const Result<int64_t> theirs = co_await lacked_since(other.first, saga.definition);
  if (!theirs) co_return theirs.error();
  if (*theirs > 0) antedated_[row] = *theirs - 1;
  co_return *theirs > 0;
}

async<Result<void>> Rollout::review(std::set<SagaKind> open) {
  std::erase_if(node_.left, [&open](const SagaKind& kind) { return !open.contains(kind); });
  for (const SagaKind& kind : open) {
    if (kind.second.empty() || runs_.contains(kind) || node_.left.contains(kind)) continue;
    Result<bool> leaves = !node_.ownership.may_own(kind.first, false);
    if (!*leaves) {
      const Result<DefinitionPtr> steps = co_await node_.store.definition(kind.second, nullptr);
      // Its owner stores a lost definition again, and a run reports one that it cannot read.
      if (!steps && steps.error().kind == ErrorKind::config) continue;
      if (!steps) co_return steps.error();
      const Result<void> fit = can_finish(kind.first, **steps);
      leaves = !fit;
      if (!fit && node_.can_run(**steps)) leaves = co_await is_later(kind.first, *steps);
      if (!leaves) co_return leaves.error();
      if (*leaves)
        node_.shard.log.warn(node_.options.service,
                             "the sagas of '" + kind.first + "' with the definition " +
                                 kind.second + " are left to other processes: " + fit.error().what +
                                 " (`drom status` tells if there are none)");
    }
    (*leaves ? node_.left : runs_).insert(kind);
  }
  co_return Result<void>();
}

void Rollout::leave_block(const std::string& id) {
  if (left_blocks_.size() >= kLeftBlocksMax) left_blocks_.erase(std::prev(left_blocks_.end()));
  left_blocks_.insert(id);
}

async<Result<bool>> Rollout::publish() {
  Store& store = node_.store;
  const std::string &service = node_.options.service, &self = node_.owner.id();
  const Result<RolloutFacts> facts = co_await read_facts(store.database(), service);
  if (!facts) co_return facts.error();
  std::vector<sql::Command> writes;
  const auto add = [&](const std::string& row, const std::string& owner) {
    if (facts->rows.contains(row)) return;
    const bool exact = antedated_.contains(row);
    const int64_t time = exact ? antedated_[row] : facts->latest + 1;
    writes.push_back(sql::lease_rows::add_saga_fact(store.syntax(), {row, owner, time, exact}));
  };
  for (const auto& [name, steps] : node_.named) add(since_row(text_of({name, steps->hash})), "");
  // Their set comes last, so that none of its keys is later.
  for (const std::string& key : node_.ownership.block_keys())
    if (!key.empty()) add(since_row(key), "");
  if (!node_.ownership.block_keys().empty()) add(blocks_row(), "");
  const bool unknown = !writes.empty();
  std::set<std::string> left = left_blocks_;
  for (const SagaKind& kind : node_.left) left.insert(text_of(kind));
  for (const std::string& kind : left) add(left_row(service, self, kind), self);
  stands_in_ = false;
  for (const auto& [kind, owners] : facts->left) {
    for (const std::string& owner : owners) {
      const bool holds = owner == self ? left.contains(kind) : facts->alive.contains(owner);
      if (!holds)
        writes.push_back(
            sql::lease_rows::drop_saga_fact(store.syntax(), left_row(service, owner, kind)));
      stands_in_ = stands_in_ || (holds && !left.contains(kind));
    }
  }
  // One transaction for each, so that two processes cannot wait for each other.
  for (const sql::Command& write : writes) {
    const Result<sql::Rows> done = co_await store.query(write);
    if (!done) co_return done.error();
  }
  co_return unknown;
}

async<Result<std::string>> left_by_all(sql::Database& database, std::string service) {
  const Result<RolloutFacts> facts = co_await read_facts(database, service);
  if (!facts) co_return facts.error();
  std::map<std::string, int64_t> counts;
  for (const auto& left : facts->left) {
    if (facts->alive.empty() || !std::ranges::includes(left.second, facts->alive)) continue;
    const size_t slash = left.first.find('/');
    const bool named = slash != std::string::npos;
    List params{service, left.first.substr(0, slash)};
    if (named) params.emplace_back(left.first.substr(slash + 1));
    // As an expression, the name does not lead the planner to the index of all sagas.
    const std::string select = durable::statement(
        sql::Syntax::of(database.dialect()), kCountLeft,
        {{"kind",
          named ? "coalesce(name, '') = $2{text} AND definition = $3{text}" : "id = $2{text}"}});
    const Result<sql::Rows> found = co_await database.execute(select, std::move(params));
    if (!found) co_return found.error();
    for (const List& row : found->rows) counts[row[0].to_text()] += integer(row[1]);
  }
  std::string sagas;
  for (const auto& [name, count] : counts)
    sagas += (sagas.empty() ? "" : ", ") + std::to_string(count) + " of '" + name + "'";
  if (sagas.empty()) co_return sagas;
  co_return "no running process has the definition of some open sagas: at least " + sagas +
      " (start the version of the routes that began them, or end them with `drom saga abandon`)";
}

}  // namespace drom::saga
