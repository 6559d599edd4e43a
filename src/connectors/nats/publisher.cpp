// The target. A stream confirms each message. Without JetStream, an InOut exchange waits for its
// reply, and any other one until the server has the message.
#include "connectors/nats/jetstream.hpp"
#include "rt/gate.hpp"

namespace drom::nats {
namespace {

constexpr broker::BatchLimits kLimits{
    .messages = 256, .bytes = size_t{4} << 20U, .in_flight = 1024};
constexpr std::chrono::seconds kDuplicateLogPeriod{10};

// The connection of all targets with the same settings, so that `toD` needs none for each subject.
struct SharedLink {
  Server server;
  std::shared_ptr<LazyLane> lane;
  std::shared_ptr<Gate> connecting;
  std::shared_ptr<Client> client = nullptr;
  size_t users = 0;
};
struct SharedLinks : std::map<std::string, std::shared_ptr<SharedLink>> {};

struct Send final : Call {
  using Call::Call;

  void finish(Exchange& exchange) override {
    if (wants == Wants::reply) take_reply(exchange);
    if (duplicate)
      exchange.message.headers.set("nats.duplicate", true);
    else if (wants == Wants::confirmation)
      exchange.message.headers.erase("nats.duplicate");
  }

  void take_reply(Exchange& exchange) {
    const auto owner = std::make_shared<Inbound>(std::move(reply));
    const Result<Inbound::Fields> fields = owner->fields();
    if (!fields) return exchange.fail(fields.error());
    const std::string code(owner->field(kErrorCodeField).substr(0, 10));
    if (const std::string_view why = owner->field(kErrorField); !why.empty())
      return exchange.fail(Error(code.starts_with('4') ? ErrorKind::rejected : ErrorKind::transient,
                                 "the service on '" + message.subject + "' answers " + code + ": " +
                                     std::string(why.substr(0, 200))));
    exchange.message.headers.erase("Content-Type");
    read_message(*fields, Bytes(owner, owner->data()), exchange.message);
    exchange.message.answer = true;
  }

  bool duplicate = false;
};

Result<std::string> text_or(const ExpressionPtr& expression, std::string_view fallback,
                            const Exchange& exchange, Scope& scope) {
  if (!expression) return std::string(fallback);
  const Result<Value> value = expression->evaluate(exchange, scope.eval());
  if (!value) return value.error();
  std::string out = value->to_text();
  return out.empty() ? std::string(fallback) : out;
}

class NatsPublisher final : public broker::Publisher {
 public:
  NatsPublisher(Options options, const Shard& shard, std::shared_ptr<SharedLink> link)
      : o_(std::move(options)), shard_(shard), link_(std::move(link)) {}

  Result<broker::OutgoingPtr> prepare(const Exchange& exchange, Scope& scope,
                                      const broker::Identity& identity) override {
    const bool asks = exchange.pattern == ExchangePattern::in_out;
    const Call::Wants wants = o_.jetstream ? Call::Wants::confirmation
                              : asks       ? Call::Wants::reply
                                           : Call::Wants::nothing;
    auto out = std::make_shared<Send>(Outbound{o_.subject, {}, o_.reply_subject}, wants);
    if (Result<void> written = write_message(exchange.message, out->message); !written)
      return written.error();
    if (o_.jetstream) {
      Result<std::string> key = text_or(o_.key, identity.key, exchange, scope);
      const Result<std::string> id = text_or(o_.id, "", exchange, scope);
      if (!key) return key.error();
      if (!id) return id.error();
      if (!key->empty()) out->message.add(kKeyField, std::move(*key));
      out->repeatable = o_.deduplicates;
      if (o_.deduplicates)
        out->message.add(kIdField, scoped(id->empty() ? identity.id : *id) + identity.replay);
    }
    out->bytes = out->message.size();
    return broker::OutgoingPtr(std::move(out));
  }

  bool connected() const override { return ready_ && link_->client && link_->client->usable(); }

  async<Result<void>> connect() override {
    if (!std::exchange(uses_, true)) ++link_->users;
    const Result<std::shared_ptr<Client>> client = co_await shared_client();
    if (!client) co_return client.error();
    if (!o_.stream.empty()) {
      const Result<void> there = co_await ensure_stream(**client, o_.stream, o_.stream_subjects);
      if (!there) co_return there;
    }
    ready_ = uses_;
    co_return Result<void>();
  }

  async<> publish(const std::vector<broker::OutgoingPtr>& batch) override {
    Calls calls;
    calls.reserve(batch.size());
    for (const broker::OutgoingPtr& one : batch)
      calls.push_back(std::static_pointer_cast<Call>(one));
    const std::shared_ptr<Client> client = link_->client;
    co_await client->run(std::move(calls));
    if (!o_.jetstream) co_return;
    if (std::ranges::any_of(batch, is_unheard)) co_await tell_outage(*client, batch);
    std::vector<Inbound> read;
    read.reserve(batch.size());
    for (const broker::OutgoingPtr& one : batch) {
      auto& send = static_cast<Send&>(*one);
      send.duplicate = read_confirmation(send);
      read.push_back(std::move(send.reply));
      if (send.duplicate) note_duplicate();
      // The stream can have been deleted.
      if (send.failure && send.failure->retryable() && !o_.stream.empty()) ready_ = false;
    }
  }

  void close() override {
    ready_ = false;
    if (std::exchange(uses_, false) && --link_->users == 0 && link_->client) link_->client->close();
  }

 private:
  static bool is_unheard(const broker::OutgoingPtr& one) {
    return one->failure && one->failure->type == kNoResponders;
  }

  // To a publisher, a stream without a leader looks like a missing one.
  async<> tell_outage(Client& client, const std::vector<broker::OutgoingPtr>& batch) {
    const Result<std::string> stream = co_await find_stream(client, o_.subject);
    if (!stream && stream.error().type == kNotFound) co_return;
    client.avoid();
    if (!stream && stream.error().kind == ErrorKind::denied) co_return;  // the user may not ask
    const Error why = stream ? Error(ErrorKind::not_connected,
                                     "the stream " + *stream + " has no leader", kQuorumHint)
                             : stream.error();
    for (const broker::OutgoingPtr& one : batch)
      if (is_unheard(one)) one->failure = why;
  }

  // An id counts for the whole stream, and one event can go to several of its subjects.
  std::string scoped(std::string_view id) const {
    std::string out;
    out.reserve(o_.subject.size() + 1 + id.size());
    out.append(o_.subject).append(":").append(id);
    return out;
  }

  async<Result<std::shared_ptr<Client>>> shared_client() {
    const Gate::Permit turn = co_await link_->connecting->acquire();
    if (link_->client && link_->client->usable()) co_return link_->client;
    if (!uses_) co_return Error(ErrorKind::cancelled, "the route has stopped");
    const auto client = std::make_shared<Client>(shard_, link_->server, link_->lane);
    link_->client = client;
    const Result<void> connected = co_await client->connect();
    if (!connected) co_return connected.error();
    co_return client;
  }

  // After a crash this is as it should be. Only an existing table cannot number its replays.
  void note_duplicate() {
    const SteadyTime now = shard_.clock.steady();
    if (logged_ && now < *logged_ + kDuplicateLogPeriod) return;
    logged_ = now;
    shard_.log.info("nats",
                    o_.uri +
                        ": the stream has dropped a message as a duplicate; a replay "
                        "from an existing table reaches it only after its duplicate window");
  }

  Options o_;
  Shard shard_;
  std::shared_ptr<SharedLink> link_;
  bool uses_ = false;  // counted in link_->users
  bool ready_ = false;
  std::optional<SteadyTime> logged_;
};

}  // namespace

Result<std::unique_ptr<Producer>> make_publisher(const Options& options, BuildContext& context) {
  auto& links = context.shared<SharedLinks>([] { return std::make_shared<SharedLinks>(); });
  std::shared_ptr<SharedLink>& link = links[options.server.id()];
  if (!link)
    link = std::make_shared<SharedLink>(SharedLink{options.server,
                                                   std::make_shared<LazyLane>(context.io()),
                                                   std::make_shared<Gate>(context.clock())});
  const envelope::Parts holds = (options.jetstream ? envelope::kKey | envelope::kBinaryKey : 0) |
                                envelope::kRepeatedHeader | envelope::kEmptyHeader;
  return broker::make_target(
      {.uri = options.uri,
       .scope = "nats:" + options.subject,
       .limits = kLimits,
       .waits_for_commit = options.transacted,
       .asks = options.jetstream              ? SendTraits::Asks::no
               : options.server.names_timeout ? SendTraits::Asks::yes
                                              : SendTraits::Asks::assumed,
       .id_header = kIdField,
       .holds = options.keeps_envelope ? holds : ~envelope::Parts(),
       .publisher = std::make_shared<NatsPublisher>(options, context.shard(), link)},
      context);
}

}  // namespace drom::nats
