#include "admin/work_pages.hpp"

#include <algorithm>

#include "admin/timeline.hpp"
#include "base/utf8.hpp"
#include "history/history.hpp"
#include "sql/data_source.hpp"

namespace drom::admin {
namespace {

constexpr size_t kCauseSample = 1000;
constexpr int kPagesPerRequest = 10;
constexpr size_t kSimilarKeysMax = 10;

bool has_part(std::string_view text, std::string_view part) {
  const auto same = [](char a, char b) { return iequals({&a, 1}, {&b, 1}); };
  return part.empty() || !std::ranges::search(text, part, same).empty();
}

std::string short_id(const work::Info& info) { return info.kind + ":" + info.name; }

Value store_json(const NamedStore& store, const work::Counts& counts, std::string trouble) {
  const work::Info& info = store.work->info();
  List actions;
  for (const work::Action& action : info.actions) {
    List phases;
    for (const work::Phase phase : action.phases) phases.emplace_back(to_string(phase));
    actions.push_back(json({{"name", action.name},
                            {"phases", phases},
                            {"destroys", action.destroys},
                            {"offered", action.offered}}));
  }
  Object by_phase;
  List at_least;
  for (size_t i = 0; i < work::kPhases; ++i) {
    const std::string_view phase = to_string(static_cast<work::Phase>(i));
    by_phase.set(phase, counts.of.at(i));
    if (counts.is_least(i)) at_least.emplace_back(phase);
  }
  return json({{"id", store.id},
               {"kind", info.kind},
               {"name", valid_utf8(info.name)},
               {"source", info.source},
               {"actions", actions},
               {"targets", List(info.targets.begin(), info.targets.end())},
               {"counts", by_phase},
               {"atLeast", at_least},
               {"oldest", json_time(counts.oldest)},
               {"note", valid_utf8(counts.note)},
               {"trouble", std::move(trouble)}});
}

}  // namespace

Filter Filter::of(const Arguments& given) {
  return {{.text = given.text("text"),
           .key = given.text("key"),
           .type = given.text("type"),
           .phase = work::parse_phase(given.text("phase")),
           .from = given.time("from"),
           .to = given.time("to"),
           .search = given.text("search")},
          given.text("cause"),
          given.text("state")};
}

std::vector<sql::Database*> databases_of(Engine& engine) {
  std::vector<sql::Database*> out;
  for (const std::string& name : engine.registry().names<sql::Database>())
    if (auto* const database = engine.registry().find<sql::Database>(name);
        std::ranges::find(out, database) == out.end())
      out.push_back(database);
  for (const auto& database :
       engine.context().shared<sql::UnnamedDatabases>(std::make_shared<sql::UnnamedDatabases>).all)
    out.push_back(database.get());
  return out;
}

async<WorkPages::Stores> WorkPages::find() const {
  work::WorkBoard::Found found = co_await work::WorkBoard::of(engine_.context()).find();
  // The source of a store in another schema is `@schema`.
  const auto id_of = [](const work::Info& info) {
    return short_id(info) + (info.source.starts_with('@') ? info.source : "");
  };
  std::map<std::string, int> uses;
  for (const auto& store : found.stores) ++uses[id_of(store->info())];
  Stores out;
  out.problems = std::move(found.problems);
  for (const auto& store : found.stores) {
    const std::string id = id_of(store->info());
    out.all.push_back({valid_utf8(uses[id] > 1 ? id + "@" + store->info().source : id), store});
  }
  co_return out;
}

async<Result<NamedStore>> WorkPages::store(std::string id) const {
  const Stores stores = co_await find();
  std::vector<std::string> ids;
  for (const NamedStore& store : stores.all) {
    if (store.id == id) co_return store;
    ids.push_back(store.id);
  }
  if (!stores.problems.empty())
    co_return problem(503, "store_failed",
                      "cannot find the store '" + id + "': " + stores.problems.front());
  co_return problem(404, "not_found", "there is no store '" + id + "'", did_you_mean(id, ids));
}

async<Result<Value>> WorkPages::stores(Arguments) const {
  const Stores stores = co_await find();
  List list;
  for (const NamedStore& store : stores.all) {
    const Result<work::Counts> counts = co_await store.work->count();
    const std::string trouble =
        counts ? counts->trouble : "it cannot be read: " + counts.error().message();
    list.push_back(store_json(store, counts ? *counts : work::Counts(), show_.text(trouble)));
  }
  const auto warnings = co_await work::WorkBoard::of(engine_.context()).warnings();
  co_return json({{"now", json_time(engine_.clock().wall())},
                  {"countMax", work::kCountMax},
                  {"stores", list},
                  {"warnings", show_.texts(warnings)},
                  {"problems", show_.texts(stores.problems)}});
}

async<Result<work::Page>> WorkPages::page(work::StoredWork& store, Filter filter) const {
  Result<work::Page> page = co_await store.list(filter.query);
  if (!page) co_return page;
  std::erase_if(page->items, [&](const work::Item& item) {
    return (!filter.cause.empty() && show_.cause(item) != filter.cause) ||
           (!filter.state.empty() && item.state != filter.state) ||
           !has_part(item.key, filter.query.search);
  });
  co_return page;
}

async<std::set<std::string>> WorkPages::keys_with(const Stores& stores, std::string part) const {
  std::set<std::string> out;
  for (const NamedStore& store : stores.all) {
    for (const bool done : {false, true}) {
      Filter filter{{.limit = work::kPageMax, .search = part}};
      if (done) filter.query.phase = work::Phase::done;
      for (int i = 0; i < kPagesPerRequest && out.size() < kSimilarKeysMax; ++i) {
        const Result<work::Page> read = co_await page(*store.work, filter);
        if (!read) break;  // the timeline has reported this store
        for (const work::Item& item : read->items)
          if (out.size() < kSimilarKeysMax) out.insert(item.key);
        filter.query.after = read->next;
        if (read->next.empty()) break;
      }
    }
  }
  co_return out;
}

async<Result<Value>> WorkPages::items(Arguments given) const {
  const Result<size_t> limit = given.limit("limit", 100, work::kPageMax);
  if (!limit) co_return limit.error();
  const Result<NamedStore> found = co_await store(given.text("store"));
  if (!found) co_return found.error();
  Filter filter = Filter::of(given);
  filter.query.after = given.text("after");
  filter.query.limit = *limit;
  List items;
  for (int i = 0; i < kPagesPerRequest && items.empty(); ++i) {
    const Result<work::Page> read = co_await page(*found->work, filter);
    if (!read) co_return read.error();
    for (const work::Item& item : read->items) items.push_back(show_.item(found->id, item));
    filter.query.after = read->next;
    if (read->next.empty()) break;
  }
  co_return json({{"items", items}, {"next", filter.query.after}});
}

async<Result<Value>> WorkPages::item(Arguments given) const {
  const Result<NamedStore> found = co_await store(given.text("store"));
  if (!found) co_return found.error();
  const Result<work::Detail> detail = co_await found->work->show(given.text("id"));
  if (!detail) co_return detail.error();
  co_return show_.detail(found->id, *detail, true);
}

async<Result<Value>> WorkPages::summary(Arguments given) const {
  const Result<NamedStore> found = co_await store(given.text("store"));
  if (!found) co_return found.error();
  const Filter filter = Filter::of(given);
  Result<Value> rows = co_await found->work->summary(filter.query);
  if (!rows) co_return rows;
  if (rows->is_null()) co_return Value(Object());
  std::erase_if(rows->list(), [&](const Value& row) {
    const Value* const state = row.as_object()->find("state");
    return state && !filter.state.empty() && state->raw() != filter.state;
  });
  co_return json({{"rows", show_.stored(*rows)}});
}

async<Result<Value>> WorkPages::record(Arguments given) const {
  const Result<NamedStore> found = co_await store(given.text("store"));
  if (!found) co_return found.error();
  const Result<Value> record = co_await found->work->record(given.text("id"));
  if (!record) co_return record;
  co_return record->is_null() ? Value(Object()) : json({{"record", show_.stored(*record)}});
}

async<Result<void>> WorkPages::add_causes(const NamedStore& store, work::Phase phase,
                                          List& groups) const {
  std::map<std::string, std::pair<int64_t, work::Item>> by_cause;
  work::Query query;
  query.phase = phase;
  query.limit = work::kPageMax;
  size_t seen = 0;
  for (int i = 0; i < kPagesPerRequest && seen < kCauseSample; ++i) {
    const Result<work::Page> read = co_await store.work->list(query);
    if (!read) co_return read.error();
    for (const work::Item& item : read->items)
      ++by_cause.try_emplace(show_.cause(item), 0, item).first->second.first;
    seen += read->items.size();
    query.after = read->next;
    if (read->next.empty()) break;
  }
  for (const auto& [cause, group] : by_cause)
    groups.push_back(json({{"store", store.id},
                           {"phase", to_string(phase)},
                           {"cause", cause},
                           {"count", group.first},
                           {"capped", !query.after.empty()},
                           {"example", show_.item(store.id, group.second)}}));
  co_return Result<void>();
}

async<Result<Value>> WorkPages::dead_letters(Arguments) const {
  static constexpr std::array kGivenUp{work::Phase::dead, work::Phase::parked};
  Stores stores = co_await find();
  List groups;
  for (const NamedStore& store : stores.all) {
    for (const work::Phase phase : kGivenUp) {
      const Result<void> read = co_await add_causes(store, phase, groups);
      if (read) continue;
      stores.problems.push_back(store.id + ": " + read.error().message());
      break;
    }
  }
  std::ranges::sort(groups, std::greater(),
                    [](const Value& group) { return *group.as_object()->find("count")->as_int(); });
  co_return json({{"groups", groups}, {"problems", show_.texts(stores.problems)}});
}

async<Result<Value>> WorkPages::timeline(Arguments given) const {
  if (given.has("q") == given.has("search"))
    co_return problem(400, "bad_request", "expected either the field q or search");
  Stores stores = co_await find();
  work::WorkBoard::Stores all;
  std::ranges::transform(stores.all, std::back_inserter(all), &NamedStore::work);
  const history::Search search{given.text(given.has("q") ? "q" : "search"), given.time("from"),
                               given.time("to"), given.flag("failures")};
  const Timeline line =
      co_await read_timeline(all, databases_of(engine_), search, engine_.registry(),
                             history::is_on(engine_), engine_.clock().wall());
  std::set<std::string> keys;
  if (given.has("search") && line.stored.empty() && line.moments.empty())
    keys = co_await keys_with(stores, search.text);
  List stored, moments;
  for (const auto& [store, detail] : line.stored)
    stored.push_back(
        show_.detail(std::ranges::find(stores.all, store, &NamedStore::work)->id, detail, false));
  for (const history::Moment& moment : line.moments) moments.push_back(show_.moment(moment));
  stores.problems.insert(stores.problems.end(), line.notes.begin(), line.notes.end());
  co_return json({{"summary", show_.text(line.summary)},
                  {"similar", show_.texts({keys.begin(), keys.end()})},
                  {"stored", stored},
                  {"moments", moments},
                  {"capped", line.capped},
                  {"notes", show_.texts(stores.problems)}});
}

}  // namespace drom::admin
