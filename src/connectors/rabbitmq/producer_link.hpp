// Runs a sender's connection on a worker thread: publishes, and matches confirms, returns and
// replies to sends. Connects on demand, and declares and subscribes on every connect. Data crosses
// threads in batches. Call all members on the event loop thread (shard).
#pragma once

#include <atomic>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "connectors/rabbitmq/connection.hpp"
#include "connectors/rabbitmq/content.hpp"
#include "connectors/rabbitmq/message.hpp"
#include "connectors/rabbitmq/nodes.hpp"
#include "connectors/rabbitmq/unroutable.hpp"
#include "connectors/rabbitmq/unrouted.hpp"
#include "connectors/rabbitmq/wake.hpp"
#include "rt/lane.hpp"

namespace drom::rabbitmq {

struct Send {
  uint64_t id = 0;
  std::unique_ptr<Outgoing> message;  // it passes five queues, and is slow to move
  bool request = false;               // a reply is wanted; message.correlation_id is set
};

// Every Send gets exactly one Answer with `ended`: confirmed, or failed with `error`. A request
// gets a further one with its reply, before or after that.
struct Answer {
  uint64_t id = 0;
  bool ended = true;
  std::optional<Error> error;
  std::optional<Message> reply;
  Unrouted unrouted = Unrouted::no;
};

struct LinkState {
  uint64_t losses = 0;  // connections lost or not made
  Error last;           // the cause of the last loss
  std::string blocked;  // the broker's reason for blocking; "" if not blocked
};

class ProducerLink {
 public:
  // `answered` is called on the event loop when there are answers, or the state has changed.
  ProducerLink(boost::asio::io_context& io, Clock& clock, SenderOptions options,
               std::function<void()> answered);
  ~ProducerLink();

  // Connects at once. Called once.
  async<Result<void>> open();
  void send(std::vector<Send> sends);
  // Abandons a send. It is dropped if not yet published.
  void forget(uint64_t id);
  // Drops the connection to an unresponsive broker.
  void reset() {
    timed_out_ = true;
    cut_.once();
  }
  std::vector<Answer> take();
  LinkState state();
  async<> close();

 private:
  struct Pending {
    Send send;
    bool ended = false;
    bool parked = false;  // this is a returned message's copy for the park queue
    Unrouted unrouted = Unrouted::no;
    std::optional<Error> returned{};  // set if it was returned and that is an error
  };

  struct Refusing {  // the broker has taken no message with this routing key since it refused one
    std::string key;
    SteadyTime since;
    std::optional<SteadyTime> drains_since{};
    bool takes_others = false;
  };
  static constexpr std::chrono::minutes kKnownFor{1};  // cache time for facts from the broker

  Result<void> connect();
  bool renew_if_refusing();
  void loop();
  bool collect();
  void publish();
  Result<void> publish_one(Send send, bool parked);
  void read_all();
  void take_frame(const amqp_frame_t& frame);
  void take_returned(const Incoming& message);
  Pending* find_returned(const Incoming& message);
  Result<std::string> exchange_type();
  void take_reply(Incoming message);
  void confirm(uint64_t tag, bool multiple, bool taken);
  void end(Pending& pending, bool taken);
  void answer(uint64_t id, std::optional<Error> error, Unrouted unrouted = Unrouted::no);
  void refuse(Error error);
  bool too_large(const Outgoing& message);
  void drop(const Error& why);
  void lose(Error error);
  void fail_waiting(const Error& error);
  void post();

  boost::asio::io_context& io_;
  Clock& clock_;
  SenderOptions options_;
  std::shared_ptr<std::function<void()>> answered_;
  Wake wake_;
  Cut cut_;
  std::atomic<bool> timed_out_ = false;

  std::mutex mutex_;  // guards the following
  std::vector<Send> sends_;
  std::vector<uint64_t> forgotten_;
  std::vector<Answer> answers_;
  LinkState state_;
  bool stopping_ = false;

  // Worker thread only.
  Nodes nodes_{options_.broker, options_.uri, cut_};
  RoutedKeys routed_;
  std::optional<Refusing> refusing_;
  bool declared_ = false;
  bool confirmed_ = false;  // anything, on this connection
  std::unique_ptr<Connection> connection_;
  ContentReader content_;
  std::deque<Send> queue_;
  std::deque<Pending> pending_;  // by delivery tag, from first_tag_ on
  uint64_t first_tag_ = 1;
  std::unordered_map<std::string, uint64_t> requests_;  // correlation id -> id
  bool listens_ = false;                                // subscribed to direct replies
  std::optional<std::string> exchange_type_;            // as reported by the broker
  SteadyTime type_asked_at_{};
  size_t size_max_ = SIZE_MAX;  // body limit reported by the broker
  SteadyTime size_told_at_{};
  std::vector<Answer> fresh_;
  LinkState now_;
  bool changed_ = false;

  Lane lane_;  // last: its destructor joins the loop, which uses the other members
};

}  // namespace drom::rabbitmq
