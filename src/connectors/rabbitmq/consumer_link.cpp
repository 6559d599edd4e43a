#include "connectors/rabbitmq/consumer_link.hpp"

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>

#include "connectors/rabbitmq/connection.hpp"
#include "connectors/rabbitmq/message.hpp"

namespace drom::rabbitmq {

ConsumerLink::ConsumerLink(BuildContext& context, EndpointOptions options,
                           std::function<void()> arrived)
    : io_(context.io()),
      listening_(Outside::of(io_).news),
      clock_(context.clock()),
      log_(context.log()),
      options_(std::move(options)),
      arrived_(std::make_shared<std::function<void()>>(std::move(arrived))),
      lane_(io_, "rabbitmq-in") {}

void ConsumerLink::abort() {
  cut_.stop();
  const std::lock_guard lock(mutex_);
  stopping_ = true;
  wake_.ring();
}

async<Result<void>> ConsumerLink::open() {
  stopping_ = false;
  over_ = false;
  more_ = 0;
  cut_.allow();
  settlements_.clear();
  ready_.clear();
  failure_.reset();
  Result<void> connected = co_await lane_.call([this] { return connect(); });
  if (connected) lane_.push([this] { loop(); });
  co_return connected;
}

Result<void> ConsumerLink::connect() {
  fresh_.clear();
  broken_.reset();
  content_ = ContentReader();
  open_ = AckWindow();
  replies_ = false;
  blocked_.clear();
  Result<std::unique_ptr<Connection>> made = nodes_.connect();
  if (!made) return made.error();
  const Topology& topology = options_.topology;
  Result<void> ready = declared_ && nodes_.one_is_silent() ? (*made)->declare_again(topology)
                                                           : (*made)->declare(topology);
  if (ready) {
    declared_ = true;
    ready = (*made)->consume(topology, options_.consumer);
    left_subscription_ = left_subscription_ || (*made)->abandoned();
  }
  if (!ready) {
    if (ready.error().retryable()) nodes_.leave();
    (*made)->close();
    return ready;
  }
  if (std::exchange(left_subscription_, false)) warn_of_order();
  connection_ = std::move(*made);
  queues_.begin();
  return {};
}

// Waiting for the old subscription is no cure: a quorum queue also counts those of a dead node.
void ConsumerLink::warn_of_order() {
  const Value* const single = options_.topology.queue_arguments.find("x-single-active-consumer");
  if (options_.consumer.concurrent > 1 || options_.topology.exclusive ||
      (single && *single == Value(true)))
    return;
  tell(LogLevel::warn,
       options_.uri + ": the broker may still hold up to " +
           std::to_string(options_.consumer.prefetch) +
           " messages for the lost connection, and later ones can overtake them (a queue with "
           "x-single-active-consumer=true keeps the order)");
}

Result<std::vector<Delivery>> ConsumerLink::take() {
  const std::lock_guard lock(mutex_);
  if (ready_.empty() && failure_) return *std::exchange(failure_, std::nullopt);
  return std::exchange(ready_, {});
}

void ConsumerLink::settle(std::vector<Settlement> settlements) {
  if (settlements.empty()) return;
  {
    const std::lock_guard lock(mutex_);
    std::move(settlements.begin(), settlements.end(), std::back_inserter(settlements_));
  }
  wake_.ring();
}

void ConsumerLink::widen(size_t more) {
  const std::lock_guard lock(mutex_);
  if (std::exchange(more_, more) != more) wake_.ring();
}

void ConsumerLink::adapt_prefetch() {
  std::unique_lock lock(mutex_);
  const size_t more = more_;
  lock.unlock();
  const Result<void> done = connection_->widen(options_.topology, more);
  if (!done) broken_ = done.error();
}

void ConsumerLink::ask_count() {
  const std::lock_guard lock(mutex_);
  ready_count_.reset();
  counts_ = true;
  wake_.ring();
}

std::optional<int64_t> ConsumerLink::ready_count() const {
  const std::lock_guard lock(mutex_);
  return ready_count_;
}

// A refusal shows that the broker answers, so it would also deliver.
void ConsumerLink::answer_count() {
  std::unique_lock lock(mutex_);
  if (!std::exchange(counts_, false)) return;
  lock.unlock();
  int64_t sum = 0;
  for (const std::string& queue : options_.topology.queues) {
    const Result<QueueCounts> counts = queue.empty() ? QueueCounts() : connection_->count(queue);
    if (!counts && !counts.error().refused()) return;
    if (counts) sum += counts->ready;
  }
  lock.lock();
  if (!counts_) ready_count_ = sum;
}

bool ConsumerLink::over() const {
  const std::lock_guard lock(mutex_);
  return over_;
}

async<> ConsumerLink::close() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  wake_.ring();
  async<> closing = lane_.call([this] {
    if (!connection_) return;
    // Includes settlements made after the subscription ended.
    apply(settled());
    left_subscription_ = connection_->abandoned();
    connection_->close();
    connection_.reset();
    queues_.close();
  });
  co_await close_in_time(std::move(closing), cut_, clock_);
}

std::vector<Settlement> ConsumerLink::settled() {
  const std::lock_guard lock(mutex_);
  return std::exchange(settlements_, {});
}

void ConsumerLink::loop() {
  bool more = false;
  while (true) {
    {
      const std::lock_guard lock(mutex_);
      if (stopping_) return;
    }
    if (!apply(settled())) broken_ = connection_->error();
    if (!broken_ && !options_.consumer.exclusive) adapt_prefetch();
    if (!broken_) answer_count();
    if (!broken_) read_all();
    if (!broken_) watch();
    more = !fresh_.empty();
    post();
    if (broken_) return;  // unsettled messages are redelivered on the next connection
    connection_->wait(wake_.fd(), more);
    wake_.reset();
  }
}

void ConsumerLink::watch() {
  const Topology& topology = options_.topology;
  if (!topology.lasts() || options_.broker.heartbeat_s == 0) return;
  nodes_.watch(*connection_);
  // The broker itself cancels the subscription to a classic queue that it cannot reach.
  if (options_.consumer.counts_deliveries || !topology.declare_queues)
    queues_.watch(*connection_, open_.size() == 0);
  if (!connection_->works()) broken_ = connection_->error();
}

bool ConsumerLink::apply(const std::vector<Settlement>& settlements) {
  if (!connection_->works()) return false;
  if (std::ranges::find(settlements, Disposition::reject, &Settlement::answer) != settlements.end())
    connection_->restore_dead_letters(options_.topology);
  if (!connection_->works()) return false;
  std::vector<uint64_t> acks;
  int status = AMQP_STATUS_OK;
  const amqp_connection_state_t state = connection_->get();
  for (const Settlement& settlement : settlements) {
    if (settlement.reply) send_reply(*settlement.reply);
    if (settlement.answer == Disposition::ack) {
      acks.push_back(settlement.tag);
    } else if (open_.settle(settlement.tag)) {
      status = amqp_basic_reject(state, kChannel, settlement.tag,
                                 settlement.answer == Disposition::requeue ? 1 : 0);
    }
    if (status != AMQP_STATUS_OK) break;
  }
  if (status == AMQP_STATUS_OK && !acks.empty()) {
    const AckPlan plan = open_.plan(acks);
    if (plan.up_to > 0) status = amqp_basic_ack(state, kChannel, plan.up_to, 1);
    for (const uint64_t tag : plan.single)
      if (status == AMQP_STATUS_OK) status = amqp_basic_ack(state, kChannel, tag, 0);
  }
  if (status != AMQP_STATUS_OK) connection_->lose(status);
  return connection_->works();
}

void ConsumerLink::tell(LogLevel level, std::string text) {
  boost::asio::post(
      io_, [&log = log_, level, text = std::move(text)] { log.write(level, "rabbitmq", text); });
}

// Replies are unconfirmed: if the connection drops before the ack, the request is redelivered. They
// use a separate channel, so that a refused reply does not close the subscriptions.
void ConsumerLink::send_reply(const Outgoing& reply) {
  if (!connection_->fits(reply)) {
    tell(LogLevel::warn, options_.uri + ": the headers of a reply do not fit into one frame");
    return;
  }
  if (!replies_) {
    const Result<void> opened = connection_->open_reply_channel();
    replies_ = opened.ok();
    if (!opened) return tell(LogLevel::warn, opened.error().message());
  }
  Table table(reply.headers);
  const amqp_basic_properties_t properties = to_properties(reply, table);
  if (options_.broker.tls) connection_->cork();
  const int status =
      amqp_basic_publish(connection_->get(), kReplyChannel, amqp_bytes_t{},
                         bytes(reply.routing_key), 0, 0, &properties, bytes(reply.body.raw()));
  connection_->flush();
  if (status != AMQP_STATUS_OK) connection_->lose(status);
}

void ConsumerLink::read_all() {
  // About 32 messages, so that the route begins while the rest of a prefetch is read.
  constexpr int kFramesInTurn = 96;
  amqp_frame_t frame;
  for (int i = 0; i < kFramesInTurn; ++i) {
    const Connection::Read read = connection_->read(frame);
    if (read == Connection::Read::nothing) break;
    if (read == Connection::Read::refused && frame.channel == kReplyChannel) {
      replies_ = false;
      tell(LogLevel::warn, "a reply is lost: " + connection_->error().message());
      continue;
    }
    if (read == Connection::Read::refused && frame.channel == kAsideChannel) continue;
    if (read == Connection::Read::refused || read == Connection::Read::lost) {
      broken_ = connection_->error();
      return;
    }
    take_frame(frame);
    if (broken_) return;
    if (!content_.in_message()) amqp_maybe_release_buffers(connection_->get());
  }
  note_block();
}

// If a reply is published during a broker alarm, the broker stops reading this connection.
void ConsumerLink::note_block() {
  const std::string& reason = connection_->block_reason();
  if (reason == blocked_) return;
  blocked_ = reason;
  if (reason.empty())
    tell(LogLevel::info, options_.uri + ": the broker takes replies and acknowledgements again");
  else
    tell(LogLevel::warn,
         options_.uri +
             ": the broker takes no replies, and no acknowledgements behind them: " + reason);
}

void ConsumerLink::take_frame(const amqp_frame_t& frame) {
  if (frame.channel != kChannel) return;  // can be interleaved with a delivery's frames
  if (frame.frame_type == AMQP_FRAME_METHOD &&
      frame.payload.method.id == AMQP_BASIC_CANCEL_METHOD) {
    broken_ = Error(ErrorKind::not_connected,
                    options_.uri + ": the broker has cancelled the subscription",
                    "a queue was deleted or has moved; it is subscribed again when it is there");
    return;
  }
  std::optional<Incoming> message = content_.take(frame);
  if (!message || message->returned) return;
  Delivery delivery;
  delivery.tag = message->tag;
  const amqp_basic_properties_t& properties = *message->properties;
  if (options_.consumer.replies && properties._flags & AMQP_BASIC_REPLY_TO_FLAG)
    delivery.reply_to = view(properties.reply_to);
  if (properties._flags & AMQP_BASIC_CORRELATION_ID_FLAG)
    delivery.correlation_id = view(properties.correlation_id);
  delivery.message = std::move(*message).to_message();
  if (delivery.message.headers.find("x-stream-offset")) {
    broken_ = no_stream(options_.uri);
    return;
  }
  if (options_.consumer.spools) spool(delivery.message.body);
  open_.delivered();
  fresh_.push_back(std::move(delivery));
}

// The broker has no prefetch by size, and closes a connection that is not read.
void ConsumerLink::spool(Value& body) {
  const Result<void> kept = spool_.keep(body);
  if (kept || std::exchange(spool_failed_, true)) return;
  tell(LogLevel::warn, options_.uri +
                           ": large prefetched messages stay in memory: " + kept.error().what +
                           " (set TMPDIR to a writable folder, or a small prefetchCount)");
}

void ConsumerLink::post() {
  if (fresh_.empty() && !broken_) return;
  bool was_empty = false;
  {
    const std::lock_guard lock(mutex_);
    was_empty = ready_.empty() && !failure_;
    ready_count_.reset();
    ready_.insert(ready_.end(), std::move_iterator(fresh_.begin()),
                  std::move_iterator(fresh_.end()));
    if (broken_) {
      failure_ = broken_;
      // not_connected makes the engine close and reopen, whatever the broker's reason.
      if (broken_->kind != ErrorKind::config) failure_->kind = ErrorKind::not_connected;
      ready_.clear();  // the broker delivers them again
      over_ = true;
    }
  }
  fresh_.clear();
  if (!was_empty && !broken_) return;
  boost::asio::post(io_, [weak = std::weak_ptr(arrived_)] {
    if (const auto arrived = weak.lock()) (*arrived)();
  });
}

}  // namespace drom::rabbitmq
