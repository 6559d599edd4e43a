// Decides one atomic change of stored groups: from the heads as read and the store's time, it makes
// the members, completions and new heads to write. It keeps nothing between changes, so any process
// can make the next one. Pure. Pattern: Aggregator (EIP).
#pragma once

#include "machines/aggregator.hpp"
#include "machines/group_head.hpp"

namespace drom {

// As GroupHead::idle_at: an operator has asked for completion.
inline constexpr int64_t kCompletionAsked = -1;
// Like the keys of the inbox.
inline constexpr milliseconds kClosedFor = std::chrono::hours(30 * 24);

class GroupLedger {
 public:
  struct Facts {
    int64_t now = 0;
    uint64_t dice = 0;            // differs for each change
    milliseconds to_interval{0};  // until the next tick of the interval
    size_t open_groups = 0;       // an estimate
    bool discards_on_timeout = false;
  };

  // Ends the groups whose time is up, so that a late message opens a new one.
  GroupLedger(const AggregatorRules& rules, std::vector<GroupHead> heads, const Facts& facts)
      : rules_(rules), facts_(facts) {
    changes_.heads = std::move(heads);
    for (size_t at = 0; at < changes_.heads.size(); ++at) expire(at);
  }

  const GroupHead& head(size_t at) const { return changes_.heads[at]; }
  size_t open_groups() const { return facts_.open_groups; }
  GroupRefusal refusal(size_t at, size_t bytes) const;
  void add(size_t at, std::string message, const GroupArrival& arrival);
  // Completes the group, or discards it without a reason. False: the key has no open group.
  bool end(size_t at, std::optional<CompletedBy> by);
  GroupChanges finish();

 private:
  std::pair<int64_t, CompletedBy> limit_of(const GroupHead& head) const;
  void expire(size_t at);

  const AggregatorRules& rules_;
  Facts facts_;
  GroupChanges changes_;
  uint64_t opened_ = 0;
};

// 28 hexadecimal digits. Ids of the same time are neighbours in an index.
std::string ordered_id(int64_t now, uint64_t dice);

// The stamp of an open group is a digest of its members. A store that has gone back in time can fill
// one group in two ways, and neither id nor size tell them apart. An odd stamp stays odd: it marks a
// group that a release up to 0.2.0 has written.
int64_t stamp_with(int64_t stamp, std::string_view member);
// An id for the complete group that comes again only with the same members, so that no receiver
// takes new messages for a repetition. A group with an odd stamp keeps its id.
std::string id_with_members(const GroupHead& group);

}  // namespace drom
