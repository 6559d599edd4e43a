// Tells the rule for stalls whether tableless events wait while a CDC relay does not read its
// stream. A relay that has never had a stream, as behind a pooler, sweeps its slot to find out, which
// also frees the log. Any other cannot know, and reports the stream. Owned by the source. Pure.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "machines/due_work.hpp"
#include "outbox/table/unread_slot.hpp"

namespace drom::outbox {

class SlotWatch {
 public:
  // The stream has brought a heartbeat, or the lease is new or lost.
  void reset() { *this = SlotWatch(); }

  void stream_failed(const Error& error, SteadyTime now) {
    failing_since_ = std::min(failing_since_, now);
    stream_error_ = error.message();
    covering_since_ = kNotWaiting;
  }
  // The relay begins to create the slot. True if it has swept an earlier one, which is gone.
  bool slot_missing(SteadyTime now) {
    if (is_empty()) failing_since_ = kNotWaiting;
    stream_failed(Error(ErrorKind::transient,
                        "its creation waits for the open write transactions of the server"),
                  now);
    found_ = SlotPeek{.usable = false};
    sweep_at_ = {};
    return std::exchange(has_swept_, false);
  }
  void slot_created() { found_.reset(); }
  // From the start of a stream until it is read. No earlier sweep counts after this.
  void stream_open(bool awaits_transactions, SteadyTime now) {
    covering_since_ = awaits_transactions ? std::min(covering_since_, now) : kNotWaiting;
    if (is_empty()) failing_since_ = kNotWaiting;
    found_.reset();
    sweep_at_ = {};
  }

  SteadyTime sweep_at() const { return failing_since_ == kNotWaiting ? kNotWaiting : sweep_at_; }
  // From a failure until the slot has caught up.
  bool short_parts() const { return short_parts_; }
  // Sweeps take half of the time while the slot is behind, and otherwise a tenth at most.
  void swept(Result<SlotPeek> found, nanoseconds took, milliseconds every, SteadyTime now) {
    if (is_empty()) failing_since_ = now;
    has_swept_ = has_swept_ || (found && found->usable);
    short_parts_ = !found || (short_parts_ && found->more);
    found_ = std::move(found);
    const bool behind = is_empty() && (*found_)->more;
    sweep_at_ = now + (behind ? took : std::max<nanoseconds>(every, 9 * took));
  }

  // `slot` names it for people.
  DueWork due_work(const std::string& slot, bool has_stream) const {
    if (has_stream)
      return {covering_since_, kNotWaiting,
              slot +
                  " can hold tableless events, and is not read until the write transactions that "
                  "were open at the start of its stream have ended (pg_stat_activity lists them)"};
    if (is_empty()) return {};
    if (found_ && *found_)
      return {
          failing_since_, kNotWaiting,
          ((*found_)->usable
               ? "tableless events wait in " + slot + ", and no stream can be opened to send them: "
               : slot +
                     " is not ready, so tableless events are refused, or lost if they are written in SQL: ") +
              stream_error_};
    std::string why =
        slot + " is not read, so it can retain the log and tableless events: " + stream_error_;
    if (found_) why += "; it cannot be inspected either: " + found_->error().message();
    return {failing_since_, kNotWaiting, std::move(why)};
  }

 private:
  bool is_empty() const { return found_ && *found_ && (*found_)->usable && !(*found_)->has_events; }

  SteadyTime failing_since_ = kNotWaiting;
  SteadyTime covering_since_ = kNotWaiting;
  SteadyTime sweep_at_{};
  bool has_swept_ = false;
  bool short_parts_ = false;
  std::string stream_error_;
  std::optional<Result<SlotPeek>> found_;  // by the last sweep
};

}  // namespace drom::outbox
