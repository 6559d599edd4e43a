#include "connectors/kafka/kafka_transactions.hpp"

#include <algorithm>

#include "rt/run_all.hpp"

namespace drom::kafka {
namespace {

constexpr size_t kClientsMax = 64;
constexpr milliseconds kFarewell{3000};     // to leave a group that would wait for us otherwise
constexpr size_t kKeptBytesMax = 64 << 20;  // of one transaction
constexpr size_t kExchangeBytes = 1000;     // approximate size without the body

// True if the transaction failed for a reason other than this send. A refused record leaves a gap
// in the sequence numbers, which librdkafka 2.0 notices only in the next transaction; aborting that
// transaction repairs it.
bool is_swept_along(const Error& error) { return error.type.starts_with("_PURGE_"); }

async<> send_by(Sender& sender, Exchange& exchange, const Options& target, const Scope& scope) {
  Batch one;
  one.push_back(std::move(exchange));
  co_await sender.send(one, target, scope);
  exchange = std::move(one.front());
}

}  // namespace

void Transactions::Ticket::keep(Sent one) {
  kept_bytes += kExchangeBytes + one.exchange.message.body.raw().size();
  forgotten = forgotten || kept_bytes > kKeptBytesMax;
  if (forgotten)
    sent.clear();
  else
    sent.push_back(std::move(one));
}

Result<void> Transactions::want(TargetPtr target) {
  const Options& options = target->options;
  const auto [known, fresh] = wanted_.emplace(options.transaction_prefix, target);
  if (fresh || known->second->options.producer_settings == options.producer_settings) return {};
  return Error(ErrorKind::config,
               options.uri + ": another endpoint has transactionalIdPrefix '" +
                   options.transaction_prefix + "' and other settings",
               "give endpoints of one client the same settings, or each its own prefix");
}

void Transactions::end_left_open(size_t count) {
  for (const auto& [prefix, target] : wanted_) {
    Pool& pool = pools_[prefix];
    while (pool.all.size() < std::min(count, kClientsMax)) {
      ++pool.starting;
      tasks_.spawn(target->options.uri, start(make_client(pool, *target), prefix));
    }
  }
}

async<> Transactions::start(TransactionalClient* client, std::string prefix) {
  const Result<void> begun = co_await client->begin();  // an error recurs at the first send
  if (begun) co_await client->abort();
  --pools_[prefix].starting;
  give_back(prefix, client);
}

TransactionalClient* Transactions::make_client(Pool& pool, const TransactionalTarget& target) {
  const std::string id = target.options.transaction_prefix + "-" + std::to_string(pool.all.size());
  pool.all.push_back(std::make_unique<TransactionalClient>(
      s_, "kafka:(" + id + ")", target.settings, id, target.options.transaction_timeout));
  return pool.all.back().get();
}

uint64_t Transactions::give_ticket(Subscription* source, std::vector<uint64_t> handles) {
  auto ticket = std::make_shared<Ticket>();
  ticket->source = source;
  ticket->handles = std::move(handles);
  tickets_.emplace(++next_, std::move(ticket));
  return next_;
}

void Transactions::begin(Batch& batch, bool together) {
  TicketPtr shared;
  for (Exchange& exchange : batch) {
    auto known = tickets_.find(exchange.transaction);
    if (known == tickets_.end()) {
      exchange.transaction = ++next_;
      const TicketPtr ticket = shared ? shared : std::make_shared<Ticket>();
      known = tickets_.emplace(next_, ticket).first;
    }
    if (!together) continue;
    TicketPtr& ticket = known->second;
    if (!shared) {
      shared = ticket;
      continue;
    }
    ++shared->exchanges;
    if (ticket == shared) continue;
    shared->handles.insert(shared->handles.end(), ticket->handles.begin(), ticket->handles.end());
    ticket = shared;
  }
}

Transactions::TicketPtr Transactions::ticket_of(const Exchange& exchange) const {
  const auto known = tickets_.find(exchange.transaction);
  return known == tickets_.end() ? nullptr : known->second;
}

std::vector<Transactions::Group> Transactions::by_ticket(std::vector<Receipt>& receipts) const {
  std::vector<Group> out;
  std::unordered_map<const Ticket*, size_t> places;
  for (Receipt& receipt : receipts) {
    const TicketPtr ticket = ticket_of(receipt.exchange);
    const auto [at, is_new] = places.try_emplace(ticket.get(), out.size());
    if (is_new || !ticket) {
      out.push_back({&receipt});
    } else {
      out[at->second].push_back(&receipt);
    }
  }
  return out;
}

async<Result<TransactionalClient*>> Transactions::take_client(const TransactionalTarget& target) {
  const std::string& prefix = target.options.transaction_prefix;
  Pool& pool = pools_[prefix];
  while (pool.free.empty() && (pool.starting > 0 || pool.all.size() >= kClientsMax))
    co_await freed_.wait(s_.clock, milliseconds::max());
  if (pool.free.empty()) pool.free.push_back(make_client(pool, target));
  TransactionalClient* const client = pool.free.back();
  pool.free.pop_back();
  Result<void> begun = co_await client->begin();
  if (begun) co_return client;
  give_back(prefix, client);
  co_return begun.error();
}

void Transactions::give_back(const std::string& prefix, TransactionalClient* client) {
  pools_[prefix].free.push_back(client);
  freed_.ring_one();
}

async<> Transactions::send(Batch& batch, const TargetPtr& target, const Scope& scope) {
  // Each ticket would hold a client until the batch ends, and tickets can outnumber clients.
  const auto has_own = [this](const Exchange& one) {
    const TicketPtr ticket = ticket_of(one);
    return ticket && ticket->idle() && ticket->exchanges == 1;
  };
  if (batch.size() > 1 && std::ranges::all_of(batch, has_own)) begin(batch, true);
  const TicketPtr ticket = ticket_of(batch.front());
  const bool shared =
      ticket && ticket->exchanges > 1 && std::ranges::all_of(batch, [&](const Exchange& exchange) {
        return ticket_of(exchange) == ticket;
      });
  if (shared) co_return co_await send_shared(batch, *ticket, *target, scope);
  for (Exchange& exchange : batch) co_await send_one(exchange, target, scope);
}

// Returns an error if there is no transaction. Send failures are set on the exchanges.
async<Result<void>> Transactions::send_joined(Batch& batch, Ticket& ticket,
                                              const TransactionalTarget& target,
                                              const Scope& scope) {
  for (bool again = false;; again = true) {
    Result<void> joined = co_await join(ticket, target, scope);
    if (!joined) co_return joined;
    std::optional<Exchange> copy;
    if (batch.size() == 1 && !again) copy = batch.front().copy();
    ++ticket.sending;
    co_await ticket.client->sender().send(batch, target.options, scope);
    --ticket.sending;
    const bool failed = std::ranges::any_of(batch, &Exchange::failed);
    ticket.spoilt = ticket.spoilt || failed;
    ticket.changed.ring_all();
    if (!failed || !copy || !is_swept_along(*batch.front().error)) co_return joined;
    batch.front() = std::move(*copy);
  }
}

// One failure aborts the shared transaction without identifying the cause. The exchanges are
// redelivered with separate transactions, where normal error handling applies.
async<> Transactions::send_shared(Batch& batch, Ticket& ticket, const TransactionalTarget& target,
                                  const Scope& scope) {
  const Result<void> joined = co_await send_joined(batch, ticket, target, scope);
  std::string why;
  if (joined) {
    ticket.forgotten = true;
    const auto failed = std::ranges::find_if(batch, &Exchange::failed);
    if (failed != batch.end()) why = failed->error->message();
  } else {
    why = joined.error().message();
  }
  if (why.empty()) co_return;
  if (!std::exchange(ticket.given_up, true))
    s_.log.debug(target.options.uri, "a transaction of " + std::to_string(ticket.exchanges) +
                                         " messages was aborted, and they are sent again: " + why);
  ticket.spoilt = true;
  for (Exchange& exchange : batch)
    exchange.fail(Error(ErrorKind::cancelled,
                        target.options.uri + ": the transaction of the message was aborted"));
}

async<> Transactions::send_one(Exchange& exchange, const TargetPtr& target, const Scope& scope) {
  const TicketPtr ticket = ticket_of(exchange);
  if (!ticket) co_return co_await send_alone(exchange, *target, scope);
  if (ticket->exchanges > 1) {
    Batch one;
    one.push_back(std::move(exchange));
    co_await send_shared(one, *ticket, *target, scope);
    exchange = std::move(one.front());
    co_return;
  }
  Sent sent{exchange.detached(), target};
  Batch one;
  one.push_back(std::move(exchange));
  Result<void> joined = co_await send_joined(one, *ticket, *target, scope);
  exchange = std::move(one.front());
  if (!joined) {
    exchange.fail(std::move(joined.error()));
    co_return;
  }
  if (!exchange.failed()) ticket->keep(std::move(sent));
  if (!ticket->spoilt || !ticket->has_sent()) co_return;
  // Earlier sends must survive this failure, however it is handled.
  joined = co_await join(*ticket, *target, scope);
  if (joined) co_return;
  s_.log.warn(
      target->options.uri,
      "a transaction was aborted, and its record is worked on again: " + joined.error().message());
  exchange.fail(
      Error(ErrorKind::cancelled,
            target->options.uri + ": the transaction was aborted: " + joined.error().what));
}

// On success, the ticket has an open transaction that contains all its earlier sends.
async<Result<void>> Transactions::join(Ticket& ticket, const TransactionalTarget& target,
                                       const Scope& scope) {
  while (ticket.busy || (ticket.spoilt && ticket.sending > 0))
    co_await ticket.changed.wait(s_.clock, milliseconds::max());
  if (ticket.given_up) co_return Error(ErrorKind::cancelled, "the transaction has been aborted");
  const std::string& prefix = target.options.transaction_prefix;
  if ((ticket.has_sent() || ticket.sending > 0) && ticket.prefix != prefix)
    co_return Error(ErrorKind::denied,
                    target.options.uri + ": two transactions for one record cannot end together",
                    "use one transactionalIdPrefix in a route");
  if (ticket.client && !ticket.spoilt) co_return Result<void>();
  ticket.busy = true;
  Result<void> renewed = co_await renew(ticket, target, scope);
  ticket.busy = false;
  ticket.changed.ring_all();
  co_return renewed;
}

// Kafka cannot undo a part of a transaction: the rest is sent again in another one.
async<Result<void>> Transactions::renew(Ticket& ticket, const TransactionalTarget& target,
                                        const Scope& scope, int tries) {
  co_await abort(ticket);
  if (ticket.forgotten)
    co_return Error(ErrorKind::transient, "too much was sent in it to be sent again at once",
                    "send less for one record");
  Result<TransactionalClient*> begun = co_await take_client(target);
  if (!begun) co_return begun.error();
  ticket.client = *begun;
  ticket.prefix = target.options.transaction_prefix;
  for (const Sent& sent : ticket.sent) {
    Exchange again = sent.exchange.copy();
    co_await send_by(ticket.client->sender(), again, sent.target->options, scope);
    if (!again.failed()) continue;
    ticket.spoilt = true;
    if (tries <= 1 || !is_swept_along(*again.error)) co_return std::move(*again.error);
    Result<void> mended = co_await renew(ticket, target, scope, tries - 1);
    co_return mended;
  }
  co_return Result<void>();
}

async<> Transactions::abort(Ticket& ticket) {
  TransactionalClient* const client = std::exchange(ticket.client, nullptr);
  ticket.spoilt = false;
  if (!client) co_return;
  co_await client->abort();
  give_back(ticket.prefix, client);
}

// An exchange without a ticket: its records form one transaction.
async<> Transactions::send_alone(Exchange& exchange, const TransactionalTarget& target,
                                 const Scope& scope) {
  Result<TransactionalClient*> begun = co_await take_client(target);
  if (!begun) {
    exchange.fail(std::move(begun.error()));
    co_return;
  }
  TransactionalClient* const client = *begun;
  co_await send_by(client->sender(), exchange, target.options, scope);
  if (exchange.failed()) {
    co_await client->abort();
  } else {
    const TransactionalClient::End end = co_await client->commit(nullptr, nullptr);
    if (end != TransactionalClient::End::committed)
      exchange.fail(
          Error(ErrorKind::transient, target.options.uri + ": the transaction was not committed"));
  }
  give_back(target.options.transaction_prefix, client);
}

// Ends the transactions of exchanges from non-Kafka sources, which need only the outcome.
async<> Transactions::end(std::vector<Receipt>& receipts) {
  std::vector<async<>> ending;
  for (Group& group : by_ticket(receipts)) {
    const TicketPtr ticket = ticket_of(group.front()->exchange);
    if (!ticket || ticket->source) continue;
    if (ticket->idle()) {
      for (const Receipt* const receipt : group) tickets_.erase(receipt->exchange.transaction);
    } else {
      ending.push_back(end_group(std::move(group)));
    }
  }
  if (!ending.empty()) co_await run_all(std::move(ending));
}

async<> Transactions::end_group(Group group) {
  const auto ended_well = [](const Receipt* one) { return one->outcome == Outcome::done; };
  const bool done = std::ranges::all_of(group, ended_well);
  const Verdict verdict = co_await settle(group, done);
  if (verdict != Verdict::undone) co_return;
  for (Receipt* const receipt : group) {
    if (receipt->outcome != Outcome::done) continue;
    // Exchanges that shared the transaction are retried individually.
    const bool alone = group.size() == 1;
    receipt->outcome = alone ? Outcome::failed : Outcome::released;
    // No message is to blame for a commit that fails.
    receipt->exchange.fail(Error(alone ? ErrorKind::denied : ErrorKind::cancelled,
                                 "the Kafka transaction of the message was not committed",
                                 "the log says why"));
  }
}

async<Transactions::Verdict> Transactions::settle(const Group& group, bool done) {
  const TicketPtr ticket = ticket_of(group.front()->exchange);
  for (const Receipt* const receipt : group) tickets_.erase(receipt->exchange.transaction);
  if (!ticket) co_return Verdict::none;
  while (ticket->busy || ticket->sending > 0)
    co_await ticket->changed.wait(s_.clock, milliseconds::max());
  if (done && ticket->client && !ticket->spoilt) {
    const Verdict verdict = co_await commit(*ticket);
    co_return verdict;
  }
  co_await abort(*ticket);
  // The sends were aborted with the transaction.
  co_return ticket->has_sent() || ticket->given_up ? Verdict::undone : Verdict::none;
}

async<Transactions::Verdict> Transactions::commit(Ticket& ticket) {
  using End = TransactionalClient::End;
  if (!ticket.source || !ticket.client->has_cluster_of(*ticket.source)) {
    const End end = co_await ticket.client->commit(nullptr, nullptr);
    give_back(ticket.prefix, ticket.client);
    if (end != End::committed) co_return Verdict::undone;
    co_return ticket.source ? Verdict::none : Verdict::committed;
  }
  Subscription& source = *ticket.source;
  co_await source.hold_commits();
  const auto commits = source.window().commits_with(ticket.handles);
  End end = End::aborted;
  if (commits) {
    PartitionList offsets = source.offsets_of(*commits);
    end = co_await ticket.client->commit(&source, std::move(offsets));
  } else {
    co_await ticket.client->abort();
  }
  give_back(ticket.prefix, ticket.client);
  const bool committed = end == End::committed;
  if (committed) source.committed_by_transaction(ticket.handles, *commits);
  if (end == End::unknown) source.read_again();
  source.release_commits();
  co_return committed ? Verdict::committed : Verdict::undone;
}

async<> Transactions::close() {
  std::vector<async<>> closing;  // in parallel: each may wait for its broker
  for (auto& [prefix, pool] : pools_)
    for (const auto& client : pool.all) closing.push_back(client->close());
  co_await run_all(std::move(closing));
  while (!tasks_.empty()) co_await tasks_.wait(milliseconds(1000));
  closing.clear();
  for (Subscription* const source : std::exchange(sources_, {}))
    closing.push_back(source->close(kFarewell));
  co_await run_all(std::move(closing));
}

}  // namespace drom::kafka
