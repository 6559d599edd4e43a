#include "prove/equivalence.hpp"

#include <algorithm>

#include "prove/faults.hpp"
#include "prove/stage.hpp"

namespace drom::prove {
namespace {

using Behaviour = Equivalence::Behaviour;
using Kind = Event::Kind;

constexpr size_t kShortValue = 7;  // such as a random number, whose length can differ
constexpr char kPart = ' ';        // begins the fields of a send that are not of its body
constexpr std::string_view kDeadEvents =
    "a send that its target refuses then stays in the store for an operator, and no longer fails the message";

// A time or a random id is masked, but its length shows that it is still one. A cure can name a file.
Effect with_lengths(const Event& event) {
  Effect out = Effect::of(event);
  for (size_t i = 0, count = out.fields.size(); i < count; ++i)
    if (!out.fields[i].starts_with(".file\n"))
      out.fields.push_back(std::to_string(std::max(out.value(i).size(), kShortValue)));
  out.items.resize(out.fields.size());
  out.masked.resize(out.fields.size());
  return out;
}

Behaviour behaviour_of(const std::vector<Event>& events) {
  Behaviour out;
  out.answers = answers_of(events);
  for (const Event& event : events) {
    if (is_effect(event)) out.calls.push_back(event);
    if (event.kind == Kind::fact)
      out.effects.push_back(event.key.empty() ? with_lengths(event) : Effect::of(event));
    if (event.kind != Kind::sent || !is_effect(event)) continue;
    Effect send = with_lengths(event);
    send.event.ids.clear();  // so that no send passes for a repeat
    std::set<std::string> parts;
    for (const auto& [name, value] : *event.detail.as_object()->find("parts")->as_object())
      parts.insert(kPart + name + "\n" + value.to_text());
    send.fields.insert(send.fields.end(), parts.begin(), parts.end());
    send.items.resize(send.fields.size());
    send.masked.resize(send.fields.size());
    out.effects.push_back(std::move(send));
    for (const auto& [name, value] : *event.detail.as_object()->find("labels")->as_object())
      out.labels.push_back(Effect::of({.kind = Kind::sent,
                                       .target = "the " + name + " for " + event.target,
                                       .body = value.to_text()}));
  }
  return out;
}

bool is_stored_work(const Effect& effect) { return !effect.is_send() && !effect.event.key.empty(); }

bool is_same(const Effect& usual, const Effect& other) {
  return usual.event.target == other.event.target && usual.matches(other);
}
const Effect* find_like(const std::vector<Effect>& usual, const Effect& other) {
  const auto found =
      std::ranges::find_if(usual, [&](const Effect& one) { return is_same(one, other); });
  return found == usual.end() ? nullptr : &*found;
}

// Names the part of a send, such as a header, that only one side has.
std::string change_of(const Effect& usual, const std::vector<const Effect*>& others) {
  const std::string& target = usual.event.target;
  for (const Effect* const other : others)
    for (const auto& [one, second] : {std::pair(&usual, other), {other, &usual}})
      for (size_t i = 0; i < one->fields.size() && other->event.target == target; ++i) {
        const std::string& field = one->fields[i];
        if (field.starts_with(kPart) && !usual.masked[std::min(i, usual.masked.size() - 1)] &&
            std::ranges::count(second->fields, field) == 0)
          return "change the" + field.substr(0, field.find('\n')) + " for " + target;
      }
  return "change what " + target + " gets";
}

std::optional<std::string> without_fault(const Behaviour& original, const Behaviour& cured,
                                         Remedy& remedy) {
  const Comparison effects = compare(original.effects, cured.effects);
  if (!effects.missing.empty()) return change_of(*effects.missing.front(), effects.extra);
  for (const Effect* const effect : effects.extra)
    if (!is_stored_work(*effect) || effect->event.flag)
      return "change what " + effect->event.target + " gets";
  const Comparison answers = compare(original.answers, cured.answers),
                   labels = compare(original.labels, cured.labels);
  if (!answers.missing.empty()) return "change " + answers.missing.front()->event.target;
  const auto is_type = [](const Effect* label) {
    return label->event.target.starts_with("the " + std::string(kContentType));
  };
  for (const Effect* const label : labels.missing)
    if (is_type(label) || (!remedy.changes_ids && !label->masked.front()))
      return "change " + label->event.target;
  if (std::ranges::any_of(labels.extra, is_type))
    remedy.needs.emplace_back("a JSON body without a content type then gets application/json");
  return std::nullopt;
}

}  // namespace

// With `twice`, what differs between two runs is masked.
Result<std::vector<Behaviour>> Equivalence::run(const std::vector<Document>& routes,
                                                const std::vector<Probing>& probings, bool twice) {
  std::vector<Scenario> scenarios(probings.size(), original_);
  std::vector<Trial> trials;
  for (size_t i = 0; i < probings.size(); ++i) {
    scenarios[i].routes = routes;
    scenarios[i].probing = probings[i];
    trials.push_back({.scenario = &scenarios[i]});
    if (twice) trials.push_back({.scenario = &scenarios[i], .shifted = true});
  }
  std::vector<Behaviour> all(trials.size()), out;
  size_t ended = 0;
  runner_.run(trials, [&](size_t index, const TrialResult& result) {
    all[index] = behaviour_of(result.events);
    ended += result.trouble.empty() ? 1U : 0U;
    return result.trouble.empty();
  });
  if (ended < trials.size()) return Error(ErrorKind::config, "not run");
  for (size_t i = 0; i < all.size(); i += twice ? 2 : 1) {
    for (const auto part : {&Behaviour::effects, &Behaviour::labels, &Behaviour::answers})
      if (twice && mask(all[i].*part, all[i + 1].*part))
        return Error(ErrorKind::config, "depends on chance");
    out.push_back(std::move(all[i]));
  }
  return out;
}

Result<void> Equivalence::probe_original() {
  Result<std::vector<Behaviour>> clean = run(original_.routes, {{}}, true);
  if (!clean) return clean.error();
  std::vector<Probe> probes{{{}, std::move(clean->front())}};
  std::vector<Probing> refusals;
  std::map<std::string, std::set<std::string>> seen;
  const std::vector<Event> all = probes.front().behaviour.calls;
  for (size_t position = 0; position < all.size(); ++position) {
    const Event& call = all[position];
    std::set<std::string>& calls = seen[call.target];
    if (!calls.insert(call.what + call.body).second || calls.size() > kOccurrencesMax) continue;
    refusals.push_back({call.target, calls.size() - 1});
    probes.push_back({refusals.back(),
                      {},
                      std::ssize(all) - static_cast<std::ptrdiff_t>(position) - 1,
                      call.kind == Kind::wrote
                          ? !call.flag
                          : *call.detail.as_object()->find("answers")->as_bool()});
  }
  Result<std::vector<Behaviour>> refused = run(original_.routes, refusals, true);
  if (!refused) return refused.error();
  for (size_t i = 0; i < refusals.size(); ++i) probes[i + 1].behaviour = std::move((*refused)[i]);
  probes_ = std::move(probes);
  return {};
}

// The cure omits what the original omits, and does what that does about the refusal.
std::optional<std::string> Equivalence::after_refusal(const Probe& probe, const Behaviour& cured,
                                                      Remedy& remedy) const {
  const Behaviour &original = probe.behaviour, &clean = probes_.front().behaviour;
  const std::string when = " when " + probe.probing.refuses + " refuses";
  for (const Effect& effect : cured.effects) {
    if (find_like(original.effects, effect)) continue;
    if (!is_stored_work(effect) || find_like(clean.effects, effect))
      return "go on to " + effect.event.target + when;
    if (effect.event.flag && effect.event.key != "saga") remedy.needs.emplace_back(kDeadEvents);
  }
  const auto is_reaction = [&](const Event& call) {
    return std::ranges::count(clean.calls, call.place, &Event::place) == 0;
  };
  const bool writes = std::ranges::any_of(original.calls, [&](const Event& call) {
    return call.kind == Kind::wrote && is_reaction(call);
  });
  const bool carries_on = std::any_of(
      clean.calls.end() - probe.calls_after, clean.calls.end(), [&](const Event& later) {
        return std::ranges::any_of(original.calls, [&](const Event& call) {
          return call.place == later.place && call.body == later.body;
        });
      });
  for (const Effect& effect : original.effects) {
    const bool reacts = (carries_on && !is_stored_work(effect)) ||
                        (effect.is_send() ? is_reaction(effect.event)
                                          : writes || (is_stored_work(effect) &&
                                                       !find_like(clean.effects, effect)));
    if (reacts && std::ranges::none_of(cured.effects,
                                       [&](const Effect& other) { return is_same(effect, other); }))
      return "leave out " + effect.event.target + when;
  }
  const auto succeeds = [](const Effect& answer) {
    return answer.event.data.to_int().value_or(0) / 100 == 2;
  };
  if (probe.tells_caller && std::ranges::count_if(cured.answers, succeeds) >
                                std::ranges::count_if(original.answers, succeeds))
    return "tell the caller of a success" + when;
  for (const Effect& answer : original.answers)
    if (answer.event.flag && !succeeds(answer) && !find_like(cured.answers, answer))
      return "change " + answer.event.target + when;
  return std::nullopt;
}

// While probing, stores deliver late.
std::optional<std::string> Equivalence::overtaken_action(const Behaviour& original,
                                                         const Behaviour& cured) const {
  std::set<int64_t> undoing;
  for (int64_t place = 0; place < std::ssize(reference_.places); ++place)
    if (reference_.place(place).branch == kCompensation)
      undoing.merge(reference_.downstream(place));
  const auto position = [&](const Event& call) {
    return std::ranges::find_if(cured.calls, [&](const Event& one) {
      return one.target == call.target && one.what == call.what;
    });
  };
  for (const Event& undo : original.calls)
    for (const Event* earlier = original.calls.data();
         earlier != &undo && undoing.contains(undo.place); ++earlier)
      if (!undoing.contains(earlier->place) && position(undo) < position(*earlier) &&
          position(*earlier) != cured.calls.end())
        return "let the compensation " + undo.target + " overtake " + earlier->target;
  return std::nullopt;
}

std::optional<std::string> Equivalence::objection(Remedy& remedy) {
  constexpr const char* kUnknown = "do what cannot be compared with these routes";
  if (probes_.empty() && !probe_original()) return kUnknown;
  Result<std::vector<Behaviour>> cured = run(remedy.routes, {{}}, false);
  if (!cured) return kUnknown;
  if (auto found = without_fault(probes_.front().behaviour, cured->front(), remedy)) return found;
  if (auto found = overtaken_action(probes_.front().behaviour, cured->front())) return found;
  std::vector<Probing> refusals;
  for (size_t i = 1; i < probes_.size(); ++i) refusals.push_back(probes_[i].probing);
  cured = run(remedy.routes, refusals, false);
  if (!cured) return kUnknown;
  for (size_t i = 0; i < refusals.size(); ++i) {
    if (auto found = after_refusal(probes_[i + 1], (*cured)[i], remedy)) return found;
    if (auto found = overtaken_action(probes_[i + 1].behaviour, (*cured)[i])) return found;
  }
  return std::nullopt;
}

}  // namespace drom::prove
