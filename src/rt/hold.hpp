// Delays the acknowledgement of a message that waits in a step or a queue in memory. The route
// loop attaches an AckHold to each exchange, and its copies share it. A group has an AckHold too, which
// claims those of its members; chained steps thus form a tree. Event loop thread only.
#pragma once

#include <functional>
#include <optional>

#include "drom/rt/async.hpp"
#include "model/attachment.hpp"

namespace drom {

class HoldSource {
 public:
  virtual ~HoldSource() = default;
  // The message has failed, or its last claim has ended.
  virtual void ended(uint64_t number) = 0;
  // A message has begun (+1) or ceased (-1) to be in a group that ends without further input.
  virtual void moved(int delta) = 0;
  // Fails the messages that must not overtake a failed one.
  virtual void keep_order() = 0;
};

class AckHold {
 public:
  using Sequel = std::function<async<>(bool acknowledged)>;

  AckHold() = default;  // of a group; its step has the first claim
  AckHold(HoldSource& source, uint64_t number) : source_(&source), number_(number) {}

  // Claims a member for this group. Null stands for a message that no source delivers again.
  void add(const std::shared_ptr<AckHold>& member);
  // A further claim on this AckHold itself, for a copy in a queue.
  void claim() {
    ++joins_;
    ++claims_;
  }
  void release();
  // Fails all members. The first error counts.
  void fail(const std::shared_ptr<const Error>& error);
  // Counts the reasons why the group ends without further input: it has a timer, or is leaving.
  void move(int delta);
  // The source has settled the message.
  void settle(bool acknowledged);

  // Calls `callback` when the AckHold fails, or at once if it has failed.
  void on_failure(std::function<void()> callback);
  // `sequel` runs before the source settles the message. False: that has happened already.
  bool on_settle(Sequel sequel);
  std::vector<Sequel> take_sequels() {
    settled_ = true;
    return std::exchange(sequels_, {});
  }

  const Error* error() const { return error_.get(); }
  uint64_t number() const { return number_; }
  bool claimed() const { return claims_ > 0; }
  bool has_members() const { return !members_.empty(); }
  uint64_t joins() const { return joins_; }  // how often it was added to a group
  // These three visit the whole tree.
  bool stale() const;                         // a member comes again
  bool returnable() const;                    // every member can come again
  bool from(const HoldSource* source) const;  // null matches every AckHold

 private:
  HoldSource* source_ = nullptr;
  uint64_t number_ = 0;
  std::vector<std::shared_ptr<AckHold>> members_;
  std::function<void()> on_failure_;
  std::vector<Sequel> sequels_;
  std::shared_ptr<const Error> error_;
  uint64_t joins_ = 0;
  int claims_ = 1;
  int moving_ = 0;
  int depth_ = 0;
  bool acknowledged_ = false;  // the message, or a member that is not in members_
  bool settled_ = false;
};

// The claim of a step on the messages of one group, or of a queue on one message.
struct GroupClaim {
  std::shared_ptr<AckHold> hold = std::make_shared<AckHold>();
  bool moving = false;

  // For a copy in a queue. nullopt: no source can wait for this exchange.
  static std::optional<GroupClaim> of_copy(const Exchange& exchange);
  // Claims the message and what the exchange has taken from other sources.
  void add(const Exchange& exchange) const;
  void set_moving() {
    if (!std::exchange(moving, true)) hold->move(1);
  }
  // Gives up the claim; `error` is null for success. Call it once.
  void end(const std::shared_ptr<const Error>& error) const;
  // A group with a member that no source has any more stays, at the price of duplicates.
  bool must_return() const { return hold->stale() && hold->returnable(); }
};

// The error of a message that returns to its source through no fault of its own.
std::shared_ptr<const Error> returned_error();

}  // namespace drom
