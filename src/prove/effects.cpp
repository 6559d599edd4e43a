#include "prove/effects.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <span>

#include "base/text.hpp"
#include "base/utf8.hpp"
#include "config/secrets.hpp"
#include "drom/base/json.hpp"
#include "spi/operate/shown_message.hpp"

namespace drom::prove {
namespace {

constexpr size_t kShownBytesMax = 160;
constexpr size_t kNear = 100;  // two runs without a fault have nearly the same order
constexpr char kValueFollows = '\n';

void add_fields(const Value& value, const std::string& path, size_t item, Effect& out) {
  if (const Object* const object = value.as_object()) {
    for (const auto& [name, member] : *object) add_fields(member, path + "." + name, item, out);
    return;
  }
  if (const List* const list = value.as_list()) {
    for (const Value& one : *list)
      add_fields(one, path + "[]", item > 0 ? item : out.fields.size() + 1, out);
    return;
  }
  const std::string text = value.to_text();
  if (text.starts_with('{') || text.starts_with('['))
    if (const Result<Value> parsed = parse_json(text)) return add_fields(*parsed, path, item, out);
  constexpr std::string_view kBetween = " \t\r\n,;<>=\"";
  size_t at = text.find_first_not_of(kBetween);
  if (at == std::string::npos) out.fields.push_back(path + kValueFollows);
  while (at != std::string::npos) {
    const size_t end = text.find_first_of(kBetween, at);
    out.fields.push_back(path + kValueFollows + text.substr(at, end - at));
    at = text.find_first_not_of(kBetween, end);
  }
  out.items.resize(out.fields.size(), item);
}

std::string_view path_of(const Effect& effect, size_t field) {
  return std::string_view(effect.fields[field])
      .substr(0, effect.fields[field].rfind(kValueFollows));
}

// Empty for a row without one.
std::string_view serial_of(const Effect& row) {
  for (size_t i = 0; i < row.fields.size() && !row.is_send() && !row.event.ids.empty(); ++i)
    if (path_of(row, i) == "." + row.event.ids[0]) return row.value(i);
  return {};
}

std::set<std::string_view> serials_of(const std::vector<Effect>& rows,
                                      const std::vector<size_t>& positions) {
  std::set<std::string_view> out;
  for (const size_t i : positions) out.insert(serial_of(rows[i]));
  return out;
}

// For each target, the positions of its effects.
std::map<std::string, std::vector<size_t>> by_target(const std::vector<Effect>& effects) {
  std::map<std::string, std::vector<size_t>> out;
  for (size_t i = 0; i < effects.size(); ++i) out[effects[i].event.target].push_back(i);
  return out;
}

// Removes the first of `candidates` for which `fits` holds.
template <class Predicate>
std::optional<size_t> take_first(std::vector<size_t>& candidates, Predicate fits) {
  const auto found = std::ranges::find_if(candidates, fits);
  if (found == candidates.end()) return std::nullopt;
  const size_t out = *found;
  candidates.erase(found);
  return out;
}

struct Balance {
  int64_t lacking = 0;
  int64_t surplus = 0;  // beyond as many as are masked
};

// Of the values, wherever they stand.
Balance balance_of(const std::vector<const Effect*>& missing,
                   const std::vector<const Effect*>& extra) {
  std::map<std::string_view, int64_t> counts;
  Balance out;
  for (const auto* const side : {&missing, &extra})
    for (const Effect* const effect : *side)
      for (size_t i = 0; i < effect->fields.size(); ++i) {
        if (side == &missing && effect->masked[i])
          --out.surplus;
        else
          counts[effect->value(i)] += side == &extra ? 1 : -1;
      }
  for (const auto& [value, count] : counts)
    (count < 0 ? out.lacking : out.surplus) += std::abs(count);
  return out;
}

// Each item of a list and each word of a longer text, together with the other values of its effect.
std::multiset<std::string> members_of(const std::vector<const Effect*>& effects,
                                      const std::set<std::string_view>& masked,
                                      const std::set<std::string_view>& texts) {
  std::multiset<std::string> out;
  for (const Effect* const effect : effects) {
    std::string rest;
    std::map<size_t, std::string> members;
    for (size_t i = 0; i < effect->fields.size(); ++i) {
      const size_t member = effect->items[i] > 0                  ? effect->items[i]
                            : texts.contains(path_of(*effect, i)) ? i + 1
                                                                  : 0;
      (member > 0 ? members[member] : rest) +=
          masked.contains(path_of(*effect, i)) ? "" : effect->fields[i];
    }
    if (members.empty()) out.insert(rest);
    for (const auto& [position, member] : members) out.insert(rest + member);
  }
  return out;
}

bool are_regrouped(const std::vector<const Effect*>& missing,
                   const std::vector<const Effect*>& extra) {
  std::set<std::string_view> masked, texts;
  for (const auto* const side : {&missing, &extra})
    for (const Effect* const effect : *side)
      for (size_t i = 0; i < effect->fields.size(); ++i) {
        if (effect->masked[i]) masked.insert(path_of(*effect, i));
        if (i > 0 && path_of(*effect, i - 1) == path_of(*effect, i))
          texts.insert(path_of(*effect, i));
      }
  const Balance balance = balance_of(missing, extra);
  return balance.lacking == 0 && balance.surplus == 0 &&
         members_of(missing, masked, texts) == members_of(extra, masked, texts);
}

}  // namespace

bool has_word(std::string_view text, std::string_view word) {
  const auto in_word = [&](size_t at) {
    return at < text.size() && (is_letter_or_digit(text[at]) || text[at] == '_');
  };
  for (size_t at = 0; at + word.size() <= text.size(); ++at)
    if (iequals(text.substr(at, word.size()), word) && !in_word(at - 1) &&
        !in_word(at + word.size()))
      return true;
  return false;
}

Effect Effect::of(const Event& event) {
  Effect out{event, {}};
  const bool is_row = event.kind == Event::Kind::fact;
  if (!is_row && !event.what.empty()) add_fields(event.what, "", 0, out);
  add_fields(is_row ? event.data : Value(event.body), "", 0, out);
  out.masked.resize(out.fields.size());
  for (size_t i = 0; i < out.fields.size() && is_row && !event.ids.empty(); ++i)
    out.masked[i] = path_of(out, i) == "." + event.ids[0];
  return out;
}

std::vector<Effect> answers_of(const std::vector<Event>& events) {
  std::map<int64_t, Event> last;
  for (const Event& event : events)
    if (event.kind == Event::Kind::answered) last[event.number] = event;
  std::vector<Effect> out;
  for (auto& [number, event] : last) {
    event.target = "the answer to message " + std::to_string(number + 1);
    event.what = event.data.to_text();
    out.push_back(Effect::of(event));
  }
  return out;
}

std::string_view Effect::value(size_t field) const {
  return std::string_view(fields[field]).substr(fields[field].rfind(kValueFollows) + 1);
}

bool Effect::matches(const Effect& other) const {
  if (any_shape) return true;
  if (fields.size() != other.fields.size()) return false;
  for (size_t i = 0; i < fields.size(); ++i)
    if (!masked[i] && fields[i] != other.fields[i]) return false;
  return true;
}

double Effect::likeness(const Effect& other) const {
  size_t same = 0;
  for (size_t i = 0; i < std::min(fields.size(), other.fields.size()); ++i)
    same += masked[i] || fields[i] == other.fields[i] ? 1U : 0U;
  const size_t all = std::max(fields.size(), other.fields.size());
  return all == 0 ? 1 : static_cast<double>(same) / static_cast<double>(all);
}

bool Effect::shares_an_id(const Effect& other) const {
  return is_send() && event.target == other.event.target &&
         std::ranges::find_first_of(event.ids, other.event.ids) != event.ids.end();
}

std::string Effect::shown() const {
  std::string text = work::masked({is_send() ? event.body : to_json(event.data)}).body;
  if (text.size() > kShownBytesMax) text = valid_utf8(text.substr(0, kShownBytesMax)) + "...";
  std::ranges::replace_if(text, [](unsigned char c) { return c < ' ' || c == 0x7f; }, ' ');
  if (!is_send()) return text;
  return mask_secrets(event.what + (event.what.empty() ? "" : " ")) +
         (text.empty() ? "(no body)" : text);
}

std::vector<Effect> effects_of(const std::vector<Event>& events, size_t& repeats) {
  std::vector<Effect> out;
  std::set<std::array<std::string, 3>> seen;
  size_t inputs = 0;
  std::string input_key;
  for (const Event& event : events) {
    if (event.kind == Event::Kind::queued && event.flag) {
      ++inputs;
      input_key = event.key;
    }
    const bool sent = event.kind == Event::Kind::sent && event.flag;
    if (!sent && event.kind != Event::Kind::fact) continue;
    bool repeated = false;
    for (const std::string& id :
         std::set(event.ids.begin(), sent ? event.ids.end() : event.ids.begin()))
      repeated = !seen.insert({event.target, id, event.what + event.body}).second || repeated;
    repeats += repeated ? 1 : 0;
    if (repeated) continue;
    Effect effect = Effect::of(event);
    effect.input = inputs;
    effect.input_key = input_key;
    effect.key = event.key.empty() ? input_key : event.key;
    out.push_back(std::move(effect));
  }
  return out;
}

std::optional<std::string> mask(std::vector<Effect>& effects, const std::vector<Effect>& other) {
  auto own = by_target(effects), others = by_target(other);
  for (const auto& [target, positions] : others)
    if (own[target].size() != positions.size()) return target;
  for (auto& [target, positions] : own) {
    std::vector<size_t>& candidates = others[target];
    if (candidates.size() != positions.size()) return target;
    std::multimap<std::vector<std::string>, size_t> by_fields;
    for (const size_t k : candidates) by_fields.emplace(other[k].fields, k);
    std::erase_if(positions, [&](size_t i) { return bool(by_fields.extract(effects[i].fields)); });
    candidates.clear();
    for (const auto& [fields, k] : by_fields) candidates.push_back(k);
    std::ranges::sort(candidates);
    for (const size_t i : positions) {
      Effect& effect = effects[i];
      const auto best =
          std::ranges::max_element(std::span(candidates).first(std::min(candidates.size(), kNear)),
                                   {}, [&](size_t k) { return effect.likeness(other[k]); });
      const std::vector<std::string>& fields = other[*best].fields;
      effect.any_shape = fields.size() != effect.fields.size();
      for (size_t f = 0; f < effect.fields.size(); ++f)
        effect.masked[f] = effect.masked[f] || effect.any_shape || effect.fields[f] != fields[f];
      candidates.erase(std::ranges::find(candidates, *best));
    }
  }
  return std::nullopt;
}

int change_of_values(const std::vector<const Effect*>& missing,
                     const std::vector<const Effect*>& extra) {
  const Balance balance = balance_of(missing, extra);
  if (balance.lacking == 0 && balance.surplus == 0) return 0;
  return balance.lacking == 0 ? (balance.surplus > 0 ? 1 : -1) : balance.surplus <= 0 ? -1 : 0;
}

Comparison compare(const std::vector<Effect>& expected, const std::vector<Effect>& found,
                   const Strictness& strictness) {
  Comparison out;
  auto wanted = by_target(expected), left = by_target(found);
  for (const auto& [target, positions] : left) wanted[target];
  std::map<size_t, const Effect*> arrived;
  for (auto& [target, positions] : wanted) {
    // The most definite choose first.
    std::ranges::sort(positions, {}, [&](size_t i) {
      return std::pair(std::ranges::count(expected[i].masked, true), i);
    });
    std::vector<const Effect*> missing, extra;
    const bool keyed = strictness.keyed.contains(target) &&
                       serials_of(expected, positions) == serials_of(found, left[target]);
    for (const size_t i : positions) {
      const std::optional<size_t> match = take_first(left[target], [&](size_t k) {
        return expected[i].matches(found[k]) &&
               (!keyed || serial_of(expected[i]) == serial_of(found[k]));
      });
      if (!match) missing.push_back(&expected[i]);
      if (match && expected[i].is_send()) arrived[*match] = &expected[i];
    }
    for (const size_t k : left[target]) {
      const auto same_id = [&](const Effect& earlier) { return earlier.shares_an_id(found[k]); };
      if (found[k].is_send() && !found[k].event.ids.empty() &&
          std::any_of(found.data(), &found[k], same_id))
        ++out.repeats;
      else
        extra.push_back(&found[k]);
    }
    if (strictness.regroups && !missing.empty() && !extra.empty() && are_regrouped(missing, extra))
      continue;
    out.missing.insert(out.missing.end(), missing.begin(), missing.end());
    out.extra.insert(out.extra.end(), extra.begin(), extra.end());
  }
  for (const auto& [position, effect] : arrived) out.arrived.emplace_back(effect, &found[position]);
  return out;
}

}  // namespace drom::prove
