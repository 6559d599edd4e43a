#include "eip/consumer_names.hpp"

#include <algorithm>
#include <set>

#include "base/text.hpp"
#include "base/utf8.hpp"
#include "spi/placement.hpp"

namespace drom {
namespace {

using Names = StoredKeys::Names;

constexpr size_t kNameMax = 190;  // bytes; MySQL's column takes 200 characters, with room for "#2"
constexpr size_t kPrefixSize = 160;
constexpr int kPositionsSearched = 16;

// FNV-1a. Names are stored, so this must never change.
std::string shortened(std::string name) {
  std::ranges::replace(name, '\n', ' ');
  if (name.size() <= kNameMax) return name;
  return std::string(utf8_prefix(name, kPrefixSize)) + "~" + std::to_string(fnv1a(name));
}

std::string position_of(const ConsumerName& consumer) {
  return consumer.route + "/" + consumer.step;
}

// Where the step may have been before it was moved or given an id.
Names likely_positions(const ConsumerName& consumer) {
  Names out;
  for (const std::string& step : std::set<std::string>{consumer.step, "idempotentConsumer1"}) {
    out.push_back(consumer.route + "/" + step);
    for (int i = 1; i <= kPositionsSearched; ++i)
      out.push_back("route" + std::to_string(i) + "/" + step);
  }
  return out;
}

std::string alias(const std::string& name, const std::string& former) {
  return name + "\n" + former;
}

}  // namespace

ConsumerNames& ConsumerNames::of(BuildContext& context) {
  return context.shared<ConsumerNames>([&] { return std::make_shared<ConsumerNames>(context); });
}

ConsumerNames::ConsumerNames(BuildContext& context)
    : graph_(RouteGraph::of(context)), log_(context.log()), placement_(Placement::of(context)) {
  const Placement::Building everywhere(context, Placement::Kind::engine, "consumer names");
  context.on_start("idempotent consumers", [this] { return start(); });
}

ConsumerName& ConsumerNames::add(IdempotentRepository& repository, const RouteGraph::Route& route,
                                 std::string given) {
  auto* const own = dynamic_cast<StoredKeys*>(&repository);
  StoredKeys& stored = own ? *own : unknown_;
  ConsumerName consumer{repository, stored, route.id, "", std::move(given)};
  if (!route.endpoint || !stored.depends_on_names())
    return others_.emplace_back(std::move(consumer));
  consumer.step = route.step;
  consumer.written = !consumer.name.empty();
  consumer.derived = consumer.name.empty() && !route.has_own_id;
  consumer.settled = !consumer.derived;
  if (consumer.name.empty() && !consumer.derived) consumer.name = position_of(consumer);
  return consumers_.emplace_back(std::move(consumer));
}

Names ConsumerNames::derived_names(const ConsumerName& consumer) const {
  Names names = graph_.origin_names(consumer.route);
  for (std::string& name : names) name = shortened(name.append("/").append(consumer.step));
  return names;
}

bool ConsumerNames::is_used(const IdempotentRepository& repository, const std::string& name) const {
  const auto [first, end] = by_name_.equal_range(name);
  return std::any_of(first, end,
                     [&](const auto& one) { return &one.second->repository == &repository; });
}

// Sources can differ in nothing but their host. Their consumers must not share keys.
void ConsumerNames::derive_names() {
  if (!by_name_.empty()) return;
  std::set<std::string> taken;
  std::map<std::string, int> uses;
  for (ConsumerName& consumer : consumers_) {
    if (consumer.name.empty()) {
      const std::string base = derived_names(consumer).front();
      do {
        const int use = ++uses[base];
        consumer.name = use == 1 ? base : base + "#" + std::to_string(use);
      } while (!taken.insert(consumer.name).second);
    }
    by_name_.emplace(consumer.name, &consumer);
  }
}

async<Result<void>> ConsumerNames::start() {
  derive_names();
  for (ConsumerName& consumer : consumers_) {
    if (consumer.settled || !placement_.runs(Placement::Kind::route, consumer.route)) continue;
    Result<void> settled = co_await settle(consumer);
    // A message would settle it inside its transaction. Other repositories can be down at the start.
    if (!settled && consumer.repository.transactional()) co_return settled;
  }
  for (const ConsumerName& consumer : consumers_) {
    if (!consumer.settled || !placement_.seat().home()) continue;
    const Result<void> same = co_await check_source(consumer);
    if (!same) co_return same;
    co_await report_stranded(consumer);
  }
  co_return Result<void>();
}

async<Result<void>> ConsumerNames::settle(ConsumerName& consumer) {
  derive_names();
  Result<Names> former = co_await former_names(consumer);
  if (!former && former.error().retryable()) co_return former.error();
  // Messages that wait for the repository settle it side by side.
  if (std::exchange(consumer.settled, true)) co_return Result<void>();
  if (former) {
    former_.insert(former->begin(), former->end());
    consumer.former = std::move(*former);
    co_return Result<void>();
  }
  log_.warn(consumer.route, "cannot find the former names of '" + consumer.name +
                                "', so only its position counts: " + former.error().message());
  if (!is_used(consumer.repository, position_of(consumer)))
    former_.insert(consumer.former.emplace_back(position_of(consumer)));
  co_return Result<void>();
}

async<Result<Names>> ConsumerNames::former_names(const ConsumerName& consumer) {
  StoredKeys& stored = consumer.stored;
  const Result<Names> aliases = co_await stored.aliases();
  if (!aliases) co_return aliases.error();
  Names own = derived_names(consumer);
  own.front() = consumer.name;
  Names out;
  bool has_run = false;  // under one of its own names
  for (const std::string& name : own) {
    if (name != consumer.name && is_used(consumer.repository, name)) continue;
    const Result<std::optional<bool>> keys = co_await stored.has_keys(name);
    if (!keys) co_return keys.error();
    if (name != consumer.name && keys->value_or(true)) out.push_back(name);
    has_run = has_run || keys->value_or(false);
    const std::string prefix = alias(name, "");
    for (const std::string& one : *aliases) {
      if (!one.starts_with(prefix)) continue;
      out.push_back(one.substr(prefix.size()));
      has_run = true;
    }
  }
  // A position with keys belongs to the consumer that was there at the first start.
  const std::string position = position_of(consumer);
  const auto owns_position = [&](const ConsumerName& one) {
    const auto is_aliased = [&](const std::string& name) {
      return std::ranges::count(*aliases, alias(name, position)) > 0;
    };
    return is_aliased(one.name) || std::ranges::any_of(derived_names(one), is_aliased);
  };
  const bool aliased = std::ranges::any_of(
      *aliases, [&](const std::string& one) { return one.ends_with(alias("", position)); });
  if (has_run || is_used(consumer.repository, position) ||
      (aliased && std::ranges::any_of(consumers_, owns_position)))
    co_return out;
  const Result<std::optional<bool>> keys = co_await stored.has_keys(position);
  if (!keys) co_return keys.error();
  if (!keys->value_or(true)) co_return out;
  const Result<void> recorded = co_await stored.add_alias(alias(consumer.name, position));
  if (!recorded) co_return recorded.error();
  out.push_back(position);
  co_return out;
}

// A name that comes from the id of a route can also be that of another service's route.
async<Result<void>> ConsumerNames::check_source(const ConsumerName& consumer) const {
  if (consumer.written || consumer.derived) co_return Result<void>();
  const Result<std::string> source = co_await consumer.stored.source_of(consumer.name);
  if (!source) co_return source.error();
  const std::string& stored = *source;
  const Names own = graph_.origin_names(consumer.route);
  const auto is_stored = [&](const std::string& one) { return shortened(one) == stored; };
  if (stored.empty() || std::ranges::any_of(own, is_stored)) co_return Result<void>();
  co_return Error(ErrorKind::config,
                  "the inbox '" + consumer.name + "' has the ids of messages from " + stored +
                      ", so it could skip new ones from " + own.front(),
                  "write `name: " + consumer.name +
                      "` at idempotentConsumer to keep these ids, or another name to begin anew");
}

// Only a consumer without keys can have been renamed. Errors are ignored: the first message meets
// them too.
async<> ConsumerNames::report_stranded(const ConsumerName& consumer) {
  StoredKeys& stored = consumer.stored;
  const std::string source = shortened(graph_.origin_names(consumer.route).front());
  Names suspects = co_await stored.consumers_of(source, consumer.name);
  if (!consumer.former.empty()) co_return;
  const Result<std::optional<bool>> own = co_await stored.has_keys(consumer.name);
  if (!own || own->value_or(true)) co_return;
  const Result<Names> aliases = co_await stored.aliases();
  if (!aliases) co_return;
  const Names derived = derived_names(consumer);
  suspects.insert(suspects.end(), derived.begin(), derived.end());
  for (std::string& position : likely_positions(consumer)) {
    const std::string ending = alias("", position);
    const auto is_anothers = [&](const std::string& one) {
      return one.ends_with(ending) && one != alias(derived.front(), position);
    };
    if (std::ranges::none_of(*aliases, is_anothers)) suspects.push_back(std::move(position));
  }
  std::string stranded;
  const std::set<std::string> distinct(suspects.begin(), suspects.end());
  for (const std::string& name : distinct) {
    if (by_name_.contains(name) || former_.contains(name)) continue;
    const Result<std::optional<bool>> keys = co_await stored.has_keys(name);
    if (!keys || !*keys) break;
    if (**keys) stranded += (stranded.empty() ? "'" : " or '") + name + "'";
  }
  if (stranded.empty()) co_return;
  log_.warn(consumer.route, "the idempotent consumer '" + consumer.name +
                                "' has no keys, and no step here reads those of " + stranded +
                                " (after a rename, duplicates pass until `name` is the old name)");
}

}  // namespace drom
