// The queues behind seda:, one per name, shared by all endpoints of an engine. A queue hands items
// to its consumers and wakes them only when they wait, so that a busy queue costs no wake-ups.
// Event loop thread only.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "drom/model/exchange.hpp"
#include "drom/rt/clock.hpp"
#include "rt/wait_list.hpp"

namespace drom::seda {

// The reply slot shared by sender and consumers. A late reply is ignored.
struct Reply {
  std::unique_ptr<Alarm> alarm;
  size_t pending = 1;  // consumers that have not answered (several with multipleConsumers)
  std::optional<Exchange> answer;
  std::optional<Error> failure;

  void answered(Exchange exchange);
  void failed(Error error);
};

struct Item {
  Exchange exchange;
  std::shared_ptr<Reply> reply;  // null: the sender does not wait
};

// Competing consumers share one inbox; with multipleConsumers each has its own.
struct Inbox {
  std::deque<Item> items;
  WaitList consumers;
};

class Queue {
 public:
  explicit Queue(std::string name) : name_(std::move(name)) {}

  // The first explicit size wins; a different one is a config error.
  Result<void> fix_size(size_t size, bool given);
  bool full() const;
  // The caller must check full() first. With several inboxes each gets a copy.
  void push(Item item);
  // Removes the unstarted items of a sender that stopped waiting.
  void withdraw(const Reply& reply);

  // A separate inbox for a consumer with multipleConsumers, else the common one.
  std::shared_ptr<Inbox> subscribe(bool multiple);
  void unsubscribe(const std::shared_ptr<Inbox>& inbox);
  size_t declared() const { return declared_; }
  WaitList& arrivals() { return common_->consumers; }

  WaitList space;  // senders that block while the queue is full

 private:
  std::string name_;
  size_t size_ = 1000;
  bool size_given_ = false;
  size_t declared_ = 0;
  std::shared_ptr<Inbox> common_ = std::make_shared<Inbox>();
  std::vector<std::shared_ptr<Inbox>> own_;
};

class Queues {
 public:
  // The reference is valid for the lifetime of the table.
  Queue& queue(const std::string& name) { return queues_.try_emplace(name, name).first->second; }

 private:
  std::map<std::string, Queue, std::less<>> queues_;
};

}  // namespace drom::seda
