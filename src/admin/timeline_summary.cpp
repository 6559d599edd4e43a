#include "admin/timeline_summary.hpp"

#include <algorithm>
#include <set>

namespace drom::admin {
namespace {

using history::Moment;
using work::Phase;

constexpr std::array kByUrgency{Phase::dead, Phase::parked,    Phase::retrying, Phase::running,
                                Phase::open, Phase::scheduled, Phase::due,      Phase::done};
// The stores' words for an end that needs no mention.
constexpr std::string_view kGoodEnds[] = {"", "sent", "copied", "delivered", "completed", "done"};

std::string with_cause(std::string text, std::string_view error) {
  error = error.substr(0, error.find('\n'));
  return error.empty() ? text : text.append(": ").append(error);
}

std::string after_attempts(int64_t count) {
  if (count < 1) return {};
  return " after " + std::to_string(count) + (count == 1 ? " attempt" : " attempts");
}

// " (due in 5s)"; empty if the time has passed.
std::string time_left(const char* words, const work::Wait& wait, WallTime now) {
  if (!wait.until || *wait.until <= now) return {};
  const milliseconds left = std::chrono::ceil<std::chrono::seconds>(*wait.until - now);
  return std::string(" (") + words + " in " + to_string(left) + ")";
}

// A saga goes by its own name, not by that of its service.
std::string place_of(const work::Info& store, const work::Item& item) {
  return store.kind == "saga" && !item.type.empty() ? "saga " + item.type : title_of(store);
}

std::string unfinished_text(const StoredItem& one, WallTime now) {
  const work::Item& item = one.item;
  const work::Wait& wait = item.wait;
  const std::string place = " in " + place_of(one.store->info(), item);
  const std::string tried = place + after_attempts(item.attempts);
  switch (item.phase) {
    case Phase::dead: return with_cause("Dead" + tried, item.error);
    case Phase::parked: return with_cause("Waits for an operator" + tried, item.error);
    case Phase::retrying:
      return with_cause("Waits for " + (wait.target.empty() ? "its next attempt" : wait.target) +
                            tried + time_left("next attempt", wait, now),
                        item.error);
    case Phase::running:
      return with_cause("Runs" + place + (wait.target.empty() ? "" : ", at " + wait.target),
                        item.error);
    default: break;
  }
  const std::string& awaited = wait.text.empty() ? wait.target : wait.text;
  return with_cause("Waits" + (awaited.empty() ? "" : " for " + awaited) + place +
                        time_left(item.phase == Phase::open ? "its deadline is" : "due", wait, now),
                    item.error);
}

microseconds end_of(const Moment& moment) { return moment.at + moment.took; }

// The latest failure that no later attempt at the same place has made good; null if there is none.
const Moment* open_failure(const std::vector<Moment>& moments) {
  std::map<std::tuple<std::string, std::string, SpanLevel, std::string>, const Moment*> latest;
  for (const Moment& one : moments) latest[{one.route, one.step, one.level, one.event_id}] = &one;
  const Moment* out = nullptr;
  for (const auto& [place, one] : latest) {
    if (!is_failure(*one)) continue;
    // A later run of the route can have taken another way.
    const auto run = latest.find({one->route, "", SpanLevel::route, one->event_id});
    if (run != latest.end() && run->second->at > end_of(*one)) continue;
    if (!out || end_of(*one) > end_of(*out)) out = one;
  }
  return out;
}

// The kind of step, or the endpoint without its options.
std::string subject_of(const Moment& moment) {
  const std::string& subject = moment.what;
  return subject.substr(0, subject.find('?'));
}

// A moment at which it went into a group, a queue or an outbox and was not seen to come out; else
// null. The stores can know it there under another key, or it is in memory.
const Moment* open_handover(const std::vector<StoredItem>& items,
                            const std::vector<Moment>& moments, const Registry& registry) {
  std::set<std::string> asked;  // kinds of store that know the message
  for (const StoredItem& one : items) asked.insert(one.store->info().kind);
  std::set<std::string> exits;  // of the later moments
  for (auto one = moments.rbegin(); one != moments.rend(); ++one) {
    const std::string subject = subject_of(*one);
    const std::string step = one->route + "/" + one->step;
    if (one->level == SpanLevel::route) exits.insert(subject);
    if (subject == "group") exits.insert(step);
    if (is_failure(*one)) continue;
    const ComponentInfo* const target = registry.component_of(subject);
    const bool keeps = target && target->queues && !asked.contains(target->scheme);
    const StepInfo* const kind = registry.step(subject);
    if (kind && kind->traits.role == StepRole::groups && !exits.contains(step)) return &*one;
    if (one->level == SpanLevel::send && keeps && !exits.contains(subject)) return &*one;
  }
  return nullptr;
}

// No store has unfinished work.
std::string ended_text(const std::vector<StoredItem>& items, const std::vector<Moment>& moments,
                       const Registry& registry) {
  for (const auto& [store, item] : items)
    if (std::ranges::count(kGoodEnds, item.state) == 0)
      return with_cause("Ended as " + item.state + " in " + place_of(store->info(), item),
                        item.error);
  if (moments.empty()) return items.empty() ? "Nothing is known of it" : "Finished";
  const Moment* const failure = open_failure(moments);
  const auto is_stored = [&](const StoredItem& one) {
    return !one.item.event_id.empty() && one.item.event_id == failure->event_id;
  };
  // Of two that end together, the route encloses the other.
  const Moment& last = *std::ranges::max_element(moments, {}, [](const Moment& one) {
    return std::pair(end_of(one), one.level == SpanLevel::route);
  });
  if (const Moment* const handover = failure ? nullptr : open_handover(items, moments, registry))
    return "Last seen in route " + handover->route + ", where it went into " +
           (handover->level == SpanLevel::send ? handover->what : "a group");
  if (failure && is_failure(last) && std::ranges::any_of(items, is_stored))
    return "Finished";  // the attempt that went well is not written yet
  if (last.level != SpanLevel::route && subject_of(last) != "group" && (items.empty() || failure))
    return with_cause("Last seen in route " + last.route + " at " + last.what, last.error);
  if (!failure) return "Finished";
  if (failure->level == SpanLevel::route && failure->outcome == SpanEnd::cancelled)
    return with_cause("Cancelled in route " + failure->route, failure->error);
  return with_cause(
      (is_failure(last) ? "Failed in route " : "Ended after a failure in route ") + failure->route,
      failure->error);
}

}  // namespace

std::string title_of(const work::Info& info) { return info.kind + " " + info.name; }

void sort_by_urgency(std::vector<StoredItem>& items) {
  std::ranges::sort(items, {}, [](const StoredItem& one) {
    const microseconds created = one.item.created.value_or(WallTime()).time_since_epoch();
    return std::tuple(std::ranges::find(kByUrgency, one.item.phase) - kByUrgency.begin(),
                      is_unfinished(one) ? created : -created,
                      std::string_view(one.store->info().kind), std::string_view(one.item.id));
  });
}

std::string summary_of(const std::vector<StoredItem>& items, const std::vector<Moment>& moments,
                       const Registry& registry, bool complete, WallTime now) {
  const auto unfinished = std::ranges::count_if(items, is_unfinished);
  if (unfinished == 1) return unfinished_text(items.front(), now);
  if (unfinished > 1)
    return unfinished_text(items.front(), now) + "; " + std::to_string(unfinished - 1) +
           (unfinished == 2 ? " more item is open" : " more items are open");
  if (!complete) return "Unclear, because not all stored work could be searched";
  return ended_text(items, moments, registry);
}

}  // namespace drom::admin
