// Merges the messages of one open group by a strategy. The latest merge can be undone, so that a
// message that fails in the step is not in the group. Event loop thread only.
#pragma once

#include "eip/aggregation.hpp"
#include "spi/call_id.hpp"
#include "spi/grouped_messages.hpp"
#include "spi/trace_context.hpp"

namespace drom {

class GroupContent {
 public:
  // `size` counts the earlier parts. An error leaves the content as it was.
  Result<void> add(const MergeRule& rule, const Exchange& part, size_t size);
  void undo(const MergeRule& rule);
  // The merged exchange. A Collector keeps its result in CamelGroupedExchange until take().
  Exchange& exchange() { return *merged_; }
  Exchange take(const MergeRule& rule);
  bool has_keys() const { return has_keys_; }

 private:
  // A strategy consumes the merged exchange even when it fails. Copying that for each message would
  // take quadratic time, so a large group is restored from an older copy and the parts since.
  struct Backup {
    Exchange merged;
    Batch parts;
  };

  void note_member(const Exchange& part);

  GroupId id_;
  std::optional<Exchange> merged_;
  std::unique_ptr<Backup> backup_;
  std::shared_ptr<GroupedMessages> members_;  // null: a split needs nothing but the bodies
  GroupLinks links_;
  size_t links_before_ = 0;
  size_t length_before_ = 0;  // of the collected list or text
  bool has_keys_ = false;     // a part had a key
};

}  // namespace drom
