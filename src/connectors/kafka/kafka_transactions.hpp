// Kafka transactions: a route's consumed offsets and sent records commit together. Every exchange
// has a ticket, from its Kafka source or from the route loop; exchanges that run together share
// one. The first transactional send of a ticket begins the transaction on a free client, and all
// further sends join it. When the exchanges have ended the offsets are sent to the transaction and
// it is committed, or it is aborted. One client, and so one transactional id, serves one ticket at
// a time. Shared by all endpoints of an engine; event loop thread.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include "connectors/kafka/kafka_subscription.hpp"
#include "connectors/kafka/kafka_transactional_client.hpp"
#include "rt/task_group.hpp"
#include "spi/attachments/exchange_transactions.hpp"

namespace drom::kafka {

// The target of a transactional endpoint; stored with its sent messages.
struct TransactionalTarget {
  Options options;
  ClientSettings settings;
};
using TargetPtr = std::shared_ptr<const TransactionalTarget>;

class Transactions final : public ExchangeTransactions {
 public:
  explicit Transactions(const Shard& services) : s_(services), tasks_(s_.io, s_.clock, s_.log) {}

  // Registers a transactional endpoint, so that sources issue tickets. Fails if an endpoint with
  // other settings has the same prefix: two clients cannot share a transactional id.
  Result<void> want(TargetPtr target);
  bool wanted() const { return !wanted_.empty(); }
  // Tracks open sources. Those still open at engine shutdown leave their group then.
  void opened(Subscription& source) { sources_.insert(&source); }
  void closed(Subscription& source) { sources_.erase(&source); }
  // Called when a source with concurrency `count` opens. A killed process can leave that many
  // transactions open, and the broker withholds the group's offsets until they end. Starting
  // clients with the same transactional ids ends them. Does not wait.
  void end_left_open(size_t count);

  // The number that the exchange carries as its `transaction`. `source` may be null: one that does
  // not commit offsets.
  uint64_t give_ticket(Subscription* source, std::vector<uint64_t> handles);
  void begin(Batch& batch, bool together) override;
  async<> end(std::vector<Receipt>& receipts) override;

  // Receipts that share a ticket, and so their outcome.
  using Group = std::vector<Receipt*>;
  std::vector<Group> by_ticket(std::vector<Receipt>& receipts) const;
  // Settles a group; `done` means that all its exchanges succeeded. `committed`: the transaction
  // committed and the window is updated. `undone`: all must be reprocessed. `none`: there was no
  // transaction, so each exchange keeps its outcome.
  enum class Verdict : uint8_t { none, committed, undone };
  async<Verdict> settle(const Group& group, bool done);

  // Sends in the transaction of the exchanges' ticket, or in a separate one. A failed send leaves
  // nothing in the transaction; earlier sends remain in it.
  async<> send(Batch& batch, const TargetPtr& target, const Scope& scope);
  // Called at engine shutdown: unsettled exchanges still have open transactions, and sources with
  // abandoned exchanges are still group members.
  async<> close();

 private:
  struct Sent {
    Exchange exchange;
    TargetPtr target;
  };
  // Shared by all calls that use it. Branches of one exchange can send concurrently.
  struct Ticket {
    Subscription* source = nullptr;
    std::vector<uint64_t> handles;
    size_t exchanges = 1;  // that share it
    std::string prefix;
    TransactionalClient* client = nullptr;  // its transaction is open
    std::vector<Sent> sent;                 // the transaction's messages, kept for replay
    size_t kept_bytes = 0;                  // by `sent`
    bool forgotten = false;                 // too large to keep for replay
    size_t sending = 0;
    bool spoilt = false;    // a send has failed: the transaction can only be aborted
    bool given_up = false;  // final: its exchanges are redelivered with separate tickets
    bool busy = false;      // one call begins or ends the transaction, the others wait
    WaitList changed;
    bool has_sent() const { return forgotten || !sent.empty(); }
    bool idle() const { return !client && !busy && !given_up && sending == 0 && !has_sent(); }
    void keep(Sent one);
  };
  using TicketPtr = std::shared_ptr<Ticket>;
  struct Pool {
    std::vector<std::unique_ptr<TransactionalClient>> all;
    std::vector<TransactionalClient*> free;
    size_t starting = 0;  // for end_left_open(); they are free soon
  };

  TransactionalClient* make_client(Pool& pool, const TransactionalTarget& target);
  async<> start(TransactionalClient* client, std::string prefix);
  async<Result<TransactionalClient*>> take_client(const TransactionalTarget& target);
  TicketPtr ticket_of(const Exchange& exchange) const;
  async<> end_group(Group group);
  async<Result<void>> send_joined(Batch& batch, Ticket& ticket, const TransactionalTarget& target,
                                  const Scope& scope);
  async<> send_shared(Batch& batch, Ticket& ticket, const TransactionalTarget& target,
                      const Scope& scope);
  async<> send_one(Exchange& exchange, const TargetPtr& target, const Scope& scope);
  async<Result<void>> join(Ticket& ticket, const TransactionalTarget& target, const Scope& scope);
  async<Result<void>> renew(Ticket& ticket, const TransactionalTarget& target, const Scope& scope,
                            int tries = 2);
  async<> abort(Ticket& ticket);
  async<> send_alone(Exchange& exchange, const TransactionalTarget& target, const Scope& scope);
  async<Verdict> commit(Ticket& ticket);
  void give_back(const std::string& prefix, TransactionalClient* client);

  Shard s_;
  std::map<std::string, TargetPtr> wanted_;  // by prefix
  uint64_t next_ = 0;
  std::unordered_map<uint64_t, TicketPtr> tickets_;  // of in-flight exchanges
  std::map<std::string, Pool> pools_;                // by prefix
  std::set<Subscription*> sources_;                  // open sources
  WaitList freed_;
  TaskGroup tasks_;  // last: its coroutines use the members above
};

}  // namespace drom::kafka
