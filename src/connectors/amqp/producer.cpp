#include "connectors/amqp/client.hpp"
#include "connectors/amqp/mapping.hpp"
#include "model/attachment.hpp"
#include "net/amqp/requests.hpp"
#include "rt/outside.hpp"
#include "rt/run_all.hpp"
#include "spi/capabilities.hpp"

namespace drom::jms {
namespace {

using amqp::WireMessage;
using RequestsPtr = std::shared_ptr<amqp::Requests>;

constexpr size_t kTransactionBytesMax = size_t{256} << 20;
constexpr milliseconds kRequestTimeMax = std::chrono::hours(24);

std::string selector_for(const std::string& id) {
  std::string out = "JMSCorrelationID = '";
  for (const char c : id) out.append(c == '\'' ? 2 : 1, c);
  return out + "'";
}

class AmqpProducer final : public Producer, public KeptForm {
 public:
  AmqpProducer(const EndpointOptions& options, BuildContext& context)
      : options_(options),
        identity_(options.broker.identity()),
        shard_(context.shard()),
        client_(Client::of(options, amqp::Role::sender, context)),
        turns_(shard_.clock) {}

  bool pipelines() const override { return true; }
  bool defers_in_transaction() const override { return options_.joins; }
  SendTraits traits() const override {
    if (options_.reply.disabled) return {};
    return {options_.reply.names_timeout ? SendTraits::Asks::yes : SendTraits::Asks::unsure};
  }
  void prepare_to_keep(Message& message) const override { to_kept_form(message); }

  async<Result<void>> open() override {
    if (!std::exchange(joined_, true)) client_->join();
    if (!options_.must_connect) co_return Result<void>();
    const Result<Way> way = co_await find_way(nullptr);
    if (!way) co_return Error(ErrorKind::config, way.error().what, way.error().hint);
    co_return Result<void>();
  }

  async<> close() override {
    requests_.reset();
    link_.reset();
    if (std::exchange(joined_, false)) co_await client_->leave();
  }

  async<> run(Batch& batch, Scope& scope) override {
    // A temporary destination belongs to the connection of the targets.
    const bool joins =
        options_.joins && options_.destination.kind < Destination::Kind::temporary_queue;
    std::vector<Exchange*> plain;
    std::vector<async<>> works;
    for (Exchange& exchange : batch) {
      if (Result<void> kept = check_losses(exchange, options_.mapping, scope.eval()); !kept) {
        exchange.fail(std::move(kept.error()));
        continue;
      }
      const std::shared_ptr<Transaction> open = attached<Transaction>(exchange);
      if (exchange.pattern == ExchangePattern::in_out && !options_.reply.disabled)
        works.push_back(request(exchange));
      else if (joins && open && open->session && *open->broker == identity_)
        co_await enlist(exchange, open);
      else
        plain.push_back(&exchange);
    }
    if (!plain.empty()) co_await send(plain);
    if (!works.empty()) co_await run_all(std::move(works));
  }

 private:
  struct Way {
    std::shared_ptr<Session> session;
    Destination to;
    LinkPtr link;
    std::unique_ptr<Gate::Permit> turn;  // keeps later calls behind this one
  };

  async<Result<Way>> find_way(std::shared_ptr<Session> session) {
    Turns::Turn turn = co_await turns_.take();
    if (!turn) co_return turn.error();
    if (!session) {
      const Result<std::shared_ptr<Session>> own = co_await client_->session();
      if (!own) co_return turns_.fail(own.error());
      session = *own;
    }
    const Result<Destination> to = co_await session->resolve(options_.destination);
    if (!to) co_return turns_.fail(to.error());
    const Result<LinkPtr> link = co_await session->sender(*to, options_.broker.send_timeout);
    if (!link) session->failed(link.error());
    if (!link) co_return turns_.fail(link.error());
    link_ = *link;
    Way out{session, *to, link_, std::move(*turn)};
    co_return std::move(out);
  }

  // Fails the exchange if it cannot be encoded.
  std::optional<std::string> encode(Exchange& exchange, const Way& way) const {
    const PeerTraits& peer = way.session->peer();
    Result<WireMessage> wire =
        to_wire(exchange, way.to, options_.mapping, peer, client_->in_real_time());
    if (!wire) {
      exchange.fail(std::move(wire.error()));
      return std::nullopt;
    }
    if (options_.mapping.preserve_qos && !options_.reply.disabled) {
      std::optional<Destination> to = options_.reply.to;
      if (const Value* const header = own_header(exchange, "JMSReplyTo")) {
        const std::string name = header->to_text();
        to = read_destination(name, Destination::Kind::queue);
        if (to->kind >= Destination::Kind::temporary_queue) to = Destination{to->kind, name, true};
      }
      if (to) set_reply_to(*to, peer, *wire);
    }
    Headers& headers = exchange.message.headers;
    headers.set("CamelJMSDestinationProduced", options_.destination.name);
    if (options_.report_message_id) headers.set("JMSMessageID", wire->message_id.bytes);
    return amqp::encode(*wire);
  }

  async<> send(const std::vector<Exchange*>& exchanges) {
    Result<Way> way = co_await find_way(nullptr);
    milliseconds patience = options_.broker.send_timeout;
    std::vector<std::pair<Exchange*, amqp::Ticket>> sent;
    for (Exchange* const exchange : exchanges) {
      if (!way) exchange->fail(way.error());
      std::optional<std::string> bytes = way ? encode(*exchange, *way) : std::nullopt;
      if (!bytes) continue;
      if (!options_.transacted) {
        sent.emplace_back(exchange, way->link->send(std::move(*bytes)));
        continue;
      }
      Session::Work work;
      work.sends.push_back({way->link, std::move(*bytes)});
      const Result<void> done = co_await way->session->commit(std::move(work), patience);
      conclude(*exchange, done, *way->session);
      if (!done && done.error().kind == ErrorKind::timeout) way = turns_.fail(done.error());
    }
    if (way) way->turn.reset();
    for (const auto& one : sent) {
      Result<void> done;
      if (!one.second->state || one.second->state->kind != amqp::State::Kind::accepted)
        done = co_await accepted(way->link, one.second, patience);
      conclude(*one.first, done, *way->session);
    }
  }

  static void conclude(Exchange& exchange, const Result<void>& sent, Session& session) {
    if (sent) return session.worked();
    session.failed(sent.error());
    exchange.fail(sent.error());
  }

  async<> enlist(Exchange& exchange, std::shared_ptr<Transaction> open) {
    const Result<Way> way = co_await find_way(open->session);
    if (!way) co_return exchange.fail(way.error());
    if (!open->session)
      co_return exchange.fail(
          Error(ErrorKind::cancelled, "the transaction has ended before this send"));
    std::optional<std::string> bytes = encode(exchange, *way);
    if (!bytes) co_return;
    if (open->bytes + bytes->size() > kTransactionBytesMax)
      co_return exchange.fail(Error(ErrorKind::data, "the sends of one transaction exceed 256 MiB",
                                    "write transacted=false at the target"));
    open->bytes += bytes->size();
    open->sends.push_back({way->link, std::move(*bytes)});
  }

  // On a named queue each request selects its own reply, so that others can use the queue too.
  async<Result<RequestsPtr>> requests_for(const Way& way, const Destination& back,
                                          const std::string& id) {
    if (requests_ && !requests_->failure()) co_return requests_;
    requests_.reset();
    const PeerTraits& peer = way.session->peer();
    amqp::LinkOptions in = link_to(back, amqp::Role::receiver, peer);
    in.message_bytes_max = options_.message_bytes_max;
    if (in.dynamic && !peer.temporary_queues)
      co_return lacks(
          peer, "temporary queues for replies",
          "write replyTo and replyToType=Exclusive, or `pattern: InOnly` if no reply is expected");
    const bool selects = !in.dynamic && peer.selectors;
    if (!in.dynamic && !selects && !options_.reply.exclusive)
      co_return lacks(peer, "selectors to share replyTo",
                      "leave out replyTo, or write replyToType=Exclusive");
    if (selects) select(selector_for(id), in);
    Result<RequestsPtr> made =
        co_await amqp::Requests::attach(shard_, way.session->connection(), way.link, in);
    if (made) (*made)->expect_ids_of(peer.native_id_bytes);
    if (made && !selects) requests_ = *made;
    co_return made;
  }

  Result<milliseconds> request_timeout(const Exchange& exchange) const {
    const Value* const header = own_header(exchange, "CamelJmsRequestTimeout");
    if (!header) return options_.reply.timeout;
    Result<milliseconds> read = parse_duration(header->to_text());
    if (read && read->count() > 0 && *read <= kRequestTimeMax) return read;
    return Error(ErrorKind::data, "CamelJmsRequestTimeout is no duration from 1ms to 24h");
  }

  async<> request(Exchange& exchange) {
    const Result<milliseconds> timeout = request_timeout(exchange);
    if (!timeout) co_return exchange.fail(timeout.error());
    Result<Way> way = co_await find_way(nullptr);
    if (!way) co_return exchange.fail(way.error());
    MappingOptions mapping = options_.mapping;
    if (mapping.time_to_live.count() <= 0) mapping.time_to_live = *timeout;
    Result<WireMessage> wire =
        to_wire(exchange, way->to, mapping, way->session->peer(), client_->in_real_time());
    if (!wire) co_return exchange.fail(wire.error());
    const std::string given = id_text(wire->correlation_id);
    // With both ids equal, it does not matter which of them the other side returns.
    wire->message_id = amqp::Data::string("ID:" + shard_.rng.uuid());
    if (given.empty() || options_.reply.by_message_id) wire->correlation_id = wire->message_id;
    const Destination temporary{Destination::Kind::temporary_queue, "", true};
    const Destination back = options_.reply.to.value_or(temporary);
    set_reply_to(back, way->session->peer(), *wire);
    const std::string id = id_text(wire->correlation_id);
    const Result<RequestsPtr> requests = co_await requests_for(*way, back, id);
    if (!requests) co_return exchange.fail(turns_.fail(requests.error()));
    way->turn.reset();

    const Counted waiting(way->session->listeners);
    Result<WireMessage> reply = co_await (*requests)->call(std::move(*wire), *timeout);
    if (!reply && reply.error().kind == ErrorKind::timeout && reply.error().hint.empty()) {
      reply.error().type = "org.apache.camel.ExchangeTimedOutException";
      reply.error().hint = "raise requestTimeout; if no reply is expected, set `pattern: InOnly`";
    }
    if (!reply) co_return exchange.fail(reply.error());
    way->session->worked();
    Result<Message> message = from_wire(*reply, reply->to, mapping);
    if (!message) co_return exchange.fail(message.error());
    if (!given.empty()) message->headers.set("JMSCorrelationID", given);
    message->answer = true;
    exchange.message = std::move(*message);
  }

  EndpointOptions options_;
  std::string identity_;
  Shard shard_;
  std::shared_ptr<Client> client_;
  Turns turns_;
  LinkPtr link_;  // the session keeps a link that is in use
  RequestsPtr requests_;
  bool joined_ = false;
};

}  // namespace

std::unique_ptr<Producer> make_producer(const EndpointOptions& options, BuildContext& context) {
  return std::make_unique<AmqpProducer>(options, context);
}

}  // namespace drom::jms
