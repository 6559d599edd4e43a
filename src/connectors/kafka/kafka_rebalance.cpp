// Subscription: assigning, revoking and pausing partitions.
#include <algorithm>

#include "connectors/kafka/kafka_error.hpp"
#include "connectors/kafka/kafka_subscription.hpp"
#include "rt/lane.hpp"

namespace drom::kafka {
namespace {

constexpr milliseconds kRevokeLimit{3000};  // for in-flight records and the commit
constexpr milliseconds kLookAgain{500};     // retry interval of the seekTo time lookup
// A partition pauses while its first unfinished record is this far behind.
constexpr size_t kSpanMax = 100'000;
constexpr size_t kUnreadMany = 1000;

}  // namespace

Subscription::Partition Subscription::id_of(const char* topic, int32_t number) {
  const auto [at, is_new] =
      ids_.try_emplace({topic, number}, static_cast<Partition>(known_.size()));
  if (is_new) {
    Known known;
    known.topic = topic;
    known.number = number;
    known_.push_back(std::move(known));
  }
  return at->second;
}

bool Subscription::cooperative() const {
  const char* protocol = rd_kafka_rebalance_protocol(client_->get());
  return protocol && std::string_view(protocol) == "COOPERATIVE";
}

std::string Subscription::names(const rd_kafka_topic_partition_list_t* list) const {
  std::string out;
  for (int i = 0; i < std::min(list->cnt, 64); ++i)
    out += (i ? ", " : "") + std::string(list->elems[i].topic) + " " +
           std::to_string(list->elems[i].partition);
  if (list->cnt > 64) out += ", ...";
  return out.empty() ? "none" : out;
}

void Subscription::on_rebalance(EventPtr event) {
  rd_kafka_topic_partition_list_t* list = rd_kafka_event_topic_partition_list(event.get());
  if (rd_kafka_event_error(event.get()) == RD_KAFKA_RESP_ERR__ASSIGN_PARTITIONS) {
    seen_assignment_ = true;
    if (list->cnt > 0) refused_.reset();
    place(list);
    const bool asks = std::ranges::any_of(
        elements(list), [this](const auto& one) { return needs_group_start(one); });
    if (asks || (options_.seek.kind == SeekTo::Kind::timestamp && list->cnt > 0)) {
      tasks_.spawn(options_.uri,
                   look_up_and_take_over(PartitionList(rd_kafka_topic_partition_list_copy(list))));
    } else {
      take_over(list);
    }
    return;
  }
  if (revoking_) advance_revocation();
  lost_ = rd_kafka_assignment_lost(client_->get()) == 1;
  revoke_at_ = s_.clock.steady() + kRevokeLimit;
  for (int i = 0; i < list->cnt; ++i)
    window_.retire(id_of(list->elems[i].topic, list->elems[i].partition));
  revoking_ = std::move(event);
  advance_revocation();
}

// Sets start positions that override the group's offset. They apply until the first commit, because
// until then the group would start according to its reset policy.
void Subscription::place(rd_kafka_topic_partition_list_t* list) {
  for (int i = 0; i < list->cnt; ++i) {
    rd_kafka_topic_partition_t& one = list->elems[i];
    const Known& known = known_[id_of(one.topic, one.partition)];
    if (known.placed) continue;
    switch (options_.seek.kind) {
      case SeekTo::Kind::beginning: one.offset = RD_KAFKA_OFFSET_BEGINNING; break;
      case SeekTo::Kind::end: one.offset = RD_KAFKA_OFFSET_END; break;
      case SeekTo::Kind::offset: one.offset = options_.seek.value; break;
      default: break;
    }
    if (known.position >= 0) one.offset = known.position;
  }
}

async<Result<void>> Subscription::place_by_time(rd_kafka_topic_partition_list_t* list) {
  PartitionList fresh(rd_kafka_topic_partition_list_new(list->cnt));
  for (int i = 0; i < list->cnt && options_.seek.kind == SeekTo::Kind::timestamp; ++i) {
    const rd_kafka_topic_partition_t& one = list->elems[i];
    const Known& known = known_[id_of(one.topic, one.partition)];
    if (known.placed || known.position >= 0) continue;
    rd_kafka_topic_partition_list_add(fresh.get(), one.topic, one.partition)->offset =
        options_.seek.value;
  }
  if (fresh->cnt == 0) co_return Result<void>();
  Lane lane(s_.io, "kafka-seek");
  rd_kafka_t* const handle = client_->get();
  rd_kafka_topic_partition_list_t* const asked = fresh.get();
  auto look = [handle, asked] { return rd_kafka_offsets_for_times(handle, asked, kBlockingMs); };
  rd_kafka_resp_err_t error = co_await lane.call(look);
  for (int i = 0; !error && i < fresh->cnt; ++i) {
    const rd_kafka_topic_partition_t& found = fresh->elems[i];
    error = found.err;
    rd_kafka_topic_partition_list_find(list, found.topic, found.partition)->offset = found.offset;
  }
  if (!error) co_return Result<void>();
  Error out = kafka_error(options_.uri, error, "the time in seekTo cannot be looked up");
  if (out.kind == ErrorKind::not_connected) out.kind = ErrorKind::transient;
  co_return out;
}

bool Subscription::needs_group_start(const rd_kafka_topic_partition_t& one) const {
  if (one.offset >= 0) return false;
  return options_.seek.kind == SeekTo::Kind::committed
             ? !options_.resets_to_start || options_.keeps_start
             : is_added(one);
}

bool Subscription::is_added(const rd_kafka_topic_partition_t& one) const {
  const auto beyond = [&](const PartitionCounts& counts) {
    const auto count = counts.find(std::string_view(one.topic));
    return count != counts.end() && one.partition >= count->second;
  };
  return beyond(counts_) || beyond(first_counts_);
}

// Reads a partition that is younger than the group from its beginning. autoOffsetReset=latest would
// skip the records written before the partition was discovered.
async<Result<void>> Subscription::place_added(rd_kafka_topic_partition_list_t* list) {
  const PartitionList asked(rd_kafka_topic_partition_list_new(list->cnt));
  for (const rd_kafka_topic_partition_t& one : elements(list))
    if (needs_group_start(one))
      rd_kafka_topic_partition_list_add(asked.get(), one.topic, one.partition);
  if (asked->cnt == 0) co_return Result<void>();
  PartitionCounts counts = first_counts_;
  Lane lane(s_.io, "kafka-added");
  auto look = [handle = client_->get(), &asked, &counts] {
    return fetch_group_start(handle, asked.get(), counts);
  };
  const rd_kafka_resp_err_t error = co_await lane.call(look);
  if (error) {
    Error out = kafka_error(options_.uri, error, "the offsets of the group cannot be read");
    if (out.kind == ErrorKind::not_connected) out.kind = ErrorKind::transient;
    co_return out;
  }
  first_counts_ = std::move(counts);
  for (const rd_kafka_topic_partition_t& one : elements(asked.get())) {
    if (one.err) continue;  // an open transaction has an offset, and librdkafka waits for it
    if (options_.seek.kind == SeekTo::Kind::committed)
      known_[id_of(one.topic, one.partition)].start = one.offset;
    if (one.offset < 0 && options_.keeps_start && !is_added(one))
      tasks_.spawn(options_.uri, tell_history(one.topic, one.partition));
    if (one.offset >= 0 || !is_added(one)) continue;
    rd_kafka_topic_partition_list_find(list, one.topic, one.partition)->offset =
        RD_KAFKA_OFFSET_BEGINNING;
    s_.log.info(options_.uri, std::string(one.topic) + " " + std::to_string(one.partition) +
                                  " is new, and is read from its beginning");
  }
  co_return Result<void>();
}

async<Result<std::pair<int64_t, int64_t>>> Subscription::ask_ends(std::string topic,
                                                                  int32_t number) {
  constexpr int kAskMs = 2000;
  std::pair<int64_t, int64_t> ends;
  Lane lane(s_.io, "kafka-ends");
  auto look = [handle = client_->get(), &topic, number, &ends] {
    return rd_kafka_query_watermark_offsets(handle, topic.c_str(), number, &ends.first,
                                            &ends.second, kAskMs);
  };
  const rd_kafka_resp_err_t error = co_await lane.call(look);
  if (error)
    co_return Error(ErrorKind::transient,
                    "the end of " + topic + " is not known: " + rd_kafka_err2str(error));
  co_return ends;
}

async<> Subscription::tell_history(std::string topic, int32_t number) {
  const Result<std::pair<int64_t, int64_t>> ends = co_await ask_ends(topic, number);
  if (ends && ends->second > ends->first)
    s_.log.info(options_.uri, "the group is new to " + topic + " " + std::to_string(number) +
                                  ", and reads the " + std::to_string(ends->second - ends->first) +
                                  " records that it has");
}

async<Result<void>> Subscription::confirm_drained() {
  for (Partition id = 0; client_ && id < known_.size(); ++id) {
    if (!window_.assigned(id)) continue;
    const Result<std::pair<int64_t, int64_t>> ends =
        co_await ask_ends(known_[id].topic, known_[id].number);
    if (!ends) co_return ends.error();
    if (ends->second > std::max(ends->first, window_.done_prefix(id).value_or(0)))
      co_return Error(ErrorKind::transient, known_[id].topic + " has further records");
  }
  co_return Result<void>();
}

// Resolves the start offsets before reading begins.
async<> Subscription::look_up_and_take_over(PartitionList list) {
  while (true) {
    Result<void> placed = co_await place_by_time(list.get());
    if (placed) placed = co_await place_added(list.get());
    if (placed) break;
    if (closing_) {
      list.reset(rd_kafka_topic_partition_list_new(0));
      break;
    }
    told_ = down_ = placed.error();
    news_();
    co_await s_.clock.sleep(kLookAgain);
  }
  take_over(list.get());
}

void Subscription::take_over(rd_kafka_topic_partition_list_t* list) {
  std::vector<Partition> resting;
  std::vector<std::string> fresh;
  for (int i = 0; i < list->cnt; ++i) {
    const Partition id = id_of(list->elems[i].topic, list->elems[i].partition);
    window_.assign(id);
    known_[id].begun = false;
    known_[id].assigned_ms = known_[id].read_until_ms =
        std::chrono::floor<milliseconds>(s_.clock.wall().time_since_epoch()).count();
    client_->watch_cluster(settings_, known_[id].topic, s_.log);
    if (known_[id].paused) resting.push_back(id);
    if (options_.pattern && described_.insert(known_[id].topic).second)
      fresh.push_back(known_[id].topic);
  }
  look_at_pauses_ = true;
  rd_kafka_error_t* error = nullptr;
  if (options_.assigned.empty() && cooperative()) {
    error = rd_kafka_incremental_assign(client_->get(), list);
  } else if (const rd_kafka_resp_err_t code = rd_kafka_assign(client_->get(), list)) {
    told_ = kafka_error(options_.uri, code);
  }
  if (error) told_ = take_error(options_.uri, error);
  set_paused(resting, false);  // librdkafka keeps the pause across assignments
  s_.log.info(options_.uri, "reads " + names(list));
  if (!fresh.empty()) tasks_.spawn(options_.uri, describe(std::move(fresh)));
}

// Called when the partition is revoked or the client closes.
void Subscription::leave(Partition partition) {
  Known& known = known_[partition];
  if (!known.placed) known.position = window_.done_prefix(partition).value_or(known.position);
  known.start = -1;
  known.rewind = 0;
  window_.revoke(partition);
}

// Waits for in-flight records and commits, then releases the partitions; at the timeout it releases
// them regardless. Later outcomes are ignored.
void Subscription::advance_revocation() {
  if (!revoking_) return;
  const rd_kafka_topic_partition_list_t* list =
      rd_kafka_event_topic_partition_list(revoking_.get());
  if (!lost_ && s_.clock.steady() < revoke_at_) {
    // When closing, the caller has already awaited or abandoned the in-flight records.
    for (int i = 0; i < list->cnt && !closing_; ++i)
      if (window_.out(id_of(list->elems[i].topic, list->elems[i].partition)) > 0) return;
    if (options_.commits && committing_.empty() && window_.has_commits()) {
      commit_at_ = s_.clock.steady();
      commit_due();
    }
    if (!committing_.empty()) return;
  }
  give_up(list);
  revoking_.reset();
}

void Subscription::give_up(const rd_kafka_topic_partition_list_t* list) {
  for (int i = 0; i < list->cnt; ++i) leave(id_of(list->elems[i].topic, list->elems[i].partition));
  look_at_pauses_ = true;
  if (cooperative()) {
    if (rd_kafka_error_t* error = rd_kafka_incremental_unassign(client_->get(), list))
      s_.log.debug(options_.uri, take_error(options_.uri, error).message());
  } else {
    rd_kafka_assign(client_->get(), nullptr);
  }
  s_.log.info(options_.uri, (lost_ ? "has lost " : "has given up ") + names(list));
}

PartitionList Subscription::list_of(const std::vector<Partition>& partitions) const {
  PartitionList out(rd_kafka_topic_partition_list_new(static_cast<int>(partitions.size())));
  for (const Partition p : partitions)
    rd_kafka_topic_partition_list_add(out.get(), known_[p].topic.c_str(), known_[p].number);
  return out;
}

// A full window first only stops reading, which is free. If it stays full, the partitions are
// paused so that group events can still be read from the queue. A failed record pauses only its own
// partition.
void Subscription::look_after_pauses() {
  const SteadyTime now = s_.clock.steady();
  if (full_since_ != SteadyTime::max()) make_room();
  if (full_since_ != SteadyTime::max() && !is_half_full()) {
    full_since_ = SteadyTime::max();
    if (std::exchange(all_paused_, false)) look_at_pauses_ = true;
  }
  if (full_since_ != SteadyTime::max() && !all_paused_ && now - full_since_ >= full_grace())
    all_paused_ = look_at_pauses_ = true;
  if (!std::exchange(look_at_pauses_, false)) return;
  std::vector<Partition> rest;
  std::vector<Partition> go_on;
  for (Partition p = 0; p < known_.size(); ++p) {
    if (!window_.assigned(p)) continue;
    const bool failing = options_.policy.stop_at_failure && window_.failing(p);
    const bool too_long = window_.span(p) > kSpanMax;
    if (too_long) look_at_pauses_ = true;  // a held record ends the pause without having failed
    const bool wanted = all_paused_ || failing || too_long;
    if (wanted != known_[p].paused) (wanted ? rest : go_on).push_back(p);
  }
  set_paused(rest, true);
  set_paused(go_on, false);
}

void Subscription::unblock(uint64_t handle) {
  if (!window_.unblock(handle)) return;
  look_at_pauses_ = true;
  settled();
  news_();
}

bool Subscription::stalled() const {
  if (window_.held() > window_.out()) return false;
  for (Partition p = 0; p < known_.size(); ++p)
    if (known_[p].paused && window_.span(p) > kSpanMax) return true;
  return is_full() || (all_paused_ && is_half_full());
}

// Records behind a failed record take window space from other partitions. Drop them, pause the
// partition, and fetch them again once the failed record is done.
void Subscription::make_room() {
  const std::vector<PartitionWindow::Commit> dropped = window_.drop_held_up();
  if (dropped.empty()) return;
  std::vector<Partition> awake;
  for (const PartitionWindow::Commit& one : dropped)
    if (!known_[one.partition].paused) awake.push_back(one.partition);
  set_paused(awake, true);
  seek(offsets_of(dropped).get());
}

void Subscription::seek(rd_kafka_topic_partition_list_t* list) {
  rd_kafka_error_t* const error = rd_kafka_seek_partitions(client_->get(), list, 0);
  if (!error) return;
  told_ = take_error(options_.uri, error);
  told_->kind = ErrorKind::not_connected;  // reopening restarts at the committed offsets
  news_();
}

// Once its queue is full, librdkafka before 2.2 checks for space only once a second. Its fetch
// threads wake when there is a request to send, so send a dummy request before the queue runs
// empty.
void Subscription::look_after_fetching() {
  if (rd_kafka_version() >= kQueueBackoffSince) return;
  const size_t left = unread_ ? rd_kafka_queue_length(client_->queue()) : 0;
  const size_t few = unread_max_ < kUnreadMany ? 0 : unread_max_ / 2;
  if (left > few || unread_max_ == 0) {
    unread_max_ = std::max(unread_max_, left);
    return;
  }
  unread_max_ = left;
  std::vector<Partition> awake;
  for (Partition p = 0; p < known_.size(); ++p)
    if (window_.assigned(p) && !known_[p].paused) awake.push_back(p);
  if (awake.empty()) return;
  const PartitionList list = list_of(awake);
  for (int i = 0; i < list->cnt; ++i) list->elems[i].offset = RD_KAFKA_OFFSET_END;
  (void)rd_kafka_offsets_for_times(client_->get(), list.get(), 0);
}

void Subscription::set_paused(const std::vector<Partition>& partitions, bool paused) {
  if (partitions.empty()) return;
  const PartitionList list = list_of(partitions);
  if (paused) {
    rd_kafka_pause_partitions(client_->get(), list.get());
  } else {
    rd_kafka_resume_partitions(client_->get(), list.get());
  }
  for (const Partition p : partitions) known_[p].paused = paused;
}

}  // namespace drom::kafka
