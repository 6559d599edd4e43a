// `drom outbox replay`: sends events again that were sent.
#include "app/cli/operate/jobs.hpp"
#include "app/cli/operate/stores.hpp"
#include "app/cli/operate/words.hpp"

namespace drom::cli::operate {
namespace {

Result<Answer> chosen_outbox(Client& client, const std::string& name) {
  const Result<Answer> stores = read_stores(client);
  if (!stores) return stores;
  std::vector<Answer> found;
  std::string known;
  for (const Answer& store : (*stores)["stores"].items()) {
    if (store["kind"].text() != "outbox") continue;
    const std::string own = store["name"].text();
    const std::string unique = store["id"].text().substr(store["id"].text().find(':') + 1);
    known += (known.empty() ? "" : ", ") + unique;
    if (name.empty() || name == own || name == unique || name == "outbox_" + own)
      found.push_back(store);
  }
  if (found.size() == 1) return found.front();
  if (known.empty()) return Error(ErrorKind::rejected, client.title + " has no outbox");
  return Error(ErrorKind::config,
               found.empty() ? "there is no outbox '" + name + "'" : "there are several outboxes",
               "--name takes " + known);
}

Result<void> check_replay(const Answer& outbox, const std::string& subscriber) {
  const std::string id = outbox["id"].text();
  if (std::ranges::none_of(outbox["actions"].items(),
                           [](const Answer& action) { return action["name"].text() == "replay"; }))
    return Error(ErrorKind::rejected, id + " keeps no sent events to replay",
                 "a replay needs mode=claim and sentPolicy=mark");
  std::string known;
  for (const Answer& target : outbox["targets"].items()) {
    if (target.text() == subscriber) return {};
    known += (known.empty() ? "" : ", ") + target.text();
  }
  if (known.empty() && subscriber.empty()) return {};
  return Error(ErrorKind::config,
               subscriber.empty() ? "a replay of " + id + " goes to one subscriber"
                                  : id + " has no subscriber '" + subscriber + "'",
               known.empty() ? "leave out --subscriber" : "--subscriber takes " + known);
}

std::string selection_text(const Answer& filter) {
  std::string out;
  for (const std::string name : {"key", "type"})
    if (!filter[name].missing()) out += " of " + name + " '" + filter[name].text() + "'";
  if (!filter["from"].missing()) out += " from " + time_text(filter["from"].number());
  if (!filter["to"].missing()) out += " before " + time_text(filter["to"].number());
  return out;
}

// Row ids, as the other verbs of `drom outbox` take them, or event ids. Never keys.
Result<List> sent_rows(Client& client, const Answer& outbox, Object filter,
                       const std::vector<std::string>& ids) {
  List out;
  for (const std::string& id : ids) {
    filter.set("text", id);
    const auto items = read_items(client, outbox["id"].text(), filter, 10'000);
    if (!items) return items.error();
    const size_t before = out.size();
    for (const Answer& item : *items)
      if (item["id"].text() == id || iequals(item["eventId"].text(), id))
        out.push_back(item["id"].value());
    if (out.size() > before) continue;
    Error none(ErrorKind::rejected,
               "no sent event of " + outbox["id"].text() + " has the id '" + id + "'",
               "a key needs --key; sent events are kept for sentRetention");
    none.status = 404;
    return none;
  }
  return out;
}

}  // namespace

int replay_sent(Client& client, const Options& options) {
  Result<Object> filter = filter_of(client, options);
  if (!filter) return fail(filter.error());
  if (filter->empty() && options.ids.empty())
    return fail(
        Error(ErrorKind::config, "say which events", "give ids, --key, --type, --from or --to"));
  const Result<Answer> outbox = chosen_outbox(client, options.outbox);
  if (!outbox) return fail(outbox.error());
  if (const Result<void> fine = check_replay(*outbox, options.subscriber); !fine)
    return fail(fine.error());
  const std::string selection = selection_text(Answer(*filter));
  filter->set("phase", "done");
  Object order;
  order.set("store", (*outbox)["id"].value());
  if (!options.subscriber.empty()) order.set("target", options.subscriber);
  const Result<List> rows = sent_rows(client, *outbox, *filter, options.ids);
  if (!rows) return fail(rows.error());
  if (rows->empty())
    order.set("filter", *filter);
  else
    order.set("ids", *rows);
  const std::string to = options.subscriber.empty() ? "" : " to " + options.subscriber;
  return carry_out(client, options,
                   {.action = "replay",
                    .done = "will be sent again" + to,
                    .orders = {order},
                    .selection = selection,
                    .target = to,
                    .nothing = (*outbox)["id"].text() + " has no sent event" + selection +
                               "; sent events are kept for sentRetention, by default one day"});
}

}  // namespace drom::cli::operate
