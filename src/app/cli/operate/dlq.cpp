// The verbs of `drom dlq`, and those of `drom saga` that ask the admin API.
#include <unistd.h>

#include <cstdio>

#include "app/cli/operate/dead_items.hpp"
#include "app/cli/operate/jobs.hpp"
#include "app/cli/operate/new_message.hpp"
#include "app/cli/operate/stores.hpp"
#include "app/cli/operate/words.hpp"
#include "app/cli/outbox_print.hpp"

namespace drom::cli::operate {
namespace {

void print_groups(const std::vector<Answer>& groups, int64_t now_ms, const std::string& flags) {
  Table rows{{"CAUSE ID", "COUNT", "STATE", "STORE", "OLDEST", "ITS ID", "ITS KEY", "CAUSE"}};
  bool capped = false;
  for (const Answer& group : groups) {
    const Answer example = group["example"];
    capped = capped || group["capped"].flag();
    rows.push_back({cause_id(group["cause"].text()),
                    group["count"].text() + (group["capped"].flag() ? "+" : ""),
                    group["phase"].text(), group["store"].text(),
                    age_text(example["created"], now_ms), example["id"].text(),
                    example["key"].text(), group["cause"].text()});
  }
  const std::string first = rows[1][0];
  print_columns(std::move(rows));
  if (capped) note("note: + means at least; only the oldest 1,000 items of a store are grouped");
  note("hint: `drom dlq list --cause " + first + flags +
       "` lists the items of a cause; retry and discard take --cause too");
}

int list_groups(Client& client, const Options& options, DeadItems& dead) {
  const Result<std::vector<Answer>> groups = dead.groups();
  if (!groups) return fail(groups.error());
  if (groups->empty()) {
    if (dead.complete()) note(dead.why_none());
  } else if (options.json) {
    for (const Answer& group : *groups) {
      Object out = group.fields();
      out.set("causeId", cause_id(group["cause"].text()));
      print_json(std::move(out));
    }
  } else {
    const std::string store = options.store.empty() ? "" : " --store " + shell_word(options.store);
    print_groups(*groups, dead.stores()["now"].number(), store + client.flags);
  }
  return dead.complete() ? kOk : kFailed;
}

Result<Answer> read_detail(Client& client, const Answer& item) {
  return client.get("item", {{"store", item["store"].text()}, {"id", item["id"].text()}});
}

Error not_just_one(const std::vector<Answer>& items, const char* verb, const Options& options) {
  return {ErrorKind::config,
          std::string(verb) + " takes one item, and " + std::to_string(items.size()) + " match",
          options.scope == Scope::sagas ? "give NAME/CORRELATION, or an id"
                                        : "choose with --store and --id, such as --store " +
                                              shell_word(items.front()["store"].text()) + " --id " +
                                              shell_word(items.front()["id"].text())};
}

int print_body(Client& client, const Options& options, const std::vector<Answer>& items) {
  if (items.size() > 1) return fail(not_just_one(items, "--body", options));
  const Result<Answer> detail = read_detail(client, items.front());
  if (!detail) return fail(detail.error());
  const Result<std::string> body = whole_body(*detail);
  if (!body) return fail(body.error());
  if (::isatty(STDOUT_FILENO) != 0) {
    say(*body);
    return kOk;
  }
  const bool written = std::fwrite(body->data(), 1, body->size(), stdout) == body->size();
  return written && std::fflush(stdout) == 0 ? kOk : kFailed;
}

int change_dead(Client& client, const Options& options, Change change) {
  Result<DeadItems> dead = DeadItems::open(client, options);
  if (!dead) return fail(dead.error());
  if (dead->has_names()) {
    const Result<std::vector<Answer>> items = dead->named(true);
    if (!items) return fail(items.error());
    change.orders = orders_by_store(*items);
  } else if (dead->has_filter() || options.all || !options.store.empty()) {
    Result<std::vector<Object>> filters = dead->filters();
    if (!filters) return fail(filters.error());
    change.orders = std::move(*filters);
  } else {
    return fail(
        Error(ErrorKind::config, "say which items",
              "give ids or keys, --cause, --store, --key, --type, --state, --from, --to or --all"));
  }
  change.nothing = dead->why_none();
  const int code = carry_out(client, options, change);
  const bool may_lack_some = !dead->complete() && !dead->has_names() && options.store.empty();
  return may_lack_some && (code == kOk || code == kNotFound) ? kFailed : code;
}

}  // namespace

int list_dead(Client& client, const Options& options) {
  Result<DeadItems> dead = DeadItems::open(client, options);
  if (!dead) return fail(dead.error());
  if (!dead->has_names() && !dead->has_filter() && !options.all)
    return list_groups(client, options, *dead);
  const auto limit = static_cast<size_t>(options.limit);
  Result<std::vector<Answer>> items =
      dead->has_names() ? dead->named(false) : dead->filtered(limit + 1);
  if (!items) return fail(items.error());
  const bool more = items->size() > limit;
  if (more) items->resize(limit);
  if (items->empty())
    note(dead->why_none());
  else if (options.json)
    for (const Answer& item : *items) print_json(item.value());
  else
    print_items(*items, dead->stores()["now"].number());
  if (more) note("note: there are more; --limit shows them");
  return dead->complete() ? kOk : kFailed;
}

int show_dead(Client& client, const Options& options) {
  Result<DeadItems> dead = DeadItems::open(client, options);
  if (!dead) return fail(dead.error());
  if (!dead->has_names() && !dead->has_filter())
    return fail(Error(ErrorKind::config, "say which item", "give its id, event id or key"));
  Result<std::vector<Answer>> items =
      dead->has_names() ? dead->named(false) : dead->filtered(static_cast<size_t>(options.limit));
  // One that was mended still has its record and its original.
  if (items && items->empty()) items = dead->named(false, true);
  if (items && items->empty()) items = dead->named(true);
  if (!items) return fail(items.error());
  if (items->empty()) note(dead->why_none());
  if (items->empty()) return kNotFound;
  if (options.body) return print_body(client, options, *items);
  for (const Answer& item : *items) {
    const Result<Answer> detail = read_detail(client, item);
    if (!detail) return fail(detail.error());
    if (options.json) {
      print_json(detail->value());
      continue;
    }
    if (&item != &items->front()) say("");
    print_detail(*detail, dead->stores()["now"].number());
  }
  return kOk;
}

int retry_dead(Client& client, const Options& options) {
  return change_dead(client, options, {.action = "retry", .done = "will be tried again"});
}

int discard_dead(Client& client, const Options& options) {
  return change_dead(client, options, {.action = "discard", .done = "discarded", .destroys = true});
}

int edit_dead(Client& client, const Options& given) {
  Options options = given;
  if (options.texts.empty() && options.ids.empty() && !options.key.empty())
    options.texts = {options.key};
  Result<DeadItems> dead = DeadItems::open(client, options);
  if (!dead) return fail(dead.error());
  if (!dead->has_names())
    return fail(Error(ErrorKind::config, "say which item", "give its id, event id or key"));
  const Result<std::vector<Answer>> items = dead->named(true);
  if (!items) return fail(items.error());
  if (items->size() > 1) return fail(not_just_one(*items, "edit", options));
  const Result<Answer> detail = read_detail(client, items->front());
  if (!detail) return fail(detail.error());
  Draft draft;
  Result<Object> replacement = new_message(*detail, options, draft);
  if (!replacement) return fail(replacement.error());
  Change change{.action = "edit", .done = "edited, and will be tried again; its original is kept"};
  change.orders = orders_by_store(*items);
  change.orders.front().set("replacement", std::move(*replacement));
  change.nothing = options.scope == Scope::sagas
                       ? "only a step that is parked or waits for another attempt can be edited"
                       : "the item has changed meanwhile";
  const int code = carry_out(client, options, change);
  if (code != kOk || options.dry_run) draft.keep();
  return code;
}

int signal_saga(Client& client, const Options& options) {
  Result<DeadItems> sagas = DeadItems::open(client, options);
  if (!sagas) return fail(sagas.error());
  const Result<std::vector<Answer>> items = sagas->named(true);
  if (!items) return fail(items.error());
  if (items->size() > 1) return fail(not_just_one(*items, "signal", options));
  Change change{.action = "signal",
                .done = "signalled",
                .orders = orders_by_store(*items),
                .nothing = "the saga does not take this signal"};
  change.orders.front().set("target", options.event);
  if (options.signal_body) {
    Object message;
    message.set("body", *options.signal_body);
    change.orders.front().set("replacement", std::move(message));
  }
  return carry_out(client, options, change);
}

}  // namespace drom::cli::operate
