// Merges the parts of one exchange in their order, whatever the order of arrival. No I/O.
// - Each part has its own error handling. An error that remains goes to the strategy; the built-in
//   ones fail the step with the latest error after all parts were tried.
// - The first failure ends the step with stopOnException, in a transaction, and at a shutdown.
// - A part that stops, or whose error is handled, ends only itself. If its message is the result
//   or the parts share their unit of work, the original exchange ends in the same way.
// - A branch carries the whole message, a piece of a split does not. So a piece ends the others only
//   if that loses nothing: a caller gets its answer, or its error handler got the whole message.
#pragma once

#include <map>
#include <set>

#include "eip/aggregation.hpp"
#include "eip/merge_by_name.hpp"

namespace drom {

struct Delivering;
struct Handling;

struct GatherRules {
  MergeRule merge;
  bool by_name = false;  // replaces `merge`
  bool pieces = false;   // of a split
  bool stop_on_exception = false;
  bool shares_unit_of_work = false;
  bool keeps_failed_result = false;  // the message of a failed step is that of its parts
  // Failures are tolerated until they reach this number or this share of the parts so far. 0: off.
  size_t failures_max = 0;
  double failure_share_max = 0;
  std::shared_ptr<const Delivering> delivering = {};  // of the step; null: it fails with any part

  // True if the whole ends when the error of any part was handled.
  bool ends_when_handled() const { return shares_unit_of_work || (pieces && merge.keeps_one); }
  bool counts_failures() const { return failures_max > 0 || failure_share_max > 0; }
};

class Gathering {
 public:
  Gathering(const GatherRules& rules, const Exchange& whole, std::optional<size_t> size,
            std::vector<std::string> names);

  // May move from `part`.
  void arrived(size_t index, Exchange& part);
  // Both ignore all later parts. close() merges what has arrived, skipping the gaps.
  void fail(Error error, bool exhausted = false);
  void close();
  void finish(Exchange& original);

  bool stopped() const { return stopped_; }  // no further part must start
  size_t unmerged() const { return waiting_.size(); }
  std::string progress() const;  // "2 of 3 replies"

 private:
  bool speaks_for_all(const Exchange& stopped) const;
  bool asks_rollback(const Exchange& part) const;
  bool ends_early(const Exchange& part) const;
  bool leaves_whole_to_handler() const;
  void take_result(Exchange& original);
  void end_shared(Exchange& original);
  bool survives(size_t index, Exchange& failed);
  void note_stop(const Exchange& part);
  bool leaves_out(size_t index, const Exchange& part);
  void take(size_t index, Exchange& part);
  Value account() const;

  const GatherRules& rules_;
  const UnitOfWork* const unit_;
  const bool has_caller_;
  const std::shared_ptr<const Message> original_;  // of the whole
  const std::optional<size_t> size_;
  MergeByName named_;
  std::map<size_t, Exchange> waiting_;
  std::optional<Exchange> merged_;
  std::unique_ptr<Error> error_;  // ended the step
  std::vector<Headers> headers_;  // for GroupedMessages
  List failures_;
  std::set<size_t> tolerated_;  // failed parts that wait for their turn; with only_replies
  Object left_out_;             // the reasons, by index
  size_t next_ = 0;
  size_t arrived_ = 0;
  size_t failed_ = 0;
  size_t ended_ = 0;                    // merged parts that have stopped
  std::shared_ptr<Handling> handling_;  // of a part; partial if none has spoken for all
  bool exhausted_ = false;
  bool ended_early_ = false;  // by the part in `merged_`
  bool handled_ = false;      // an error of some part
  bool stopped_ = false;
  bool closed_ = false;
};

}  // namespace drom
