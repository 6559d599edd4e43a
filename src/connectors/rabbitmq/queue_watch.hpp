// Tells an empty queue from a node that has lost touch with it. RabbitMQ keeps the subscription to a
// quorum queue on such a node, and delivers nothing. Runs on the link's thread, and can block it.
#pragma once

#include "connectors/rabbitmq/nodes.hpp"

namespace drom::rabbitmq {

class QueueWatch {
 public:
  // The arguments outlive it.
  QueueWatch(Nodes& nodes, const EndpointOptions& options) : nodes_(nodes), options_(options) {}

  // Call for each new connection.
  void begin();
  // Call after each read. `idle`: no message is unsettled. Ends the connection after repeated
  // doubts: a new subscription needs the queue's majority, and so shows whether there is one.
  void watch(Connection& connection, bool idle);
  void close();

 private:
  bool has_doubts(Connection& connection, const std::string& queue);
  std::optional<QueueCounts> ask_witness(const std::string& queue);

  Nodes& nodes_;
  const EndpointOptions& options_;
  SteadyTime next_{};
  bool was_busy_ = false;
  size_t turn_ = 0;  // of the queues
  int doubts_ = 0;
  bool refused_ = false;  // RabbitMQ 4.3 tells only a user with the configure permission
  Cut cut_;
  std::unique_ptr<Connection> witness_;  // to another node
  bool known_alone_ = false;             // has subscribed anew since the other nodes went away
  SteadyTime visit_at_{};
};

}  // namespace drom::rabbitmq
