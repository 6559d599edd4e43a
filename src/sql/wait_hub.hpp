// In-process wake-up hints of one database, by channel. A hint without a waiter is kept for the
// next one, so that "check, then wait" misses nothing. Event loop thread only.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "rt/crew.hpp"
#include "rt/wait_list.hpp"

namespace drom::sql {

class WaitHub {
 public:
  WaitHub() = default;
  WaitHub(const WaitHub&) = delete;
  WaitHub& operator=(const WaitHub&) = delete;
  ~WaitHub();

  // Connects it with the hubs of the same database on other shards.
  void join(const Seat& seat, const std::string& database);
  // signal() on all shards. Signals that a busy shard has not yet taken count as one.
  void announce(std::string_view channel);
  void signal(std::string_view channel);
  void signal_all();
  // Returns at a signal, at cancel() or after `timeout`. The hub can be destroyed meanwhile.
  async<> wait(Clock& clock, std::string channel, milliseconds timeout);
  // Ends the pending waits. Later waits are unaffected.
  void cancel();

 private:
  struct Channel {
    WaitList waiting;
    bool kept = false;
  };
  struct Member;
  struct Members;
  static void signal(Channel& channel);

  std::shared_ptr<Member> own_;
  std::shared_ptr<Members> members_;  // null: one shard
  std::map<std::string, Channel, std::less<>> channels_;
};

}  // namespace drom::sql
