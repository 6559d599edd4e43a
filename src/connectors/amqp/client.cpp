#include "connectors/amqp/client.hpp"

#include "net/amqp/message.hpp"
#include "observe/samples.hpp"
#include "rt/real_clock.hpp"

namespace drom::jms {
namespace {

using amqp::Data;

constexpr size_t kIdleSendersMax = 128;
constexpr milliseconds kAttachTimeMin{5000};  // a broker can have to create the queue
constexpr milliseconds kFailingMax{3000};
constexpr int64_t kDeclare = 0x31;
constexpr int64_t kDischarge = 0x32;

bool is_open(const std::weak_ptr<amqp::Connection>& weak) {
  const std::shared_ptr<amqp::Connection> connection = weak.lock();
  return connection && !connection->failure();
}

struct Clients {
  std::map<std::string, std::weak_ptr<Client>> shared;
  std::map<std::string, Counts> counts;  // by the broker's first address

  void read(Samples& out) const {
    for (const auto& [broker, c] : counts)
      out.add(
          {{"broker", broker}},
          {{"drom_amqp_connections", "Open connections.",
            std::ranges::count_if(c.connections, is_open)},
           {"drom_amqp_connects_total", "Connections that were opened.", c.connects},
           {"drom_amqp_connect_failures_total", "Failed attempts to connect.", c.connect_failures},
           {"drom_amqp_retried_total", "Failed messages that come again.", c.retried},
           {"drom_amqp_rejected_total", "Messages given to the broker's dead letters.", c.rejected},
           {"drom_amqp_expired_total", "Messages that expired before they started.", c.expired},
           {"drom_amqp_commits_total", "Committed transactions.", c.commits},
           {"drom_amqp_rollbacks_total", "Transactions that could not commit.", c.rollbacks}});
  }
};

bool is_temporary(const Destination& destination) {
  return destination.kind >= Destination::Kind::temporary_queue && !destination.verbatim;
}

std::string key_of(const Destination& to, const PeerTraits& peer) {
  return static_cast<char>(to.kind) + address_of(to, peer);
}

}  // namespace

async<Turns::Turn> Turns::take() {
  const uint64_t before = failures_;
  if (gate_->waiting() > 0 || !gate_->try_enter()) {
    const bool entered = co_await gate_->enter(milliseconds::max());
    if (!entered) co_return Error(ErrorKind::cancelled, "stopped while waiting for the broker");
  }
  auto permit = std::make_unique<Gate::Permit>(gate_);
  if (failures_ != before) co_return error_;
  co_return std::move(permit);
}

Error Turns::fail(Error error) {
  ++failures_;
  error_ = error;
  return error;
}

async<Result<void>> accepted(LinkPtr link, amqp::Ticket ticket, milliseconds& patience) {
  const Result<amqp::State> state = co_await link->outcome(std::move(ticket), patience);
  if (state) co_return amqp::check_accepted(*state, link->remote().address);
  Error error = state.error();
  if (error.kind == ErrorKind::timeout) patience = milliseconds(0);
  // A link that ends because of one message takes the others with it.
  if (error.kind == ErrorKind::rejected) error.kind = ErrorKind::transient;
  co_return error;
}

Session::Session(std::shared_ptr<amqp::Connection> connection, const Broker& broker, Clock& clock,
                 Counts& counts)
    : connection_(std::move(connection)),
      peer_(broker.preset.value_or(traits_of(connection_->peer()))),
      clock_(clock),
      counts_(counts),
      attaches_(clock),
      transactions_(clock) {
  if (!broker.queue_prefix.empty()) peer_.queue_prefix = broker.queue_prefix;
  if (!broker.topic_prefix.empty()) peer_.topic_prefix = broker.topic_prefix;
}

// A consumer without credit takes nothing, and is refused if the queue is missing.
async<Result<void>> Session::check_queue(Destination queue) {
  const amqp::LinkOptions options = link_to(queue, amqp::Role::receiver, peer_);
  if (peer_.checks_queues || queue.verbatim || !options.address.starts_with(peer_.queue_prefix))
    co_return Result<void>();
  const Result<LinkPtr> probe = co_await connection_->attach(options);
  if (!probe && (probe.error().type == "amqp:not-found" || probe.error().retryable()))
    co_return probe.error();
  co_return Result<void>();
}

async<Result<LinkPtr>> Session::sender(Destination to, milliseconds send_timeout) {
  Turns::Turn turn = std::unique_ptr<Gate::Permit>();
  if (peer_.names_links) turn = co_await attaches_.take();
  if (!turn) co_return turn.error();
  const std::string key = key_of(to, peer_);
  if (const auto known = senders_.find(key); known != senders_.end() && !known->second->failure())
    co_return known->second;
  const bool full = senders_.size() >= kIdleSendersMax;
  std::erase_if(senders_, [full](const auto& entry) {
    return entry.second->failure() || (full && entry.second.use_count() == 1);
  });
  const Result<void> exists = co_await check_queue(to);
  if (!exists) co_return exists.error();
  amqp::LinkOptions options = link_to(to, amqp::Role::sender, peer_);
  options.timeout = std::clamp(send_timeout, kAttachTimeMin, options.timeout);
  Result<LinkPtr> link = co_await connection_->attach(options);
  if (!link) co_return link;
  co_return senders_.emplace(key, *link).first->second;
}

async<Result<Destination>> Session::resolve(Destination named) {
  if (!is_temporary(named)) co_return named;
  if (!peer_.temporary_queues)
    co_return lacks(peer_, "temporary destinations", "use a named queue");
  const std::string key = key_of(named, peer_);
  named.name.clear();
  named.verbatim = true;
  std::erase_if(temporaries_, [](const auto& entry) { return entry.second->failure() != nullptr; });
  if (!temporaries_.contains(key)) {
    const amqp::LinkOptions options = link_to(named, amqp::Role::sender, peer_);
    const Result<LinkPtr> link = co_await connection_->attach(options);
    if (!link) co_return link.error();
    temporaries_.emplace(key, *link);
  }
  named.name = temporaries_[key]->remote().address;
  co_return named;
}

async<Result<void>> Session::prepare_transactions() {
  if (!peer_.transactions) co_return lacks_transactions(peer_);
  if (coordinator_ && !coordinator_->failure()) co_return Result<void>();
  amqp::LinkOptions options;
  options.role = amqp::Role::coordinator;
  options.capabilities = {"amqp:local-transactions"};
  options.outcomes = {"amqp:accepted:list", "amqp:rejected:list"};
  Result<LinkPtr> link = co_await connection_->attach(options);
  if (!link) {
    link.error().what = "no transactions: " + link.error().what;
    co_return link.error();
  }
  if (!coordinator_ || coordinator_->failure()) coordinator_ = *link;
  co_return Result<void>();
}

// Returns the id of a declared transaction. Closing the connection leaves no doubt about which
// messages this client still holds.
async<Result<std::string>> Session::control(Data request, milliseconds timeout) {
  const bool declares = request.items[0].number == kDeclare;
  std::string bytes;
  amqp::encode(Data::described(static_cast<int64_t>(amqp::BodyKind::value), std::move(request)),
               bytes);
  const LinkPtr link = coordinator_;
  const amqp::Ticket ticket = link->send(std::move(bytes));
  const Result<amqp::State> state = co_await link->outcome(ticket, timeout);
  if (state &&
      (declares ? !state->transaction.empty() : state->kind == amqp::State::Kind::accepted))
    co_return state->transaction;
  connection_->abort();
  if (!state) co_return state.error();
  co_return amqp::to_error(state->condition, "the broker refused the transaction",
                           ErrorKind::transient);
}

async<Result<void>> Session::commit(Work work, milliseconds timeout) {
  const Turns::Turn turn = co_await transactions_.take();
  if (!turn) co_return turn.error();
  Result<void> result = co_await prepare_transactions();
  if (!result) co_return result;
  Data fields = Data::of(amqp::Type::list, 0);
  const Data declare = Data::described(kDeclare, fields);
  const Result<std::string> id = co_await control(declare, timeout);
  if (!id) co_return id.error();

  std::vector<amqp::Ticket> tickets;
  for (Outgoing& send : work.sends) tickets.push_back(send.link->send(std::move(send.bytes), *id));
  // Artemis commits the rest of a transaction of which it has refused a part.
  milliseconds patience = timeout;
  for (size_t i = 0; i < tickets.size(); ++i) {
    const Result<void> sent = co_await accepted(work.sends[i].link, tickets[i], patience);
    if (result) result = sent;
  }
  if (result && work.source && work.source->failure()) result = *work.source->failure();
  amqp::State taken;
  taken.transaction = *id;
  if (result)
    for (const uint64_t delivery : work.taken) work.source->settle(delivery, taken);

  fields.items = {Data::binary(*id), Data::boolean(!result)};
  const Data discharge = Data::described(kDischarge, fields);
  const Result<std::string> ended = co_await control(discharge, timeout);
  if (result && !ended) result = ended.error();
  ++(result ? counts_.commits : counts_.rollbacks);
  co_return result;
}

void Session::failed(const Error& error) {
  if (!error.retryable() || error.blame == Blame::suspect || connection_->failure()) return;
  // Another node can have a queue of its own, whose messages would overtake those of a full one.
  // RabbitMQ's nodes share their queues, and refuse in the same way when they reach no leader.
  if (error.blame == Blame::nobody && !peer_.routes) return;
  const SteadyTime now = clock_.steady();
  if (!failing_since_) failing_since_ = now;
  if (now - *failing_since_ >= kFailingMax && temporaries_.empty() && listeners == 0)
    connection_->abort();
}

std::shared_ptr<Client> Client::of(const EndpointOptions& options, amqp::Role role,
                                   BuildContext& context) {
  Clients& all = shared_tally<Clients>(context);
  Broker broker = options.broker;
  amqp::ConnectOptions& connect = broker.connect;
  const bool common = role == amqp::Role::sender || is_temporary(options.destination);
  if (common) connect.container.clear();
  auto fresh =
      std::make_shared<Client>(broker, context.shard(), all.counts[broker.targets[0].place()]);
  if (!common && connect.container.empty()) return fresh;
  std::erase_if(all.shared, [](const auto& entry) { return entry.second.expired(); });
  const std::string variant =
      common ? to_string(connect.timeout) + " " + to_string(connect.idle_timeout)
             : "#" + connect.container;
  return all.shared.emplace(broker.identity() + variant, fresh).first->second.lock();
}

Client::Client(Broker broker, const Shard& shard, Counts& counts)
    : broker_(std::move(broker)),
      shard_(shard),
      real_clock_(make_real_clock(shard.io)),
      counts_(counts),
      turns_(shard.clock) {
  broker_.connect.properties.add(Data::symbol("product"), Data::string("Dromedary"));
}

async<Result<std::shared_ptr<Session>>> Client::session() {
  if (session_ && !session_->connection()->failure()) co_return session_;
  const Turns::Turn turn = co_await turns_.take();
  if (!turn) co_return turn.error();
  if (session_ && !session_->connection()->failure()) co_return session_;
  drop_session();
  Error error;
  std::string reasons;
  for (size_t tried = 0; tried < broker_.targets.size(); ++tried) {
    broker_.connect.target = broker_.targets[target_];
    const std::shared_ptr<amqp::Connection> connection =
        amqp::make_connection(shard_, broker_.connect);
    latest_ = connection;
    const Result<void> opened = co_await connection->open();
    if (opened) {
      ++counts_.connects;
      std::erase_if(counts_.connections, std::not_fn(is_open));
      counts_.connections.push_back(connection);
      session_ = std::make_shared<Session>(connection, broker_, shard_.clock, counts_);
      co_return session_;
    }
    ++counts_.connect_failures;
    if (error.kind != ErrorKind::denied) error = opened.error();
    reasons += (reasons.empty() ? "" : "; ") + opened.error().what;
    if (!latest_) break;  // interrupted
    target_ = (target_ + 1) % broker_.targets.size();
  }
  error.what = reasons;
  co_return turns_.fail(error);
}

void Client::drop_session() {
  if (session_ && session_->is_bad_node()) target_ = (target_ + 1) % broker_.targets.size();
  session_.reset();
}

async<> Client::leave() {
  if (--users_ > 0) co_return;
  const std::shared_ptr<amqp::Connection> connection = std::exchange(latest_, nullptr);
  drop_session();
  if (connection) co_await connection->close();
}

void Client::interrupt() {
  if (users_ == 1 && latest_) std::exchange(latest_, nullptr)->abort();
}

}  // namespace drom::jms
