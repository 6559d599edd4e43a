// Sends each call to the server that has its key: the only one, the master that the sentinels name,
// or a node of a cluster. Connects on use. Event loop thread only.
#pragma once

#include "connectors/redis/connection.hpp"

namespace drom::redis {

// Runs `work` in the background and keeps `owner` alive until it ends.
void spawn(const Shard& shard, std::shared_ptr<void> owner, async<> work);

// The settings for asking a sentinel or a node of `server` where the keys are.
Server guide_at(const Address& address, Server server, milliseconds patience);

class Sentinels;

class Client : public std::enable_shared_from_this<Client> {
 public:
  // The engine's client for these settings. Blocking commands need a client of their own.
  static std::shared_ptr<Client> shared(BuildContext& context, const Server& server);
  Client(const Shard& shard, Server server);
  ~Client() { close(); }
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  // Sends the calls in order and waits until each has a reply or an error.
  async<> run(std::vector<CallPtr> calls);
  async<Result<Reply>> ask(CallPtr call);
  // The command `words`, at the server of `key`.
  template <class... Words>
  async<Result<Reply>> command(std::string_view key, const Words&... words) {
    return ask(make_call(key, Command{std::string_view(words)...}));
  }
  // Sends without waiting for the outcome.
  void send(const CallPtr& call);
  // Fails pending and later calls as cancelled.
  void close();
  void resume();
  const Server& server() const { return server_; }

  // Set these before the first call. See Connection::Events.
  std::function<bool(Reply)> on_published;
  std::function<void(const Error&)> on_closed;

 private:
  struct Node {
    Address address;
    std::shared_ptr<Connection> connection;
  };

  size_t node_at(const Address& address);
  Connection& connection(size_t node);
  void ended(const CallPtr& call, size_t node);
  void closed(size_t node, const Error& why);
  void begin_to_locate();
  async<> locate();
  async<Result<void>> find_master();
  async<Result<void>> find_slots();
  Result<void> take_slots(const Reply& reply, const Address& asked);

  Shard shard_;
  Server server_;
  std::vector<Node> nodes_;
  std::vector<uint32_t> owners_;   // the node of each slot, or one for all keys; empty: unknown
  std::vector<CallPtr> unplaced_;  // wait for `owners_`
  std::shared_ptr<Client> guide_;  // the node of the cluster that was asked last
  std::shared_ptr<Sentinels> sentinels_;
  // Writes that a node has confirmed after `confirms_until_`. They wait for the sentinels.
  std::vector<std::pair<CallPtr, size_t>> doubted_;
  SteadyTime confirms_until_{};
  SteadyTime locate_at_{};
  bool locating_ = false;
  bool closed_ = false;
};

}  // namespace drom::redis
