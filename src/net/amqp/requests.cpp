#include "net/amqp/requests.hpp"

#include <boost/asio/io_context.hpp>

#include "rt/outside.hpp"
#include "rt/real_clock.hpp"

namespace drom::amqp {
namespace {

constexpr size_t kCredit = 100;

}  // namespace

// Is listed for as long as its coroutine lives.
struct Requests::Call {
  Call(Requests& owner, const std::string& id)
      : calls(owner.calls_),
        place(calls.emplace(id, this).first),
        alarm(owner.clock_->make_alarm()) {}
  Call(const Call&) = delete;
  Call& operator=(const Call&) = delete;
  ~Call() { calls.erase(place); }

  std::map<std::string, Call*>& calls;
  std::map<std::string, Call*>::iterator place;
  std::unique_ptr<Alarm> alarm;
  std::optional<WireMessage> reply;
};

Requests::Requests(const Shard& shard) : shard_(shard), clock_(make_real_clock(shard.io)) {}

async<Result<std::shared_ptr<Requests>>> Requests::attach(Shard shard,
                                                          std::shared_ptr<Connection> connection,
                                                          LinkOptions requests,
                                                          LinkOptions replies) {
  auto out = std::make_shared<Requests>(shard);
  requests.role = Role::sender;
  replies.role = Role::receiver;
  replies.on_change = [self = out.get()] { self->dispatch(); };
  Result<std::shared_ptr<Link>> sender = co_await connection->attach(requests);
  if (!sender) co_return sender.error();
  Result<std::shared_ptr<Link>> receiver = co_await connection->attach(replies);
  if (!receiver) co_return receiver.error();
  out->sender_ = std::move(*sender);
  out->receiver_ = std::move(*receiver);
  out->reply_to_ = replies.dynamic ? out->receiver_->remote().address : replies.address;
  if (!replies.local_address.empty()) out->reply_to_ = replies.local_address;
  out->receiver_->flow(kCredit);
  co_return out;
}

const Error* Requests::failure() const {
  return sender_->failure() ? sender_->failure() : receiver_->failure();
}

void Requests::dispatch() {
  if (!receiver_) return;
  while (const std::optional<Delivery> delivery = receiver_->take()) {
    receiver_->settle(delivery->id, State());
    receiver_->flow(1);
    Result<WireMessage> reply = decode_message(delivery->bytes);
    const auto found =
        reply ? calls_.find(to_value(reply->correlation_id).to_text()) : calls_.end();
    if (found == calls_.end()) {
      shard_.log.warn(
          "amqp", "dropped a reply on '" + reply_to_ +
                      "': " + (delivery->oversize ? "it is too large" : "no request awaits it"));
    } else if (!found->second->reply) {
      found->second->reply = std::move(*reply);
      found->second->alarm->ring();
    }
  }
  if (receiver_->failure())
    for (const auto& [id, waiting] : calls_) waiting->alarm->ring();
}

async<Result<WireMessage>> Requests::call(WireMessage request, milliseconds timeout) {
  if (failure()) co_return *failure();
  if (request.message_id.is_null()) request.message_id = Data::string(shard_.rng.uuid());
  request.reply_to = reply_to_;
  const std::string id =
      to_value(request.correlation_id.is_null() ? request.message_id : request.correlation_id)
          .to_text();
  if (calls_.contains(id))
    co_return Error(ErrorKind::transient,
                    "another request with this correlation id awaits its reply",
                    "give each request its own correlation id, or none");
  Call waiting(*this, id);
  const SteadyTime end = clock_->steady() + timeout;
  const Ticket ticket = sender_->send(encode(request));
  const Result<State> state = co_await sender_->outcome(ticket, timeout);
  if (waiting.reply) co_return std::move(*waiting.reply);
  if (!state) co_return state.error();
  const Result<void> accepted = check_accepted(*state, sender_->remote().address);
  if (!accepted) co_return accepted.error();
  const Counted awaited(Outside::of(shard_.io).answers);
  const auto left = std::chrono::ceil<milliseconds>(end - clock_->steady());
  co_await waiting.alarm->wait(left);
  if (waiting.reply) co_return std::move(*waiting.reply);
  if (failure()) co_return *failure();
  co_return Error(ErrorKind::timeout,
                  "no reply from '" + sender_->remote().address + "' within " + to_string(timeout));
}

}  // namespace drom::amqp
