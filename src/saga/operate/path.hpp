// What operators are told about the way that a saga has taken. Pure; any thread.
#pragma once

#include "saga/store/record.hpp"

namespace drom::saga {

// What a choice, wait, split or loop has decided: "when ${body} > 1", "approved", "3 items",
// "round 2 of 12". Empty for other entries, and before the decision.
std::string decision_of(const Record& record, size_t step);
// The round that the saga is in, as decision_of() says it; empty outside of loops.
std::string round_of(const Record& record);
// The entries in the order of the path, without vacant ones and those that only the machine needs.
std::vector<size_t> in_order(const Record& record);
// By Call: each one that was begun, also in an outage, before a crash, and one that is under way.
std::array<int64_t, 3> attempts_of(const Record& record, size_t step);
// The signals that have ended the wait, as objects of event, message_id and created_at.
List signals_of(const Record& record, size_t step);
// The steps that have begun, in their order, each with its decision: "choice1: otherwise".
List path_of(const Record& record);
// It is off the path, or the saga has turned back before its call.
bool is_skipped(const Record& record, size_t step);

}  // namespace drom::saga
