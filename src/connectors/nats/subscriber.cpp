// The source without JetStream. The server keeps nothing for it, so a failed or missed message is
// gone. A request gets the route's result as its reply.
#include <boost/asio/io_context.hpp>
#include <deque>

#include "broker/message.hpp"
#include "connectors/nats/client.hpp"
#include "rt/outside.hpp"
#include "rt/task_failures.hpp"
#include "spi/unreadable.hpp"

namespace drom::nats {
namespace {

constexpr size_t kPollMax = 64;
// NATS cannot slow a sender down. Beyond this, messages are dropped.
constexpr size_t kWaitingBytesMax = size_t{64} << 20U;
constexpr size_t kBytesPerMessage = 256;
// A frozen server looks like a quiet subject, and the library's own pings take minutes to tell.
constexpr milliseconds kAskEvery{9000};
constexpr int kMissesMax = 6;

Outbound failure_reply(std::string subject, const Error* error) {
  const bool callers_fault =
      error && (error->kind == ErrorKind::data || error->kind == ErrorKind::rejected);
  // The reason stays in the log: it can tell a caller too much.
  Outbound out{std::move(subject), ""};
  out.add(kErrorField, callers_fault ? "the request was refused" : "the request has failed");
  out.add(kErrorCodeField, callers_fault ? "400" : "500");
  return out;
}

class Subscriber final : public Consumer {
 public:
  Subscriber(Options options, const Shard& shard) : o_(std::move(options)), shard_(shard) {}
  ~Subscriber() override {
    if (client_) client_->close();
  }

  ConsumerTraits traits() const override {
    return {.in_flight_max = o_.source.concurrent,
            .poll_max = std::max(kPollMax, o_.source.concurrent),
            .window = o_.source.prefetch,
            .in_flight_option = o_.source.concurrent_option};
  }

  async<Result<void>> open() override {
    stopped_ = false;
    if (client_) client_->close();
    const auto client = client_ = std::make_shared<Client>(shard_, o_.server, lane_);
    client->on_messages = [this](std::vector<Inbound>& messages) { receive(messages); };
    client->on_closed = [this] { changed_->ring(); };
    Result<void> done = co_await client->connect();
    if (done) done = co_await client->listen(o_.subject, o_.group);
    if (!done) client->close();
    co_return done;
  }

  async<Result<Batch>> poll(size_t max) override {
    const Counted listening(Outside::of(shard_.io).news);
    for (int misses = 0; waiting_.empty() && !stopped_;) {
      std::optional<Error> failure = client_->failure();
      if (!failure && misses == kMissesMax)
        failure.emplace(ErrorKind::not_connected, "NATS has not answered for a minute");
      if (failure) {
        failure->what += "; messages are missed until the next subscription";
        co_return *failure;
      }
      const bool rung = co_await changed_->wait(kAskEvery);
      if (rung || !client_->usable()) continue;
      const bool answered = co_await client_->answers();
      misses = answered ? 0 : misses + 1;
    }
    Batch batch;
    for (; !stopped_ && !waiting_.empty() && batch.size() < max; waiting_.pop_front()) {
      bytes_ -= weight(waiting_.front());
      batch.push_back(exchange_of(std::make_shared<Inbound>(std::move(waiting_.front()))));
    }
    if (waiting_.empty()) report_dropped();
    co_return batch;
  }

  async<Result<void>> settle(std::vector<Receipt> receipts) override {
    Calls replies;
    for (const Receipt& receipt : receipts) {
      dropped_ += receipt.outcome == Outcome::released ? 1 : 0;
      if (auto asked = askers_.extract(receipt.exchange.delivery))
        replies.push_back(
            std::make_shared<Call>(reply_to(asked.mapped(), receipt), Call::Wants::nothing));
    }
    client_->send(std::move(replies));
    co_return Result<void>();
  }

  void stop() override {
    // The other members of its group get the messages while this route finishes.
    if (!std::exchange(stopped_, true) && client_ && client_->usable())
      spawn_detached(shard_.io, o_.uri, client_->stop_listening(), client_);
    changed_->ring();
  }

  async<> close() override {
    const std::shared_ptr<Client> client = client_;
    if (!client) co_return;
    co_await client->stop_listening();
    client->close();
    if (!stopped_) co_return;
    dropped_ += std::exchange(waiting_, std::deque<Inbound>()).size();
    bytes_ = 0;
    report_dropped();
  }

 private:
  static size_t weight(const Inbound& message) { return message.data().size() + kBytesPerMessage; }

  void warn(const std::string& text) const { shard_.log.warn("nats", o_.uri + ": " + text); }

  void report_dropped() {
    if (const size_t count = std::exchange(dropped_, 0); count > 0)
      warn(std::to_string(count) + " received messages were not processed; JetStream keeps them");
  }

  void receive(std::vector<Inbound>& messages) {
    for (Inbound& message : messages) {
      if (bytes_ >= kWaitingBytesMax) {
        if (dropped_++ == 0) warn("the route is too slow, so messages are dropped");
        continue;
      }
      bytes_ += weight(message);
      waiting_.push_back(std::move(message));
    }
    changed_->ring();
  }

  Exchange exchange_of(const std::shared_ptr<Inbound>& message) {
    Exchange out;
    const Result<Inbound::Fields> fields = message->fields();
    read_message(fields ? *fields : Inbound::Fields(), Bytes(message, message->data()),
                 out.message);
    if (!fields) fail_unreadable(out, fields.error());
    Headers& headers = out.message.headers;
    headers.append("nats.subject", text_or_bytes(std::string(message->subject())));
    const auto now = shard_.clock.wall().time_since_epoch();
    headers.append("nats.messageTimestamp", std::chrono::floor<milliseconds>(now).count());
    if (!o_.group.empty()) headers.append("nats.queueName", o_.group);
    const std::string reply(message->reply());
    if (reply.empty()) return out;
    headers.append("nats.replyTo", text_or_bytes(reply));
    // A sender must not make this user write to the server's API or to a key-value bucket.
    if (!o_.replies || reply.starts_with('$') || !subject_fault(reply, SubjectUse::publish).empty())
      return out;
    out.pattern = ExchangePattern::in_out;
    out.delivery = ++last_number_;
    askers_.emplace(out.delivery, reply);
    return out;
  }

  Outbound reply_to(const std::string& subject, const Receipt& receipt) const {
    if (receipt.outcome != Outcome::done)
      return failure_reply(subject, receipt.exchange.error.get());
    Outbound out{subject};
    const Result<void> written = write_message(receipt.exchange.message, out);
    if (written && out.size() <= client_->payload_max()) return out;
    warn("cannot reply: " +
         (written ? "the reply exceeds max_payload of the server" : written.error().message()));
    return failure_reply(subject, nullptr);
  }

  Options o_;
  Shard shard_;
  std::unique_ptr<Alarm> changed_ = shard_.clock.make_alarm();
  std::shared_ptr<LazyLane> lane_ = std::make_shared<LazyLane>(shard_.io);
  std::shared_ptr<Client> client_;
  std::deque<Inbound> waiting_;
  size_t bytes_ = 0;
  size_t dropped_ = 0;
  std::map<uint64_t, std::string> askers_;  // the reply subjects of running requests
  uint64_t last_number_ = 0;
  bool stopped_ = false;
};

}  // namespace

std::unique_ptr<Consumer> make_subscriber(const Options& options, BuildContext& context) {
  return std::make_unique<Subscriber>(options, context.shard());
}

}  // namespace drom::nats
