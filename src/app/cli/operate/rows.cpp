// `status`, `list` and `show` of `drom outbox`, `saga`, `groups` and `timers`. They ask the admin API,
// so a process, its route files and its database give the same output.
#include <algorithm>
#include <cstdio>

#include "app/cli/operate/dead_items.hpp"
#include "app/cli/operate/stores.hpp"
#include "app/cli/operate/words.hpp"
#include "app/cli/outbox_print.hpp"
#include "drom/base/json.hpp"
#include "observe/stderr_log.hpp"

namespace drom::cli::operate {
namespace {

using Items = std::vector<Answer>;

constexpr size_t kTextCellMax = 240;
constexpr milliseconds kSummaryTimeout = std::chrono::minutes(30);  // it reads whole tables

bool is_queue(const Options& options) {
  return options.scope == Scope::groups || options.scope == Scope::timers;
}

Object with_members(Object object, const Object& more) {
  for (const auto& [name, value] : more) object.set(name, value);
  return object;
}

// The member `part` of the answer. It is missing if the store has none, or the process is of 0.5.0.
Result<Answer> read_part(Client& client, const char* path, Query query, const char* part) {
  const Result<Answer> answer = client.get(path, std::move(query));
  if (answer) return (*answer)[part];
  return answer.error().reason == ErrorReason::missing ? Answer() : answer;
}

std::string duration_text(const Answer& ms) {
  if (ms.missing()) return "";
  return (ms.number() < 0 ? "-" : "") + rough(milliseconds(std::abs(ms.number())));
}

// Columns that end in _ms are durations.
void print_objects(const std::vector<Object>& rows) {
  Table table(1);
  for (const auto& [name, value] : rows.front())
    table[0].push_back(name.substr(0, name.rfind("_ms")));
  for (const Object& row : rows) {
    std::vector<std::string>& line = table.emplace_back();
    for (const auto& [name, first] : rows.front()) {
      const Answer value = Answer(row)[name];
      const std::string text = name.ends_with("_ms") ? duration_text(value) : value.text();
      line.push_back(value.missing() ? "-" : printable(text, kTextCellMax));
    }
  }
  print_table(table);
}

void print_subscriber(const Answer& status) {
  const Answer log = status["log"], own = status["oldest_due_ms"], logged = log["oldest_due_ms"];
  std::string line = "subscriber " + status["subscriber"].text() + ": " +
                     std::to_string(status["due"].number() + log["due"].number()) + " due";
  if (!own.missing() || !logged.missing())
    line += " (oldest " + rough(milliseconds(std::max(own.number(), logged.number()))) + ")";
  for (const char* const state : {"waiting", "dead", "parked"})
    if (status[state].number() > 0) line += ", " + status[state].text() + " " + state;
  if (status["relays"].items().empty() && log["relay"].missing()) line += "; no relay works for it";
  say(line);
}

void print_outbox(const Answer& status) {
  const Answer log = status["log"];
  Table rows;
  const auto add = [&](const std::string& state, const Answer& count, const Answer& oldest) {
    rows.push_back({printable(state), count.text(),
                    oldest.missing() ? "" : "oldest " + duration_text(oldest)});
  };
  if (!log.missing()) add("in the log", log["due"], log["oldest_due_ms"]);
  for (const auto& [state, count] : status.fields())
    if (count.is_int() && state != "oldest_due_ms")
      add(state, Answer(count), state == "due" ? status["oldest_due_ms"] : Answer());
  print_table(rows);
  if (!log.missing()) {
    say("the log tables take " + std::to_string((log["bytes"].number() + 1023) / 1024) +
        " KB, delivered rows included; the states are of rows on hold");
    say((log["relay"].missing() ? "no relay" : "relay " + log["relay"].text()) + " reads the log");
  }
  if (status["relays"].items().empty()) say("no relay holds a lease");
  for (const Answer& relay : status["relays"].items())
    say("relay " + relay["owner"].text() + " holds " + relay["buckets"].text() + " buckets");
  for (const Answer& subscriber : status["subscribers"].items()) print_subscriber(subscriber);
  if (const Answer open = status["open_transaction"]; !open.missing())
    say("process " + open["pid"].text() + " has had a transaction open for " +
        duration_text(open["age_ms"]) + " (" + open["state"].text() +
        "): " + printable(open["query"].text(), kTextCellMax));
}

int print_summary(Client& client, const Options& options) {
  const Result<DeadItems> items = DeadItems::open(client, options);
  if (!items) return fail(items.error());
  Query query;
  for (const auto& [name, value] : items->filter()) query[name] = value.to_text();
  if (!options.texts.empty()) query["text"] = options.texts.front();
  List all, estimated;  // the latter have no summary
  for (const Answer& store : items->selected()) all.push_back(store.value());
  Object page = items->stores().fields();
  page.set("stores", all);
  std::vector<Object> rows;
  for (const Answer& store : items->selected()) {
    // The summary of an outbox has those of its subscribers.
    if (store["kind"].text() == "subscriber" && options.subscriber.empty()) continue;
    query["store"] = store["id"].text();
    const Result<Answer> own = read_part(client, "summary", query, "rows");
    if (!own) return fail(own.error());
    if (own->missing()) estimated.push_back(store.value());
    for (const Answer& row : own->items()) {
      if (options.json) {
        Object line = with_members(row.fields(), page);
        line.set("store", store["id"].value());
        print_json(std::move(line));
      } else if (options.scope == Scope::outbox) {
        if (options.name.empty()) say(store["id"].text());
        print_outbox(row);
        if (!store["note"].text().empty()) say(store["note"].text());
      } else {
        rows.push_back(row.fields());
      }
    }
  }
  if (!rows.empty()) print_objects(rows);
  if (!estimated.empty() && !options.json) page.set("stores", estimated);
  if (!estimated.empty())
    options.json ? print_json(std::move(page)) : print_stores(Answer(std::move(page)));
  else if (!options.json && (options.scope == Scope::outbox ? all.empty() : rows.empty()))
    say("no " + noun_of(options.scope) + "s");
  return items->complete() ? kOk : kFailed;
}

// The columns of an item. What its store does not give follows from the item itself.
Object row_of(const Answer& item, const Options& options, int64_t now_ms) {
  Object out;
  const Value error = item["error"].text().empty() ? Value() : item["error"].value();
  const auto copy = [&](const char* column, const char* member) {
    out.set(column, item[member].value());
  };
  copy("id", "id");
  if (options.scope == Scope::sagas) {
    copy("name", "type");
    copy("correlation", "key");
    copy("status", "state");
    out.set("step", Value());
    out.set("created_at", time_text(item["created"].number()));
  } else if (options.scope == Scope::outbox) {
    for (const char* const name : {"key", "type", "state", "attempts"}) copy(name, name);
  } else {
    const std::string store = item["store"].text();
    const Answer due = item["columns"]["due_at_ms"];
    out = Object();
    out.set("name", store.substr(store.find(':') + 1));
    for (const char* const name : {"id", "key", "state", "size"}) copy(name, name);
    out.set("age_ms",
            item["created"].missing() ? Value() : Value(now_ms - item["created"].number()));
    out.set("due_in_ms", due.missing() ? Value() : Value(due.number() - now_ms));
    copy("failures", "attempts");
  }
  out.set("last_error", error);
  out = with_members(std::move(out), item["columns"].fields());
  out.erase("due_at_ms");
  return out;
}

void print_outbox_rows(const Items& items, bool of_several, int64_t now_ms) {
  Table table{{"STORE", "ID", "STATE", "TYPE", "KEY", "ATTEMPTS", "AGE", "LAST ERROR"}};
  for (const Answer& item : items) {
    std::vector<std::string>& line = table.emplace_back();
    for (const char* const name : {"store", "id", "state", "type", "key", "attempts"})
      line.push_back(printable(item[name].text(), 80));
    const std::string blocker = item["wait"]["item"].text();
    line.push_back(age_text(item["created"], now_ms));
    line.push_back(printable(
        blocker.empty() ? item["error"].text() : "waits for row " + blocker + " of its key",
        kTextCellMax));
  }
  if (!of_several)
    for (std::vector<std::string>& line : table) line.erase(line.begin());
  print_table(table);
}

// Those that the options select, and more than `limit` only if there are more.
Result<Items> select_items(DeadItems& items, const Options& options, size_t limit) {
  if (items.has_names()) return items.named(false);
  // Without a phase, an outbox would search a key from its newest row on, and among the sent ones.
  const bool by_key = options.scope == Scope::outbox && !options.key.empty();
  std::vector<std::string> phases{""};
  if (options.state.empty() && by_key) phases = {"scheduled", "due", "retrying", "parked", "dead"};
  if (options.state.empty() && options.scope == Scope::groups) phases = {"", "done"};
  Items out;
  for (const Answer& store : items.selected()) {
    const auto first = std::ssize(out);
    for (const std::string& phase : phases) {
      const Result<Items> some = items.within(store, phase).filtered(limit + 1);
      if (!some) return some;
      out.insert(out.end(), some->begin(), some->end());
    }
    if (by_key)
      std::ranges::stable_sort(out.begin() + first, out.end(), {}, [](const Answer& item) {
        const std::optional<int64_t> id = item["id"].value().to_int();
        return id.value_or(item["created"].number());
      });
    if (out.size() > limit) break;
  }
  return out;
}

// Subscribers keep their rows in tables of their own. An error only costs the hint.
void name_subscribers(const DeadItems& items, const Options& options, const char* effect) {
  for (const auto& [name, store] : items.subscribers()) {
    DeadItems theirs = items.within(store, "");
    const Result<Items> some = select_items(theirs, options, 0);
    if (some && !some->empty()) note("hint: --subscriber " + name + " " + effect);
  }
}

// Returns the exit code for a name that selects nothing.
int report_unknown(DeadItems& items, const Options& options, const std::string& name) {
  const bool is_event = options.scope == Scope::outbox && !Value(name).to_int();
  const std::string noun = noun_of(options.scope);
  const int code =
      fail(is_event ? Error(ErrorKind::config, "'" + name + "' is no row id, and no event id",
                            "`drom outbox list` shows the ids; a key needs --key")
                    : Error(ErrorKind::data,
                            name.empty() ? "no " + noun + " matches"
                                         : "there is no " + noun + " " + name,
                            "`list` shows the ids, keys and states"));
  name_subscribers(items, options, "has such a row");
  return code;
}

int print_item(Client& client, const Options& options, const Answer& item, int64_t now_ms) {
  const Query which{{"store", item["store"].text()}, {"id", item["id"].text()}};
  const Result<Answer> detail = client.get("item", which);
  const Result<Answer> record = detail ? read_part(client, "record", which, "record") : detail;
  if (!record) return fail(record.error());
  Object out = with_members(row_of(item, options, now_ms), record->fields());
  if (options.json) {
    // A message keeps the members of both forms.
    List messages =
        (*detail)["messages"].missing() ? List() : *(*detail)["messages"].value().as_list();
    const Items typed = (*record)["messages"].items();
    for (size_t i = 0; i < messages.size() && messages.size() == typed.size(); ++i)
      messages[i] = with_members(Answer(messages[i]).fields(), typed[i].fields());
    out = with_members(with_members(out, detail->fields()), record->fields());
    out.set("messages", std::move(messages));
  }
  if (record->missing() && !options.json)
    print_detail(*detail, now_ms);
  else if (options.json || is_queue(options))
    print_json(std::move(out));
  else
    std::puts(escape_json_controls(to_json_pretty(Value(std::move(out)))).c_str());
  return kOk;
}

}  // namespace

int show_summary(Client& client, const Options& options) {
  client.patience = kSummaryTimeout;
  return watch(client.engine(), options, [&] { return print_summary(client, options); });
}

int list_rows(Client& client, const Options& options) {
  Result<DeadItems> items = DeadItems::open(client, options);
  if (!items) return fail(items.error());
  const auto limit = static_cast<size_t>(options.limit);
  Result<Items> found = select_items(*items, options, limit);
  if (!found) return fail(found.error());
  const bool of_outbox = options.scope == Scope::outbox, more = found->size() > limit;
  if (of_outbox && found->empty() && !items->has_filter())
    for (const std::string& name : options.texts)
      if (!Value(name).to_int()) return report_unknown(*items, options, name);
  if (more) found->resize(limit);
  const int64_t now_ms = items->stores()["now"].number();
  std::vector<Object> rows;
  for (const Answer& item : *found) {
    rows.push_back(row_of(item, options, now_ms));
    if (options.json) print_json(with_members(item.fields(), rows.back()));
  }
  if (!options.json && of_outbox) print_outbox_rows(*found, options.name.empty(), now_ms);
  if (!options.json && !of_outbox)
    rows.empty() ? say("no " + noun_of(options.scope) + "s") : print_objects(rows);
  if (more) note("note: there are more; raise --limit");
  name_subscribers(*items, options, "lists more rows");
  if (of_outbox && !options.key.empty() && options.state.empty() && !items->has_names())
    for (const Answer& store : items->selected())
      if (const Result<Items> sent = items->within(store, "done").filtered(1);
          sent && !sent->empty())
        note("hint: this key also has sent rows; --state sent lists them");
  return items->complete() ? kOk : kFailed;
}

int show_rows(Client& client, const Options& options) {
  Result<DeadItems> items = DeadItems::open(client, options);
  if (!items) return fail(items.error());
  const auto limit = static_cast<size_t>(options.limit);
  for (const std::string& name :
       options.texts.empty() ? std::vector{std::string()} : options.texts) {
    Result<Items> found =
        name.empty() ? select_items(*items, options, limit) : items->find(name, false, true);
    if (!found) return fail(found.error());
    if (found->empty()) return report_unknown(*items, options, name);
    found->resize(std::min(found->size(), limit));
    for (const Answer& item : *found)
      if (const int code = print_item(client, options, item, items->stores()["now"].number());
          code != kOk)
        return code;
  }
  return kOk;
}

int hint_unpurged(Client& client, const Options& options) {
  if (const Result<DeadItems> items = DeadItems::open(client, options))
    name_subscribers(*items, options,
                     "has such rows, which were not deleted; repeat the command with it");
  return kOk;
}

}  // namespace drom::cli::operate
