// One call, of a client or a server, as a queue of messages to send and a slot for one received
// message. Nothing here waits: `changed` reports each completion. Event loop thread only.
#pragma once

#include "connectors/grpc/queue.hpp"
#include "connectors/grpc/status.hpp"

namespace drom::grpc {

// Names and values to send must be valid in gRPC.
using Metadata = std::vector<std::pair<std::string, std::string>>;

std::string_view view_of(const grpc_slice& slice);
void append(Metadata& out, const grpc_metadata_array& received);

class Call : public std::enable_shared_from_this<Call> {
 public:
  enum class Side : uint8_t { client, server };
  enum Part : uint8_t {
    kSend = 1,  // what write() and close() have queued
    kRead = 2,  // one message into `message`, if that is empty
    kEnd = 4,   // sets ended(); a client gets this only after it has read all messages
  };

  // Owns `handle`, and keeps `origin`, its channel or server, alive.
  Call(Queue& queue, grpc_call* handle, Side side, std::shared_ptr<void> origin,
       Tally::Calls& counts, size_t message_max);
  Call(const Call&) = delete;
  Call& operator=(const Call&) = delete;
  ~Call();

  // Starts those parts that have work and are idle. They complete together.
  void start(unsigned parts);
  // Both do nothing once the call is closed. Only a server sends a status.
  void write(std::string bytes);
  void close(Status status = {});
  // close(), and sends.
  void finish(Status status = {});
  void cancel(grpc_status_code code = GRPC_STATUS_CANCELLED);

  bool closed() const { return closed_ || ended_; }
  bool sending() const { return (busy_ & kSend) != 0; }
  uint64_t queued() const { return queued_; }
  uint64_t written() const { return written_; }
  bool drained() const { return drained_; }  // no further message arrives
  bool cut() const { return cut_; }          // drained, but the peer had not finished
  bool ended() const { return ended_; }
  const Status& status() const { return status_; }
  std::string peer_subject() const;

  Metadata outgoing;  // leaves with the first send
  Metadata incoming;
  std::optional<std::string> message;
  std::function<void()> changed;

 private:
  class Operations;

  Queue& queue_;
  grpc_call* handle_;
  bool client_;
  std::shared_ptr<void> origin_;
  Tally::Calls& counts_;
  size_t message_max_;
  std::list<std::string> unsent_;
  Status status_;
  bool unreadable_ = false;  // a received message; status_ says why
  uint64_t queued_ = 0, written_ = 0;
  unsigned busy_ = 0, begun_ = 0;  // parts
  bool closed_ = false, close_sent_ = false, drained_ = false, cut_ = false, ended_ = false;
};

}  // namespace drom::grpc
