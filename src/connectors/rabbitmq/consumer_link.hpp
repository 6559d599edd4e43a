// Runs a consumer's connection on a worker thread: deliveries, acknowledgements and heartbeats.
// Data crosses threads in batches. Call all members on the event loop thread (shard).
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include "broker/body_spool.hpp"
#include "connectors/rabbitmq/ack_window.hpp"
#include "connectors/rabbitmq/connection.hpp"
#include "connectors/rabbitmq/content.hpp"
#include "connectors/rabbitmq/message.hpp"
#include "connectors/rabbitmq/queue_watch.hpp"
#include "connectors/rabbitmq/wake.hpp"
#include "drom/model/exchange.hpp"
#include "drom/spi/build_context.hpp"
#include "rt/lane.hpp"
#include "rt/outside.hpp"

namespace drom::rabbitmq {

struct Delivery {
  uint64_t tag = 0;
  Message message;
  std::string reply_to;  // "": no reply is wanted
  std::string correlation_id;
};

enum class Disposition : uint8_t { ack, requeue, reject };

struct Settlement {
  uint64_t tag = 0;
  Disposition answer = Disposition::requeue;
  std::optional<Outgoing> reply;  // published first, to the queue named by its routing key
};

class ConsumerLink {
 public:
  // `arrived` is called on the event loop when take() has a result.
  ConsumerLink(BuildContext& context, EndpointOptions options, std::function<void()> arrived);
  ~ConsumerLink() { abort(); }

  async<Result<void>> open();
  // Makes a pending open() fail soon.
  void give_up() { cut_.stop(); }
  // Returns received deliveries. An error is returned once, after all earlier deliveries.
  Result<std::vector<Delivery>> take();
  void settle(std::vector<Settlement> settlements);
  // Lets the broker deliver at least `more` messages beside the prefetch, until it is called with 0.
  void widen(size_t more);
  void ask_count();
  // The messages that the queues had for nobody after the latest ask_count(), once that is known.
  std::optional<int64_t> ready_count() const;
  // True if the link has ended. Unsettled messages are redelivered after the next open().
  bool over() const;
  // Sends pending settlements, releases the other deliveries and stops consuming.
  async<> close();
  // Ends the link without the graceful shutdown.
  void abort();

 private:
  Result<void> connect();
  void warn_of_order();
  void loop();
  void watch();
  void adapt_prefetch();
  void answer_count();
  std::vector<Settlement> settled();
  bool apply(const std::vector<Settlement>& settlements);
  void send_reply(const Outgoing& reply);
  void tell(LogLevel level, std::string text);
  void read_all();
  void note_block();
  void take_frame(const amqp_frame_t& frame);
  void spool(Value& body);
  void post();

  boost::asio::io_context& io_;
  Counted listening_;
  Clock& clock_;
  Log& log_;
  EndpointOptions options_;
  std::shared_ptr<std::function<void()>> arrived_;
  Wake wake_;
  Cut cut_;

  mutable std::mutex mutex_;  // guards the following
  std::vector<Settlement> settlements_;
  std::vector<Delivery> ready_;
  std::optional<Error> failure_;
  size_t more_ = 0;
  bool counts_ = false;                 // ask_count() was called
  std::optional<int64_t> ready_count_;  // its answer, until a message arrives
  bool over_ = false;
  bool stopping_ = false;

  // Worker thread only.
  Nodes nodes_{options_.broker, options_.uri, cut_};
  QueueWatch queues_{nodes_, options_};
  bool declared_ = false;
  bool left_subscription_ = false;  // that the broker may still serve
  std::unique_ptr<Connection> connection_;
  std::vector<Delivery> fresh_;
  ContentReader content_;
  broker::BodySpool spool_;
  bool spool_failed_ = false;
  AckWindow open_;
  std::optional<Error> broken_;
  bool replies_ = false;  // the reply channel is open
  std::string blocked_;   // the broker's reason for blocking; "" if not blocked

  Lane lane_;  // last: its destructor joins the loop, which uses the other members
};

}  // namespace drom::rabbitmq
