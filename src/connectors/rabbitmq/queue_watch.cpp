#include "connectors/rabbitmq/queue_watch.hpp"

namespace drom::rabbitmq {
namespace {

constexpr milliseconds kAskEvery{3000};
constexpr milliseconds kVisitEvery{30'000};  // while no other node answers
constexpr int kDoubtsMax = 3;
constexpr int kComparisons = 4;  // the counts of a busy queue differ by chance
// RabbitMQ also counts nothing if the leader has not answered in this time. While a former leader is
// frozen, the existing subscriptions work and no new one does.
constexpr milliseconds kCountTimeout{250};

}  // namespace

void QueueWatch::begin() {
  next_ = visit_at_ = nodes_.now() + kAskEvery;
  doubts_ = 0;
  refused_ = false;
}

void QueueWatch::watch(Connection& connection, bool idle) {
  const SteadyTime now = nodes_.now();
  if (now < next_ || refused_ || !connection.works()) {
    was_busy_ = was_busy_ || !idle;
    return;
  }
  next_ = now + kAskEvery;
  amqp_frame_t frame;
  // Reading also sends the heartbeats.
  if (witness_ && witness_->read(frame) != Connection::Read::nothing) close();
  const std::vector<std::string>& queues = options_.topology.queues;
  const std::string& queue = queues[turn_ % queues.size()];
  if (std::exchange(was_busy_, !idle) || !idle || !has_doubts(connection, queue)) {
    doubts_ = 0;
    ++turn_;
  } else if (++doubts_ == kDoubtsMax) {
    known_alone_ = nodes_.now() < visit_at_;
    nodes_.leave();
    connection.abandon(Error(
        ErrorKind::not_connected,
        options_.uri + ": " + nodes_.place() + " seems cut off from the queue '" + queue + "'",
        "a quorum queue needs a majority of its nodes; the next of the addresses is tried"));
  }
}

bool QueueWatch::has_doubts(Connection& connection, const std::string& queue) {
  std::optional<uint32_t> ready;
  for (int i = 0; i < kComparisons; ++i) {
    const SteadyTime asked = nodes_.now();
    const Result<QueueCounts> own = connection.count(queue);
    refused_ = !own && own.error().refused();
    if (!own || ready.value_or(own->ready) != own->ready) return false;
    if (own->consumers == 0 && nodes_.now() - asked < kCountTimeout) return true;
    // A leader that is cut off does not know it, and keeps its last counts.
    const std::optional<QueueCounts> other = ask_witness(queue);
    if (!other) return !known_alone_ && options_.consumer.counts_deliveries && nodes_.size() > 2;
    if (other->ready == 0 || other->ready == own->ready) return false;
    ready = own->ready;
  }
  return true;
}

// Nothing if no other node answers.
std::optional<QueueCounts> QueueWatch::ask_witness(const std::string& queue) {
  if (!witness_) {
    if (nodes_.now() < visit_at_) return std::nullopt;
    witness_ = nodes_.visit_another(cut_);
  }
  if (!witness_) {
    visit_at_ = nodes_.now() + kVisitEvery;
    return std::nullopt;
  }
  known_alone_ = false;
  const Result<QueueCounts> counts = witness_->count(queue);
  amqp_maybe_release_buffers(witness_->get());
  if (counts) return *counts;
  refused_ = counts.error().refused();
  witness_.reset();
  return QueueCounts();
}

void QueueWatch::close() {
  if (witness_) witness_->close();
  witness_.reset();
}

}  // namespace drom::rabbitmq
