// Keeps asking two brokers who is in their cluster, and takes clients off the others. A client cannot
// find out by itself: librdkafka asks the broker that it has used last, also if that one is frozen or
// cut off. The clients of an event loop with equal `brokers` share a watch. Event loop thread.
#pragma once

#include <vector>

#include "connectors/kafka/kafka_client.hpp"
#include "rt/wait_list.hpp"

namespace drom::kafka {

class ClusterWatch {
 public:
  struct Member {
    Sockets* sockets;
    Log* log;
    std::string uri;
    std::string topic;  // a request without a topic is answered with all topics
    ClientSettings settings;
  };

  static std::shared_ptr<ClusterWatch> join(boost::asio::io_context& io, Member member);
  explicit ClusterWatch(boost::asio::io_context& io);
  void leave(const Sockets& sockets);
  // If the last member has left, waits until the watch has destroyed its own clients.
  async<> finish();

 private:
  struct Witness {
    std::unique_ptr<Client> client;
    std::string topic;
    int32_t broker = -1;  // negative: any of the option `brokers`
    int misses = 0;
  };

  async<> run();
  async<> look();
  void connect(Witness& witness, int32_t other);
  async<Listing> ask(Witness& witness);
  static async<> dismiss(Witness& witness);

  boost::asio::io_context& io_;
  std::unique_ptr<Clock> clock_;
  std::vector<Member> members_;
  std::array<Witness, 2> witnesses_;
  Brokers candidates_;
  int32_t last_tried_ = -1;
  size_t turn_ = 0;
  bool ended_ = false;
  WaitList changed_;
};

}  // namespace drom::kafka
