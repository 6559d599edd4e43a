// Kafka transactions: what a route reads and what it sends become visible together. Every exchange
// has a ticket, from its Kafka source or from the route loop; exchanges that walk together share
// one. The first transactional send of a ticket begins the transaction on a client that is free,
// and all further sends join it. When the exchanges have ended the offsets are sent to the
// transaction and it is committed, or it is aborted. One client, and so one transactional id,
// serves one ticket at a time. Shared by all endpoints of an engine; shard thread.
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
#include "spi/exchange_transactions.hpp"

namespace drom::kafka {

// Where a transactional endpoint sends to; kept with what it has sent.
struct TransactionalTarget {
  Options options;
  ClientSettings settings;
};
using TargetPtr = std::shared_ptr<const TransactionalTarget>;

class Transactions final : public ExchangeTransactions {
 public:
  explicit Transactions(const Shard& services) : s_(services), tasks_(s_.io, s_.clock, s_.log) {}

  // An endpoint sends transactionally: sources give out tickets. Error: its prefix is taken by one
  // with other settings, and one transactional id cannot serve two clients.
  Result<void> want(TargetPtr target);
  bool wanted() const { return !wanted_.empty(); }
  // A source opens, or has closed. One that is open when the engine ends leaves its group then.
  void opened(Subscription& source) { sources_.insert(&source); }
  void closed(Subscription& source) { sources_.erase(&source); }
  // A source opens that works on so many records at once. A killed process may have left as many
  // transactions open, and until they end the broker does not say where the source's group is: our
  // clients end them, since they have the same transactional ids. Does not wait for it.
  void end_left_open(size_t count);

  // The number that the exchange carries as its `transaction`. `source` may be null: one that does
  // not commit offsets.
  uint64_t give_ticket(Subscription* source, std::vector<uint64_t> handles);
  void begin(Batch& batch, bool together) override;
  async<> end(std::vector<Receipt>& receipts) override;

  // Receipts that share a ticket, and so their fate.
  using Group = std::vector<Receipt*>;
  std::vector<Group> by_ticket(std::vector<Receipt>& receipts) const;
  // The exchanges of the group have ended, all of them well if `done`. `committed`: in their
  // transaction, the window knows. `undone`: all of them must be worked on again. `none`: they had
  // no transaction, and each has its own fate.
  enum class Verdict : uint8_t { none, committed, undone };
  async<Verdict> settle(const Group& group, bool done);

  // Sends within the transaction of the exchanges' ticket, or in one of their own. What fails
  // leaves nothing in the transaction, and what was sent before stays in it.
  async<> send(Batch& batch, const TargetPtr& target, const Scope& scope);
  // At the end of the engine: exchanges have their transactions open until they are settled, and
  // sources whose exchanges were given up are still members of their groups.
  async<> close();

 private:
  struct Sent {
    Exchange exchange;
    TargetPtr target;
  };
  // Held by each call that works with it. Branches of one exchange may send at the same time.
  struct Ticket {
    Subscription* source = nullptr;
    std::vector<uint64_t> handles;
    size_t exchanges = 1;  // that share it
    std::string prefix;
    TransactionalClient* client = nullptr;  // its transaction is open
    std::vector<Sent> sent;                 // what belongs into it, to be sent again
    size_t kept_bytes = 0;                  // by `sent`
    bool forgotten = false;                 // it was too much to be kept
    size_t sending = 0;
    bool spoilt = false;    // a send has failed: the transaction can only be aborted
    bool given_up = false;  // for good: its exchanges come again, each with a ticket of its own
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
  std::unordered_map<uint64_t, TicketPtr> tickets_;  // of exchanges on their way
  std::map<std::string, Pool> pools_;                // by prefix
  std::set<Subscription*> sources_;                  // that are open
  WaitList freed_;
  TaskGroup tasks_;  // last: its coroutines use the members above
};

}  // namespace drom::kafka
