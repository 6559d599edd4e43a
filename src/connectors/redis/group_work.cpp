// The groups of a Redis repository as stored work. A complete group has the id that the log prints.
#include <algorithm>
#include <charconv>

#include "base/hex.hpp"
#include "connectors/redis/group_place.hpp"
#include "connectors/redis/group_work_scripts.hpp"
#include "drom/base/json.hpp"
#include "durable/shown_form.hpp"
#include "durable/work_rows.hpp"

namespace drom::redis::groups {
namespace {

using durable::Cursor;
using work::Phase;

constexpr char kOpenOrder = 'g';
constexpr size_t kOpenWindow = 2000;  // of a page with a filter

// When the group was opened: ordered_id() begins with that.
std::optional<WallTime> time_in(std::string_view id) {
  constexpr size_t kTimeDigits = 12;
  int64_t ms = 0;
  if (id.size() < kTimeDigits) return std::nullopt;
  const std::string_view digits = id.substr(0, kTimeDigits);
  std::from_chars(digits.data(), digits.data() + digits.size(), ms, 16);
  return WallTime(milliseconds(ms));
}

work::Item complete_item(const Reply& group) {
  work::Item out{.id = group[0].text,
                 .key = group[1].text,
                 .type = group[3].text,
                 .state = group[2].text,
                 .phase = work::parse_phase(group[2].text).value_or(Phase::due),
                 .error = group[6].text,
                 .attempts = group[5].integer,
                 .created = time_in(group[0].text),
                 .event_id = group[0].text};
  out.wait = durable::wait_in_queue(out, WallTime(milliseconds(group[7].integer)), group[8].text);
  return out;
}

// "TIME [action, actor, reason]"
work::Event recorded_order(std::string_view record) {
  const size_t blank = record.find(' ');
  work::Event out{durable::moment_of(Value(record.substr(0, blank))), ""};
  const Result<Value> fields = parse_json(record.substr(blank + 1));
  if (!fields || !fields->is_list() || fields->as_list()->size() < 3) return out;
  const List& list = *fields->as_list();
  out.what = list[0].to_text();
  out.actor = list[1].to_text();
  out.detail = list[2].to_text();
  return out;
}

class GroupWork final : public work::StoredWork {
 public:
  GroupWork(work::Info info, Place place, std::function<void()> wake)
      : info_(std::move(info)), place_(std::move(place)), wake_(std::move(wake)) {
    info_.actions = durable::group_actions();
  }

  const work::Info& info() const override { return info_; }

  async<Result<work::Counts>> count() override {
    const Command command = begin(work_scripts::kCountPhases).add(std::to_string(work::kCountMax));
    const Result<Reply> reply = co_await place_.ask(command);
    if (!reply) co_return reply.error();
    work::Counts out;
    size_t next = 0;
    for (const Phase phase :
         {Phase::open, Phase::due, Phase::running, Phase::retrying, Phase::dead})
      out.of.at(static_cast<size_t>(phase)) =
          std::clamp<int64_t>((*reply)[next++].integer, 0, work::kCountMax);
    out.oldest = time_in((*reply)[next].text);
    co_return out;
  }

  async<Result<work::Page>> list(work::Query query) override {
    Result<Cursor> after = Cursor::read(query.after, "scg");
    if (!after) co_return after.error();
    work::Page out;
    Result<void> added;
    const durable::RowAddress open(query.text);
    if (after->order != kOpenOrder && query.phase != Phase::open && open.group.empty()) {
      added = co_await add_complete(query, *after, out);
      after->key.clear();
    }
    if (added && out.next.empty() && query.phase.value_or(Phase::open) == Phase::open)
      added = co_await add_open(query, after->key, out);
    if (!added) co_return added.error();
    co_return out;
  }

  async<Result<work::Detail>> show(std::string id) override {
    const durable::RowAddress open(id);
    const Command command =
        begin(work_scripts::kShowGroup).add(open.group.empty() ? id : open.group).add(open.key);
    const Result<Reply> reply = co_await place_.ask(command);
    if (!reply) co_return reply.error();
    work::Detail out;
    GroupHead head{.key = open.key};
    if (open.group.empty() && !(*reply)[0].is_nil()) {
      out.item = complete_item((*reply)[0]);
      head.size = (*reply)[0][4].integer;
    } else if (read_head((*reply)[1].text, head) && head.size > 0 && head.id == open.group) {
      out.item = durable::open_group_item(head);
    } else {
      co_return durable::no_such_item(info_, id);
    }
    out.more.set("messages", std::to_string(head.size));
    for (const Reply& message : (*reply)[2].items) durable::add_message(message.text, out);
    for (const Reply& record : (*reply)[3].items) out.events.push_back(recorded_order(record.text));
    co_return out;
  }

  async<Result<work::Changed>> act(work::Order order) override {
    const Result<void> valid = durable::check_order(info_, order);
    if (!valid) co_return valid.error();
    std::string phases;
    for (const Phase phase :
         std::ranges::find(info_.actions, order.action, &work::Action::name)->phases)
      if (order.expects(phase)) phases += std::string(to_string(phase)) + " ";
    const List record{order.action, order.actor, order.reason};
    Command command = begin(work_scripts::kAct).add(order.action).add(phases).add(to_json(record));
    const std::set<std::string> ids(order.ids.begin(), order.ids.end());
    for (const std::string& id : ids) {
      const durable::RowAddress open(id);
      command.add(open.group.empty() ? id : open.group).add(open.key);
    }
    const Result<Reply> reply = co_await place_.client->ask(make_write(place_.prefix, command));
    if (!reply) co_return reply.error();
    wake_();
    work::Changed out;
    size_t next = 0;
    for (const std::string& id : ids) {
      const std::string& state = (*reply)[next++].text;
      std::string refusal = durable::no_such_item(info_, id).what;
      if (const std::optional<Phase> phase = work::parse_phase(state))
        refusal = durable::refusal_of(info_, order, {.id = id, .state = state, .phase = *phase});
      if (refusal.empty()) ++out.count;
      if (!refusal.empty()) out.refused.push_back(std::move(refusal));
    }
    co_return out;
  }

 private:
  Command begin(std::string_view code) const {
    return place_.begin(std::string(work_scripts::kDescribe).append(code));
  }

  async<Result<void>> add_complete(const work::Query& query, Cursor after, work::Page& page) {
    Command command = begin(work_scripts::kListComplete);
    command.add(std::string(after.order == 0 ? 0 : 1, after.order)).add(after.key);
    command.add(std::to_string(durable::page_size(query)));
    command.add(query.phase ? to_string(*query.phase) : "").add(query.text).add(query.key);
    const Result<Reply> reply = co_await place_.ask(command);
    if (!reply) co_return reply.error();
    for (const Reply& group : (*reply)[2].items)
      if (work::Item item = complete_item(group); durable::selects(query, item))
        page.items.push_back(std::move(item));
    if (!(*reply)[1].text.empty())
      page.next = Cursor{(*reply)[0].text.front(), 0, (*reply)[1].text}.text();
    co_return Result<void>();
  }

  // The key that a query names, if it can name no other.
  static std::string only_key(const work::Query& query) {
    constexpr size_t kIdDigits = 28;
    if (!query.key.empty()) return query.key;
    if (query.text.size() == kIdDigits && from_hex(query.text)) return {};
    const durable::RowAddress open(query.text);
    return open.group.empty() ? query.text : open.key;
  }

  async<Result<void>> add_open(const work::Query& query, std::string after, work::Page& page) {
    const std::string key = only_key(query);
    const size_t size = durable::page_size(query);
    const size_t window = query.text.empty() && !query.from && !query.to ? size + 1 : kOpenWindow;
    Command command = begin(work_scripts::kListOpen);
    command.add(key.empty() ? "(" + after : "[" + key).add(key.empty() ? "+" : "[" + key);
    const Result<Reply> reply = co_await place_.ask(command.add(std::to_string(window)));
    if (!reply) co_return reply.error();
    bool more = reply->items.size() == 2 * window;
    for (size_t i = 0; i < reply->items.size(); i += 2) {
      GroupHead head{.key = (*reply)[i].text};
      const bool whole = read_head((*reply)[i + 1].text, head);
      work::Item item = durable::open_group_item(head);
      const bool named = query.text.empty() || query.text == item.id || query.text == head.id ||
                         query.text == head.key;
      if (whole && named && durable::selects(query, item)) {
        more = more || page.items.size() >= size;
        if (page.items.size() >= size) break;
        page.items.push_back(std::move(item));
      }
      after = head.key;
    }
    if (more) page.next = Cursor{kOpenOrder, 0, after}.text();
    co_return Result<void>();
  }

  work::Info info_;
  Place place_;
  std::function<void()> wake_;
};

async<Result<work::WorkBoard::Stores>> only(std::shared_ptr<work::StoredWork> store) {
  co_return work::WorkBoard::Stores(1, store);
}

}  // namespace

void add_work(Lifetime& engine, work::Info info, Place place, std::function<void()> wake) {
  const auto store =
      std::make_shared<GroupWork>(std::move(info), std::move(place), std::move(wake));
  work::WorkBoard::of(engine).add("groups of " + store->info().source,
                                  [store] { return only(store); });
}

}  // namespace drom::redis::groups
