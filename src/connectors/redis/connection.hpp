// One pipelined connection to one server: it connects, logs in, and matches replies to calls. It
// never reconnects and never repeats a command. Event loop thread only.
#pragma once

#include "connectors/redis/protocol.hpp"
#include "connectors/redis/server_options.hpp"

namespace drom::redis {

// The calls that one coroutine waits for.
struct Flight {
  std::unique_ptr<Alarm> alarm;
  size_t left = 0;
};

// Commands that go to one server without others between them.
struct Call {
  std::string key;  // selects the node of a cluster
  std::string wire;
  size_t commands = 0;
  milliseconds blocks{0};  // how long the server can hold the reply back
  bool listens = false;    // waits for messages, so virtual time does not wait for it
  bool writes = false;     // minReplicas applies
  int redirects_left = 5;

  Reply reply;                 // to the last command, or the first reply that is an error
  std::optional<Error> error;  // also set for an error reply
  std::weak_ptr<Flight> flight;

  void add(const Command& command) {
    command.write(wire);
    ++commands;
  }
  void finish() const {
    if (const auto waiting = flight.lock(); waiting && --waiting->left == 0) waiting->alarm->ring();
  }
};
using CallPtr = std::shared_ptr<Call>;

inline CallPtr make_call(std::string_view key, const Command& command) {
  auto out = std::make_shared<Call>();
  out->key = key;
  out->add(command);
  return out;
}

inline CallPtr make_write(std::string_view key, const Command& command) {
  CallPtr out = make_call(key, command);
  out->writes = true;
  return out;
}

class Connection {
 public:
  struct Events {
    std::function<void(const CallPtr&)> ended;  // once for each call
    std::function<void(const Error&)> closed;
    // Set for a subscriber. False pauses reading until resume().
    std::function<bool(Reply)> published;
    // Optional. Repeats while the server is late: another one can have taken its place.
    std::function<void()> late;
  };
  // The connection lives until it fails or is closed.
  static std::shared_ptr<Connection> open(const Shard& shard, const Server& server,
                                          const Address& address, Events events);
  virtual ~Connection() = default;
  // Calls are written in this order, after the login. Not allowed after Events::closed.
  virtual void send(CallPtr call) = 0;
  virtual void resume() = 0;
  virtual bool is_late() const = 0;
  // Fails the pending calls with `why`.
  virtual void close(const Error& why) = 0;
};

}  // namespace drom::redis
