// Which faults a proof tries, and how it tells of them. Pure.
#pragma once

#include "prove/judge.hpp"

namespace drom::prove {

// A step in a loop meets faults in so many rounds.
inline constexpr size_t kOccurrencesMax = 10;

// For each boundary of the reference. `skipped` counts those beyond kOccurrencesMax.
std::vector<Fault> faults_of(const Reference& reference, size_t& skipped);
// Those that let a later message overtake.
std::vector<Fault> faults_of_order(const Reference& reference);

// Another value of the same form, unless it is one of the keys. With `texts`, texts change too.
Value varied(const Value& value, const std::set<std::string>& keys, bool texts);
// The scenario with two messages of one key; nullopt if nothing in it has an order. If it has only
// one, the second has other headers and numbers, and with `other_texts` other texts.
std::optional<Scenario> with_two_messages(const Scenario& scenario, const Reference& reference,
                                          bool other_texts);

// "to kafka:orders"
std::string step_text(const Place& place);
// What happened in the trial, in one or two sentences.
std::string story_of(const Reference& reference, FaultKind fault, const std::vector<Event>& events);
std::vector<std::string> timeline_of(const Reference& reference, const std::vector<Event>& events);

}  // namespace drom::prove
