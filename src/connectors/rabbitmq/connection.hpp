// One librabbitmq connection with a main channel and an optional reply channel. Calls block and run
// on the link's thread. A Cut can interrupt them from another thread.
#pragma once

#include <amqp.h>

#include <memory>
#include <optional>
#include <string>

#include "connectors/rabbitmq/cut.hpp"
#include "connectors/rabbitmq/message.hpp"
#include "connectors/rabbitmq/options.hpp"

namespace drom::rabbitmq {

constexpr amqp_channel_t kChannel = 1;
constexpr amqp_channel_t kReplyChannel = 2;
constexpr amqp_channel_t kQuestionChannel = 3;
constexpr amqp_channel_t kAsideChannel = 4;
constexpr amqp_channel_t kTrialChannel = 5;

constexpr milliseconds kTick{1000};     // the longest wait()
constexpr milliseconds kBriefly{2000};  // for an answer that the work can do without

struct QueueCounts {
  uint32_t ready = 0;
  uint32_t consumers = 0;
};

// host:port
std::string place_of(const Broker& broker, const Address& address);

// Converts a broker reply code to an Error whose text starts with `doing`.
Error reply_error(int code, std::string_view text, const std::string& doing);

class Connection {
 public:
  // `uri` names the endpoint in errors; `cut` outlives it.
  Connection(std::string uri, Cut& cut) : uri_(std::move(uri)), cut_(cut) {}
  ~Connection();
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  // `patience` limits the wait for each answer, also to later requests.
  Result<void> connect(const Broker& broker, const Address& address,
                       const credentials::Credential& who, milliseconds patience);
  Result<void> declare(const Topology& topology);
  // Waits only briefly for the bindings. While a node is frozen, RabbitMQ 3 confirms none, also if it
  // exists.
  Result<void> declare_again(const Topology& topology);
  // Waits only briefly.
  Result<QueueCounts> count(const std::string& queue);
  // Makes the broker send a frame. Does not wait.
  void ping();
  // Whether the queue exists, or the exchange if `queue` is empty; with `compares`, also whether it
  // has the settings of `topology`. Creates nothing.
  Result<void> confirm_declared(const Topology& topology, const std::string& queue, bool compares);
  Result<void> declare_lasting_queue(const std::string& name);
  // Redeclares the dead letter queue in case it was deleted; without it the broker drops rejected
  // messages. A failure makes this connection unusable.
  void restore_dead_letters(const Topology& topology);
  Result<void> select_confirms();
  // Subscribes to `queue` without acknowledgements.
  Result<void> consume_replies(std::string_view queue);
  Result<void> consume(const Topology& topology, const ConsumerOptions& options);
  // See ConsumerLink::widen().
  Result<void> widen(const Topology& topology, size_t more);
  Result<void> open_reply_channel();
  // "" if the user lacks permission to find out.
  Result<std::string> exchange_type(const std::string& name);
  // True if the headers fit into one frame of the size negotiated with the broker.
  bool fits(const Outgoing& message) const;
  // From cork() to flush() the kernel sends only full packets. Flush before waiting for an answer.
  void cork() { set_corked(true); }
  // Publishes on the main channel, at the latest with flush(). A failure loses the connection.
  void publish(std::string_view exchange, const Outgoing& message, bool mandatory);
  void flush();
  // The handshake of an orderly end: the broker has taken what was sent before.
  void close();

  // refused: the broker has closed the channel of the frame, because of something sent there.
  enum class Read : uint8_t { frame, nothing, refused, lost };
  // Does not wait. On refused and lost, see error().
  Read read(amqp_frame_t& frame);
  const Error& error() const { return error_; }
  // Deliveries can still be settled.
  bool works() const { return !lost_ && !refused_; }
  // A library call has failed with `status`.
  void lose(int status);
  // Gives the connection up without a handshake.
  void abandon(Error why);
  // True if the broker may not know that the connection has ended.
  bool abandoned() const { return abandoned_; }
  uint64_t frames() const { return frames_; }  // read on the main channel
  // Waits until the socket or `wake_fd` is readable, or until a timeout.
  void wait(int wake_fd, bool at_once) const;

  amqp_connection_state_t get() const { return state_; }
  int socket() const { return amqp_get_sockfd(state_); }
  bool blocked() const { return !block_reason_.empty(); }
  // The broker's reason for blocking publishers.
  const std::string& block_reason() const { return block_reason_; }

 private:
  Result<void*> open_aside();
  Result<void*> ask_aside(amqp_method_number_t method, void* fields);
  Result<void> bind_aside(amqp_queue_bind_t binding);
  void set_corked(bool corked);
  int gather(amqp_basic_publish_t& method, amqp_basic_properties_t& properties,
             std::string_view body);
  void write_gathered();
  Result<void> check(const amqp_rpc_reply_t& reply, const std::string& doing);
  Result<void> declare_exchange(const std::string& name, const std::string& type,
                                const Topology& topology, const Headers& arguments);
  Result<void> declare_dead_letters(const Topology& topology);
  Result<void> declare_queue(const std::string& name, const Topology& topology,
                             const Headers& arguments);
  bool declare_without_limit(const std::string& name, Headers arguments);
  Result<void> bind(const std::string& queue, const std::string& exchange, const std::string& key,
                    const Headers& arguments);

  std::string uri_;
  Cut& cut_;
  amqp_connection_state_t state_ = amqp_new_connection();
  std::string block_reason_;
  std::string gathered_;  // frames that are not yet written
  std::string scratch_;
  std::optional<amqp_frame_t> set_aside_;  // for the next read()
  uint64_t frames_ = 0;
  uint16_t prefetch_ = 0;
  size_t added_prefetch_ = 0;
  std::vector<std::string> added_tags_;
  uint64_t tags_made_ = 0;
  bool aside_open_ = false;
  bool aside_late_ = false;
  bool binds_aside_ = false;
  bool abandoned_ = false;
  bool tls_ = false;
  bool corked_ = false;
  bool lost_ = false;
  bool refused_ = false;  // the channel of the deliveries is closed
  Error error_;
};

inline constexpr int kFramesMax = 512;

// Worker threads only. Blocks until the event loop has answered or `cut` is stopped.
Result<credentials::Credential> ask_login(const Broker& broker, const Cut& cut);
// Reports that the broker has denied this login. Any thread.
void report_refusal(const Broker& broker, credentials::Credential credential);

}  // namespace drom::rabbitmq
