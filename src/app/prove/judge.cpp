#include "app/prove/judge.hpp"

#include <algorithm>

#include "app/prove/model.hpp"

namespace drom::prove {
namespace {

using Counts = std::map<int64_t, size_t>;

constexpr double kAlike = 0.5;

bool is_effect(const Event& event) {
  return (event.kind == Event::Kind::sent || event.kind == Event::Kind::wrote) && event.place >= 0;
}

Counts counts_of(const std::vector<Event>& events) {
  Counts out;
  for (const Event& event : events)
    if (is_effect(event)) ++out[event.place];
  return out;
}

// How the inputs have ended.
struct Settlement {
  explicit Settlement(const std::vector<Event>& events) {
    for (const Event& event : events) {
      if (event.kind == Event::Kind::queued) open.insert(event.number);
      if (event.kind == Event::Kind::failed) {
        error = event.what;
        place = event.place;
      }
      const bool ends = event.kind == Event::Kind::failed && event.flag;
      if (ends || event.kind == Event::Kind::acknowledged) open.erase(event.number);
      given_up += ends ? 1 : 0;
    }
  }
  std::set<int64_t> open;
  size_t given_up = 0;
  std::string error;   // the last
  int64_t place = -1;  // of that
};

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

bool has_word(std::string_view text, std::string_view word) {
  const auto in_word = [&](size_t at) {
    return at < text.size() &&
           (std::isalnum(static_cast<unsigned char>(text[at])) || text[at] == '_');
  };
  for (size_t at = 0; at + word.size() <= text.size(); ++at)
    if (iequals(text.substr(at, word.size()), word) && !in_word(at - 1) &&
        !in_word(at + word.size()))
      return true;
  return false;
}

std::optional<std::pair<size_t, size_t>> disorder(const std::vector<const Effect*>& sends) {
  std::vector<FirstArrival> arrivals;
  for (const Effect* const send : sends)  // one without a key has an order of its own
    arrivals.push_back(
        {send->event.target + "\n" +
             (send->key.empty() ? std::to_string(arrivals.size()) + "\n" : send->key),
         send->input});
  return overtaking(arrivals);
}

// The error for which each saga was compensated.
std::multiset<std::string_view> compensations(const std::vector<Effect>& effects) {
  std::multiset<std::string_view> out;
  for (const Effect& effect : effects)
    if (!effect.is_send() && effect.event.key == "saga" &&
        effect.event.data.as_object()->find("state")->to_text() == "compensated")
      out.insert(effect.event.body);
  return out;
}

std::set<std::string_view> stored_values(const std::vector<Effect>& effects) {
  std::set<std::string_view> out;
  for (const Effect& effect : effects)
    for (size_t i = 0; i < effect.fields.size() && !effect.is_send(); ++i)
      out.insert(effect.value(i));
  return out;
}

// A random text or a serial number, and no time.
bool is_generated_id(std::string_view value) {
  if (value.find_first_not_of("0123456789") == std::string::npos)
    return !value.empty() && value.size() < 8;
  return value.size() >= 8 && value.find(':') == std::string::npos &&
         value.find_first_of("abcdefABCDEF") != std::string::npos;
}

class Judge {
 public:
  Judge(const Reference& reference, FaultKind fault, const std::vector<Event>& events)
      : reference_(reference),
        fault_(fault),
        events_(events),
        counts_(counts_of(events)),
        effects_(effects_of(events, out_.repeats)),
        comparison_(compare(reference.effects, effects_)) {}

  Judgement run() {
    out_.repeats += comparison_.repeats;
    out_.diverted = is_diverted();
    std::map<std::string, std::pair<Effects, Effects>> targets;
    for (const Effect* const effect : comparison_.missing)
      targets[effect->event.target].first.push_back(effect);
    for (const Effect* const effect : comparison_.extra)
      targets[effect->event.target].second.push_back(effect);
    std::vector<Difference> stuck;
    for (const auto& [target, sides] : targets) {
      const auto waiting = std::ranges::find_if(sides.second, [&](const Effect* effect) {
        return is_waiting(*effect) && !(out_.diverted && is_letter(effect));
      });
      if (waiting != sides.second.end())
        stuck.push_back(
            {Harm::stuck,
             place_of(**waiting),
             {target + " keeps " + (*waiting)->shown() + ": " + (*waiting)->event.body}});
      else if (!out_.diverted)
        judge_target(target, sides.first, sides.second);
    }
    // What waits in a store is not lost.
    if (!stuck.empty()) out_.differences = std::move(stuck);
    judge_inputs();
    if (out_.differences.empty() && !out_.diverted) judge_generated_ids();
    if (out_.differences.empty() && !out_.diverted) judge_order();
    return std::move(out_);
  }

 private:
  using Effects = std::vector<const Effect*>;

  static bool is_letter(const Effect* effect) {
    return !effect->is_send() && effect->event.key == "dead-letters";
  }

  // What is due stays in a store that none of the routes reads.
  bool is_waiting(const Effect& effect) const {
    const auto stays = [&](const Effect& other) {
      return other.event.target == effect.event.target && other.event.number == 1;
    };
    return !effect.is_send() &&
           (effect.event.flag ||
            (effect.event.number == 1 && std::ranges::none_of(reference_.effects, stays)));
  }

  bool is_diverted() const {
    const auto causes = compensations(effects_), expected = compensations(reference_.effects);
    const bool takes_other_steps = std::ranges::any_of(
        counts_, [&](const auto& entry) { return !reference_.counts.contains(entry.first); });
    if (causes.size() > expected.size()) return true;
    // A saga that compensates anyway does so from another step, or also for a call in doubt.
    if (!causes.empty() && causes.size() == expected.size() && fault_ != FaultKind::twice &&
        (causes != expected || takes_other_steps))
      return true;
    if (fault_ == FaultKind::kill || fault_ == FaultKind::twice) return false;
    // As by a failover to a target that other messages take without the fault.
    const std::string& failed =
        std::ranges::find(events_, Event::Kind::fault, &Event::kind)->target;
    const auto went_elsewhere = [&](const Effect* effect) {
      return effect->is_send() && !failed.empty() && effect->event.target != failed &&
             std::ranges::none_of(reference_.effects, [&](const Effect& usual) {
               return usual.event.target == effect->event.target && usual.matches(*effect);
             });
    };
    return std::ranges::any_of(comparison_.extra, is_letter) ||
           std::ranges::any_of(comparison_.extra, went_elsewhere) || takes_other_steps;
  }

  // Above 0 if the step has had its effect more often than without the fault.
  int64_t surplus(int64_t place) const {
    const auto count = [&](const Counts& of) {
      return of.contains(place) ? static_cast<int64_t>(of.at(place)) : 0;
    };
    return count(counts_) - count(reference_.counts);
  }

  // A row does not say which step has written it.
  int64_t place_of(const Effect& effect) const {
    if (effect.is_send()) return effect.event.place;
    int64_t best = -1;
    int best_score = 0;
    const auto consider = [&](const Event& write) {
      if (write.kind != Event::Kind::wrote) return;
      const bool names =
          has_word(write.what.empty() ? write.target : write.what, effect.event.what);
      const int score = (names ? 2 : 0) + (surplus(write.place) != 0 ? 1 : 0);
      if (score > best_score) best = write.place;
      best_score = std::max(best_score, score);
    };
    for (const auto& [place, write] : reference_.steps) consider(write);
    for (const Event& write : events_) consider(write);
    if (effect.event.key != "saga" && effect.event.key != "group") return best;
    const std::string_view step = effect.event.key == "saga" ? "saga" : "aggregate";
    const auto owner = std::ranges::find(reference_.places, step, &Place::name);
    return owner == reference_.places.end() ? best : owner - reference_.places.begin();
  }

  Harm harm_of(int64_t place, const Effects& missing, const Effects& extra) const {
    if (extra.empty()) return Harm::lost;
    const auto alike = [&](const Effect& expected) {
      return expected.event.target == extra.front()->event.target &&
             expected.likeness(*extra.front()) >= kAlike;
    };
    if (missing.empty())
      return std::ranges::any_of(reference_.effects, alike) ? Harm::doubled : Harm::invented;
    if (const int change = change_of_values(missing, extra); change != 0)
      return change > 0 ? Harm::doubled : Harm::lost;
    if (extra.front()->is_send()) return Harm::invented;
    if (is_outdated(*missing.front(), *extra.front())) return Harm::reordered;
    if (surplus(place) != 0) return surplus(place) > 0 ? Harm::doubled : Harm::lost;
    const bool updates = reference_.counts.contains(place) && reference_.counts.at(place) > 1;
    return updates && reference_.bodies.size() > 1 ? Harm::reordered : Harm::invented;
  }

  void judge_target(const std::string& target, const Effects& missing, const Effects& extra) {
    const Effect& first = *(extra.empty() ? missing : extra).front();
    Difference difference{.place = place_of(first), .has_ids = !first.event.ids.empty()};
    if (missing.empty() && handles_duplicates(difference.place)) return;
    difference.harm = harm_of(difference.place, missing, extra);
    difference.changed = !missing.empty() && !extra.empty();
    for (const Effect* const effect : missing)
      difference.lines.push_back(target + " lacks " + effect->shown());
    for (const Effect* const effect : extra)
      difference.lines.push_back(target + (!missing.empty() ? " has " : " also has ") +
                                 effect->shown() +
                                 (!effect->is_send() || !missing.empty() ? ""
                                  : effect->event.ids.empty()            ? ", without an id"
                                                                         : ", with another id"));
    // A store or a broker on the way has got the message too often, or never.
    for (const int64_t place : reference_.upstream(difference.place)) {
      if (!reference_.steps.contains(place) || place == difference.place) continue;
      if (difference.harm == Harm::doubled ? surplus(place) > 0 && !sent_with_one_id(place)
                                           : difference.harm == Harm::lost && surplus(place) < 0)
        difference.place = place;
    }
    out_.differences.push_back(std::move(difference));
  }

  // A step that only duplicates reach, such as one that reports them.
  bool handles_duplicates(int64_t place) const {
    return !reference_.counts.contains(place) &&
           std::ranges::any_of(events_, [&](const Event& event) {
             return event.place == place && event.of_duplicate;
           });
  }

  // True if the row has values that only an earlier message than the last has.
  bool is_outdated(const Effect& expected, const Effect& found) const {
    if (reference_.bodies.size() < 2 || expected.fields.size() != found.fields.size()) return false;
    for (size_t i = 0; i < found.fields.size(); ++i) {
      if (expected.masked[i] || expected.fields[i] == found.fields[i]) continue;
      const auto last_with = [&](std::string_view value) {
        return std::find_if(reference_.bodies.rbegin(), reference_.bodies.rend(),
                            [&](const std::string& body) { return has_word(body, value); });
      };
      const auto old = last_with(found.value(i));
      if (old == reference_.bodies.rend() || last_with(expected.value(i)) >= old) return false;
    }
    return true;
  }

  // A receiver keeps the first send of an id, so what that tells of must be stored.
  void judge_generated_ids() {
    const std::set<std::string_view> expected = stored_values(reference_.effects),
                                     found = stored_values(effects_);
    for (const auto& [wanted, send] : comparison_.arrived)
      for (size_t i = 0; i < wanted->fields.size() && !wanted->any_shape; ++i)
        if (wanted->masked[i] && is_generated_id(wanted->value(i)) &&
            expected.contains(wanted->value(i)) && !found.contains(send->value(i)))
          return out_.differences.push_back(
              {.harm = Harm::invented,
               .place = send->event.place,
               .lines = {send->event.target + " has " + send->shown() + ", but no row has " +
                         std::string(send->value(i))},
               .before_commit = true});
  }

  // Then its repeats are as promised, and the reader has to drop them.
  bool sent_with_one_id(int64_t place) const {
    std::set<std::vector<std::string>> ids;
    for (const Event& event : events_)
      if (event.kind == Event::Kind::sent && event.place == place && !event.ids.empty())
        ids.insert(event.ids);
    return !ids.empty() && ids.size() <= reference_.counts.at(place);
  }

  void judge_inputs() {
    const Settlement settlement(events_);
    const bool rests = events_.back().flag;
    if (rests && settlement.open.empty() && settlement.given_up <= reference_.given_up) return;
    std::string line = !rests ? "the routes never come to rest" : "the message never succeeds";
    if (!settlement.error.empty()) line += ": " + settlement.error;
    if (!out_.differences.empty()) return out_.differences.front().lines.push_back(line);
    const int64_t fault = std::ranges::find(events_, Event::Kind::fault, &Event::kind)->place;
    out_.differences.push_back(
        {Harm::stuck, settlement.place >= 0 ? settlement.place : fault, {line}});
  }

  void judge_order() {
    Effects expected, arrived;
    for (const Effect& effect : reference_.effects)
      if (effect.is_send()) expected.push_back(&effect);
    for (const auto& [wanted, send] : comparison_.arrived) arrived.push_back(wanted);
    const auto found = disorder(expected) ? std::nullopt : disorder(arrived);
    if (!found) return;
    const Effect &later = *arrived[found->first], &earlier = *arrived[found->second];
    out_.differences.push_back({Harm::reordered,
                                earlier.event.place,
                                {earlier.event.target + " gets " + later.shown() + " before " +
                                 earlier.shown() + ", both of the key " + earlier.key}});
  }

  const Reference& reference_;
  FaultKind fault_;
  const std::vector<Event>& events_;
  Judgement out_;
  Counts counts_;
  std::vector<Effect> effects_;
  Comparison comparison_;
};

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
    if (event.kind == Event::Kind::reached)
      for (const std::string& route : out.place(event.place).calls)
        out.feeders.emplace(route, event.place);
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
  out.given_up = settlement.given_up;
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

Judgement judge_trial(const Reference& reference, FaultKind fault,
                      const std::vector<Event>& events) {
  return Judge(reference, fault, events).run();
}

}  // namespace drom::prove
