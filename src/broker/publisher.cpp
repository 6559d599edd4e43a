#include "broker/publisher.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <deque>

#include "drom/spi/build_context.hpp"
#include "model/record_headers.hpp"
#include "rt/gate.hpp"
#include "rt/task_failures.hpp"
#include "spi/attachments/batched.hpp"
#include "spi/capabilities.hpp"
#include "spi/with_call_ids.hpp"

namespace drom::broker {
namespace {

// One call of Producer::run(). It ends early if its exchanges are cancelled.
struct Caller {
  std::unique_ptr<Alarm> finished;
  size_t pending = 0;
};

// The messages that wait for a batch. It outlives the producer while batches are under way.
class SendQueue : public std::enable_shared_from_this<SendQueue> {
 public:
  SendQueue(TargetParts parts, const Shard& shard) : parts_(std::move(parts)), shard_(shard) {}

  const TargetParts& parts() const { return parts_; }
  Clock& clock() const { return shard_.clock; }

  void add(OutgoingPtr message, const std::shared_ptr<Caller>& caller) {
    ++caller->pending;
    waiting_.push_back({std::move(message), caller});
    start_batch();
  }

  bool is_idle() const { return waiting_.empty() && parts_.publisher->connected(); }
  // For a protocol without limits on a batch.
  void send_now(std::vector<OutgoingPtr> batch, const std::shared_ptr<Caller>& caller) {
    ++caller->pending;
    spawn_detached(shard_.io, parts_.uri, publish(std::move(batch), caller), shared_from_this());
  }

  // Callers that wait for the same attempt share its failure.
  async<Result<void>> connect() {
    const uint64_t failures = failures_;
    const Gate::Permit turn = co_await connecting_->acquire();
    if (failures != failures_) co_return *failure_;
    if (parts_.publisher->connected()) co_return Result<void>();
    Result<void> out = co_await parts_.publisher->connect();
    if (out) co_return out;
    // No message has left, so none is to blame.
    if (out.error().kind == ErrorKind::timeout) out.error().kind = ErrorKind::not_connected;
    failure_ = out.error();
    ++failures_;
    co_return out;
  }

  void close() {
    fail_waiting(Error(ErrorKind::cancelled, "the route has stopped"));
    parts_.publisher->close();
  }

 private:
  struct Waiting {
    OutgoingPtr message;
    std::weak_ptr<Caller> caller;
  };

  static void finish(const std::weak_ptr<Caller>& of) {
    const std::shared_ptr<Caller> caller = of.lock();
    if (caller && --caller->pending == 0) caller->finished->ring();
  }

  void fail_waiting(const Error& why) {
    for (const Waiting& one : std::exchange(waiting_, std::deque<Waiting>())) {
      one.message->failure = why;
      finish(one.caller);
    }
  }

  void start_batch() {
    if (gathering_ || waiting_.empty() || in_flight_ >= parts_.limits.in_flight) return;
    gathering_ = true;
    ++in_flight_;
    spawn_detached(shard_.io, parts_.uri, send_batch(), shared_from_this());
  }

  async<> publish(std::vector<OutgoingPtr> batch, std::weak_ptr<Caller> caller) const {
    co_await parts_.publisher->publish(batch);
    finish(caller);
  }

  async<> send_batch() {
    // Exchanges that start in the same turn of the event loop join this batch.
    co_await boost::asio::post(shard_.io, boost::asio::use_awaitable);
    if (!waiting_.empty() && !parts_.publisher->connected()) {
      const Result<void> connected = co_await connect();
      if (!connected) fail_waiting(connected.error());
    }
    std::vector<OutgoingPtr> batch;
    std::vector<std::weak_ptr<Caller>> callers;
    for (size_t bytes = 0; !waiting_.empty() && batch.size() < parts_.limits.messages;
         waiting_.pop_front()) {
      Waiting& next = waiting_.front();
      if (next.caller.expired()) continue;
      if (!batch.empty() && bytes + next.message->bytes > parts_.limits.bytes) break;
      bytes += next.message->bytes;
      batch.push_back(std::move(next.message));
      callers.push_back(std::move(next.caller));
    }
    gathering_ = false;
    start_batch();
    if (!batch.empty()) co_await parts_.publisher->publish(batch);
    for (const std::weak_ptr<Caller>& caller : callers) finish(caller);
    --in_flight_;
    start_batch();
  }

  TargetParts parts_;
  Shard shard_;
  std::deque<Waiting> waiting_;
  size_t in_flight_ = 0;
  bool gathering_ = false;  // a batch has begun and has not taken its messages yet
  std::shared_ptr<Gate> connecting_ = std::make_shared<Gate>(shard_.clock);
  uint64_t failures_ = 0;
  std::optional<Error> failure_;
};

class BrokerProducer final : public Producer, public KeptForm {
 public:
  BrokerProducer(TargetParts parts, const Shard& shard)
      : queue_(std::make_shared<SendQueue>(std::move(parts), shard)) {}
  ~BrokerProducer() override { queue_->close(); }

  bool pipelines() const override { return true; }
  bool defers_in_transaction() const override { return queue_->parts().waits_for_commit; }
  SendTraits traits() const override { return {queue_->parts().asks}; }
  void prepare_to_keep(Message& message) const override {
    if (queue_->parts().sends_items && (message.body.is_list() || message.body.is_object()))
      preserve_body(message);
  }

  async<Result<void>> open() override { return queue_->connect(); }
  async<> close() override {
    queue_->close();
    co_return;
  }

  async<> run(Batch& batch, Scope& scope) override {
    const auto caller = std::make_shared<Caller>(Caller{queue_->clock().make_alarm()});
    std::vector<std::pair<Exchange*, OutgoingPtr>> sent;
    sent.reserve(batch.size());
    // Gathering would let these messages change places with those for another endpoint.
    const bool at_once =
        !batch.empty() && attached<InCallOrder>(batch.front()) && queue_->is_idle();
    std::vector<OutgoingPtr> direct;
    for (Exchange& exchange : batch) {
      if (!exchange.running()) continue;
      const TargetParts& parts = queue_->parts();
      using enum envelope::Target::Items;
      const envelope::Target target{.holds = parts.holds,
                                    .items = parts.sends_items ? with_one_envelope : no};
      if (Result<void> kept = envelope::check(exchange, target, scope.eval()); !kept) {
        fail(exchange, std::move(kept.error()));
        continue;
      }
      Identity identity{message_id(exchange.message.headers), own_key(exchange)};
      if (const Value* const replay = exchange.message.headers.find(kReplayHeader))
        identity.replay = "#" + replay->to_text();
      if (identity.id.empty()) identity.id = scope.rng.uuid();
      Result<OutgoingPtr> message = parts.publisher->prepare(exchange, scope, identity);
      if (!message) {
        fail(exchange, std::move(message.error()));
        continue;
      }
      sent.emplace_back(&exchange, *message);
      at_once ? direct.push_back(std::move(*message)) : queue_->add(std::move(*message), caller);
    }
    if (!direct.empty()) queue_->send_now(std::move(direct), caller);
    while (caller->pending > 0) co_await caller->finished->wait(milliseconds::max());
    for (const auto& [exchange, message] : sent) {
      if (message->failure)
        fail(*exchange, std::move(*message->failure));
      else
        message->finish(*exchange);
    }
  }

 private:
  void fail(Exchange& exchange, Error error) const {
    error.what = queue_->parts().uri + ": " + error.what;
    exchange.fail(std::move(error));
  }

  std::shared_ptr<SendQueue> queue_;
};

}  // namespace

Result<std::unique_ptr<Producer>> make_target(TargetParts parts, BuildContext& context) {
  Receiver::Traits receiver{.endpoint = parts.scope, .id_header = parts.id_header};
  const TypeOf typed = parts.sends_items ? TypeOf::items : TypeOf::body;
  std::unique_ptr<Producer> producer =
      std::make_unique<BrokerProducer>(std::move(parts), context.shard());
  return with_call_ids(std::move(producer), context, std::move(receiver), typed);
}

}  // namespace drom::broker
