#include "connectors/nats/client.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>

#include "base/to_number.hpp"
#include "connectors/nats/wire.hpp"
#include "model/spare_headers.hpp"
#include "net/stream/public_address.hpp"
#include "rt/outside.hpp"

namespace drom::nats {
namespace {

// The server tells of a refused subject outside any reply, so a call that waits looks for it.
constexpr milliseconds kRefusalPeriod{500};
constexpr milliseconds kPingTimeout{5000};
constexpr milliseconds kDrainTimeout{1000};
constexpr milliseconds kRepeatPeriod{2000};
// A cluster elects a leader within 9 s. A server that is silent for longer can be cut off from it.
constexpr milliseconds kElectionTime{10'000};
constexpr size_t kUrgentMax = 16;  // larger batches want throughput, not a short delay

Error refused(const std::string& words) {
  return Error(ErrorKind::denied, "NATS says: " + words,
               "add the subject to the user's permissions");
}

}  // namespace

// The calls of one run(). It is known to the client while it lives.
struct Client::Flight {
  Flight(Client& owner, Calls all)
      : client(owner), first(owner.next_number_), waiting(std::move(all)) {
    client.next_number_ += waiting.size() + 1;
    client.flights_[first] = this;
  }
  ~Flight() { client.flights_.erase(first); }
  Flight(const Flight&) = delete;
  Flight& operator=(const Flight&) = delete;

  bool asks_jetstream() const {
    return std::ranges::any_of(waiting,
                               [](const CallPtr& call) { return call && call->asks_jetstream(); });
  }
  void finish(CallPtr& call) {
    call.reset();
    if (--left == 0) alarm->ring();
  }
  void fail(CallPtr& call, const Error& why) {
    call->failure = why;
    finish(call);
  }
  void fail_all(const Error& why) {
    for (CallPtr& call : waiting)
      if (call) fail(call, why);
  }

  Client& client;
  uint64_t first;
  Calls waiting;  // null: finished
  size_t left = waiting.size();
  std::unique_ptr<Alarm> alarm = client.shard_.clock.make_alarm();
};

Client::Client(const Shard& shard, Server server, std::shared_ptr<LazyLane> lane)
    : shard_(shard), server_(std::move(server)), lane_(std::move(lane)) {}

async<Result<void>> Client::connect() {
  if (failure_) co_return *failure_;
  inbox_ = "_INBOX." + shard_.rng.uuid() + ".";
  wire_ = std::make_shared<Wire>(inbox_, [&io = shard_.io, weak = weak_from_this()] {
    boost::asio::post(io, [weak] {
      if (const std::shared_ptr<Client> self = weak.lock()) self->take();
    });
  });
  const size_t count = server_.addresses.size();
  size_t start = server_.shuffles ? shard_.rng.next() % count : 0;
  if (const auto avoided = std::exchange(*server_.avoided, std::nullopt)) start = *avoided + 1;
  Result<void> out;
  for (size_t i = 0; i < count; ++i) {
    address_ = (start + i) % count;
    Result<void> tried = co_await connect_to(server_.addresses[address_]);
    if (failure_) co_return *failure_;
    if (tried) co_return tried;
    // A refused login says more than a server that is away.
    if (out || out.error().kind != ErrorKind::denied) out = std::move(tried);
  }
  co_return out;
}

async<Result<void>> Client::connect_to(Address address) {
  const credentials::Login login = server_.login.at(address.host, address.port);
  for (bool again = true;; again = false) {
    const Result<credentials::Credential> who = co_await login.get();
    if (!who) co_return who.error();
    if (failure_) co_return *failure_;
    credentials::LoginRequest request{address.place(), who->user, who->secret};
    request.timeout = server_.connect_timeout;
    Result<credentials::LoginAttempt> attempt = co_await who->guard.begin(request);
    if (failure_) co_return *failure_;
    const auto work = [&]() -> Result<size_t> {
      if (!attempt) return attempt.error();
      if (!server_.names_protocol && !who->secret.empty())
        if (Result<void> allowed = http::allow_plain_password(address.host); !allowed)
          return allowed.error();
      // A login can be right as it is written, with a % in it.
      const credentials::Credential decoded = server_.decoded(*who);
      Result<size_t> out = wire_->connect(server_, address, decoded);
      if (out || out.error().kind != ErrorKind::denied || decoded.same_as(*who)) return out;
      return wire_->connect(server_, address, *who);
    };
    const Result<size_t> payload_max = co_await lane_->get().call(work);
    if (payload_max) {
      attempt->accepted();
      payload_max_ = *payload_max;
      connected_ = true;
      co_return Result<void>();
    }
    const Error& error = payload_max.error();
    if (attempt && error.reason == ErrorReason::wrong_login) attempt->refused(error);
    if (error.kind != ErrorKind::denied || !again) co_return error;
    const bool replaced = co_await login.replace(*who);
    if (!replaced) co_return error;
  }
}

void Client::avoid() {
  if (server_.addresses.size() > 1 && !std::exchange(spent_, true)) *server_.avoided = address_;
}

void Client::close() { end(Error(ErrorKind::not_connected, "the connection to NATS is closed")); }

void Client::end(Error why) {
  if (failure_) return;
  failure_ = std::move(why);
  if (wire_) {
    wire_->mute();
    lane_->get().push([wire = wire_] { wire->close(); });
  }
  for (const auto& [first, flight] : flights_) flight->fail_all(*failure_);
  if (on_closed) on_closed();
}

void Client::take() {
  Wire::News news = wire_->take();
  for (Inbound& reply : news.replies) take_reply(std::move(reply));
  if (!news.messages.empty() && on_messages) on_messages(news.messages);
  if (news.end) end(std::move(*news.end));
}

void Client::take_reply(Inbound reply) {
  const std::string_view subject = reply.subject();
  uint64_t number = 0;
  if (!to_number(subject.substr(subject.rfind('.') + 1), number)) return;
  answered_ = std::max(answered_, number);
  heard_ = shard_.clock.steady();
  const auto after = flights_.upper_bound(number);
  if (after == flights_.begin()) return;
  Flight& flight = *std::prev(after)->second;
  if (number - flight.first >= flight.waiting.size()) return;
  CallPtr& call = flight.waiting[number - flight.first];
  if (!call) return;
  if (reply.status() == 503) {
    Error error(ErrorKind::transient, "nobody answers on '" + call->message.subject + "'",
                "start a subscriber, or write `pattern: InOnly` if no reply is expected");
    error.type = kNoResponders;
    error.blame = Blame::nobody;
    return flight.fail(call, error);
  }
  const std::string_view data = reply.data();
  if (call->wants == Call::Wants::confirmation && !data.starts_with(R"({"stream":)") &&
      !data.starts_with(R"({"error":{)"))
    return;
  // The first copy can still be confirmed.
  if (call->repeated && is_unstored_duplicate(data)) return;
  call->reply = std::move(reply);
  flight.finish(call);
}

async<Result<void>> Client::listen(std::string subject, std::string group) {
  if (failure_) co_return *failure_;
  const auto work = [&] { return wire_->listen(subject, group); };
  const Result<void> subscribed = co_await lane_->get().call(work);
  if (!subscribed) co_return subscribed;
  co_return co_await ping();
}

async<Result<void>> Client::ping() {
  const Result<std::string> refusal = co_await ask_for_refusal(true);
  if (!refusal) co_return refusal.error();
  if (!refusal->empty()) co_return refused(*refusal);
  co_return Result<void>();
}

async<bool> Client::answers() {
  const auto work = [&] { return wire_->answers(milliseconds(1000)); };
  co_return co_await lane_->get().call(work);
}

async<> Client::stop_listening() {
  if (!connected_ || failure_) co_return;
  const auto work = [&] { wire_->drain(kDrainTimeout); };
  co_await lane_->get().call(work);
  take();
}

async<Result<std::string>> Client::ask_for_refusal(bool pings) {
  if (failure_) co_return *failure_;
  const milliseconds timeout = std::min(server_.timeout, kPingTimeout);
  const auto work = [&]() -> Result<std::string> {
    const Result<void> answered = pings ? wire_->ping(timeout) : Result<void>();
    if (!answered) return answered.error();
    return wire_->refusal();
  };
  Result<std::string> out = co_await lane_->get().call(work);
  take();
  if (!out) {
    avoid();
    end(out.error());
  }
  if (out && !out->empty()) spent_ = true;
  co_return out;
}

void Client::write(Calls calls, uint64_t first, bool ping_follows) {
  const bool urgent = !ping_follows && calls.size() <= kUrgentMax;
  const uint64_t turn = urgent ? wire_->next_turn() : 0;
  lane_->get().push([wire = wire_, calls = std::move(calls), first, turn] {
    wire->write(calls, first);
    if (turn != 0) wire->hurry(turn);
  });
}

void Client::send(Calls calls) {
  std::erase_if(calls, [&](const CallPtr& call) { return !fits(*call); });
  if (!failure_ && !calls.empty()) write(std::move(calls), 0, false);
}

void Client::send(Answers answers) {
  if (failure_ || answers.subjects.empty()) return;
  lane_->get().push([wire = wire_, answers = std::move(answers)] { wire->write(answers); });
}

// The server would end the connection over a message that is too large.
bool Client::fits(Call& call) const {
  shed_spare_headers(call.message.fields, &std::pair<std::string, std::string>::first,
                     [&] { return call.message.size() <= payload_max_; });
  const size_t size = call.message.size();
  if (size <= payload_max_) return true;
  call.failure = Error(ErrorKind::data,
                       "the message has " + std::to_string(size) + " bytes with its headers, and " +
                           "the server takes " + std::to_string(payload_max_),
                       "raise max_payload of the server, or use claimCheck");
  return false;
}

async<> Client::run(Calls calls) {
  Flight flight(*this, std::move(calls));
  if (failure_) co_return flight.fail_all(*failure_);
  if (!connected_)
    co_return flight.fail_all(Error(ErrorKind::not_connected, "there is no connection to NATS"));
  for (CallPtr& call : flight.waiting)
    if (!fits(*call)) flight.finish(call);
  if (flight.left == 0) co_return;
  const auto is_plain = [](const CallPtr& call) {
    return call && call->wants == Call::Wants::nothing;
  };
  const bool pings = std::ranges::any_of(flight.waiting, is_plain);
  write(flight.waiting, flight.first, pings);
  if (pings) {
    co_await examine(flight, true);
    for (CallPtr& call : flight.waiting)
      if (is_plain(call)) flight.finish(call);
  }

  const Counted awaited(Outside::of(shard_.io).answers);
  const SteadyTime began = shard_.clock.steady();
  SteadyTime revive_at = began + kRepeatPeriod;
  while (flight.left > 0) {
    const auto rest =
        std::chrono::ceil<milliseconds>(began + server_.timeout - shard_.clock.steady());
    if (rest <= milliseconds(0)) break;
    if (shard_.clock.steady() >= revive_at && is_stalled(flight)) {
      co_await revive(flight, began);
      revive_at = shard_.clock.steady() + kRepeatPeriod;
      continue;
    }
    const bool rung = co_await flight.alarm->wait(std::min(rest, kRefusalPeriod));
    if (!rung) co_await examine(flight, false);
  }
  if (flight.left == 0) co_return;
  co_await examine(flight, true);
  Error late(ErrorKind::timeout,
             "no answer within " + std::to_string(server_.timeout.count()) + " ms",
             "see requestTimeout");
  if (flight.asks_jetstream()) {
    late.blame = Blame::nobody;
    avoid();
  }
  flight.fail_all(late);
}

// A server that is only slow keeps answering, and does so in order.
bool Client::is_stalled(const Flight& flight) const {
  return flight.asks_jetstream() && (shard_.clock.steady() >= heard_ + kRepeatPeriod ||
                                     answered_ >= flight.first + flight.waiting.size());
}

async<> Client::revive(Flight& flight, SteadyTime began) {
  if (server_.addresses.size() > 1) {
    if (shard_.clock.steady() >= began + std::max(kElectionTime, server_.timeout / 2)) {
      avoid();
      co_return flight.fail_all(
          Error(ErrorKind::not_connected,
                "JetStream does not answer at " + server_.addresses[address_].place(),
                std::string(kQuorumHint) + ", or raise requestTimeout"));
    }
    co_await examine(flight, true);
  }
  if (flight.left == 0) co_return;
  Calls again = flight.waiting;
  for (CallPtr& call : again) {
    if (call && call->repeatable)
      call->repeated = true;
    else
      call.reset();
  }
  write(std::move(again), flight.first, false);
}

// Fails the calls that the server has refused. A ping tells a dead connection from a slow receiver.
async<> Client::examine(Flight& flight, bool pings) {
  const Result<std::string> refusal = co_await ask_for_refusal(pings);
  if (!refusal || refusal->empty()) co_return;
  const bool gets_no_replies = refusal->contains("for Subscription");
  for (CallPtr& call : flight.waiting)
    if (call && ((gets_no_replies && call->wants != Call::Wants::nothing) ||
                 refusal->contains('"' + call->message.subject + '"')))
      flight.fail(call, refused(*refusal));
}

async<Result<Inbound>> Client::request(std::string subject, std::string body, Sends sends) {
  const auto call = std::make_shared<Call>(Outbound{std::move(subject), Value(std::move(body))},
                                           Call::Wants::leader);
  call->repeatable = sends == Sends::repeatedly;
  Calls calls(1, call);
  co_await run(std::move(calls));
  if (call->failure) co_return *call->failure;
  co_return std::move(call->reply);
}

}  // namespace drom::nats
