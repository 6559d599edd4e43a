// A stream with a consumer group, or a list, as a queue whose entries stay in Redis until they are
// acknowledged. One object serves one period from open to close. Event loop thread only.
#pragma once

#include "connectors/redis/client.hpp"
#include "connectors/redis/endpoint.hpp"
#include "connectors/redis/entry.hpp"
#include "machines/crash_verdict.hpp"
#include "machines/target_watch.hpp"

namespace drom::redis {

// What a source remembers across connections.
struct SourceState {
  std::optional<int64_t> lag;
  uint64_t claimed = 0;
  uint64_t lost = 0;
  uint64_t dead = 0;
  uint64_t last_number = 0;
  TargetWatch target;
  SuspectTurn* suspect_turn = nullptr;  // of the engine
  SteadyTime started{};                 // all suspects count their calm_time() from here
  std::optional<int64_t> ran_alone;     // the last suspect that this process has begun
  bool was_open = false;
  bool warned = false;
};

// The owner keeps all of these alive.
struct QueueServices {
  const SourceOptions& options;
  Shard shard;
  SourceState& state;
  Client& reader;  // only for open() and fetch()
  Client& writer;
  std::function<Entries()> unacknowledged;

  // Where a script moves what is above maxReplySize. In a cluster it reaches only its own slot.
  std::string oversize_key() const {
    const Server& server = options.access.server;
    const std::string& dead = options.dead_letter_key;
    const bool near = server.topology != Topology::cluster || slot_of(dead) == slot_of(options.key);
    return !dead.empty() && near ? dead : prefix_beside(options.key, server) + "dead";
  }
  std::string oversize_reason() const {
    return "it is larger than maxReplySize, " +
           std::to_string(options.access.server.reply_bytes_max) + " bytes";
  }
  // Reports the outcome of that script, which returns how many messages it has moved.
  Result<void> note_oversize(const std::string& what, const Result<Reply>& moved) const {
    const std::string where = " to '" + oversize_key() + "', since " + oversize_reason();
    if (!moved)
      return Error(moved.error().kind, "cannot move " + what + where + ": " + moved.error().what,
                   moved.error().hint);
    if (moved->integer == 0) return {};
    ++state.dead;
    shard.log.warn("redis", options.uri + ": " + what + " moves" + where);
    return {};
  }
};

// fetch() can overlap with the later functions. After an error only leave() and writes follow.
class Queue {
 public:
  virtual ~Queue() = default;
  virtual async<Result<void>> open() = 0;
  // Waits for at most one period. The result can be empty.
  virtual async<Result<Entries>> fetch(size_t count) = 0;
  virtual void fill(Exchange& exchange, const EntryPtr& entry) const = 0;
  virtual CallPtr acknowledgement(const Entries& entries) const = 0;
  virtual CallPtr dead_letter(const std::string& key, const Entry& entry,
                              const Error& why) const = 0;
  // Stores `entry.crashes` for the consumer that fetches the entry next.
  virtual CallPtr store_crashes(const Entry& entry) const = 0;
  // Once in each period: keeps other consumers from claiming the entries, and measures the lag.
  virtual async<Result<void>> maintain() = 0;
  // Offers the unacknowledged entries to other consumers.
  virtual async<Result<Reply>> leave() = 0;
};

std::unique_ptr<Queue> make_stream(QueueServices services);
std::unique_ptr<Queue> make_list(QueueServices services);

}  // namespace drom::redis
