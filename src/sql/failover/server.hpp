// One address of a database server, and the sockets that a data source has open to it. Sessions
// report here what they see, and the ServerFinder acts on it. Any thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <set>
#include <string>

namespace drom::sql {

struct ServerAddress {
  std::string host;  // a name, an address or a path; empty: the client library decides
  uint16_t port = 0;
  std::string ip{};  // empty: not resolved

  bool operator==(const ServerAddress&) const = default;
  std::string text() const;
};

class Server {
 public:
  explicit Server(ServerAddress where) : address(std::move(where)) {}

  // While it lives, the server can shut the socket down, which ends every wait for it.
  class Tie {
   public:
    // A stream never returns to the pool, so it ends as soon as the server is left.
    enum class Use : uint8_t { calls, stream };
    Tie(std::shared_ptr<Server> server, int socket, Use use = Use::calls);
    ~Tie();
    Tie(const Tie&) = delete;
    Tie& operator=(const Tie&) = delete;
    int socket() const { return socket_; }

   private:
    friend class Server;
    void enforce() const;

    std::shared_ptr<Server> server_;
    int socket_;  // a duplicate: the client library closes its own at any time
    Use use_;
  };

  // Running calls and transactions finish, and no session is used again.
  void leave() { enter(State::left); }
  // All calls fail at once.
  void cut() { enter(State::cut); }
  bool is_left() const { return state_ != State::used; }

  const ServerAddress address;
  std::atomic<bool> answered = false;       // a statement has ended
  std::atomic<bool> doubted = false;        // a session was lost, or could not be opened
  std::atomic<bool> refused_write = false;  // as a read-only server does
  std::atomic<int> cancels = 0;             // requests on their way

 private:
  enum class State : uint8_t { used, left, cut };
  void enter(State state);

  std::atomic<State> state_ = State::used;
  std::mutex mutex_;
  std::set<const Tie*> ties_;
};

using ServerPtr = std::shared_ptr<Server>;

}  // namespace drom::sql
