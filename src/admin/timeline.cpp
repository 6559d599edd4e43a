#include "admin/timeline.hpp"

#include <algorithm>
#include <set>

#include "admin/timeline_summary.hpp"

namespace drom::admin {
namespace {

constexpr size_t kTimelinePages = 5;  // of one question to one store
constexpr size_t kDeepPages = 50;     // if those and the history have nothing
constexpr size_t kRelatedMax = 20;
constexpr size_t kDetailsMax = 50;

using Ids = std::set<std::string>;

class TimelineReader {
 public:
  TimelineReader(work::WorkBoard::Stores stores, std::vector<sql::Database*> databases,
                 history::Search search)
      : stores_(std::move(stores)), databases_(std::move(databases)), search_(std::move(search)) {}

  async<Timeline> read(const Registry& registry, bool history_on, WallTime now) {
    if (search_.text.empty()) {
      out_.summary = "Nothing was asked for";
      co_return std::move(out_);
    }
    co_await ask_stores(search_.text, false);
    if (items_.empty() && !stopped_.empty()) co_await search_deeper();
    if (!by_id_.empty()) co_await settle_ids();
    // The summary needs the whole story, whatever the filters show of it.
    history::Search whole{.text = search_.text, .also = ids_of_items()};
    const history::Found story = co_await ask_history(whole);
    const std::vector<std::string> related = related_ids(story.moments);
    for (const std::string& id : related) co_await ask_stores(id, true);
    // It can have moved into a store that was asked before the one that it has left.
    if (!items_.empty() && std::ranges::none_of(items_, is_unfinished))
      co_await ask_stores(search_.text, false);

    history::Found shown = story;
    search_.also = whole.also;
    if (search_.from || search_.to || search_.failures || search_.limit != whole.limit)
      shown = co_await ask_history(search_);
    explain_stops();
    explain(story, shown, history_on);
    out_.moments = std::move(shown.moments);
    out_.capped = out_.capped || shown.capped || !complete_;
    sort_by_urgency(items_);
    out_.summary = summary_of(items_, story.moments, registry, complete_, now);
    if (complete_ && !stopped_.empty() && items_.empty() && story.moments.empty())
      out_.summary = "It is not open, and older finished items were not searched";
    co_await add_details();
    co_return std::move(out_);
  }

 private:
  void note(std::string text) {
    if (std::ranges::count(out_.notes, text) == 0) out_.notes.push_back(std::move(text));
  }

  // The items of a related key can be of other messages.
  bool belongs(const work::Item& item) const {
    if (traces_.contains(item.trace_id) || events_.contains(item.event_id)) return true;
    return item.trace_id.empty() && item.event_id.empty();
  }

  void keep(const std::shared_ptr<work::StoredWork>& store, work::Item item) {
    const auto [place, is_new] = places_.try_emplace({store.get(), item.id}, items_.size());
    if (is_new) items_.emplace_back();
    items_[place->second] = {store, std::move(item)};
  }

  // False if it has stopped before the end.
  async<bool> read_pages(std::shared_ptr<work::StoredWork> store, work::Query query, bool related,
                         size_t pages = kTimelinePages) {
    for (size_t page = 0; page < pages; ++page) {
      Result<work::Page> found = co_await store->list(query);
      if (!found) {
        note("The " + title_of(store->info()) + " could not be read: " + found.error().message());
        failed_.insert(store.get());
        complete_ = false;
        co_return true;
      }
      for (work::Item& item : found->items) {
        const bool only_id =
            item.id == query.text && item.key != item.id && item.event_id != item.id;
        if (only_id && !related)
          by_id_.push_back({store, std::move(item)});
        else if (!only_id && (!related || belongs(item)))
          keep(store, std::move(item));
      }
      if (found->next.empty()) co_return true;
      query.after = std::move(found->next);
    }
    co_return false;
  }

  async<> ask_stores(std::string text, bool related) {
    for (const std::shared_ptr<work::StoredWork>& store : stores_) {
      if (failed_.contains(store.get())) continue;
      work::Query query{.text = text};
      const bool whole = co_await read_pages(store, query, related);
      if (whole) continue;
      if (related)
        stopped_related_.insert(store.get());
      else if (!searched_.contains(store.get()))
        stopped_.insert(store.get());
      // Many finished items must not hide an unfinished one.
      for (size_t phase = 0; phase + 1 < work::kPhases && !failed_.contains(store.get()); ++phase) {
        query.phase = static_cast<work::Phase>(phase);
        const bool all = co_await read_pages(store, query, related);
        complete_ = complete_ && all;
      }
    }
  }

  // An outbox has no index of its keys, so an old event costs a walk through the newer ones.
  async<> search_deeper() {
    history::Search alone{.text = search_.text};
    const history::Found known = co_await ask_history(std::move(alone));
    if (!known.moments.empty()) co_return;
    for (const std::shared_ptr<work::StoredWork>& store : stores_) {
      if (!stopped_.contains(store.get()) || failed_.contains(store.get())) continue;
      std::erase_if(by_id_, [&](const StoredItem& one) { return one.store == store; });
      work::Query query{.text = search_.text};
      const bool whole = co_await read_pages(store, std::move(query), false, kDeepPages);
      if (!whole) continue;
      stopped_.erase(store.get());
      searched_.insert(store.get());
    }
  }

  // The row with the id 42 is another message than order 42, so an id counts only if it is no key.
  async<> settle_ids() {
    bool is_key = !items_.empty();
    if (!is_key) {
      history::Search alone{.text = search_.text};
      const history::Found found = co_await ask_history(std::move(alone));
      is_key = std::ranges::count(found.moments, search_.text, &history::Moment::key) > 0;
    }
    for (auto& [store, item] : std::exchange(by_id_, {})) {
      if (!is_key)
        keep(store, std::move(item));
      else
        note("The " + title_of(store->info()) +
             " also has an item with this id, which is not shown." +
             (item.event_id.empty() ? "" : " Its event id is " + item.event_id + "."));
    }
  }

  async<history::Found> ask_history(history::Search search) {
    history::Found all;
    for (sql::Database* const database : databases_) {
      Result<history::Found> found = co_await history::find(*database, search);
      if (!found) {
        note("The history in data source '" + database->name() +
             "' could not be read: " + found.error().message());
        history_failed_ = true;
        continue;
      }
      all.has_table = all.has_table || found->has_table;
      all.capped = all.capped || found->capped;
      all.repeats += found->repeats;
      std::ranges::move(found->moments, std::back_inserter(all.moments));
    }
    // Two data sources can be one database.
    std::ranges::sort(all.moments, {}, history::order_of);
    const auto copies = std::ranges::unique(all.moments, {}, history::order_of);
    all.moments.erase(copies.begin(), copies.end());
    if (all.moments.size() > search.limit) {
      all.moments.erase(all.moments.begin(),
                        all.moments.end() - static_cast<std::ptrdiff_t>(search.limit));
      all.capped = true;
    }
    co_return all;
  }

  // Without repetitions and the text itself, and at most kRelatedMax. True if that is all.
  bool narrow(std::vector<std::string>& ids) const {
    Ids seen{"", search_.text};
    std::vector<std::string> out;
    for (std::string& id : ids)
      if (seen.insert(id).second) out.push_back(std::move(id));
    const bool all = out.size() <= kRelatedMax;
    if (!all) out.resize(kRelatedMax);
    ids = std::move(out);
    return all;
  }

  // By which the history knows the items: those that need attention first, then the latest.
  std::vector<std::string> ids_of_items() const {
    std::vector<StoredItem> sorted = items_;
    sort_by_urgency(sorted);
    std::vector<std::string> ids;
    for (const auto& [store, item] : sorted) {
      ids.insert(ids.end(), {item.trace_id, item.event_id});
      if (store->info().kind == "saga") ids.push_back(item.id);
    }
    narrow(ids);
    return ids;
  }

  // A trace can carry many messages. If the text is the key or event id of one, only that one counts.
  std::vector<std::string> related_ids(const std::vector<history::Moment>& moments) {
    const std::string& text = search_.text;
    Ids keys, asked;
    std::vector<std::array<std::string, 3>> names;  // key, event id, trace id; the latest first
    for (auto one = moments.rbegin(); one != moments.rend(); ++one)
      names.push_back({one->key, one->event_id, one->trace_id});
    for (const auto& [store, item] : items_) {
      names.push_back({item.key, item.event_id, item.trace_id});
      keys.insert(item.key);
      if (item.key == text) asked.insert(item.event_id);
    }
    for (const auto& [key, event, trace] : names)
      if (key == text || event == text) keys.insert(key);
    // The events of the key that was asked for only add items that have lost their key.
    std::vector<std::string> ids, spare;
    for (const auto& [key, event, trace] : names) {
      if (!keys.empty() && !key.empty() && !keys.contains(key)) continue;
      (asked.contains(event) ? spare : ids).push_back(event);
      ids.push_back(key);
      if (!event.empty()) events_.insert(event);
      if (!trace.empty()) traces_.insert(trace);
    }
    if (!narrow(ids)) {
      note("Only " + std::to_string(kRelatedMax) + " of the related ids were looked up.");
      complete_ = false;
    }
    ids.insert(ids.end(), spare.begin(), spare.end());
    narrow(ids);
    return ids;
  }

  void explain_stops() {
    for (const std::shared_ptr<work::StoredWork>& store : stores_) {
      const std::string title = title_of(store->info());
      if (stopped_.contains(store.get()))
        note("The search stopped before the end of the " + title +
             ". Its own list can be filtered and read to the end.");
      else if (stopped_related_.contains(store.get()))
        note("Related ids were not looked up among the older finished items of the " + title + ".");
    }
    out_.capped = out_.capped || !stopped_.empty();
  }

  void explain(const history::Found& story, const history::Found& shown, bool history_on) {
    if (!story.has_table && !history_on && !history_failed_)
      note(std::string("The history is off, so only what the stores hold now is shown. Set ") +
           history::kSetting + " to record routes, sends and attempts.");
    else if (!story.has_table && !history_failed_)
      note("The history is on, but has no tables yet. The log says why.");
    else if (story.moments.empty() && !history_failed_ && !history_on)
      note(std::string("The history has nothing on it, and this process does not record. Set ") +
           history::kSetting + " where the routes run.");
    else if (story.moments.empty() && !history_failed_)
      note(
          "The history has nothing on it. It keeps moments within drom.history.maxAge and "
          "drom.history.maxSize, and finds them by the value of a header only if "
          "drom.history.keyHeaders names it.");
    else if (shown.moments.empty() && !story.moments.empty())
      note("No moment matches the filters.");
    if (shown.repeats > 0)
      note("At least " + std::to_string(shown.repeats) +
           " moments that repeat others are left out.");
    if (shown.capped)
      note("Not all moments are shown. A time range or an event id narrows the search.");
    if (!shown.moments.empty() && std::ranges::none_of(shown.moments, [](const auto& one) {
          return one.message.has_value();
        }))
      note("Bodies and headers are not recorded. Set drom.history.bodies=true to see them.");
  }

  async<> add_details() {
    if (items_.size() > kDetailsMax) {
      note("Of " + std::to_string(items_.size()) + " stored items, the " +
           std::to_string(kDetailsMax) + " most urgent and latest are shown.");
      items_.resize(kDetailsMax);
      out_.capped = true;
    }
    for (const StoredItem& one : items_) {
      Result<work::Detail> detail = co_await one.store->show(one.item.id);
      if (!detail) detail = work::Detail{.item = one.item};  // it can have gone meanwhile
      detail->messages.clear();
      detail->originals.clear();
      out_.stored.emplace_back(one.store, std::move(*detail));
    }
  }

  work::WorkBoard::Stores stores_;
  std::vector<sql::Database*> databases_;
  history::Search search_;
  Timeline out_;
  std::vector<StoredItem> items_, by_id_;
  std::map<std::pair<const work::StoredWork*, std::string>, size_t> places_;  // in items_
  using StoreSet = std::set<const work::StoredWork*>;
  StoreSet failed_;
  StoreSet stopped_, stopped_related_;  // before their end
  StoreSet searched_;                   // to their end, by search_deeper()
  Ids traces_, events_;
  bool complete_ = true;  // no unfinished item can have been missed
  bool history_failed_ = false;
};

}  // namespace

async<Timeline> read_timeline(work::WorkBoard::Stores stores, std::vector<sql::Database*> databases,
                              history::Search search, const Registry& registry, bool history_on,
                              WallTime now) {
  TimelineReader reader(std::move(stores), std::move(databases), std::move(search));
  co_return co_await reader.read(registry, history_on, now);
}

}  // namespace drom::admin
