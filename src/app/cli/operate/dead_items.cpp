#include "app/cli/operate/dead_items.hpp"

#include <algorithm>
#include <array>
#include <set>

#include "app/cli/operate/stores.hpp"
#include "app/cli/operate/words.hpp"

namespace drom::cli::operate {
namespace {

constexpr size_t kItemsOfNameMax = 10'000;

std::string label_of(const Answer& item) {
  return item["store"].text() + " id " + item["id"].text();
}

bool in_scope(const Answer& store, const Options& options) {
  const std::string kind = store["kind"].text(), own = store["name"].text();
  const std::string& name = options.name;
  switch (options.scope) {
    case Scope::dead: return true;
    case Scope::sagas: return kind == "saga";
    case Scope::groups: return kind == "group" && (name.empty() || name == own);
    case Scope::timers:
      if (name.empty()) return kind == "timer" || kind == "dead-letters";
      return kind == "timer" && (name == own || "seda:" + name == own);
    case Scope::outbox: break;
  }
  if (kind != "outbox" && kind != "subscriber") return false;
  const std::string suffix = options.subscriber.empty() ? "" : "." + options.subscriber;
  if (name.empty()) return own.ends_with(suffix);
  return (kind == "outbox") == suffix.empty() &&
         (name + suffix == own || name + suffix == "outbox_" + own);
}

// `steps` is a list such as "seat[2], pay".
bool has_step(const std::string& steps, const std::string& wanted) {
  const std::string list = ", " + steps + ", ";
  return list.contains(", " + wanted + ", ") || list.contains(", " + wanted + "[");
}

}  // namespace

std::string noun_of(Scope scope) {
  if (scope == Scope::outbox) return "row";
  return scope == Scope::sagas ? "saga" : scope == Scope::groups ? "group" : "timer";
}

Result<void> check_meaning(const std::string& name, bool by_id, const std::vector<Answer>& items) {
  const auto all_have = [&](const char* field) {
    return std::ranges::all_of(
        items, [&](const Answer& item) { return iequals(item[field].text(), name); });
  };
  if (items.size() < 2 || (!by_id && (all_have("key") || all_have("eventId")))) return {};
  std::string meanings;
  for (size_t i = 0; i < std::min<size_t>(items.size(), 5); ++i)
    meanings += (i == 0 ? "" : ", ") + label_of(items[i]) + " (key " + items[i]["key"].text() + ")";
  return Error(ErrorKind::config, "'" + name + "' names different items: " + meanings,
               "choose with --id, --key or --store");
}

Result<DeadItems> DeadItems::open(Client& client, const Options& options) {
  DeadItems out(client, options);
  Result<Object> filter = filter_of(client, options);
  if (!filter) return filter.error();
  out.filter_ = std::move(*filter);
  const Result<Answer> stores = read_stores(client);
  if (!stores) return stores.error();
  out.stores_ = *stores;
  out.complete_ = out.stores_["problems"].items().empty();
  std::string known;
  Options asked = options;
  if (options.scope == Scope::outbox && options.subscriber.empty())
    asked.name = outbox_name(out.stores_, options.name);
  for (const Answer& store : out.stores_["stores"].items()) {
    if (!in_scope(store, asked)) continue;
    known += (known.empty() ? "" : ", ") + store["id"].text();
    if (options.store.empty() || options.store == store["id"].text() ||
        options.store == store["name"].text())
      out.selected_.push_back(store);
  }
  if ((options.store + options.name + options.subscriber).empty() || !out.selected_.empty())
    return out;
  if (options.store.empty())
    return Error(ErrorKind::rejected, client.title + " has no store of this name",
                 "`drom status" + client.flags + "` lists its stores");
  return Error(ErrorKind::config, "--store: there is no store '" + options.store + "'",
               known.empty() ? client.title + " has no stored work" : "the stores are " + known);
}

DeadItems DeadItems::within(const Answer& store, const std::string& phase) const {
  DeadItems out = *this;
  out.selected_ = {store};
  if (!phase.empty() && !filter_.find("phase")) out.filter_.set("phase", phase);
  return out;
}

std::vector<std::pair<std::string, Answer>> DeadItems::subscribers() const {
  std::vector<std::pair<std::string, Answer>> out;
  if (options_.scope != Scope::outbox || options_.name.empty()) return out;
  const Answer& outbox = selected_.front();
  for (const Answer& store : stores_["stores"].items())
    for (const Answer& target : outbox["targets"].items())
      if (store["name"].text() == outbox["name"].text() + "." + target.text())
        out.emplace_back(target.text(), store);
  return out;
}

Result<bool> DeadItems::fits(const Answer& item) {
  if (!item["error"].text().contains(options_.error)) return false;
  if (options_.step.empty()) return true;
  const Result<Answer> detail =
      client_.get("item", {{"store", item["store"].text()}, {"id", item["id"].text()}});
  if (!detail) return detail.error();
  return has_step((*detail)["more"]["step"].text(), options_.step);
}

bool DeadItems::has_cause(const Answer& item) const {
  const std::string cause = item["cause"].text();
  return cause_id(cause) == options_.cause || cause.contains(options_.cause);
}

Result<std::vector<Answer>> DeadItems::find(const std::string& name, bool by_id, bool any_phase) {
  std::vector<Answer> out;
  std::vector<std::string> phases{"dead", "parked"};
  if (any_phase || options_.scope != Scope::dead || !options_.state.empty()) phases = {""};
  // A search does not list closed keys.
  if (options_.scope == Scope::groups && options_.state.empty()) phases.emplace_back("done");
  const bool takes_keys = options_.scope == Scope::dead || options_.scope == Scope::sagas;
  for (const Answer& store : selected_) {
    // A search would read the whole table.
    if (options_.scope == Scope::outbox && !has_filter())
      if (const auto one = client_.get("item", {{"store", store["id"].text()}, {"id", name}})) {
        out.push_back((*one)["item"]);
        continue;
      }
    for (const std::string& phase : phases) {
      Object filter = filter_;
      filter.set("text", name);
      if (!phase.empty()) filter.set("phase", phase);
      const auto items = read_items(client_, store["id"].text(), filter, kItemsOfNameMax);
      if (!items) return items;
      if (items->size() == kItemsOfNameMax)
        return Error(ErrorKind::config,
                     "'" + name + "' names " + counted(kItemsOfNameMax, "item") + " or more",
                     "select them with --key");
      for (const Answer& item : *items) {
        const bool is_key = item["key"].text() == name && item["eventId"].text() != name;
        const bool is_named = item["id"].text() == name || (!by_id && (takes_keys || !is_key));
        if (is_named && has_cause(item)) out.push_back(item);
      }
    }
  }
  return out;
}

Error DeadItems::not_found(const std::string& name, bool by_id) {
  Error out(ErrorKind::rejected,
            "nothing dead or parked has the " + std::string(by_id ? "id" : "id, event id or key") +
                " '" + name + "'" + (has_filter() ? " and matches the other options" : ""),
            "`drom dlq list" + client_.flags + "` shows what is there");
  out.status = 404;
  if (options_.scope != Scope::dead) {
    out.what = "no item that fits has the id '" + name + "'";
    out.hint = "a key needs --key; what is done is kept only for its retention";
    if (options_.scope == Scope::outbox && options_.state == "done")
      out.hint += "; `drom dlq retry` sends a dead event again";
  }
  if (options_.scope == Scope::sagas) {
    out.what = "there is no saga " + name;
    out.hint = "give NAME/CORRELATION, or an id as `drom saga list` shows it";
    return out;
  }
  const Result<std::vector<Answer>> others = find(name, by_id, true);
  if (others && !others->empty())
    out.hint = label_of(others->back()) + " is " + others->back()["state"].text() +
               "; see `drom trace " + shell_word(name) + client_.flags + "`";
  return out;
}

Result<std::vector<Answer>> DeadItems::named(bool strict, bool any_phase) {
  std::vector<Answer> out;
  std::set<std::string> seen;
  for (const bool by_id : {false, true}) {
    for (const std::string& name : by_id ? options_.ids : options_.texts) {
      const Result<std::vector<Answer>> items = find(name, by_id, any_phase);
      if (!items) return items;
      if (strict && items->empty()) return not_found(name, by_id);
      if (const Result<void> clear = check_meaning(name, by_id, *items); strict && !clear)
        return clear.error();
      for (const Answer& item : *items)
        if (seen.insert(label_of(item)).second) out.push_back(item);
    }
  }
  return out;
}

Result<std::vector<Answer>> DeadItems::groups() {
  const Result<Answer> answer = client_.get("dead-letters");
  if (!answer) return answer.error();
  const std::vector<Answer> told = stores_["problems"].items();
  for (const Answer& problem : (*answer)["problems"].items()) {
    complete_ = false;
    if (std::ranges::count(told, problem.text(), &Answer::text) == 0)
      note("warning: " + problem.text());
  }
  std::vector<Answer> out = (*answer)["groups"].items();
  std::erase_if(out, [&](const Answer& group) {
    return std::ranges::none_of(selected_, [&](const Answer& store) {
      return store["id"].text() == group["store"].text();
    });
  });
  return out;
}

Result<std::vector<Object>> DeadItems::filters() {
  std::vector<Object> out;
  if (options_.cause.empty() && (options_.scope != Scope::dead || !options_.state.empty())) {
    for (const Answer& store : selected_) {
      out.emplace_back().set("store", store["id"].value());
      out.back().set("filter", filter_);
    }
    return out;
  }
  const Result<std::vector<Answer>> all = groups();
  if (!all) return all.error();
  std::set<std::string> causes;
  for (const Answer& group : *all)
    if (has_cause(group)) causes.insert(group["cause"].text());
  std::set<std::array<std::string, 3>> wanted;
  bool capped = false;
  for (const Answer& group : *all) {
    const auto want = [&](const std::string& cause) {
      wanted.insert({group["store"].text(), group["phase"].text(), cause});
    };
    if (options_.cause.empty()) {
      want("");
    } else if (group["capped"].flag()) {  // its later items can have any cause
      std::ranges::for_each(causes, want);
      capped = true;
    } else if (has_cause(group)) {
      want(group["cause"].text());
    }
  }
  if (capped && (causes.empty() || cause_id(*causes.begin()) != options_.cause))
    note("warning: --cause knows only the causes of the oldest 1,000 items of each store");
  for (const auto& [store, phase, cause] : wanted) {
    if (const Value* const only = filter_.find("phase"); only && only->raw() != phase) continue;
    Object filter = filter_;
    filter.set("phase", phase);
    if (!cause.empty()) filter.set("cause", cause);
    out.emplace_back().set("store", store);
    out.back().set("filter", std::move(filter));
  }
  return out;
}

Result<std::vector<Answer>> DeadItems::filtered(size_t limit) {
  const Result<std::vector<Object>> all = filters();
  if (!all) return all.error();
  std::vector<Answer> out;
  for (const Object& one : *all) {
    const Answer order{Value(one)};
    const auto items = read_items(client_, order["store"].text(), order["filter"].fields(),
                                  checks_each() ? SIZE_MAX : limit - out.size());
    if (!items) return items;
    for (const Answer& item : *items) {
      const Result<bool> wanted = fits(item);
      if (!wanted) return wanted.error();
      if (*wanted && out.size() < limit) out.push_back(item);
    }
  }
  return out;
}

std::string DeadItems::why_none() const {
  if (options_.scope != Scope::dead || !options_.state.empty())
    return "no item of " + client_.title + " matches";
  if (selected_.empty())
    return client_.title + " has no outbox, saga, group, timer or stored dead letter";
  int64_t all = 0;
  for (const Answer& store : selected_)
    all += store["counts"]["dead"].number() + store["counts"]["parked"].number();
  const std::string place = options_.store.empty() ? client_.title : options_.store;
  if (all == 0)
    return "nothing is dead or parked in " + place + "; `drom status" + client_.flags +
           "` also shows what is late or being retried";
  return "no dead or parked item of " + place + " matches; `drom dlq list" + client_.flags +
         "` shows what is there";
}

}  // namespace drom::cli::operate
