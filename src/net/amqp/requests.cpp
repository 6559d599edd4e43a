#include "net/amqp/requests.hpp"

#include <boost/asio/io_context.hpp>

#include "rt/outside.hpp"
#include "rt/real_clock.hpp"

namespace drom::amqp {
namespace {

constexpr size_t kCredit = 100;
constexpr size_t kUnansweredMax = 4096;

}  // namespace

// Is listed for as long as its coroutine lives.
struct Requests::Call {
  Call(Requests& requests, const std::string& text, std::string raw)
      : owner(requests),
        id(std::move(raw)),
        place(owner.calls_.emplace(text, this).first),
        fitted_place(owner.by_fitted_id_.emplace(owner.fitted(id), this)),
        alarm(owner.clock_->make_alarm()) {}
  Call(const Call&) = delete;
  Call& operator=(const Call&) = delete;
  ~Call() {
    if (!reply && owner.id_bytes_ > 0) {
      if (owner.unanswered_.size() >= kUnansweredMax) owner.unanswered_.clear();
      std::string& known = owner.unanswered_.try_emplace(fitted_place->first, id).first->second;
      if (known != id) known.clear();
    }
    owner.calls_.erase(place);
    owner.by_fitted_id_.erase(fitted_place);
  }

  Requests& owner;
  std::string id;
  std::map<std::string, Call*>::iterator place;
  std::multimap<std::string, Call*>::iterator fitted_place;
  std::unique_ptr<Alarm> alarm;
  std::optional<WireMessage> reply;
};

Requests::Requests(const Shard& shard) : shard_(shard), clock_(make_real_clock(shard.io)) {}

async<Result<std::shared_ptr<Requests>>> Requests::attach(Shard shard,
                                                          std::shared_ptr<Connection> connection,
                                                          LinkOptions requests,
                                                          LinkOptions replies) {
  requests.role = Role::sender;
  const Result<std::shared_ptr<Link>> sender = co_await connection->attach(requests);
  if (!sender) co_return sender.error();
  co_return co_await attach(shard, connection, *sender, replies);
}

async<Result<std::shared_ptr<Requests>>> Requests::attach(Shard shard,
                                                          std::shared_ptr<Connection> connection,
                                                          std::shared_ptr<Link> requests,
                                                          LinkOptions replies) {
  auto out = std::make_shared<Requests>(shard);
  replies.role = Role::receiver;
  replies.on_change = [self = out.get()] { self->dispatch(); };
  Result<std::shared_ptr<Link>> receiver = co_await connection->attach(replies);
  if (!receiver) co_return receiver.error();
  out->sender_ = std::move(requests);
  out->receiver_ = std::move(*receiver);
  out->reply_to_ = replies.dynamic ? out->receiver_->remote().address : replies.address;
  if (!replies.local_address.empty()) out->reply_to_ = replies.local_address;
  out->receiver_->flow(kCredit);
  co_return out;
}

const Error* Requests::failure() const {
  return sender_->failure() ? sender_->failure() : receiver_->failure();
}

std::string Requests::fitted(std::string id) const {
  id.resize(id_bytes_);
  return id;
}

Result<Requests::Call*> Requests::call_of(const Data& correlation_id) const {
  const std::string& id = correlation_id.bytes;
  if (id_bytes_ == 0 || correlation_id.type != Type::binary || id.size() != id_bytes_) {
    const auto found = calls_.find(to_value(correlation_id).to_text());
    if (found != calls_.end()) return found->second;
  } else if (const auto [first, end] = by_fitted_id_.equal_range(id); first != end) {
    const auto earlier = unanswered_.find(id);
    if (std::next(first) == end &&
        (earlier == unanswered_.end() || earlier->second == first->second->id))
      return first->second;
    return Error(ErrorKind::data, "the correlation ids of several requests have the same first " +
                                      std::to_string(id_bytes_) + " bytes; use shorter ones");
  }
  return Error(ErrorKind::data, "no request awaits it");
}

void Requests::dispatch() {
  if (!receiver_) return;
  while (const std::optional<Delivery> delivery = receiver_->take()) {
    receiver_->settle(delivery->id, State());
    receiver_->flow(1);
    Result<WireMessage> reply = decode_message(delivery->bytes);
    const Result<Call*> found = reply ? call_of(reply->correlation_id) : reply.error();
    if (!found || delivery->oversize) {
      shard_.log.warn("amqp", "dropped a reply on '" + reply_to_ + "': " +
                                  (delivery->oversize ? "it is too large" : found.error().what));
    } else if (!(*found)->reply) {
      (*found)->reply = std::move(*reply);
      (*found)->alarm->ring();
    }
  }
  if (receiver_->failure())
    for (const auto& [id, waiting] : calls_) waiting->alarm->ring();
}

async<Result<WireMessage>> Requests::call(WireMessage request, milliseconds timeout) {
  if (failure()) co_return *failure();
  if (request.message_id.is_null()) request.message_id = Data::string(shard_.rng.uuid());
  request.reply_to = reply_to_;
  const Data& key = request.correlation_id.is_null() ? request.message_id : request.correlation_id;
  const std::string id = to_value(key).to_text();
  if (calls_.contains(id))
    co_return Error(ErrorKind::transient,
                    "another request with this correlation id awaits its reply",
                    "give each request its own correlation id, or none");
  Call waiting(*this, id, key.bytes);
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
