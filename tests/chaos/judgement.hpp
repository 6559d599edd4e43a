// What a campaign makes of its logs before the judge sees them, and the times that it reports.
#pragma once

#include "chaos/campaign.hpp"
#include "chaos/store.hpp"

namespace drom::chaos {

// Adds the lapses that a database has recorded, by its wall clock, to the faults of `history`.
void add_lapses(std::vector<Fault> recorded, const std::vector<int64_t>& noticed_ns,
                milliseconds lease, History& history);

// Judges all deliveries, those of the sends that transactions of engines have kept and those to a
// second subscriber apart, and writes the logs to `folder`. `state` without its events and effects,
// which are in the history.
void judge(History history, FinalState state, const std::vector<int64_t>& kills_ns,
           const std::string& folder, CampaignReport& report);

}  // namespace drom::chaos
