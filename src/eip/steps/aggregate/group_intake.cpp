#include "eip/steps/aggregate/group_intake.hpp"

#include <numeric>

#include "drom/rt/unit_of_work.hpp"
#include "durable/stored_message.hpp"

namespace drom::aggregate {
namespace {

constexpr size_t kRequestsMax = 1024;  // in one change
constexpr size_t kKeysInPage = 256;
constexpr int kAttemptsMax = 100;
constexpr int kErrorsMax = 4;  // deadlocks are normal in MySQL
constexpr int64_t kMergedBytesMax = 256 * 1024 * 1024;
constexpr int64_t kMergedOverhead = 1024;

bool keeps_latest(const MergeRule& rule) {
  using Function = Exchange (*)(std::optional<Exchange>, Exchange);
  const Function* const own = rule.strategy ? rule.strategy->merge.target<Function>() : nullptr;
  return own && *own == *use_latest().strategy->merge.target<Function>();
}

Intake::Committed summary_of(const GroupChanges& changes, int64_t now) {
  Intake::Committed out{!changes.completed.empty(), changes.discarded.size(), milliseconds::max()};
  for (const GroupHead& head : changes.heads)
    if (head.wake_at > 0) out.alarm = std::min(out.alarm, milliseconds(head.wake_at - now));
  return out;
}

}  // namespace

Result<void> merge_member(const Options& options, GroupContent& content, const Exchange& part,
                          size_t size, const Scope& scope) {
  const bool collects = options.merge.collector.has_value();
  if (size > 0 && !collects) drop_signals(content.exchange().properties);
  Result<void> added = content.add(options.merge, part, size);
  if (!added || (size > 0 && collects)) return added;
  Properties& properties = content.exchange().properties;
  const Result<int64_t> own = options.timeout_of(part, scope);
  const int64_t timeout = own && *own > 0 ? *own : options.rules.timeout.count();
  if (timeout > 0) properties.set(kTimeout, timeout);
  properties.set(kSize, static_cast<int64_t>(size + 1));
  return added;
}

Intake::Intake(const Options& options, durable::GroupStore& store, const Scope& scope,
               std::function<void(const Committed&)> committed)
    : o_(options),
      store_(store),
      scope_(scope),
      committed_(std::move(committed)),
      trial_(trial_of(options)) {}

Intake::Trial Intake::trial_of(const Options& options) {
  const bool judges = options.predicate || options.size;
  if (keeps_latest(options.merge)) return judges ? Trial::alone : Trial::none;
  if (!options.merge.collector || (judges && !options.eager)) return Trial::group;
  return judges || options.merge.collector->kind == Collector::Kind::text ? Trial::alone
                                                                          : Trial::none;
}

async<> Intake::submit(Requests requests, UnitOfWork* unit) {
  if (requests.empty()) co_return;
  std::erase_if(lines_, [](const auto& entry) { return entry.second.expired(); });
  std::shared_ptr<Line> line = lines_[unit].lock();
  if (!line) {
    lines_[unit] = line = std::make_shared<Line>();
    line->gate = std::make_shared<Gate>(scope_.clock);
  }
  line->waiting.insert(line->waiting.end(), requests.begin(), requests.end());
  const Gate::Permit turn = co_await line->gate->acquire();
  while (requests.back()->queued) {
    Requests part;
    for (; !line->waiting.empty() && part.size() < kRequestsMax; line->waiting.pop_front()) {
      Request& request = *part.emplace_back(std::move(line->waiting.front()));
      request.queued = false;
      request.result = Error(ErrorKind::cancelled, "stopped");  // if this coroutine is cancelled
    }
    co_await write(std::move(part), unit);
  }
}

async<Result<size_t>> Intake::submit(Request::Kind kind, std::vector<std::string> keys,
                                     std::optional<CompletedBy> by, UnitOfWork* unit) {
  Requests requests;
  for (std::string& key : keys)
    requests.push_back(
        std::make_shared<Request>(Request{.kind = kind, .key = std::move(key), .by = by}));
  return count_groups(std::move(requests), unit);
}

std::shared_ptr<Intake::Request> Intake::ending(const std::string& key,
                                                std::optional<CompletedBy> by,
                                                const Exchange& sender) {
  return std::make_shared<Request>(Request{.kind = Request::Kind::end,
                                           .key = tenant_key(sender, key),
                                           .by = by,
                                           .former = FormerKey::of(sender, key)});
}

async<Result<size_t>> Intake::count_groups(Requests requests, UnitOfWork* unit) {
  co_await submit(requests, unit);
  size_t groups = 0;
  for (const auto& request : requests) {
    if (!request->result) co_return request->result.error();
    if (request->had_group) ++groups;
  }
  co_return groups;
}

async<Result<size_t>> Intake::end_all(std::optional<CompletedBy> by, const Exchange& sender,
                                      std::string except) {
  const std::string prefix = tenant_prefix(sender);
  UnitOfWork* const unit = sender.unit;
  size_t groups = 0;
  std::string after;
  for (bool more = true; more;) {
    Result<std::vector<std::string>> keys = co_await store_.keys(after, kKeysInPage, unit);
    if (!keys) co_return keys.error();
    more = keys->size() >= kKeysInPage;
    if (more) after = keys->back();
    Requests requests;
    for (const std::string& key : *keys) {
      // A key with another prefix is that of another tenant.
      const bool is_bare = !key.starts_with(prefix);
      if (tenant_key(sender, key) == except || (is_bare && key.contains('/'))) continue;
      requests.push_back(ending(key, by, sender));
      if (!is_bare) requests.back()->former.reset();
    }
    Result<size_t> ended = co_await count_groups(std::move(requests), unit);
    if (!ended) co_return ended;
    groups += *ended;
  }
  co_return groups;
}

async<> Intake::write(Requests requests, UnitOfWork* unit) {
  std::vector<Result<void>> results;
  Result<bool> written = false;
  for (int attempts = 1, errors = 0; attempts <= kAttemptsMax; ++attempts) {
    results.clear();
    written = co_await attempt(requests, results, unit);
    if (unit || (written && *written)) break;
    if (!written && (written.error().kind != ErrorKind::transient || ++errors > kErrorsMax)) break;
    const milliseconds pause(scope_.rng.between(0, attempts));
    co_await scope_.clock.sleep(pause);
  }
  if (written && !*written)
    written = Error(ErrorKind::transient, "other processes keep changing the group",
                    "send the messages of one key to one process");
  for (size_t i = 0; i < requests.size(); ++i)
    requests[i]->result = written ? std::move(results[i]) : written.error();
}

GroupLedger::Facts Intake::facts_at(int64_t now) {
  GroupLedger::Facts facts{.now = now,
                           .dice = ids_.next(),
                           .open_groups = open_groups,
                           .discards_on_timeout = o_.discards_on_timeout};
  const auto running = std::chrono::floor<milliseconds>(scope_.clock.steady() - started_at_);
  if (!epoch_) epoch_ = now - running.count();
  if (o_.rules.interval.count() > 0)
    facts.to_interval = o_.rules.interval - milliseconds(now - *epoch_) % o_.rules.interval;
  return facts;
}

async<Result<bool>> Intake::attempt(const Requests& requests, std::vector<Result<void>>& results,
                                    UnitOfWork* unit) {
  // Sorted, so that two changes cannot deadlock.
  std::map<std::string_view, size_t> places;
  for (const auto& request : requests) {
    places.try_emplace(request->key);
    if (request->former && request->former->key.size() > durable::kKeyBytesMax)
      request->former.reset();
    if (request->former) places.try_emplace(request->former->key);
  }
  std::vector<std::string> keys;
  for (auto& [key, place] : places) {
    place = keys.size();
    keys.emplace_back(key);
  }
  const std::unique_ptr<durable::GroupUpdate> update = store_.update(unit);
  if (std::ranges::any_of(requests, &Request::one_of_many)) update->expect_more_keys();
  Result<durable::GroupUpdate::Found> found = co_await update->read(std::move(keys));
  if (!found) co_return found.error();
  GroupLedger ledger(o_.rules, std::move(found->heads), facts_at(found->now));
  std::map<size_t, Merged> merged;
  results.reserve(requests.size());
  for (const auto& request : requests) {
    size_t at = places[request->key];
    if (request->former && ledger.head(places[request->former->key]).size > 0) {
      const size_t former = places[request->former->key];
      const Result<bool> owned =
          co_await owns_group(*request->former, *update, ledger.head(former));
      if (!owned) co_return owned.error();
      if (*owned) at = former;
    }
    const bool merges = trial_ == Trial::group && request->kind == Request::Kind::add;
    if (merges && !merged.contains(at)) {
      const Result<void> loaded = co_await load(*update, ledger.head(at), merged[at]);
      if (!loaded) co_return loaded.error();
    }
    results.push_back(apply(*request, ledger, at, merges ? &merged[at] : nullptr));
    if (trial_ == Trial::group && ledger.head(at).size == 0) forget(ledger.head(at).key);
  }
  GroupChanges changes = ledger.finish();
  for (auto& [at, one] : merged) one.head = changes.heads[at];
  const Committed summary = summary_of(changes, found->now);
  Result<bool> written = co_await update->commit(std::move(changes));
  if (!written || !*written) co_return written;
  open_groups = ledger.open_groups();
  for (auto& [at, one] : merged) remember(std::move(one));
  const auto report = [this, summary] { committed_(summary); };
  unit ? unit->on_commit(report) : report();
  co_return true;
}

async<Result<bool>> Intake::owns_group(const FormerKey& former, durable::GroupUpdate& update,
                                       const GroupHead& head) {
  const Result<std::vector<std::string>> members = co_await update.members(head.id, 0);
  if (!members) co_return members.error();
  const Result<Exchange> first = durable::restore_message(members->empty() ? "" : members->front());
  co_return first&& former.owns(&*first);
}

async<Result<void>> Intake::load(durable::GroupUpdate& update, const GroupHead& head,
                                 Merged& merged) {
  if (head.size == 0) co_return Result<void>();
  merged = forget(head.key);
  if (merged.head.id == head.id && merged.head.stamp == head.stamp) co_return Result<void>();
  int64_t known = merged.head.id == head.id && merged.head.size < head.size ? merged.head.size : 0;
  Result<std::vector<std::string>> members = co_await update.members(head.id, known);
  // The copy can contain messages that were rolled back, or lost in a failover.
  if (members && known > 0 &&
      std::accumulate(members->begin(), members->end(), merged.head.stamp, stamp_with) !=
          head.stamp) {
    known = 0;
    members = co_await update.members(head.id, known);
  }
  if (!members) co_return members.error();
  if (known == 0) merged = Merged();
  for (size_t i = 0; std::cmp_less(i, head.size - known) && !merged.damage; ++i) {
    const Result<Exchange> part =
        durable::restore_message(i < members->size() ? (*members)[i] : "");
    const Result<void> added =
        part ? merge_member(o_, merged.content, *part, static_cast<size_t>(known) + i, scope_)
             : part.error();
    if (!added)
      merged.damage = Error(ErrorKind::transient,
                            "cannot merge the stored group " + head.id + ": " + added.error().what,
                            "restore the strategy that it was stored with, or discard the group");
  }
  co_return Result<void>();
}

Result<void> Intake::apply(Request& request, GroupLedger& ledger, size_t at, Merged* merged) {
  const auto size = static_cast<size_t>(ledger.head(at).size);
  request.had_group = size > 0;
  if (request.kind == Request::Kind::end) ledger.end(at, request.by);
  if (request.kind != Request::Kind::add) return {};
  const GroupRefusal refusal = ledger.refusal(at, request.message.size());
  if (refusal != GroupRefusal::none) return error_of(refusal, o_.rules);
  GroupArrival arrival{.timeout = request.timeout};
  if (trial_ != Trial::none) {
    if (merged && size == 0) *merged = Merged();
    if (merged && merged->damage) return *merged->damage;
    Result<Exchange> part = durable::restore_message(request.message);
    if (!part) return part.error();
    GroupContent alone;
    GroupContent& content = merged ? merged->content : alone;
    Result<void> done = merge_member(o_, content, *part, merged ? size : 0, scope_);
    if (!done && o_.discards_on_failure) {
      ledger.end(at, std::nullopt);
      return {};
    }
    if (!done) return done;
    done = o_.judge(o_.eager ? *part : content.exchange(), ledger.head(at).key, size + 1, scope_,
                    arrival);
    if (!done) content.undo(o_.merge);
    if (!done) return done;
    Properties& properties = content.exchange().properties;
    request.completes_all = take_flag(properties, kCompleteAll);
    if (take_flag(properties, kCompleteCurrent)) arrival.completes = CompletedBy::strategy;
  }
  ledger.add(at, request.message, arrival);
  return {};
}

Intake::Merged Intake::forget(const std::string& key) {
  const auto node = merged_.extract(key);
  if (!node) return {};
  merged_bytes_ -= node.mapped().head.bytes + kMergedOverhead;
  return std::move(node.mapped());
}

void Intake::remember(Merged merged) {
  if (merged.head.size == 0 || merged.damage) return;
  const std::string key = merged.head.key;
  forget(key);
  // The next key is as good as a random one. Groups that ended elsewhere leave this way too.
  while (merged_bytes_ > kMergedBytesMax) {
    const auto next = merged_.lower_bound(key);
    forget((next == merged_.end() ? merged_.begin() : next)->first);
  }
  merged_bytes_ += merged.head.bytes + kMergedOverhead;
  merged_.emplace(key, std::move(merged));
}

}  // namespace drom::aggregate
