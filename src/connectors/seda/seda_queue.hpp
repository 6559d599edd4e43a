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
#include "rt/hold.hpp"
#include "rt/wait_list.hpp"
#include "spi/load/holders.hpp"

namespace drom::seda {

class Queue;
class Queues;

// The reply slot shared by sender and consumers. A late reply is ignored.
struct Reply {
  std::unique_ptr<Alarm> alarm;
  size_t pending = 1;  // consumers that have not answered (several with multipleConsumers)
  std::optional<Exchange> answer;
  std::optional<Error> failure;
  std::vector<const Queue*> occupied;  // by the sender and by those that wait for it, in turn

  void answered(Exchange exchange);
  void failed(Error error);
};

struct Item {
  Exchange exchange;
  std::shared_ptr<Reply> reply;          // null: the sender does not wait
  std::optional<GroupClaim> claim = {};  // on the message at its source
};

// Competing consumers share one inbox; with multipleConsumers each has its own.
struct Inbox {
  std::deque<Item> items;
  WaitList consumers;
  std::map<uint64_t, Item> running;  // by Exchange::delivery, and without their exchanges
  size_t workers = 0;                // of the routes that work it off
};

class Queue {
 public:
  Queue(std::string name, Queues& all, Holders& holders);
  Queue(const Queue&) = delete;
  Queue& operator=(const Queue&) = delete;
  ~Queue() = default;

  // The first explicit size wins; a different one is a config error.
  Result<void> fix_size(size_t size, bool given);
  bool full() const;
  // The caller must check full() first. With several inboxes each gets a copy.
  // `held` is the exchange whose source must wait for the item, or null.
  void push(Item item, const Exchange* held = nullptr);
  // Ends the claim of an item; `error` is null for success.
  void end(const Item& item, const Error* error);
  // The queues whose workers wait while this exchange does, the outermost first.
  std::vector<const Queue*> occupied_by(const Exchange& exchange) const;
  // Fails if these hold all workers of this queue, so that a request could never be answered.
  Result<void> can_serve(const std::vector<const Queue*>& occupied) const;
  // Removes the unstarted items of a sender that stopped waiting.
  void withdraw(const Reply& reply);

  // A separate inbox for a consumer with multipleConsumers, else the common one.
  std::shared_ptr<Inbox> subscribe(bool multiple);
  void unsubscribe(const std::shared_ptr<Inbox>& inbox);
  // No source of another connector gives its exchanges such a number.
  uint64_t next_delivery();
  size_t declared() const { return declared_; }
  WaitList& arrivals() { return common_->consumers; }

  WaitList space;  // senders that block while the queue is full

 private:
  bool works_for(const HoldSource* source) const;

  std::string name_;
  Queues& all_;
  Holders& holders_;
  size_t size_ = 1000;
  bool size_given_ = false;
  size_t declared_ = 0;
  std::shared_ptr<Inbox> common_ = std::make_shared<Inbox>();
  std::vector<std::shared_ptr<Inbox>> own_;
};

class Queues {
 public:
  // The reference is valid for the lifetime of the table.
  Queue& queue(const std::string& name, Holders& holders) {
    return queues_.try_emplace(name, name, *this, holders).first->second;
  }

 private:
  friend class Queue;

  uint64_t deliveries_ = 0;
  std::map<std::string, Queue, std::less<>> queues_;
};

}  // namespace drom::seda
