// The pub/sub source. Redis keeps nothing for it, so a failed or missed message is gone.
#include <boost/asio/io_context.hpp>
#include <deque>

#include "connectors/redis/client.hpp"
#include "connectors/redis/endpoint.hpp"
#include "connectors/redis/message.hpp"
#include "rt/outside.hpp"

namespace drom::redis {
namespace {

constexpr size_t kPublishedMax = 64;
constexpr size_t kPublishedBytesMax = size_t{16} << 20U;

class Subscriber final : public Consumer {
 public:
  Subscriber(SourceOptions options, const Shard& shard)
      : options_(std::move(options)), shard_(shard), alarm_(shard.clock.make_alarm()) {}
  ~Subscriber() override { stop(); }

  ConsumerTraits traits() const override {
    return {.in_flight_max = options_.common.concurrent,
            .poll_max = kPublishedMax,
            .window = options_.common.prefetch,
            .in_flight_option = options_.common.concurrent_option};
  }

  async<Result<void>> open() override {
    stopped_ = subscribed_ = false;
    failure_.reset();
    client_ = std::make_shared<Client>(shard_, options_.access.server);
    client_->on_published = [this](Reply message) {
      bytes_ += message.items.back().text.size();
      received_.push_back(std::move(message));
      alarm_->ring();
      return has_room();
    };
    client_->on_closed = [this](const Error& why) {
      failure_ = why;
      failure_->kind = ErrorKind::not_connected;
      failure_->what += "; messages are missed until the next subscription";
      alarm_->ring();
    };
    const Result<Reply> reply = co_await client_->ask(subscription());
    if (!reply) co_return reply.error();
    subscribed_ = true;
    co_return Result<void>();
  }

  async<Result<Batch>> poll(size_t max) override {
    const Counted listening(Outside::of(shard_.io).news);
    while (received_.empty() && !stopped_) {
      if (failure_) co_return *failure_;
      const bool rung = co_await alarm_->wait(options_.period());
      if (!rung) ping();
    }
    Batch batch;
    for (; !received_.empty() && batch.size() < max; received_.pop_front())
      batch.push_back(exchange_of(received_.front()));
    if (client_ && has_room()) client_->resume();
    co_return batch;
  }

  async<Result<void>> settle(std::vector<Receipt> receipts) override {
    for (const Receipt& receipt : receipts) dropped_ += receipt.outcome == Outcome::released;
    co_return Result<void>();
  }

  void stop() override {
    stopped_ = true;
    if (client_) client_->close();
    alarm_->ring();
  }

  async<> close() override {
    stop();
    if (const size_t count = std::exchange(dropped_, 0); count > 0)
      shard_.log.warn("redis", options_.uri + ": " + std::to_string(count) +
                                   " received messages were not processed; a stream keeps them");
    co_return;
  }

 private:
  // Beyond this, the server buffers, up to its client-output-buffer-limit.
  bool has_room() const {
    return !subscribed_ ||
           (received_.size() < options_.common.prefetch && bytes_ < kPublishedBytesMax);
  }

  // Silence alone does not reveal a dead connection.
  void ping() { client_->send(make_call("", {"PING"})); }

  CallPtr subscription() const {
    auto out = std::make_shared<Call>();
    for (const std::string& channel : options_.channels) out->add({options_.command, channel});
    return out;
  }

  // [message, channel, data] or [pmessage, pattern, channel, data]
  Exchange exchange_of(Reply& message) {
    Exchange out;
    const bool matched = message[0].text == "pmessage";
    // The publisher chooses the channel. The origin keeps it from steering a later PUBLISH.
    Headers& headers = out.message.headers;
    headers.append("CamelRedis.Channel", text_or_bytes(message[matched ? 2 : 1].text),
                   HeaderOrigin::parameter);
    if (matched) headers.append("CamelRedis.Pattern", message[1].text, HeaderOrigin::parameter);
    std::string& data = message.items.back().text;
    bytes_ -= data.size();
    set_body(out, Bytes(std::move(data)), options_.access.serializer);
    return out;
  }

  SourceOptions options_;
  Shard shard_;
  std::unique_ptr<Alarm> alarm_;
  std::shared_ptr<Client> client_;
  std::deque<Reply> received_;
  size_t bytes_ = 0;
  size_t dropped_ = 0;
  std::optional<Error> failure_;
  bool subscribed_ = false;
  bool stopped_ = false;
};

}  // namespace

std::unique_ptr<Consumer> make_subscriber(SourceOptions options, BuildContext& context) {
  return std::make_unique<Subscriber>(std::move(options), context.shard());
}

}  // namespace drom::redis
