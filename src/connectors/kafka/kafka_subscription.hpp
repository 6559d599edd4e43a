// The membership of one consumer in its group: reads events off librdkafka's queue into the
// acknowledgement window, takes part in rebalances, commits, and pauses blocked partitions. One
// long-lived coroutine (pump) does all of it, so that membership stays alive however slow the route
// is. Owned by the consumer; event loop thread.
#pragma once

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "connectors/kafka/kafka_client.hpp"
#include "connectors/kafka/kafka_group_start.hpp"
#include "connectors/kafka/kafka_lag.hpp"
#include "connectors/kafka/kafka_options.hpp"
#include "connectors/kafka/kafka_sender.hpp"
#include "rt/task_group.hpp"

namespace drom::kafka {

class Subscription {
 public:
  using Partition = PartitionWindow::Partition;

  // `news` is called when poll() should check again.
  Subscription(const Shard& services, const Options& options, ClientSettings settings,
               std::function<void()> news);

  async<Result<void>> open();
  // Commits finished records, leaves the group and destroys the client. Gives up after `limit`.
  async<> close(milliseconds limit = std::chrono::seconds(10));
  bool is_open() const { return client_ != nullptr; }

  // Reads queued events without waiting.
  void drain();
  PartitionWindow& window() { return window_; }  // of rd_kafka_message_t
  const PartitionWindow& window() const { return window_; }
  // Lets the records behind a retried one follow before it is settled.
  void unblock(uint64_t handle);
  // True if reading has stopped until records in flight are settled.
  bool stalled() const;
  // True if the group had read the partition before this member got it, and the record is that old.
  bool may_have_run(PartitionWindow::Partition partition, const rd_kafka_message_t& record) const {
    const Known& known = known_[partition];
    return known.start >= 0 && rd_kafka_message_timestamp(&record, nullptr) <= known.assigned_ms;
  }
  bool is_full() const;
  void settle(uint64_t handle, PartitionWindow::Fate fate, const Error* error,
              SteadyTime not_before = SteadyTime::min());
  // Notifies pump() that records were settled.
  void settled();
  // told() returns each new error once; trouble() returns an error while it persists.
  std::optional<Error> told();
  std::optional<Error> trouble() const;

  // For transactions: converts offsets to librdkafka's format, and records their commit.
  PartitionList offsets_of(const std::vector<PartitionWindow::Commit>& commits) const;
  void committed_by_transaction(const std::vector<uint64_t>& handles,
                                const std::vector<PartitionWindow::Commit>& commits);
  rd_kafka_t* handle() const { return client_->get(); }
  // Waits for pending commits and blocks new ones until release_commits().
  async<> hold_commits();
  void release_commits();
  // Discards all state and reopens, for when the committed offsets are unknown.
  void read_again();

  // The number of unfinished records per assigned partition.
  std::vector<SourceLag> lags() const;
  async<Result<void>> confirm_drained();           // as in KnowsDueWork
  bool has_joined() const { return has_joined_; }  // and has begun to fetch what it was given
  const std::string& uri() const { return options_.uri; }

 private:
  struct Known {
    std::string topic;
    int32_t number = 0;
    bool paused = false;
    bool begun = false;         // a record came since it was assigned
    bool placed = false;        // this consumer has committed an offset
    int64_t position = -1;      // the last position, if not placed
    int64_t start = -1;         // where reading began
    int64_t read_until_ms = 0;  // the time of the last record, else of the assignment
    int64_t assigned_ms = 0;
    uint64_t rewind = 0;  // the running rewind(); 0: none
  };

  async<> pump();
  async<> describe(std::vector<std::string> topics);
  milliseconds next_look() const;
  bool is_half_full() const;
  // How long reading stops on a full window before the partitions are paused.
  milliseconds full_grace() const {
    return std::min(milliseconds(1000), options_.max_poll_interval / 4);
  }
  bool may_leave() const;
  void on_event(EventPtr event);
  void on_record(EventPtr event);
  void on_error(rd_kafka_event_t* event);
  void on_stats(const char* text);
  void rejoin_before_expiry(const Value& stats);
  void note_down(Error error);
  void note_working();
  bool goes_on_at(Partition partition, int64_t offset);
  async<> rewind(Partition partition, int64_t offset, uint64_t serial);
  void seek(rd_kafka_topic_partition_list_t* list);
  bool is_shut_out();
  void on_commit(rd_kafka_event_t* event);
  void on_rebalance(EventPtr event);
  void place(rd_kafka_topic_partition_list_t* list);
  async<Result<void>> place_by_time(rd_kafka_topic_partition_list_t* list);
  bool needs_group_start(const rd_kafka_topic_partition_t& one) const;
  bool is_added(const rd_kafka_topic_partition_t& one) const;
  async<Result<void>> place_added(rd_kafka_topic_partition_list_t* list);
  // The first offset of a partition, and the one after its last record.
  async<Result<std::pair<int64_t, int64_t>>> ask_ends(std::string topic, int32_t number);
  async<> tell_history(std::string topic, int32_t number);
  void take_over(rd_kafka_topic_partition_list_t* list);
  async<> look_up_and_take_over(PartitionList list);
  void leave(Partition partition);
  void advance_revocation();
  void give_up(const rd_kafka_topic_partition_list_t* list);
  void commit_due();
  void keep_start(Partition partition, int64_t offset);
  void commit_refused(rd_kafka_resp_err_t code);
  void look_after_pauses();
  void look_after_fetching();
  void make_room();
  void set_paused(const std::vector<Partition>& partitions, bool paused);
  Partition id_of(const char* topic, int32_t number);
  PartitionList list_of(const std::vector<Partition>& partitions) const;
  bool cooperative() const;
  std::string names(const rd_kafka_topic_partition_list_t* list) const;
  Result<void> subscribe();
  async<Result<void>> start_assigned();

  Shard s_;
  const Options& options_;
  ClientSettings settings_;
  std::function<void()> news_;
  std::unique_ptr<Client> client_;
  PartitionWindow window_;
  std::vector<Known> known_;
  std::map<std::pair<std::string, int32_t>, Partition, std::less<>> ids_;
  std::set<std::string> described_;
  PartitionCounts counts_;        // at startup
  PartitionCounts first_counts_;  // when the group began
  uint64_t rewinds_ = 0;
  // Caches the partition of the last record.
  const rd_kafka_topic_t* last_topic_ = nullptr;
  int32_t last_number_ = -1;
  Partition last_id_ = 0;

  EventPtr revoking_;  // a revocation in progress
  SteadyTime revoke_at_{};
  bool lost_ = false;  // the partitions are gone already
  std::vector<PartitionWindow::Commit> committing_;
  int commits_refused_ = 0;  // consecutive
  SteadyTime commit_at_ = SteadyTime::max();
  SteadyTime full_since_ = SteadyTime::max();
  bool all_paused_ = false;
  bool look_at_pauses_ = false;
  bool unread_ = false;    // the queue was left with events in it
  size_t unread_max_ = 0;  // peak queue length since fetching was last adjusted
  bool closing_ = false;
  bool seen_assignment_ = false;  // since open()
  SteadyTime close_at_{};
  bool leaving_ = false;  // librdkafka closes the consumer
  bool hold_commits_ = false;
  WaitList commit_ended_;
  bool worked_ = false;   // since open()
  int64_t heard_ms_ = 0;  // from the coordinator, by librdkafka's clock
  int bad_looks_ = 0;     // consecutive statistics in which something cannot be read
  bool has_joined_ = false;
  bool loss_ = false;                 // a connection has ended since everything was last read
  std::optional<Error> down_;         // nothing can be read
  std::optional<Error> refused_;      // not authorised, or the topic is missing
  std::optional<Error> uncommitted_;  // commits are refused repeatedly
  std::optional<Error> told_;         // reported once
  TaskGroup tasks_;                   // last: its coroutines use the members above
};

}  // namespace drom::kafka
