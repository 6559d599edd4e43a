// Finds the event that kills the process, by the rule of machines/crash_verdict.hpp. A relay writes
// nothing before it sends a row, except for a few seconds after it has taken over from a relay that
// did not stop in order. Then each row gets a note in drom_lease, which its outcome deletes. A note
// that survives has counted a crash. Owned by the RelayDriver; event loop thread.
//
// The notes are a best effort: if the database fails, delivery continues without them.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "machines/crash_verdict.hpp"
#include "outbox/relay/relay.hpp"

namespace drom::outbox {

// The buckets of `resource` that other owners have not released, whether they live or not.
async<Result<std::set<int>>> unreleased_buckets(sql::Database& database, std::string resource,
                                                std::string owner);

class CrashGuard {
 public:
  // `table` is the one that the relay reads.
  CrashGuard(const OutboxServices& services, const std::string& table);

  void set_prefix(const std::string& lease_prefix) { resource_ = lease_prefix + bare_; }
  // Loads the notes. Call before the first row of an unreleased bucket is read. Its relay can have
  // sent up to `unmarked_max` rows without storing that.
  async<> arm(size_t unmarked_max);
  // How many of `max` rows can start while `in_flight` run. Call before each take.
  size_t allowed(size_t max, size_t in_flight);
  bool armed() const { return rows_left_ > 0; }
  // True if the relay that did not stop in order can have sent this row. Call once for each row.
  bool may_have_run(const Exchange& exchange);
  // The reason if the rows just taken are one that must be set aside, else "".
  std::string set_aside(const Batch& batch);
  // Waits until the rows just taken may start: a suspect needs its time and the turn. False as soon
  // as `gives_way` is true, since the holder of the turn may depend on the caller.
  async<bool> admit(const Batch& batch, std::function<bool()> gives_way);
  // Writes the notes of admitted rows.
  async<> begin(Batch& batch);
  // Undoes begin() for rows that do not run after all. They keep the crashes that they had.
  async<> withdraw(std::vector<uint64_t> deliveries);

  bool has_running() const { return !running_.empty(); }
  // Deletes the notes of rows that have an outcome; other deliveries are ignored.
  async<> end(std::vector<uint64_t> deliveries);
  async<> end_all();
  // Called when the database has stored these marks. Until then a row keeps its last note.
  async<> marked(const std::vector<FailedMark>& marks);

 private:
  int64_t crashes_of(int64_t row) const;
  async<> write_notes(std::map<int64_t, std::vector<int64_t>> by_crashes);
  async<> note_suspect(uint64_t delivery, bool counts);
  async<> erase_notes(std::vector<int64_t> rows);

  sql::Database& database_;
  Clock& clock_;
  CrashGate own_gate_;  // if this relay is the only source
  CrashGate& gate_;
  std::string bare_, resource_;
  std::map<int64_t, int64_t> crashes_;   // by row, as loaded
  std::set<int64_t> suspects_;           // rows that must run alone and have not been seen
  std::map<uint64_t, int64_t> running_;  // delivery -> row
  std::vector<int64_t> set_aside_;
  CrashGate::Held turn_;
  size_t rows_left_ = 0;
  size_t alone_left_ = 0;
  size_t repeats_left_ = 0;
  WallTime taken_over_{};
  SteadyTime until_{};
  bool alone_ = false;  // rows start one at a time
};

}  // namespace drom::outbox
