#include "outbox/machine/slot_reader.hpp"

#include <algorithm>

#include "base/text.hpp"

namespace drom::outbox {
namespace {

constexpr milliseconds kQuietFailuresMax{2000};

bool known_to_differ(const std::string& one, const std::string& other) {
  return !one.empty() && !other.empty() && one != other;
}

}  // namespace

ServerHistory ServerHistory::parse(std::string_view text) {
  ServerHistory out;
  for (std::string* const part : {&out.system, &out.table, &out.timeline})
    *part = take_field(text, '/');
  return out;
}

// Another timeline alone is no other history: a checkpoint is written behind its position, so a
// standby or physical backup that has the checkpoint also has the log up to there.
bool SlotFacts::has_other_history() const {
  if (!checkpoint) return false;
  const ServerHistory& then = checkpoint->history;
  return checkpoint->lsn > log_end || known_to_differ(then.system, history.system) ||
         known_to_differ(then.table, history.table) ||
         (checkpoint->looks_restored && then != history);
}

SlotGap SlotFacts::gap() const {
  if (!slot) return checkpoint || must_exist ? SlotGap::missing : SlotGap::none;
  if (has_other_history()) return SlotGap::other_history;
  // A slot that is being created looks lost.
  if (is_unusable() && slot->active_pid == 0) return SlotGap::lost;
  if (!checkpoint) return SlotGap::none;
  if (slot->confirmed > checkpoint->lsn || checkpoint->of_other_slot) return SlotGap::overtaken;
  return publication_held ? SlotGap::none : SlotGap::publication;
}

bool FailureRun::add(const Error& error, SteadyTime now) {
  ++count;
  if (!since) since = now;
  return error.kind == ErrorKind::config || now - *since >= kQuietFailuresMax;
}

void SlotReader::begin(SteadyTime now) {
  term_ = Term();
  stream_ = Stream();
  term_.failures.since = term_.look_at = now;
}

const char* SlotReader::must_close() const {
  if (phase() == Phase::closed) return nullptr;
  // A stopping server refuses the session for a checkpoint, and waits for it or the stream's end.
  if (failed_leases_ >= 2) return "the server accepts no new session";
  if (stream_.sender == Sender::drained) return "the server has ended the replication stream";
  if (is_given_up()) return "the slot is made anew";
  if (phase() == Phase::streaming && term_.omits_rows)
    return "the slot is older than its publication's last change, and can miss rows";
  return nullptr;
}

SlotPlan SlotReader::plan(SlotFacts facts) {
  using enum SlotPlan::Action;
  std::optional<SlotState>& slot = facts.slot;
  if (slot && slot->foreign) return {refuse};
  if (slot && slot->active_pid != 0)
    return {slot->streamed && (can_poll() || facts.has_read_slot()) ? evict : wait};
  if (slot && slot->confirmed <= term_.given_up_to)
    slot->lost = true;
  else
    term_.given_up_to.reset();

  SlotPlan out{.gap = facts.gap(), .unusable = facts.is_unusable()};
  const uint64_t lsn = facts.checkpoint ? facts.checkpoint->lsn : 0;
  const bool names_this_server =
      lsn != 0 && !facts.history.table.empty() && facts.checkpoint->history == facts.history;
  if (lsn != foreign_lsn_ || names_this_server) foreign_lsn_ = 0;
  if (lsn > facts.log_end) foreign_lsn_ = lsn;
  if (slot && foreign_lsn_ != 0) out.gap = SlotGap::other_history;

  out.reloads = out.gap != SlotGap::none && policy_.on_gap == OnGap::load;
  if (out.gap != SlotGap::none && policy_.on_gap == OnGap::stop)
    out.action = stop;
  else if (slot && !out.unusable)
    plan_stream(facts, out);
  else if (can_poll() && !std::exchange(term_.polls, true))
    out.action = look_again;
  else
    out.action = slot ? replace : create;
  return out;
}

void SlotReader::plan_stream(const SlotFacts& facts, SlotPlan& out) {
  // The slot of a changed publication stays, because it has the events without a row.
  if (out.gap == SlotGap::publication) term_.omits_rows = can_poll();
  stream_ = Stream();
  stream_.confirmed = facts.slot.value_or(SlotState()).confirmed;
  if (facts.checkpoint && out.gap == SlotGap::none && !term_.omits_rows) {
    stream_.covered = true;
    out.forked = facts.checkpoint->lsn < std::exchange(last_stored_, 0) ||
                 known_to_differ(facts.checkpoint->history.timeline, facts.history.timeline);
    return;
  }
  term_.polls = can_poll();
  if (!can_poll()) out.restart_at = stream_.confirmed;
}

Result<void> SlotReader::opened(const std::optional<SlotState>& slot) {
  if (!slot || slot->confirmed > stream_.confirmed)
    return Error(ErrorKind::transient, "the slot has changed while its stream was opened");
  stream_.phase = stream_.covered && !can_poll() ? Phase::streaming : Phase::covering;
  stream_.sender = Sender::runs;
  term_.reported = term_.repeated;
  return {};
}

void SlotReader::failed(const Error& error, SteadyTime now) {
  stream_ = Stream();
  const bool lasts = term_.failures.add(error, now);
  term_.look_at = now + policy_.retry.full(term_.failures.count);
  if (can_poll()) {
    term_.polls = term_.polls || lasts || term_.omits_rows || is_given_up();
  } else if (lasts) {
    term_.reported = error;
    term_.reported->kind = ErrorKind::transient;  // the engine leaves the source open
  }
}

void SlotReader::read_failed(const Error& error, SteadyTime now) {
  if (error.type == kYoungerPublication) term_.given_up_to = stream_.confirmed;
  failed(error, now);
  if (++term_.failed_reads > 1) term_.repeated = term_.reported;
}

void SlotReader::reached(uint64_t lsn, uint64_t nth) {
  if (std::pair(lsn, nth) <= term_.furthest) return;
  term_.furthest = {lsn, nth};
  term_.failures = FailureRun();
  term_.failed_reads = 0;
  term_.repeated.reset();
  term_.reported.reset();
}

bool SlotReader::stored(uint64_t lsn) {
  // Before its first checkpoint, the loss of a slot would not be seen.
  if (phase() == Phase::covering && !can_poll() && lsn == stream_.confirmed)
    stream_.phase = Phase::streaming;
  if (phase() != Phase::streaming || lsn == 0 || is_given_up()) return false;
  last_stored_ = lsn;
  stream_.confirmed = std::max(stream_.confirmed, lsn);
  return true;
}

void SlotReader::poll_begins(bool in_batch) {
  poll_runs_ = true;
  if (!in_batch) stream_.fresh_batch = phase() != Phase::closed;
}

// A batch whose snapshot was taken after the slot existed (not one begun by an earlier relay) has
// all rows that the slot misses, with one exception. A transaction can commit before the slot's
// first event and stay invisible until its log is flushed or replicated. So every transaction
// begun by the first such snapshot must have ended in the last one.
void SlotReader::batch_read(uint64_t xmin, uint64_t xmax) {
  if (!stream_.fresh_batch) return;
  if (!stream_.begun_before) stream_.begun_before = xmax;
  if (xmin >= *stream_.begun_before) stream_.covered = true;
}

bool SlotReader::switch_over(bool in_batch) {
  if (in_batch) term_.polls = true;
  if (!stream_.covered || poll_runs_ || in_batch) return false;
  stream_.phase = Phase::streaming;
  term_.polls = term_.omits_rows = false;
  return true;
}

bool SlotReader::retains(int64_t bytes) {
  if (policy_.lag_max == 0 || bytes <= policy_.lag_max || phase() == Phase::closed) return false;
  term_.given_up_to = stream_.confirmed;
  return true;
}

}  // namespace drom::outbox
