// The verbs of `drom outbox`, `saga`, `groups` and `timers` that change items. They give the same
// orders as `drom dlq`, and differ only in the words and exit codes that scripts know them by.
#include <unistd.h>

#include "app/cli/operate/dead_items.hpp"
#include "app/cli/operate/jobs.hpp"
#include "app/cli/operate/words.hpp"
#include "app/cli/outbox_print.hpp"

namespace drom::cli::operate {
namespace {

using Answers = std::vector<Answer>;

std::vector<std::string> phases_of(const Answer& store, const std::string& action) {
  std::vector<std::string> out;
  for (const Answer& one : store["actions"].items())
    if (one["name"].text() == action)
      for (const Answer& phase : one["phases"].items()) out.push_back(phase.text());
  return out;
}

class Repair {
 public:
  Repair(Client& client, const Options& options, DeadItems& items, Change change)
      : client_(client), options_(options), items_(items), change_(std::move(change)) {
    if (change_.action != "discard") return;
    actions_.emplace_back("reopen");
    if (options_.state == "running") actions_.emplace_back("discard-running");
  }

  int run() {
    Result<void> chosen = check();
    if (chosen) chosen = items_.has_names() ? choose_named() : choose_filtered();
    if (!chosen) point_to_subscribers(chosen.error().type == kUnknownEvent);
    if (!chosen) return fail(chosen.error());
    const bool nothing_is_fine = is(Scope::outbox) || is(Scope::sagas);
    int code = options_.dry_run ? carry_out(client_, options_, change_) : act();
    if (code == kNotFound) code = nothing_is_fine ? kOk : kFailed;
    point_to_subscribers(!items_.has_names() || !refused_.empty());
    for (const std::string& why : refused_) note("error: " + why);
    const bool may_lack_some = !items_.complete() && !items_.has_names() && options_.name.empty();
    return code == kOk && (!refused_.empty() || may_lack_some) ? kFailed : code;
  }

 private:
  static constexpr const char* kUnknownEvent = "unknown event";

  bool is(Scope scope) const { return options_.scope == scope; }
  std::string noun() const { return noun_of(options_.scope); }
  std::string rule(const Answer& store) const {
    std::vector<std::string> phases = phases_of(store, change_.action);
    if (is(Scope::sagas) && change_.action == "retry")
      return "only a parked saga can be retried, or one that waits for another attempt";
    if (is(Scope::outbox) && change_.action == "retry") phases = {"dead", "parked", "waiting"};
    std::string out = change_.action + " takes " + noun() + "s that are ";
    for (size_t i = 0; i < phases.size(); ++i)
      out += (i == 0 ? "" : i + 1 == phases.size() ? " or " : ", ") + phases[i];
    return out;
  }
  Answer store_of(const Answer& item) const {
    for (const Answer& store : items_.stores()["stores"].items())
      if (store["id"].text() == item["store"].text()) return store;
    return {};
  }
  // Empty if none applies.
  std::string action_for(const Answer& item) const {
    const Answer store = store_of(item);
    for (const std::string& action : actions_)
      if (std::ranges::count(phases_of(store, action), item["phase"].text()) > 0) return action;
    return "";
  }

  Result<void> check() const {
    if (!items_.has_names() && !items_.has_filter() && !options_.all && options_.store.empty())
      return Error(ErrorKind::config,
                   is(Scope::sagas) ? "a saga is required" : "say which " + noun() + "s",
                   "give ids, --key, --type, --state, --older-than or --all");
    const bool asks = change_.action == "discard"
                          ? ::isatty(STDIN_FILENO) != 0
                          : change_.action == "abandon" && !items_.has_names();
    if (asks && !options_.yes && !options_.dry_run)
      return Error(ErrorKind::config, "this ends " + noun() + "s for good",
                   "add --yes when that is meant");
    if (!is(Scope::outbox) || options_.state.empty() || items_.selected().empty()) return {};
    const Answer& store = items_.selected().front();
    const std::string phase = options_.state == "waiting" ? "retrying" : options_.state;
    if (std::ranges::count(phases_of(store, change_.action), phase) > 0) return {};
    return Error(ErrorKind::config, rule(store) + ", not " + options_.state);
  }

  void add_orders(const Answers& items, const std::string& action) {
    for (Object& order : orders_by_store(items)) {
      order.set("action", action);
      change_.orders.push_back(std::move(order));
    }
  }

  Result<void> choose_named() {
    std::map<std::string, Answers> by_action;
    for (const bool by_id : {false, true}) {
      for (const std::string& name : by_id ? options_.ids : options_.texts) {
        Result<Answers> found = items_.find(name, by_id, true);
        if (!found) return found.error();
        if (found->empty() && is(Scope::outbox) && !Value(name).to_int()) {
          Error unknown(ErrorKind::config, "'" + name + "' is no row id, and no event id",
                        "`drom outbox list` shows the ids; a key needs --key");
          unknown.type = kUnknownEvent;
          return unknown;
        }
        std::string why = "there is no " + noun() + " " + name;
        if (!found->empty())
          why = noun() + " " + name + " is " + found->front()["state"].text() + "; " +
                rule(store_of(found->front()));
        if (Result<void> clear = check_meaning(name, by_id, *found); !clear) return clear;
        // A row that waits for its own time will be tried without an order.
        const auto waits = std::ranges::count_if(*found, [&](const Answer& item) {
          return is(Scope::outbox) && change_.action == "retry" &&
                 item["phase"].text() == "scheduled";
        });
        scheduled_ += waits;
        std::erase_if(*found, [&](const Answer& item) { return action_for(item).empty(); });
        if (found->empty() && waits == 0) refused_.push_back(why);
        for (const Answer& item : *found) {
          by_action[action_for(item)].push_back(item);
          chosen_.emplace_back(name, item);
        }
      }
    }
    for (const auto& [action, items] : by_action) add_orders(items, action);
    return {};
  }

  // Sagas are listed first, because each is reported. Without a state, a retry means the parked ones.
  Result<void> choose_sagas() {
    const bool parked = change_.action == "retry" && options_.state.empty();
    for (const Answer& store : items_.selected()) {
      Result<Answers> found = items_.within(store, parked ? "parked" : "").filtered(SIZE_MAX);
      if (!found) return found.error();
      std::erase_if(*found, [&](const Answer& item) {
        return std::ranges::count(item["barred"].items(), change_.action, &Answer::text) > 0;
      });
      for (const Answer& item : *found) chosen_.emplace_back(item["id"].text(), item);
      add_orders(*found, change_.action);
    }
    change_.nothing = parked ? "no saga is parked" : "no saga is open";
    if (items_.has_filter()) change_.nothing += " that fits the filter";
    return {};
  }

  Result<void> choose_filtered() {
    if (is(Scope::sagas)) return choose_sagas();
    const Result<std::vector<Object>> filters = items_.filters();
    if (!filters) return filters.error();
    for (Object order : *filters)
      for (const std::string& action : actions_) {
        order.set("action", action);
        if (!phases_of(store_of(Answer(order)), action).empty()) change_.orders.push_back(order);
      }
    return {};
  }

  int act() {
    Answers jobs;
    int code = carry_out_quietly(client_, options_, change_, jobs);
    int64_t changed = scheduled_;
    for (const Answer& job : jobs) {
      changed += job["changed"].number();
      // An item that has left a filter meanwhile is no error.
      for (const Answer& why : job["refused"].items())
        if (!chosen_.empty()) refused_.push_back(why.text());
    }
    if (code == kOk || changed > 0) code = std::max(code, report(changed));
    for (const Answer& job : jobs)
      if (!job["warning"].text().empty()) note("warning: " + job["warning"].text());
    return code;
  }

  int report(int64_t changed) {
    if (is(Scope::sagas)) return report_sagas(changed);
    if (changed == 0 && !is(Scope::outbox))
      return fail(Error(ErrorKind::data, change_.nothing,
                        "`drom " + noun() + "s list` shows ids, keys and states"));
    Object out;
    out.append(is(Scope::outbox) ? "rows" : "changed", changed);
    if (is(Scope::outbox)) out.append("refused", List(refused_.begin(), refused_.end()));
    if (options_.json)
      print_json(std::move(out));
    else
      say(counted(changed, options_.adjective + noun()) + " " + change_.done);
    return kOk;
  }

  int report_sagas(int64_t changed) {
    if (chosen_.empty() && refused_.empty() && !options_.json) say(change_.nothing);
    if (changed == 0) return kOk;
    for (const auto& [name, item] : chosen_) {
      const Result<Answer> now =
          client_.get("item", {{"store", item["store"].text()}, {"id", item["id"].text()}});
      if (!now) continue;  // the retention has deleted it
      if (options_.json)
        print_json((*now)["item"].value());
      else
        say("saga " + name + " is " + (*now)["item"]["state"].text());
    }
    return kOk;
  }

  // Subscribers keep their rows in tables of their own. An error only costs the hint.
  void point_to_subscribers(bool is_of_use) {
    if (!is_of_use) return;
    for (const auto& [name, store] : items_.subscribers())
      if (has_some(store))
        note("hint: --subscriber " + name +
             " has such rows, which were not changed; repeat the command with it");
  }
  bool has_some(const Answer& store) {
    const auto applies = [&](const Result<Answers>& found) {
      return found && std::ranges::any_of(
                          *found, [&](const Answer& item) { return !action_for(item).empty(); });
    };
    if (items_.has_names()) return applies(items_.within(store, "").named(false));
    return std::ranges::any_of(phases_of(store, change_.action), [&](const std::string& phase) {
      return applies(items_.within(store, phase).filtered(1));
    });
  }

  Client& client_;
  const Options& options_;
  DeadItems& items_;
  Change change_;
  std::vector<std::string> actions_{change_.action};    // of the API, which this verb stands for
  std::vector<std::pair<std::string, Answer>> chosen_;  // with the name that each was given by
  std::vector<std::string> refused_;
  int64_t scheduled_ = 0;
};

}  // namespace

int repair(Client& client, const Options& options, const std::string& action,
           const std::string& done) {
  Result<DeadItems> items = DeadItems::open(client, options);
  if (!items) return fail(items.error());
  const Change change{
      .action = action, .done = done, .nothing = "nothing matches in a state that allows this"};
  return Repair(client, options, *items, change).run();
}

}  // namespace drom::cli::operate
