// The sockets of one client, which keep it away from brokers that have left the cluster. librdkafka
// has no call that ends a connection, and looks for another leader only when one ends. Any thread.
#pragma once

#include <sys/socket.h>

#include <mutex>
#include <set>

#include "connectors/kafka/kafka_roster.hpp"

namespace drom::kafka {

class Sockets {
 public:
  // `name` is host:port. Returns 0 or an errno.
  int connect(int fd, const sockaddr* address, socklen_t size, const std::string& name);
  int close(int fd);
  // `broker` is negative while librdkafka does not know who is at the other end.
  void note_request(int fd, int32_t broker);
  bool knows_a_broker() const;
  // Ends and refuses connections to known brokers that `roster` lacks; an empty roster allows all.
  // Returns the names of those that were connected.
  std::set<std::string> follow(const Brokers& roster);

 private:
  mutable std::mutex mutex_;
  std::map<int, std::string> names_;
  std::map<std::string, int32_t> ids_;
  std::set<std::string> barred_;
  bool refused_ = false;  // since the last follow()
};

}  // namespace drom::kafka
