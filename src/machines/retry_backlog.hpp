// Decides which of the messages that a broker has delivered can run. A broker counts what it gets
// back, so a message whose failure does not count waits here. It holds back the later ones of its
// group, and no others. While the route's target is down, all wait and take turns as probes. Pure.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "machines/verdict.hpp"
#include "machines/waiting_room.hpp"

namespace drom {

// A broker's count includes restarts that a message only waited through. So only the first message
// that a process receives is set aside, after this many deliveries unless the source has a limit.
inline constexpr int64_t kDeliveriesToSetAside = 10;
Error set_aside_error(int64_t deliveries);

// Ids grow in the order of arrival. An empty group asks for no order.
//
// A source fills a poll with up to allowed() messages: those of next(), then new ones, and when
// neither has one, those of next() after rewind(). Each needs the consent of start().
class RetryBacklog {
 public:
  explicit RetryBacklog(RetryRules rules);
  RetryRules& rules() { return rules_; }

  size_t allowed(SteadyTime now) const { return target_.allowed(probes_.size(), now); }
  // The oldest message that can run again; during an outage, the one after the last probe.
  std::optional<uint64_t> next(SteadyTime now);
  // Begins the next round of probes. False if that changes nothing.
  bool rewind();
  // False if the message must wait. It is then returned by a later next().
  bool start(uint64_t id, const std::string& group);
  // How long next() and allowed() stay as they are, unless a message leaves the route.
  milliseconds until_due(SteadyTime now) const;
  // True if a message that was polled must not begin any more. The source calls put_back().
  bool blocks(const std::string& group, SteadyTime now) const {
    return target_.paused(now) || paused_.contains(group);
  }
  bool probing() const { return target_.room(0) != SIZE_MAX; }

  // The message has left the route. It can stay unsettled, in a group of an aggregator.
  void left(uint64_t id) { probes_.erase(id); }
  void succeeded(SteadyTime now) { target_.sent(now); }
  struct Delivery {
    uint64_t id = 0;
    int64_t earlier = 0;  // deliveries, by the broker's count
    bool redelivered = false;
    int64_t fingerprint = 0;  // the same in each delivery; different messages can share it
  };
  // The source then calls retry(), or settles the message.
  Verdict failed(const Delivery& delivery, const Error& error, SteadyTime now, uint64_t random);
  // The failures of this delivery: all, and those that count.
  int64_t failures(uint64_t id) const;
  int64_t counted_failures(uint64_t id) const;

  // Takes a message back that has not run.
  void put_back(uint64_t id, const std::string& group);
  // Takes a failed message back until `due`.
  void retry(uint64_t id, const std::string& group, SteadyTime due);
  // The broker will deliver the failed message again. Call it before settled().
  void returned(uint64_t id);
  void settled(uint64_t id, const std::string& group);
  // Forgets the messages of a connection that has ended, but not the state of the target.
  void clear();

  // True if an earlier message of the group was taken back and is not settled yet.
  bool overtakes(uint64_t id, const std::string& group) const;
  // The unsettled messages that have failed.
  size_t failing() const { return failing_.size(); }
  // The messages that were taken back, except those that wait behind another.
  size_t waiting() const { return ready_.size() + due_.size(); }
  // How many of the held messages do not count against the prefetch.
  size_t beside_prefetch() const {
    return room_.size() == 0 ? 0
                             : std::min(std::max(room_.size(), undone_.size()), kFetchedPastMax);
  }

 private:
  struct Failing {
    int64_t identity = 0;  // for the verdict, which must recognise a message that comes again
    int64_t fingerprint = 0;
    int64_t failures = 0;
    int64_t counted = 0;
  };

  bool holds_back(uint64_t id, const std::string& group);
  void note_taken_back(uint64_t id, const std::string& group);

  RetryRules rules_;
  TargetWatch target_;
  WaitingRoom<uint64_t> room_;
  std::map<uint64_t, std::string> ready_;
  std::multimap<SteadyTime, std::pair<uint64_t, std::string>> due_;
  std::map<std::string, std::vector<uint64_t>> paused_;
  // By group: the messages that were taken back, until they are settled, and until they start.
  std::set<std::pair<std::string, uint64_t>> undone_;
  std::set<std::pair<std::string, uint64_t>> unstarted_;
  std::set<uint64_t> probes_;  // in the route
  uint64_t last_probe_ = 0;
  std::map<uint64_t, Failing> failing_;
  std::multimap<int64_t, int64_t> returned_;  // identities by fingerprint
  int64_t last_identity_ = 0;
};

}  // namespace drom
