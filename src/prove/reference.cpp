#include "prove/reference.hpp"

#include <algorithm>

namespace drom::prove {
namespace {

std::map<std::pair<std::string, std::string>, size_t> refusals_of(
    const std::vector<Event>& events) {
  std::map<std::pair<std::string, std::string>, size_t> out;
  std::set<std::pair<std::string, std::string>> taken;
  for (const Event& event : events) {
    if (event.kind == Event::Kind::refused) ++out[{event.target, event.body}];
    if (event.kind == Event::Kind::sent) taken.insert({event.target, event.body});
  }
  for (auto& [call, count] : out)
    if (!taken.contains(call)) count = SIZE_MAX;
  return out;
}

// A receiver that honours ids drops the second of these.
std::vector<Difference> shared_ids(const std::vector<Effect>& effects) {
  std::vector<Difference> out;
  std::map<std::pair<std::string, std::string>, const Effect*> first;
  for (const Effect& effect : effects) {
    if (!effect.is_send() || effect.event.number <= 0 || effect.event.ids.empty()) continue;
    const auto [known, is_new] =
        first.try_emplace({effect.event.target, effect.event.ids[0]}, &effect);
    if (is_new || known->second->matches(effect) || !out.empty()) continue;
    out.push_back({.place = effect.event.place,
                   .lines = {effect.event.target + " gets " + effect.shown() + " with the id of " +
                             known->second->shown()},
                   .shared_id = true});
  }
  return out;
}

}  // namespace

bool is_effect(const Event& event) {
  return (event.kind == Event::Kind::sent || event.kind == Event::Kind::wrote) && event.place >= 0;
}

std::map<int64_t, size_t> counts_of(const std::vector<Event>& events) {
  std::map<int64_t, size_t> out;
  for (const Event& event : events)
    if (is_effect(event)) ++out[event.place];
  return out;
}

Settlement::Settlement(const std::vector<Event>& events) {
  for (const Event& event : events) {
    if (event.kind == Event::Kind::queued) open.insert(event.number);
    if (event.kind == Event::Kind::failed) {
      error = event.what;
      place = event.place;
    }
    const bool ends = event.kind == Event::Kind::failed && event.flag;
    if (ends || event.kind == Event::Kind::acknowledged) open.erase(event.number);
    if (ends) given_up.insert(event.number);
  }
}

Result<Reference> Reference::of(const std::vector<Event>& first, const std::vector<Event>& second) {
  Reference out;
  std::set<std::string> points;
  for (const Event& event : second)
    if (event.kind == Event::Kind::point) points.insert(event.body);
  for (const Event& event : first) {
    if (event.kind == Event::Kind::place) out.places.push_back(Place::of(event.data));
    if (event.kind == Event::Kind::point && points.contains(event.body))
      out.points.push_back(event);
    if (event.kind == Event::Kind::queued && event.flag) out.bodies.push_back(event.body);
    if (event.kind == Event::Kind::data_source) out.data_sources.push_back(event.what);
    if (event.kind == Event::Kind::reached) {
      const Place& reached = out.place(event.place);
      out.groups = out.groups || reached.role == StepRole::groups;
      for (const std::string& route : reached.calls) out.feeders.emplace(route, event.place);
    }
    if (!is_effect(event)) continue;
    out.steps.emplace(event.place, event);
    if (const List* const readers = event.data.as_list())
      for (const Value& route : *readers) out.feeders.emplace(route.to_text(), event.place);
    out.baseline.last_effect = event.at;
    ++out.baseline.effects;
  }
  out.counts = counts_of(first);
  if (auto refusals = refusals_of(first); refusals == refusals_of(second))
    out.baseline.refusals = std::move(refusals);
  const Settlement settlement(first);
  out.given_up = settlement.given_up.size();
  if (!settlement.open.empty())
    return Error(ErrorKind::config, "without any fault, a message is never acknowledged" +
                                        (settlement.error.empty() ? "" : ": " + settlement.error));
  if (!first.back().flag)
    return Error(ErrorKind::config, "without any fault, the routes never come to rest");
  size_t repeats = 0;
  out.effects = effects_of(first, repeats);
  if (const std::optional<std::string> target = mask(out.effects, effects_of(second, repeats)))
    return Error(ErrorKind::config,
                 "two runs without a fault differ in how much " + *target + " gets",
                 "what the routes do must not depend on chance or on the date");
  out.events = first;
  out.answers = answers_of(first);
  mask(out.answers, answers_of(second));
  // The key of the message counts if a send's is random, or if the test gives it and has one send.
  std::map<std::string, size_t> sends;
  for (const Effect& effect : out.effects) ++sends[effect.event.target];
  std::set<std::string> lasting_keys;
  for (const Event& event : second) lasting_keys.insert(event.key);
  for (Effect& effect : out.effects) {
    const bool given =
        effect.input_key != kMadeUpKey && sends[effect.event.target] == out.bodies.size();
    if (!effect.input_key.empty() && (given || !lasting_keys.contains(effect.key)))
      effect.key = effect.input_key;
  }
  out.differences = shared_ids(out.effects);
  return out;
}

const Place& Reference::place(int64_t index) const {
  static const Place kNowhere;
  return index < 0 ? kNowhere : places.at(static_cast<size_t>(index));
}

std::vector<int64_t> Reference::upstream(int64_t index) const {
  std::vector<int64_t> out;
  while (index >= 0 && std::ranges::count(out, index) == 0) {
    out.push_back(index);
    const Place& at = place(index);
    index = at.is_route && feeders.contains(at.route) ? feeders.at(at.route) : at.parent;
  }
  return out;
}

std::vector<int64_t> Reference::same_delivery(int64_t index) const {
  std::vector<int64_t> out;
  for (const int64_t one : upstream(index)) {
    out.push_back(one);
    if (place(one).is_route && !place(one).is_called) break;
  }
  return out;
}

std::set<int64_t> Reference::downstream(int64_t index) const {
  std::set<int64_t> out{index};
  std::set<std::string> routes;
  for (size_t known = 0; known < out.size() + routes.size();) {
    known = out.size() + routes.size();
    for (int64_t i = 0; i < std::ssize(places); ++i) {
      const Place& at = place(i);
      if (out.contains(at.parent) || (at.is_route && routes.contains(at.route))) out.insert(i);
      if (out.contains(i)) routes.insert(at.calls.begin(), at.calls.end());
    }
  }
  return out;
}

}  // namespace drom::prove
