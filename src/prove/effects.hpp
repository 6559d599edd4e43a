// The effects of a trial in a form that can be compared: rows, stored work, lines of files, and sends.
// Pure.
#pragma once

#include <optional>
#include <set>

#include "prove/journal.hpp"

namespace drom::prove {

struct Effect {
  Event event;                      // a fact or a send
  std::vector<std::string> fields;  // each leaf of its JSON with its path, or each word
  std::vector<size_t> items = {};   // by field: the item of a list that it is in, from 1; else 0
  std::vector<bool> masked = {};    // by field: it differs between two runs without a fault
  bool any_shape = false;           // even the number of fields differs
  size_t input = 0;                 // of a send: how many messages the test had sent by then
  std::string key = {};             // of a send: its own, or that of its message

  std::string input_key = {};

  static Effect of(const Event& event);

  std::string_view value(size_t field) const;  // without its path
  bool is_send() const { return event.kind == Event::Kind::sent; }
  bool matches(const Effect& other) const;
  // The share of its fields that `other` has too, from 0 to 1.
  double likeness(const Effect& other) const;
  bool shares_an_id(const Effect& other) const;
  std::string shown() const;  // short, and without secrets
};

// In the order of the journal. A send that repeats another, with the same id, counts in `repeats`.
std::vector<Effect> effects_of(const std::vector<Event>& events, size_t& repeats);

// The last answer to each caller.
std::vector<Effect> answers_of(const std::vector<Event>& events);
// Ignores letter case.
bool has_word(std::string_view text, std::string_view word);

// Masks what differs in `other`. The result is a target with another number of effects, if any.
std::optional<std::string> mask(std::vector<Effect>& effects, const std::vector<Effect>& other);

// 1 if `extra` holds all values of `missing` and more, as a group with a member twice; -1 if it holds
// only a part of them; else 0.
int change_of_values(const std::vector<const Effect*>& missing,
                     const std::vector<const Effect*>& extra);

struct Comparison {
  std::vector<const Effect*> missing, extra;
  // Each expected send with the one that has come for it, in the order of those.
  std::vector<std::pair<const Effect*, const Effect*>> arrived;
  size_t repeats = 0;
};
struct Strictness {
  bool regroups = false;  // the items of lists can move among effects that are alike otherwise
  std::set<std::string> keyed =
      {};  // the tables whose serial numbers are keys, if they are the same
};
Comparison compare(const std::vector<Effect>& expected, const std::vector<Effect>& found,
                   const Strictness& strictness = {});

}  // namespace drom::prove
